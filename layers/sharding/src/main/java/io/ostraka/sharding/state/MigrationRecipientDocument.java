package io.ostraka.sharding.state;

import io.ostraka.node.change.DocumentSum;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * A recipient's record of a migration, in {@code config.receipts}.
 *
 * @param documents the documents received; known from {@code DRAINED} on
 * @param position where the copy resumes after a failover
 */
@NullMarked
public record MigrationRecipientDocument(
        MigratedRange migration, DocumentSum documents, MigrationRecipientState state, CopyPosition position)
        implements StateDocument {
    /** Returns the document of a migration that has copied nothing. {@code startTime} is the donor's T0. */
    public static MigrationRecipientDocument start(MigratedRange migration, long startTime) {
        return new MigrationRecipientDocument(
                migration,
                DocumentSum.NONE,
                MigrationRecipientState.PULLING,
                new CopyPosition(Optional.empty(), false, startTime, 0));
    }

    static MigrationRecipientDocument parse(BsonDocument stored) {
        return new MigrationRecipientDocument(
                MigratedRange.parse(stored),
                DocumentSum.in(stored),
                StoredState.read(MigrationRecipientState.class, stored),
                CopyPosition.in(stored));
    }

    @Override
    public BsonDocument toBson() {
        BsonDocument stored =
                documents.putInto(migration.toBson()).append(StoredState.FIELD, new BsonString(state.name()));
        // The fields that every position has precede the optional ones.
        return position.putInto(new CopyPosition(Optional.empty(), false, 0, 0).putInto(stored));
    }

    @Override
    public UUID id() {
        return migration.id();
    }

    @Override
    public StateCollection<?> storedIn() {
        return StateCollection.MIGRATION_RECIPIENTS;
    }

    /** Whether the donor may commit this migration at any moment. */
    public boolean isDrained() {
        return state == MigrationRecipientState.DRAINED;
    }

    /** Throws InternalError if the transition is invalid. */
    public MigrationRecipientDocument withState(MigrationRecipientState next) {
        return new MigrationRecipientDocument(
                migration, documents, StoredState.transition(state, next, state.successors()), position);
    }

    public MigrationRecipientDocument withPosition(CopyPosition next) {
        return new MigrationRecipientDocument(migration, documents, state, next);
    }

    public MigrationRecipientDocument withDocuments(DocumentSum counted) {
        return new MigrationRecipientDocument(migration, counted, state, position);
    }
}
