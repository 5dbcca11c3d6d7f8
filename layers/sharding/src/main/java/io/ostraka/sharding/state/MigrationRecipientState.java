package io.ostraka.sharding.state;

import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonString;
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

    /** Reads the state of a state document. */
    public static MigrationRecipientState of(BsonDocument document) {
        return StoredState.read(MigrationRecipientState.class, document);
    }

    /** Returns a copy of the document in this state, or fails with InternalError if the transition is invalid. */
    public BsonDocument applyTo(BsonDocument document) {
        return StoredState.transition(document, this, MigrationRecipientState::successors);
    }

    /** The stored value. */
    public BsonString toBson() {
        return new BsonString(name());
    }

    private Set<MigrationRecipientState> successors() {
        return switch (this) {
            case PULLING -> Set.of(DRAINED);
            // Back to PULLING if the donor left the critical section and accepted more writes.
            case DRAINED -> Set.of(PULLING, RECEIVED);
            case RECEIVED -> Set.of();
        };
    }
}
