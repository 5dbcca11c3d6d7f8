package io.ostraka.sharding.mover;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.migration.CopiedChange;
import io.ostraka.node.migration.MigrationWriter;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.protocol.CopyReplies.CatchUpBatch;
import io.ostraka.sharding.protocol.CopyReplies.CloneBatch;
import io.ostraka.sharding.protocol.MigrationRequests.MovePageRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveRowsRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveSessionsRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveFailedRequest;
import io.ostraka.sharding.shard.KnownPlacement;
import io.ostraka.sharding.shard.MoveRows;
import io.ostraka.sharding.shard.StoredRows;
import io.ostraka.sharding.state.MigrationRecipientState;
import io.ostraka.sharding.stats.ShardCount;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recipient side of one migration. Clones documents, then applies oplog entries until the migration commits or
 * aborts. Progress is stored with or after its batch. Cloning a batch again is harmless.
 */
final class MigrationRecipient extends CopyStream {
    private static final Logger LOG = LoggerFactory.getLogger(MigrationRecipient.class);
    private static final int MAX_FAILURES = 5;

    /** Storing the position stalls the pipeline. A restarted job clones up to this many batches again. */
    private static final int BATCHES_PER_POSITION = 16;

    /** What the donor sends with its request. */
    record Request(
            MovePlan plan,
            KeyRange range,
            ShardKey key,
            String donor,
            long t0,
            BsonDocument options,
            List<IndexDefinition> indexes) {}

    private final MoverParts parts;
    private final Request request;
    private BsonDocument row;
    private DocumentSum documents = DocumentSum.NONE;

    /** A batch that is committing while the next one is evaluated, and the position after it. */
    private record InFlight(MigrationWriter.Pending batch, BsonDocument row) {}

    private Optional<InFlight> inFlight = Optional.empty();
    private final CloneBuffer buffer;

    /** The position after the buffered documents. */
    private Optional<CopyPosition> buffered = Optional.empty();

    private int batchesSinceStored;
    private volatile boolean reachesDonor;

    /** By this time, the running request would have failed if the donor did not reply to heartbeats. */
    private volatile Optional<Deadline> requestFailsBy = Optional.empty();

    /** When everything was here, or -1. */
    private volatile long drainedNanos = -1;

    MigrationRecipient(MoverParts parts, Request request) {
        super(parts, "receive " + request.plan.id(), Optional.empty(), MAX_FAILURES);
        this.parts = parts;
        this.request = request;
        buffer = new CloneBuffer(
                request.key,
                1
                        + (int) request.indexes.stream()
                                .filter(index -> !index.isId())
                                .count());
    }

    private Namespace namespace() {
        return request.plan.namespace();
    }

    boolean isCopying(UUID collection) {
        return isRunning() && request.plan.uuid().equals(collection);
    }

    private BsonBinary id() {
        return new BsonBinary(request.plan.id());
    }

    /** Drops a view or empty collection that a failed {@code movePrimary} or {@code shardCollection} left under this name. */
    private void dropLeftover(Operation operation) {
        Optional<UUID> leftover = parts.snapshots()
                .catalog()
                .find(namespace())
                .map(CollectionEntry::uuid)
                .filter(uuid -> !uuid.equals(request.plan.uuid()));
        // The refresh comes second, so that it rules out a newer collection of this name.
        if (leftover.isPresent() && isOf(parts.refresher().refresh(namespace(), operation), request.plan.uuid())) {
            var _ = parts.atomicWrite().fromMigrate().run(List.of(namespace()), List.of(), operation, evaluation -> {
                evaluation
                        .snapshot()
                        .find(namespace())
                        .filter(entry -> entry.uuid().equals(leftover.get())
                                && entry.ownership().isEmpty()
                                && evaluation.snapshot().totals(entry).documents() == 0)
                        .ifPresent(_ -> evaluation.drop(namespace()));
                return true;
            });
        }
    }

