package io.ostraka.sharding.mover;

import static io.ostraka.core.error.ErrorCode.HOST_UNREACHABLE;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.protocol.MigrationReplies.MoveRangeReply;
import io.ostraka.sharding.protocol.MigrationRequests.AbortReceiveRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MovePageRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveRangeRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveRowsRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MoveSessionsRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveFailedRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveReply;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceivedRequest;
import io.ostraka.sharding.protocol.SessionPartsRequest;
import io.ostraka.sharding.shard.KnownPlacement;
import io.ostraka.sharding.shard.MoveRows;
import io.ostraka.sharding.shard.StoredRows;
import io.ostraka.sharding.state.MigrationRecipientState;
import io.ostraka.sharding.stats.ShardCount;
import io.ostraka.sharding.stats.ShardCounters;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * The moves of one shard, out of it and to it, and the commands they need.
 *
 * <pre>
 * { _shardsvrMoveRange: "db.coll", plan: {}, toHosts: [host ...] }   →  { decision, reason, steps }   (config → donor)
 * { _shardsvrReceive: "db.coll", plan: {}, from: host, t0, key, options, indexes }  →  { }       (donor → recipient)
 * { _shardsvrMovePage: uuid, after: BinData? }                        →  see MigrationFeed        (recipient → donor)
 * { _shardsvrMoveRows: uuid, after: time, drained, documents, bytes } →  see MigrationFeed        (recipient → donor)
 * { _shardsvrMoveSessions: uuid, after: BinData? }                    →  see MigrationFeed        (recipient → donor)
 * { _shardsvrReceiveFailed: uuid, error: {} }                         →  { }                     (recipient → donor)
 * { _shardsvrReceived: "db.coll", plan: {} }                          →  { }                     (donor → recipient)
 * { _shardsvrAbortReceive: "db.coll", plan: {} }                      →  { }                     (config → recipient)
 * </pre>
 */
public final class Mover implements AutoCloseable {
    /** Pages are copied one after the other. */
    public static final int STREAMS = 1;

    private final MoverParts parts;
    private final Map<UUID, MigrationDonor> donations = new ConcurrentHashMap<>();
    private final Map<UUID, CompletableFuture<MigrationDonor.Outcome>> running = new ConcurrentHashMap<>();
    private final Map<UUID, MigrationRecipient> receipts = new ConcurrentHashMap<>();
    /** Held while a receipt begins. */
    private final ReentrantLock receiving = new ReentrantLock();

    /** Outgoing migrations take turns, because a multi-document write can start only while no range is blocked. */
    private final ReentrantLock criticalSection = new ReentrantLock(true);

    public Mover(MoverParts parts) {
        this.parts = parts;
    }

    /** Starts the background work of a primary. */
    public void start() {
        IncomingMigrationCleaner cleaner = new IncomingMigrationCleaner(parts, this::isReceiving, this::endReceipt);
        parts.term()
                .task("incoming-migration-cleaner")
                .every(Duration.ofMillis(parts.limits().silenceMillis()), _ -> cleaner.check());
    }

    /** Returns how many migrations this shard can take part in now, up to the configured number. */
    public int capacity(int configured) {
        boolean allowed =
                DataFormat.CONCURRENT_MIGRATIONS.isAllowedIn(parts.units().format());
        return allowed && !parts.background().isYielding() ? configured : 1;
    }

