package io.ostraka.sharding.mover;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.INTERRUPTED;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.index.IndexWriter;
import io.ostraka.node.migration.MigrationWriter;
import io.ostraka.node.view.View;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.protocol.MigrationRequests.MovePageRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveRowsRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveSessionsRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveFailedRequest;
import io.ostraka.sharding.shard.KeyIndex;
import io.ostraka.sharding.shard.KnownPlacement;
import io.ostraka.sharding.shard.MoveRows;
import io.ostraka.sharding.shard.StoredRows;
import io.ostraka.sharding.state.MigrationRecipientState;
import io.ostraka.sharding.stats.ShardCount;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The recipient side of one migration. Clones documents, then applies oplog entries until the migration commits or
 * aborts. Progress is stored atomically with a batch. Cloning a batch again is harmless.
 */
final class MigrationRecipient {
    private static final Logger LOG = LoggerFactory.getLogger(MigrationRecipient.class);
    /** Times in a row the donor may not answer before the job ends; the donor starts it again. */
    private static final int UNANSWERED_MAX = 5;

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
    /** Where the copy of session records is; each job begins anew, since it may be done twice. */
    private Optional<BsonBinary> sessionsAfter = Optional.empty();

    private boolean sessionsCopied;
    /** The page after the one that is being applied: there are two in memory at most. */
    private Optional<CompletableFuture<RawDocument>> ahead = Optional.empty();

    /** A batch that is committing while the next one is evaluated, and the position after it. */
    private record InFlight(MigrationWriter.Pending batch, BsonDocument row) {}

    private final Deque<InFlight> inFlight = new ArrayDeque<>();
    private int batchesSinceStored;

    /** When everything was here, or -1. */
    private volatile long drainedNanos = -1;

    private volatile boolean stopped;
    /** What the donor is asked as a part of: killed at the end, for the donor keeps a request for rows until there are some. */
    private final Operation asking;

    private Thread thread;

    MigrationRecipient(MoverParts parts, Request request) {
        this.parts = parts;
        this.request = request;
        asking = Operation.ofProcess("receive", "admin", Deadline.never(parts.clock()));
    }

    private Namespace namespace() {
        return request.plan.namespace();
    }

    private BsonBinary id() {
        return new BsonBinary(request.plan.id());
    }

