package io.ostraka.sharding.state;

import io.ostraka.node.change.DocumentSum;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * A donor's record of a migration, in {@code config.donations}.
 *
 * @param documents the range's documents as the recipient counted them; known from {@code COMMITTING} on
 * @param startTime T0, the cluster time after which the recipient applies the oplog
 * @param bounds the range as {@code {min, max}} documents, for administrators
 */
@NullMarked
public record MigrationDonorDocument(
        MigratedRange migration,
        DocumentSum documents,
        MigrationDonorState state,
        long startTime,
        Optional<BsonDocument> bounds)
        implements StateDocument {
    /** A second copy of larger bounds might not fit in the document. */
    private static final int MAX_SHOWN_BOUNDS_BYTES = 1 << 20;

    /** Returns the document of a migration that is starting. */
    public static MigrationDonorDocument start(
            MigratedRange migration, BsonDocument min, BsonDocument max, long startTime) {
        boolean fits = migration.range().min().length + migration.range().max().length <= MAX_SHOWN_BOUNDS_BYTES;
        return new MigrationDonorDocument(
                migration,
                DocumentSum.NONE,
                MigrationDonorState.FOLLOWING,
                startTime,
                fits ? Optional.of(new BsonDocument("min", min).append("max", max)) : Optional.empty());
    }

    static MigrationDonorDocument parse(BsonDocument stored) {
        return new MigrationDonorDocument(
                MigratedRange.parse(stored),
                DocumentSum.in(stored),
                StoredState.read(MigrationDonorState.class, stored),
                stored.getInt64("t0").getValue(),
                Optional.ofNullable(stored.getDocument("range", null)));
    }

    @Override
    public BsonDocument toBson() {
        BsonDocument stored = documents
                .putInto(migration.toBson())
                .append(StoredState.FIELD, new BsonString(state.name()))
                .append("t0", new BsonInt64(startTime));
        bounds.ifPresent(shown -> stored.append("range", shown));
        return stored;
    }

    @Override
    public UUID id() {
        return migration.id();
    }

    @Override
    public StateCollection<?> storedIn() {
        return StateCollection.MIGRATION_DONORS;
    }

    /** Throws InternalError if the transition is invalid. */
    public MigrationDonorDocument withState(MigrationDonorState next) {
        return new MigrationDonorDocument(
                migration, documents, StoredState.transition(state, next, state.successors()), startTime, bounds);
    }

    public MigrationDonorDocument withDocuments(DocumentSum counted) {
        return new MigrationDonorDocument(migration, counted, state, startTime, bounds);
    }
}