    public List<Command<?>> commands() {
        return List.of(
                CommandSpec.internal(MoveRangeRequest.NAME, CommandRequirements.Kind.CONTROL, MoveRangeRequest::parse)
                        .handle(this::move),
                CommandSpec.internal(ReceiveRequest.NAME, CommandRequirements.Kind.CONTROL, ReceiveRequest::parse)
                        .handle(this::receive),
                CommandSpec.internal(MovePageRequest.NAME, CommandRequirements.Kind.CONTROL, MovePageRequest::parse)
                        .handleRaw((request, _) ->
                                feed(request.plan()).documents(request.after()).toRaw()),
                CommandSpec.internal(MoveRowsRequest.NAME, CommandRequirements.Kind.CONTROL, MoveRowsRequest::parse)
                        .handleRaw((request, operation) ->
                                feed(request.plan()).changes(request, operation).toRaw()),
                CommandSpec.internal(
                                MoveSessionsRequest.NAME, CommandRequirements.Kind.CONTROL, MoveSessionsRequest::parse)
                        .handleRaw((request, _) -> feed(request.plan())
                                .sessions(request.afterRecord())
                                .toRaw()),
                CommandSpec.internal(
                                SessionPartsRequest.NAME, CommandRequirements.Kind.CONTROL, SessionPartsRequest::parse)
                        .handleRaw((request, _) ->
                                SessionFeed.overflow(parts, request).toRaw()),
                CommandSpec.internal(
                                ReceiveFailedRequest.NAME,
                                CommandRequirements.Kind.CONTROL,
                                ReceiveFailedRequest::parse)
                        .handle(this::failed),
                CommandSpec.internal(ReceivedRequest.NAME, CommandRequirements.Kind.CONTROL, ReceivedRequest::parse)
                        .handle((request, operation) -> {
                            parts.config().checkAddressee(request.plan().to());
                            return received(request.plan().id(), operation);
                        }),
                CommandSpec.internal(
                                AbortReceiveRequest.NAME, CommandRequirements.Kind.CONTROL, AbortReceiveRequest::parse)
                        .handle((request, operation) ->
                                abortReceive(request.plan().id(), operation)));
    }

    private static KeyRange range(ShardKey key, MovePlan plan) {
        return new KeyRange(key.bounds().encode(plan.min()), key.bounds().encode(plan.max()));
    }

    private BsonDocument move(MoveRangeRequest request, Operation operation) {
        CompletableFuture<MigrationDonor.Outcome> outcome =
                running.computeIfAbsent(request.plan().id(), _ -> start(request));
        MigrationDonor.Outcome ended = operation.await(outcome);
        return new MoveRangeReply(ended.decision(), ended.reason(), ended.steps()).toBson();
    }

    private CompletableFuture<MigrationDonor.Outcome> start(MoveRangeRequest request) {
        CompletableFuture<MigrationDonor.Outcome> outcome = new CompletableFuture<>();
        Async.start("move " + request.plan().id(), () -> {
            try {
                outcome.complete(run(donation(request)));
            } catch (RuntimeException e) {
                outcome.completeExceptionally(e);
            } finally {
                // In this order: the next job of the plan may begin as soon as this one is not running.
                donations.remove(request.plan().id());
                running.remove(request.plan().id(), outcome);
            }
        });
        return outcome;
    }

    private MigrationDonor.Outcome run(MigrationDonor donation) {
        MoveSteps steps = donation.steps();
        ShardCounters counters = parts.counters();
        counters.increment(ShardCount.DONATIONS_STARTED);
        boolean committed = false;
        try {
            MigrationDonor.Outcome outcome = donation.run();
            committed = outcome.decision() == MovePlan.Decision.COMMITTED;
            return outcome;
        } finally {
            counters.increment(committed ? ShardCount.DONATIONS_COMMITTED : ShardCount.DONATIONS_ABORTED);
            long clone = steps.millis(MoveSteps.Step.CLONE) + steps.millis(MoveSteps.Step.FOLLOW);
            long commit = steps.millis(MoveSteps.Step.COMMIT);
            long blocked = steps.millis(MoveSteps.Step.BLOCK) + commit;
            counters.add(ShardCount.CLONE_MILLIS, clone);
            counters.add(ShardCount.COMMIT_MILLIS, commit);
            counters.add(ShardCount.BLOCKED_MILLIS, blocked);
            counters.add(ShardCount.DONATION_MILLIS, steps.millis(MoveSteps.Step.PREPARE) + clone + blocked);
            counters.add(ShardCount.DOCUMENTS_GIVEN, steps.documents());
            counters.add(ShardCount.BYTES_GIVEN, steps.bytes());
        }
    }