    /**
     * Makes the collection with its indexes, and cleans up what an earlier move of the range left.
     *
     * @throws CommandException of kind USER if this shard cannot take the range
     */
    void prepare() {
        var operation = parts.operation("receive");
        CollectionWriter.Definition definition = new CollectionWriter.Definition(
                Optional.of(request.plan.uuid()), request.options, request.indexes, Optional.empty());
        boolean made =
                new CollectionWriter(parts.writes().unseenWrites()).createAlike(namespace(), definition, operation);
        if (!made && !request.indexes.isEmpty()) {
            var ignored =
                    new IndexWriter(parts.writes().unseenWrites()).create(namespace(), request.indexes, operation);
        }
        KnownPlacement placement = parts.refresher().refresh(namespace(), operation);
        if (!isOf(placement, request.plan.uuid())) {
            // Dropped since the move was planned, and this shard may have been told already: what is made now would
            // stay.
            boolean unused = made
                    && new CollectionWriter(parts.writes().unseenWrites())
                            .drop(namespace(), request.plan.uuid(), operation);
            throw NAMESPACE_NOT_FOUND.because(
                    "'%s' was dropped or recreated after the migration was planned", namespace());
        }
        if (stored().isEmpty() && parts.deleter().finish(request.plan.uuid(), request.range) > 0) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "Orphaned documents in the range are locked by another operation or transaction. Retry the migration.");
        }
        row = new AtomicWrite(parts.writes()).run(List.of(MoveRows.RECEIPTS), List.of(), operation, evaluation -> {
            Optional<BsonDocument> stored = StoredRows.get(evaluation.view(), MoveRows.RECEIPTS, id());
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

    private static boolean isOf(KnownPlacement placement, UUID collection) {
        return placement
                .table()
                .filter(table -> table.head().uuid().equals(collection))
                .isPresent();
    }

    private Optional<BsonDocument> stored() {
        try (View view = parts.views().open()) {
            return StoredRows.get(view, MoveRows.RECEIPTS, id());
        }
    }

    /** Counts what an earlier job has applied; a fresh receipt has nothing. */
    private void recount() {
        documents = DocumentSum.NONE;
        try (View view = parts.views().open()) {
            CollectionEntry entry = view.catalog().get(namespace());
            KeyIndex index = KeyIndex.of(entry, request.key)
                    .orElseThrow(() -> ErrorCode.INVALID_OPTIONS.because(
                            "'%s' has no shard key index on this shard", namespace()));
            Operation counting = Operation.ofProcess("receive", "admin", Deadline.never(parts.clock()));
            boolean ignored = index.walk(view, request.range, Optional.empty(), (_, id) -> {
                counting.checkAlive();
                index.document(view, id)
                        .filter(document -> !View.owns(entry, document))
                        .ifPresent(document -> documents = documents.plus(DocumentSum.of(document)));
                return true;
            });
        }
    }

    void start() {
        thread = Thread.ofVirtual().name("receive " + request.plan.id()).start(this::run);
    }

    /** Whether the job is at work. */
    boolean isRunning() {
        return thread != null && thread.isAlive() && !stopped;
    }

    /** Ends the job and waits until it writes no more. */
    void stop() {
        stopped = true;
        asking.kill(INTERRUPTED.because("The migration has already ended on this shard"));
        if (thread != null) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void run() {
        int unanswered = 0;
        while (!stopped && unanswered < UNANSWERED_MAX) {
            try {
                if (!sessionsCopied) {
                    sessions();
                } else if (!row.getBoolean("cloned").getValue()) {
                    cloneBatches();
                } else {
                    rows();
                }
                unanswered = 0;
            } catch (CommandException e) {
                if (stopped) {
                    return;
                }
                unanswered++;
                if (e.code().kind() == ErrorCode.Kind.USER) {
                    report(e);
                    return;
                }
                LOG.debug("the donor did not answer: {}", e.getMessage());
            }
        }
    }

    private void report(CommandException failure) {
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

    /** Copies the records of retryable writes before the documents they are about; what comes later comes with the rows. */
    private void sessions() {
        BsonDocument command = new MoveSessionsRequest(request.plan.id(), sessionsAfter).toBson();

        RawDocument reply = parts.call(request.donor, command, asking);
        SessionIntake.merge(parts, reply, Optional.empty());
        if (reply.find("after") != null) {
            sessionsAfter = Optional.of(reply.get("after").asBinary());
        }
        sessionsCopied = reply.get("done").asBoolean().getValue();
    }

    /** Clones until no batch is in flight. After an error, {@link #row} is the position of the last committed batch. */
    private void cloneBatches() {
        try {
            do {
                page();
            } while (!inFlight.isEmpty() && !stopped);
        } catch (RuntimeException e) {
            ahead = Optional.empty();
            throw e;
        } finally {
            settle();
        }
    }

    private void settle() {
        settleAllBut(0);
    }

    /** Waits for the oldest batches. If one fails, the later ones count as written but are cloned again. */
    private void settleAllBut(int remaining) {
        try {
            while (inFlight.size() > remaining) {
                InFlight oldest = inFlight.removeFirst();
                applied(oldest.batch().await(), oldest.row());
            }
        } catch (CommandException e) {
            while (!inFlight.isEmpty()) {
                applied(inFlight.removeFirst().batch().await(), row);
            }
            throw e;
        }
    }

    /** Applies a page while the donor makes the next one; one after the other, with rests, where clients are served. */
    private void page() {
        long began = parts.clock().nanos();
        RawDocument reply = next();
        boolean busy = reply.get("busy").asBoolean().getValue() || parts.load().isBusy();
        BsonDocument next = MigrationRecipientState.PULLING.applyTo(
                inFlight.isEmpty() ? row : inFlight.getLast().row());
        if (reply.find("after") != null) {
            next.put("after", reply.get("after"));
        }
        next.put("cloned", reply.get("done"));
        boolean last = reply.get("done").asBoolean().getValue();
        Optional<CompletableFuture<RawDocument>> coming = last || busy ? Optional.empty() : Optional.of(askAhead(next));
        List<MigrationWriter.Moved> changes = changes(reply);
        if (last
                || busy
                || changes.isEmpty()
                || ++batchesSinceStored >= BATCHES_PER_POSITION
                || !submit(changes, next)) {
            settle();
            apply(changes, next);
            batchesSinceStored = 0;
        }
        count(changes, ShardCount.DOCUMENTS_CLONED, ShardCount.BYTES_CLONED);
        // Only now: if this page was not applied, it is what must be asked for next.
        ahead = coming;
        if (busy) {
            parts.load().rest(began);
        }
    }

    private boolean submit(List<MigrationWriter.Moved> changes, BsonDocument next) {
        // One batch waits behind the one that commits. In a capped collection it could overtake a refused one.
        int queued = request.options.containsKey("capped") ? 0 : 1;
        Optional<MigrationWriter.Pending> batch = new MigrationWriter(parts.writes())
                .submit(
                        target(),
                        changes,
                        inFlight.stream().map(InFlight::batch).toList(),
                        () -> settleAllBut(queued),
                        parts.operation("receive"));
        batch.ifPresent(each -> inFlight.addLast(new InFlight(each, next)));
        return batch.isPresent();
    }

    private MigrationWriter.Target target() {
        return new MigrationWriter.Target(namespace(), request.plan.uuid(), request.range);
    }

    private CompletableFuture<RawDocument> askAhead(BsonDocument behind) {
        CompletableFuture<RawDocument> coming = new CompletableFuture<>();
        Thread ignored = Thread.ofVirtual().name("page of " + request.plan.id()).start(() -> {
            try {
                coming.complete(ask(behind));
            } catch (RuntimeException e) {
                coming.completeExceptionally(e);
            }
        });
        return coming;
    }

    /** The page that was asked for ahead, or that after what is stored. If it fails, it is asked for again. */
    private RawDocument next() {
        Optional<CompletableFuture<RawDocument>> coming = ahead;
        ahead = Optional.empty();
        if (coming.isEmpty()) {
            return ask(row);
        }
        try {
            return coming.get().join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof CommandException known ? known : e;
        }
    }

    private RawDocument ask(BsonDocument behind) {
        BsonDocument command = new MovePageRequest(
                        request.plan.id(),
                        Optional.ofNullable(behind.get("after")).map(BsonValue::asBinary))
                .toBson();

        return parts.call(request.donor, command, asking);
    }

    private void rows() {
        boolean drained = MigrationRecipientState.of(row) == MigrationRecipientState.DRAINED;
        BsonDocument command = new MoveRowsRequest(
                        request.plan.id(), row.getInt64("upTo").getValue(), OplogBatch.skip(row), drained, documents)
                .toBson();
        RawDocument reply = parts.call(request.donor, command, asking);
        List<MigrationWriter.Moved> changes = changes(reply);
        long upTo = reply.get("upTo").asInt64().getValue();
        // Before the rows: with them their place is stored, and they are not asked for again.
        SessionIntake.merge(parts, reply, Optional.empty());
        long blockedAt = reply.get("blockedAt").asInt64().getValue();
        // Later changes come from writes outside the range. Applying them would leave DRAINED while the donor commits,
        // and a refresh at that moment would take over the range without its counters.
        boolean complete = blockedAt >= 0 && row.getInt64("upTo").getValue() >= blockedAt;
        if (!changes.isEmpty() && !complete) {
            BsonDocument next = MigrationRecipientState.PULLING.applyTo(row);
            OplogBatch.advance(next, reply);
            apply(changes, next);
            count(changes, ShardCount.DOCUMENTS_FOLLOWED, ShardCount.BYTES_FOLLOWED);
        } else {
            // A place without changes need not be stored: following it again gives the same.
            OplogBatch.advance(row, reply);
        }
        if (blockedAt >= 0 && upTo >= blockedAt && MigrationRecipientState.of(row) != MigrationRecipientState.DRAINED) {
            markDrained();
        }
    }

    private void apply(List<MigrationWriter.Moved> changes, BsonDocument next) {
        List<MigrationWriter.Moved> remaining = changes;
        do {
            MigrationWriter.Applied written = new MigrationWriter(parts.writes())
                    .apply(
                            target(),
                            remaining,
                            List.of(new MigrationWriter.Alongside(MoveRows.RECEIPTS, RawDocument.of(next))),
                            parts.operation("receive"));
            remaining = remaining.subList(written.changes(), remaining.size());
            applied(written.grown(), remaining.isEmpty() ? next : row);
        } while (!remaining.isEmpty());
    }

    private void applied(DocumentSum written, BsonDocument next) {
        documents = documents.plus(written);
        row = next;
    }

    /** Counts received changes. As in MongoDB, a deletion counts as a document. */
    private void count(List<MigrationWriter.Moved> changes, ShardCount documentCount, ShardCount byteCount) {
        long bytes = 0;
        for (MigrationWriter.Moved change : changes) {
            if (change instanceof MigrationWriter.Moved.Put(var document)) {
                bytes += document.size();
            }
        }
        parts.counters().add(documentCount, changes.size());
        parts.counters().add(byteCount, bytes);
    }

    /** Everything is here and writers are blocked: from now on the donor may hand over. */
    private void markDrained() {
        BsonDocument next = documents.putInto(MigrationRecipientState.DRAINED.applyTo(row));
        new AtomicWrite(parts.writes())
                .run(List.of(MoveRows.RECEIPTS), List.of(), parts.operation("receive"), evaluation -> {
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

    private static List<MigrationWriter.Moved> changes(RawDocument reply) {
        List<MigrationWriter.Moved> changes = new ArrayList<>();
        RawCursor each = reply.find("docs").document().cursor();
        while (each.next()) {
            RawDocument change = each.document();
            RawCursor document = change.find("d");
            changes.add(
                    document == null
                            ? new MigrationWriter.Moved.Delete(change.get("i"))
                            : new MigrationWriter.Moved.Put(document.document()));
        }
        return changes;
    }
}
