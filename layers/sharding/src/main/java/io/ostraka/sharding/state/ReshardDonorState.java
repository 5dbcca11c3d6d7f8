package io.ostraka.sharding.state;

import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The state of a resharding operation on a donor. */
@NullMarked
public enum ReshardDonorState {
    /** The recipients are cloning or catching up; the collection accepts writes. */
    FOLLOWING,
    /** The critical section blocks writes until it times out. */
    BLOCKED,
    /** Reads are blocked too, and only the coordinator can end the critical section. */
    COMMITTING;

    Set<ReshardDonorState> successors() {
        return switch (this) {
            case FOLLOWING -> Set.of(BLOCKED);
            case BLOCKED -> Set.of(FOLLOWING, COMMITTING);
            // The coordinator may abandon this attempt or supersede it with a later one.
            case COMMITTING -> Set.of(FOLLOWING, BLOCKED);
        };
    }
}