    /** A job that was begun goes on whatever has become of the collection: what it has stored here must be taken back. */
    private MigrationDonor donation(MoveRangeRequest request) {
        MovePlan plan = request.plan();
        KeyRange range =
                stored(MoveRows.DONATIONS, plan.id()).map(MoveRows::range).orElseGet(() -> planned(plan));
        String self = parts.address().get();
        MigrationDonor donation = new MigrationDonor(parts, plan, range, request.toHosts(), self, criticalSection);
        donations.put(plan.id(), donation);
        return donation;
    }

    private KeyRange planned(MovePlan plan) {
        KnownPlacement placement = parts.refresher().refresh(plan.namespace(), parts.operation("moveRange"));
        ShardKey key = placement
                .table()
                .filter(table -> table.head().uuid().equals(plan.uuid()))
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because(
                        "'%s' was dropped or recreated after the migration was planned", plan.namespace()))
                .key();
        return range(key, plan);
    }

    private MigrationFeed feed(UUID plan) {
        return new MigrationFeed(parts, donation(plan));
    }

    private MigrationDonor donation(UUID plan) {
        MigrationDonor donation = donations.get(plan);
        if (donation == null) {
            // Not an error of the user's kind: the job may be about to start again.
            throw HOST_UNREACHABLE.because("Migration %s is not running on this shard", plan);
        }
        return donation;
    }

    private BsonDocument failed(ReceiveFailedRequest request, Operation operation) {
        donation(request.plan()).pull().failed(CommandException.fromReply(request.error()));
        return new BsonDocument();
    }

    /** The donor may ask twice at once, where the first answer was lost: only one of them begins. */
    private BsonDocument receive(ReceiveRequest request, Operation operation) {
        parts.config().checkAddressee(request.plan().to());
        operation.awaitLock(receiving, parts.limits().callMillis() * 1_000_000);
        try {
            MigrationRecipient running = receipts.get(request.plan().id());
            if (running == null || !running.isRunning()) {
                stopReceiving(request.plan().id());
                begin(request);
                return new ReceiveReply(false).toBson();
            }
            return new ReceiveReply(running.reachesDonor()).toBson();
        } finally {
            receiving.unlock();
        }
    }

    private void begin(ReceiveRequest request) {
        KeyRange range = range(request.key(), request.plan());
        if (parts.snapshots()
                .catalog()
                .find(request.plan().uuid())
                .flatMap(CollectionEntry::ownership)
                .filter(stale -> stale.owned().overlaps(range))
                .isPresent()) {
            var _ = parts.refresher().refresh(request.plan().namespace(), parts.operation("receive"));
        }
        parts.deleter().checkNoUntrackedOrphans(request.plan().uuid(), range);
        MigrationRecipient receipt = new MigrationRecipient(
                parts,
                new MigrationRecipient.Request(
                        request.plan(),
                        range,
                        request.key(),
                        request.from(),
                        request.t0(),
                        request.options(),
                        request.indexDefinitions()));
        receipt.prepare(receivesAnotherRange(request.plan()));
        receipts.put(request.plan().id(), receipt);
        parts.counters().increment(ShardCount.RECEIPTS_STARTED);
        receipt.start();
    }

    /** A drained migration can commit after a failover without being started here again. */
    private boolean receivesAnotherRange(MovePlan plan) {
        try (Snapshot snapshot = parts.snapshots().open()) {
            return receipts.values().stream().anyMatch(other -> other.isCopying(plan.uuid()))
                    || StoredRows.all(snapshot, MoveRows.RECEIPTS).stream()
                            .anyMatch(row -> MoveRows.uuid(row).equals(plan.uuid())
                                    && !row.getBinary("_id").asUuid().equals(plan.id())
                                    && MigrationRecipientState.of(row) == MigrationRecipientState.DRAINED);
        }
    }

    private boolean isReceiving(UUID plan) {
        MigrationRecipient receipt = receipts.get(plan);
        return receipt != null && receipt.isRunning();
    }

    private void endReceipt(UUID plan, MovePlan.Decision decision) {
        Operation operation = parts.operation("moveRange");
        switch (decision) {
            case COMMITTED -> {
                var ignored = received(plan, operation);
            }
            case ABORTED -> {
                var ignored = abortReceive(plan, operation);
            }
            case OPEN -> throw new IllegalStateException("what is settled is decided");
        }
    }

    private void stopReceiving(UUID plan) {
        MigrationRecipient receipt = receipts.remove(plan);
        if (receipt != null) {
            receipt.stop();
        }
    }

    private Optional<BsonDocument> stored(UUID plan) {
        return stored(MoveRows.RECEIPTS, plan);
    }

    private Optional<BsonDocument> stored(Namespace rows, UUID plan) {
        try (Snapshot snapshot = parts.snapshots().open()) {
            return StoredRows.get(snapshot, rows, new BsonBinary(plan));
        }
    }

    private BsonDocument received(UUID plan, Operation operation) {
        Optional.ofNullable(receipts.get(plan)).ifPresent(MigrationRecipient::received);
        stopReceiving(plan);
        Optional<BsonDocument> row = stored(plan);
        if (row.isPresent()) {
            KnownPlacement ignored = parts.refresher().refresh(MoveRows.namespace(row.get()), operation);
            forget(plan, operation);
        }
        return new BsonDocument();
    }

    private BsonDocument abortReceive(UUID plan, Operation operation) {
        stopReceiving(plan);
        Optional<BsonDocument> row = stored(plan);
        if (row.isPresent()) {
            boolean isHere =
                    parts.snapshots().catalog().find(MoveRows.uuid(row.get())).isPresent();
            if (isHere) {
                parts.deleter()
                        .schedule(
                                plan,
                                MoveRows.namespace(row.get()),
                                MoveRows.uuid(row.get()),
                                MoveRows.range(row.get()));
            }
            forget(plan, operation);
        }
        return new BsonDocument();
    }

    private void forget(UUID plan, Operation operation) {
        parts.atomicWrite().run(List.of(MoveRows.RECEIPTS), List.of(), operation, evaluation -> {
            boolean ignored = evaluation.delete(MoveRows.RECEIPTS, new BsonBinary(plan));
            return null;
        });
    }

    /** Moves out of this shard that are under way, for {@code $currentOp}. */
    public List<BsonDocument> shown() {
        return donations.values().stream().map(this::shown).toList();
    }

    private BsonDocument shown(MigrationDonor donation) {
        MovePlan plan = donation.plan();
        BsonDocument row = new BsonDocument("desc", new BsonString("moveChunk " + plan.id()))
                .append("op", new BsonString("command"))
                .append("ns", new BsonString(plan.namespace().toString()))
                .append(
                        "command",
                        new BsonDocument(
                                        "moveRange",
                                        new BsonString(plan.namespace().toString()))
                                .append("min", plan.min())
                                .append("max", plan.max())
                                .append("toShard", new BsonString(plan.to().name())));
        row.putAll(donation.steps().progress(expected(donation)));
        return row;
    }

    /** What a chunk of this shard holds on average: counting would cost as much as copying. */
    private long expected(MigrationDonor donation) {
        int chunks = parts.refresher()
                .known(donation.plan().namespace())
                .flatMap(KnownPlacement::table)
                .map(table -> table.chunksOf(donation.plan().from()))
                .orElse(1);
        try (Snapshot snapshot = parts.snapshots().open()) {
            return snapshot.catalog()
                    .find(donation.plan().uuid())
                    .map(entry -> snapshot.totals(entry).ownedBytes() / Math.max(1, chunks))
                    .orElse(0L);
        }
    }

    @Override
    public void close() {

        donations.values().forEach(MigrationDonor::close);
        receipts.values().forEach(MigrationRecipient::stop);
    }
}
