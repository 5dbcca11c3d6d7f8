package io.ostraka.sharding.state;

import io.ostraka.core.placement.KeyRange;
import io.ostraka.node.change.DocumentSum;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Orphaned documents to delete, in {@code config.rangeDeletions}.
 *
 * @param bounds the range as documents, for administrators; tasks of earlier releases and of aborted migrations lack it
 * @param notBeforeMillis the earliest wall clock time of the deletion
 * @param retention present if the deletion also waits for the snapshot history to pass the migration
 * @param startTime the cluster time at which a committed migration started, or 0
 */
@NullMarked
public record RangeDeletionTask(
        MigratedRange migration,
        Optional<BsonDocument> bounds,
        long notBeforeMillis,
        Optional<Retention> retention,
        long startTime)
        implements StateDocument {
    private static final String HISTORY_START = "notBeforeHistoryStart";
    private static final String START_TIME = "migrationStart";

    /** The documents that a donor keeps until its snapshot history starts at {@code historyStart} or later. */
    public record Retention(DocumentSum documents, long historyStart) {}

    /** When a donor may delete the range of a migration that it is committing now. */
    public record Schedule(long notBeforeMillis, OptionalLong historyStart) {}

    /** Returns the task for a donor's copy of a committed migration. */
    public static RangeDeletionTask ofDonor(MigrationDonorDocument donor, Schedule schedule) {
        return new RangeDeletionTask(
                donor.migration(),
                donor.bounds(),
                schedule.notBeforeMillis(),
                schedule.historyStart().isPresent()
                        ? Optional.of(new Retention(
                                donor.documents(), schedule.historyStart().getAsLong()))
                        : Optional.empty(),
                donor.startTime());
    }

    public static RangeDeletionTask parse(BsonDocument stored) {
        return new RangeDeletionTask(
                MigratedRange.parse(stored),
                Optional.ofNullable(stored.getDocument("range", null)),
                stored.getDateTime("notBefore").getValue(),
                stored.get(HISTORY_START) instanceof BsonTimestamp start
                        ? Optional.of(new Retention(DocumentSum.in(stored), start.getValue()))
                        : Optional.empty(),
                stored.getTimestamp(START_TIME, new BsonTimestamp()).getValue());
    }

    /** Repeats the collection's name and UUID in the fields that MongoDB's tools read. */
    @Override
    public BsonDocument toBson() {
        BsonDocument stored = migration.toBson();
        bounds.ifPresent(shown -> stored.append("range", shown));
        stored.append("nss", stored.get("ns"))
                .append("collectionUuid", stored.get("uuid"))
                .append("notBefore", new BsonDateTime(notBeforeMillis));
        retention.ifPresent(
                kept -> kept.documents().putInto(stored).append(HISTORY_START, new BsonTimestamp(kept.historyStart())));
        if (startTime != 0) {
            stored.append(START_TIME, new BsonTimestamp(startTime));
        }
        return stored;
    }

    @Override
    public UUID id() {
        return migration.id();
    }

    @Override
    public StateCollection<?> storedIn() {
        return StateCollection.RANGE_DELETIONS;
    }

    public UUID collection() {
        return migration.collection();
    }

    public KeyRange range() {
        return migration.range();
    }

    /** Whether a snapshot history that starts at this cluster time still needs the documents. */
    public boolean isRetainedBy(long historyStart) {
        return retention
                .filter(kept -> Long.compareUnsigned(historyStart, kept.historyStart()) < 0)
                .isPresent();
    }
}
