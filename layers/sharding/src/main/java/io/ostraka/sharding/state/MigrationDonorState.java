package io.ostraka.sharding.state;

import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The state of a migration on its donor. */
@NullMarked
public enum MigrationDonorState {
    /** The recipient is cloning or catching up; the range accepts writes. */
    FOLLOWING,
    /** The critical section blocks writes to the range. */
    BLOCKED,
    /** Reads are blocked too, until the config servers record a decision. */
    COMMITTING,
    /** The recipient owns the range, and the range deletion is scheduled. */
    GIVEN,
    /** The donor keeps the range. */
    ABORTED;

    Set<MigrationDonorState> successors() {
        return switch (this) {
            case FOLLOWING -> Set.of(BLOCKED, ABORTED);
            case BLOCKED -> Set.of(FOLLOWING, COMMITTING, ABORTED);
            // Back to FOLLOWING if the write of COMMITTING took effect but reported an error.
            case COMMITTING -> Set.of(FOLLOWING, GIVEN, ABORTED);
            case GIVEN -> Set.of();
            case ABORTED -> Set.of();
        };
    }
}