    /**
     * Makes the collection with its indexes, and cleans up what an earlier move of the range left.
     *
     * @param joins whether another migration is filling the collection, whose indexes must then stay
     * @throws CommandException of kind USER if this shard cannot take the range
     */
    void prepare(boolean joins) {
        var operation = parts.operation("receive");
        dropLeftover(operation);
        CollectionWriter.Definition definition = new CollectionWriter.Definition(
                Optional.of(request.plan.uuid()), request.options, request.indexes, initialOwnership(operation));
        boolean made = !joins
                && parts.collections()
                        .fromMigrate()
                        .createAlike(namespace(), definition, Optional.of(request.key), operation);
        if (!made && !request.indexes.isEmpty()) {
            var ignored = parts.indexes().fromMigrate().create(namespace(), request.indexes, operation);
        }
        KnownPlacement placement = parts.refresher().refresh(namespace(), operation);
        if (!isOf(placement, request.plan.uuid())) {
            // Dropped since the move was planned, and this shard may have been told already: what is made now would
            // stay.
            boolean unused =
                    made && parts.collections().fromMigrate().drop(namespace(), request.plan.uuid(), operation);
            throw NAMESPACE_NOT_FOUND.because(
                    "'%s' was dropped or recreated after the migration was planned", namespace());
        }
        if (stored().isEmpty() && parts.deleter().finish(request.plan.uuid(), request.range) > 0) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Orphaned documents in the range are locked by another operation or transaction. Retry the migration.");
        }
        row = parts.atomicWrite().run(List.of(MoveRows.RECEIPTS), List.of(), operation, evaluation -> {
            Optional<BsonDocument> stored = StoredRows.get(evaluation.snapshot(), MoveRows.RECEIPTS, id());
            if (stored.isPresent()) {
                return stored.get();
            }
            BsonDocument fresh = MoveRows.of(request.plan.id(), namespace(), request.plan.uuid(), request.range)
                    .append("state", MigrationRecipientState.PULLING.toBson())
                    .append("cloned", BsonBoolean.FALSE)
                    .append("upTo", new BsonInt64(request.t0));
            evaluation.put(MoveRows.RECEIPTS, fresh);
            return fresh;
        });
        if (MigrationRecipientState.of(row) == MigrationRecipientState.RECEIVED) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because("the range was already received");
        }
        recount();
    }

    /** Without ownership, a new copy would pass for an empty untracked collection. */
    private Optional<Ownership> initialOwnership(Operation operation) {
        if (parts.snapshots().catalog().find(namespace()).isPresent()) {
            return Optional.empty();
        }
        return parts.refresher()
                .refresh(namespace(), operation)
                .table()
                .map(table -> Ownership.of(
                                table.key(), table.versionOf(request.plan.to()), table.rangesOf(request.plan.to()))
                        .withGlobalIndexes(table.head().globalIndexes()));
    }

    private static boolean isOf(KnownPlacement placement, UUID collection) {
        return placement
                .table()
                .filter(table -> table.head().uuid().equals(collection))
                .isPresent();
    }

    private Optional<BsonDocument> stored() {
        try (Snapshot snapshot = parts.snapshots().open()) {
            return StoredRows.get(snapshot, MoveRows.RECEIPTS, id());
        }
    }

    /** Counts what an earlier job has applied; a fresh receipt has nothing. */
    private void recount() {
        documents = DocumentSum.NONE;
        try (Snapshot snapshot = parts.snapshots().open()) {
            CollectionEntry entry = snapshot.catalog().get(namespace());
            ShardKeyIndex index = snapshot.stored(entry)
                    .byShardKey(request.key)
                    .orElseThrow(() -> ErrorCode.INVALID_OPTIONS.because(
                            "'%s' has no shard key index on this shard", namespace()));
            Operation counting = Operation.ofProcess("receive", "admin", Deadline.never(parts.clock()));
            try (RecordCursor records = index.scan(request.range, Optional.empty())) {
                while (records.next()) {
                    counting.checkAlive();
                    snapshot.document(entry, records.id())
                            .filter(document -> !Snapshot.owns(entry, document))
                            .ifPresent(document -> {
                                documents = documents.plus(DocumentSum.of(document));
                                buffer.stored(document);
                            });
                }
            }
        }
    }

    @Override
    protected void failed(CommandException failure) {
        LogEvent.log(
                LOG.atInfo(),
                20_000_056,
                "Migration {operationId} failed on the recipient: {reason}",
                request.plan.id(),
                failure.getMessage());
        try {
            RawDocument ignored =
                    parts.call(request.donor, new ReceiveFailedRequest(request.plan.id(), failure.toReply()).toBson());
        } catch (CommandException e) {
            LOG.debug("the donor did not hear it: {}", e.getMessage());
        }
    }

    @Override
    protected RawDocument call(BsonDocument command, Operation operation) {
        requestFailsBy = Optional.of(Deadline.in(parts.clock(), parts.limits().callMillis()));
        try {
            RawDocument reply = parts.call(request.donor, command, operation);
            reachesDonor = true;
            return reply;
        } catch (CommandException error) {
            reachesDonor = false;
            requestFailsBy = Optional.empty();
            throw error;
        }
    }

    /** Returns whether the last completed request to the donor succeeded, or a slow reply is arriving. */
    boolean reachesDonor() {
        return reachesDonor || requestFailsBy.filter(Deadline::hasPassed).isPresent();
    }

    @Override
    protected BsonDocument sessionsRequest(Optional<BsonBinary> after) {
        return new MoveSessionsRequest(request.plan.id(), after).toBson();
    }

    @Override
    protected BsonDocument cloneRequest(Optional<BsonBinary> after) {
        return new MovePageRequest(request.plan.id(), after).toBson();
    }

    @Override
    protected BsonDocument catchUpRequest(CopyPosition from) {
        return new MoveRowsRequest(request.plan.id(), from.upTo(), from.skip(), isDrained(), documents).toBson();
    }

    @Override
    protected CopyPosition position() {
        return CopyPosition.in(row);
    }

    private boolean isDrained() {
        return MigrationRecipientState.of(row) == MigrationRecipientState.DRAINED;
    }

    @Override
    protected void flush() {
        try {
            if (isRunning()) {
                buffered.ifPresent(this::writeBuffer);
            }
        } finally {
            awaitInFlight();
        }
    }

    private void awaitInFlight() {
        Optional<InFlight> awaited = inFlight;
        inFlight = Optional.empty();
        awaited.ifPresent(each -> {
            DocumentSum written = each.batch().await();
            applied(written, each.row());
            buffer.committed(written.bytes(), each.batch().commitNanos());
        });
    }

    @Override
    protected void applyCloned(CloneBatch batch, CopyPosition position, boolean mayDefer) {
        awaitSearchIndexes(namespace());
        long now = parts.clock().nanos();
        List<List<RawDocument>> pieces =
                buffer.split(batch.documents(), parts.units().bulkFactor());
        CopyPosition before = buffered.orElseGet(
                () -> CopyPosition.in(inFlight.map(InFlight::row).orElse(row)));
        for (List<RawDocument> piece : pieces.subList(0, pieces.size() - 1)) {
            buffer.add(piece, now);
            writeBuffer(before);
        }
        buffer.add(pieces.getLast(), now);
        buffered = Optional.of(position);
        if (position.cloned() || buffer.isFull(now)) {
            writeBuffer(position);
            if (!mayDefer) {
                awaitInFlight();
            }
        }
        parts.counters().add(ShardCount.DOCUMENTS_CLONED, batch.documents().size());
        parts.counters().add(ShardCount.BYTES_CLONED, batch.bytes());
    }

    private void writeBuffer(CopyPosition position) {
        buffered = Optional.empty();
        BsonDocument next = position.putInto(MigrationRecipientState.PULLING.applyTo(row));
        // A small last batch shares its proposal with the position.
        boolean separate = position.cloned() ? parts.documents().packs(buffer.bytes()) : buffer.bytes() > 0;
        List<MigrationWriter.Cloned> cloned = buffer.take();
        boolean submitted = separate && submit(cloned, next);
        if (!submitted || position.cloned() || ++batchesSinceStored >= BATCHES_PER_POSITION) {
            awaitInFlight();
            apply(
                    submitted
                            ? List.of()
                            : cloned.stream()
                                    .<CopiedChange>map(each -> new CopiedChange.Put(each.document()))
                                    .toList(),
                    next);
            batchesSinceStored = 0;
        }
    }

    private boolean submit(List<MigrationWriter.Cloned> cloned, BsonDocument next) {
        Optional<MigrationWriter.Pending> batch = parts.documents()
                .submit(target(), cloned, inFlight.map(InFlight::batch), this::awaitInFlight, parts.batchWrite());
        batch.ifPresent(each -> inFlight = Optional.of(new InFlight(each, next)));
        return batch.isPresent();
    }

    private MigrationWriter.Target target() {
        return new MigrationWriter.Target(namespace(), request.plan.uuid(), request.range);
    }

    @Override
    protected void applyChanges(CatchUpBatch batch, CopyPosition next) {
        // Later changes come from writes outside the range. Applying them would leave DRAINED while the donor commits,
        // and a refresh at that moment would take over the range without its counters.
        boolean complete = batch.blockedAt() >= 0 && position().upTo() >= batch.blockedAt();
        if (!batch.changes().isEmpty() && !complete) {
            apply(batch.changes(), next.putInto(MigrationRecipientState.PULLING.applyTo(row)));
            count(batch.changes());
        } else {
            // Reading these entries again would change nothing, so the position is not stored.
            row = next.putInto(row);
        }
        if (batch.reachesCriticalSection() && !isDrained()) {
            markDrained();
        }
    }

    private void apply(List<CopiedChange> changes, BsonDocument next) {
        List<CopiedChange> remaining = changes;
        do {
            MigrationWriter.Applied written = parts.documents()
                    .apply(
                            target(),
                            remaining,
                            List.of(new MigrationWriter.Alongside(MoveRows.RECEIPTS, RawDocument.of(next))),
                            parts.batchWrite());
            remaining = remaining.subList(written.changes(), remaining.size());
            applied(written.grown(), remaining.isEmpty() ? next : row);
        } while (!remaining.isEmpty());
    }

    private void applied(DocumentSum written, BsonDocument next) {
        documents = documents.plus(written);
        row = next;
    }

    /** Counts received changes. As in MongoDB, a deletion counts as a document. */
    private void count(List<CopiedChange> changes) {
        long bytes = 0;
        for (CopiedChange change : changes) {
            if (change instanceof CopiedChange.Put(var document)) {
                bytes += document.size();
            }
        }
        parts.counters().add(ShardCount.DOCUMENTS_FOLLOWED, changes.size());
        parts.counters().add(ShardCount.BYTES_FOLLOWED, bytes);
    }

    /** Everything is here and writers are blocked: from now on the donor may hand over. */
    private void markDrained() {
        BsonDocument next = documents.putInto(MigrationRecipientState.DRAINED.applyTo(row));
        parts.atomicWrite().run(List.of(MoveRows.RECEIPTS), List.of(), parts.operation("receive"), evaluation -> {
            evaluation.put(MoveRows.RECEIPTS, next);
            return null;
        });
        row = next;
        drainedNanos = parts.clock().nanos();
    }

    /** The donor has handed over: its range is not between two owners any more. */
    void received() {
        if (drainedNanos >= 0) {
            parts.counters()
                    .add(ShardCount.RECIPIENT_BLOCKED_MILLIS, (parts.clock().nanos() - drainedNanos) / 1_000_000);
        }
    }
}
