package io.ostraka.sharding.state;

import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The state of a migration on its recipient. An abort deletes the state document. */
@NullMarked
public enum MigrationRecipientState {
    /** The recipient is cloning documents or applying oplog entries. */
    PULLING,
    /** All writes before the donor's critical section are applied. */
    DRAINED,
    /** This shard owns the range. */
    RECEIVED;

    Set<MigrationRecipientState> successors() {
        return switch (this) {
            case PULLING -> Set.of(DRAINED);
            // Back to PULLING if the donor left the critical section and accepted more writes.
            case DRAINED -> Set.of(PULLING, RECEIVED);
            case RECEIVED -> Set.of();
        };
    }
}
