package io.ostraka.command.transaction;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import java.util.Optional;
import java.util.OptionalLong;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/**
 * The field that a router adds to each statement of a transaction.
 *
 * @param time the cluster time that {@code snapshot} refers to
 * @param retryableWrite the client's write that an internal transaction carries out
 */
@NullMarked
public record ParticipantOptions(Snapshot snapshot, long time, Optional<TransactionId> retryableWrite) {
    public static final String FIELD = "$transaction";
    private static final String MAY_QUEUE = "mayQueue";
    private static final String RELOCATES = "relocates";
    private static final String AGE_NANOS = "ageNanos";

    /** How a participant selects its snapshot. */
    public enum Snapshot {
        /** The first participant chooses the transaction's time, no earlier than the given one. */
        AT_LEAST,
        /** The transaction's time is fixed. */
        EXACT,
        /** An internal transaction depends only on what it locks, so its participants need no common time. */
        LATEST
    }

    public static Optional<ParticipantOptions> of(Operation operation) {
        RawCursor field = operation.client().ofCluster() ? operation.request().find(FIELD) : null;
        if (field == null) {
            return Optional.empty();
        }
        RawDocument options = field.document();
        return Optional.of(new ParticipantOptions(
                Snapshot.valueOf(options.find("snapshot").string()),
                options.find("time").int64(),
                Optional.ofNullable(options.find("retryableWrite")).map(id -> TransactionId.parse(id.document()))));
    }

    public boolean isInternal() {
        return snapshot == Snapshot.LATEST;
    }

    /** Returns the position of a statement's request within its transaction, or 0 if no router of this release sent it. */
    public static int step(Operation operation) {
        RawCursor field = operation.client().ofCluster() ? operation.request().find(FIELD) : null;
        return field != null && field.document().get("step") instanceof BsonInt32 step ? step.getValue() : 0;
    }

    /** Whether a statement may queue for a lock, because its internal transaction holds none on other shards. */
    public static boolean mayQueue(Operation operation) {
        RawCursor field = operation.client().ofCluster() ? operation.request().find(FIELD) : null;
        return field != null && field.document().find(MAY_QUEUE) != null;
    }

    /** Whether the transaction has moved a document between shards. */
    public static boolean relocates(Operation operation) {
        RawCursor field = operation.client().ofCluster() ? operation.request().find(FIELD) : null;
        return field != null && field.document().find(RELOCATES) != null;
    }

    /** Returns how long before this statement was sent its transaction began, if the shard must verify the snapshot. */
    public static OptionalLong ageNanos(Operation operation) {
        RawCursor age = extra(operation, AGE_NANOS).orElse(null);
        return age == null ? OptionalLong.empty() : OptionalLong.of(age.int64());
    }

    static Optional<RawCursor> extra(Operation operation, String name) {
        RawCursor field = operation.client().ofCluster() ? operation.request().find(FIELD) : null;
        return field == null
                ? Optional.empty()
                : Optional.ofNullable(field.document().find(name));
    }

    public void addTo(
            RawBuilder command,
            int step,
            boolean mayQueue,
            boolean relocates,
            OptionalLong ageNanos,
            Optional<StatementBatch> batch) {
        RawBuilder flags = new RawBuilder(48);
        batch.ifPresent(statements -> statements.addTo(flags));
        ageNanos.ifPresent(age -> flags.put(AGE_NANOS, age));
        if (mayQueue) {
            flags.put(MAY_QUEUE, true);
        }
        if (relocates) {
            flags.put(RELOCATES, true);
        }
        addTo(command, step, flags.build());
    }

    void addTo(RawBuilder command, int step, RawDocument extra) {
        command.openDocument(FIELD)
                .put("snapshot", snapshot.name())
                .put("time", time)
                .put("step", step)
                .put(GlobalIndex.FIELD, true);
        retryableWrite.ifPresent(id -> command.put("retryableWrite", id.toRaw()));
        command.elements(extra).close();
    }

    /** Whether the router that sent a statement applies {@link EntryChanges}. */
    public static boolean maintainsGlobalIndexes(Operation operation) {
        RawCursor field = operation.client().ofCluster() ? operation.request().find(FIELD) : null;
        return field != null && field.document().find(GlobalIndex.FIELD) != null;
    }
}
