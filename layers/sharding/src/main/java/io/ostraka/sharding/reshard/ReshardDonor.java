package io.ostraka.sharding.reshard;

import static io.ostraka.core.error.ErrorCode.BACKGROUND_OPERATION_IN_PROGRESS_FOR_NAMESPACE;
import static io.ostraka.core.error.ErrorCode.HOST_UNREACHABLE;
import static io.ostraka.core.error.ErrorCode.MAX_TIME_MS_EXPIRED;
import static io.ostraka.core.error.ErrorCode.RESHARDING_CRITICAL_SECTION_TIMEOUT;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.task.Trigger;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.index.AccessMethod;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.mover.MoverParts;
import io.ostraka.sharding.protocol.ReshardingReplies.BlockReply;
import io.ostraka.sharding.protocol.ReshardingReplies.DonateReply;
import io.ostraka.sharding.protocol.ReshardingRequests.Donor;
import io.ostraka.sharding.shard.Departures;
import io.ostraka.sharding.shard.MoveRows;
import io.ostraka.sharding.shard.ReshardRows;
import io.ostraka.sharding.shard.StoredRows;
import io.ostraka.sharding.shard.SupportingIndex;
import io.ostraka.sharding.state.ReshardDonorState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A shard's role as a resharding donor: fixes T0 and runs the critical section. The coordinator requests each step, idempotently. */
final class ReshardDonor {
    private static final Logger LOG = LoggerFactory.getLogger(ReshardDonor.class);

    private final MoverParts parts;
    private final Map<UUID, DonorOperation> known = new ConcurrentHashMap<>();

    ReshardDonor(MoverParts parts) {
        this.parts = parts;
    }

    /** Ends the critical sections of an earlier primary. Their coordinators retry. */
    void start() {
        for (BsonDocument row : rows()) {
            if (ReshardDonorState.of(row) == ReshardDonorState.BLOCKED) {
                unblockQuietly(ReshardRows.plan(row).id(), ReshardRows.attempt(row));
            }
        }
    }

    private List<BsonDocument> rows() {
        try (Snapshot snapshot = parts.snapshots().open()) {
            return StoredRows.all(snapshot, ReshardRows.DONORS);
        }
    }

    /** For {@code $currentOp}. */
    List<BsonDocument> shown() {
        return rows().stream()
                .map(row -> {
                    BsonDocument shown = ReshardRows.plan(row)
                            .shown("ReshardingDonorService", parts.clock().wallMillis())
                            .append(
                                    "donorState",
                                    new BsonString(
                                            ReshardDonorState.of(row) == ReshardDonorState.FOLLOWING
                                                    ? "donating-initial-data"
                                                    : "blocking-writes"));
                    shown.putAll(parts.counters().waits(MoveRows.namespace(row)));
                    return shown;
                })
                .toList();
    }

    private static Optional<BsonDocument> row(Snapshot snapshot, UUID id) {
        return StoredRows.get(snapshot, ReshardRows.DONORS, new BsonBinary(id));
    }

    /** Returns an operation's state, or throws a transient error if this shard is not its donor. */
    DonorOperation donated(UUID id) {
        return known.computeIfAbsent(id, _ -> {
            try (Snapshot snapshot = parts.snapshots().open()) {
                ReshardPlan plan = ReshardRows.plan(row(snapshot, id)
                        .orElseThrow(() ->
                                HOST_UNREACHABLE.because("Resharding operation %s is unknown on this shard", id)));
                parts.counters().reshards(plan.namespace());
                return new DonorOperation(plan, /* trial= */ false, parts.clock());
            }
        });
    }

    private static KeyRange all(ShardKey key) {
        return new KeyRange(key.lowest(), key.highest());
    }

    /** Becomes a donor if this shard owns chunks. From then on the oplog keeps what the clone may miss. */
    Optional<DonateReply> donate(ReshardPlan plan, ShardId self, Operation operation) {
        if (plan.reversal().isPresent()
                && !DataFormat.REVERSIBLE_RESHARDING.isAllowedIn(parts.units().format())) {
            throw ErrorCode.INCOMPATIBLE_SERVER_VERSION.because(
                    "Shard '%s' does not support reversible resharding yet. Finish the upgrade with setFeatureCompatibilityVersion.",
                    self);
        }
        var _ = parts.refresher().refresh(plan.namespace(), operation);
        return parts.atomicWrite().run(List.of(ReshardRows.DONORS), List.of(), operation, evaluation -> {
            Optional<DonateReply> reply = describe(plan, /* convertsIndexes= */ false, self, evaluation.snapshot());
            if (reply.isPresent() && row(evaluation.snapshot(), plan.id()).isEmpty()) {
                evaluation.put(
                        ReshardRows.DONORS,
                        ReshardRows.donor(plan, reply.get().donor().t0()));
            }
            return reply;
        });
    }

    /** Describes this shard's part of the collection, if it owns chunks. With {@code convertsIndexes}, any unique index is accepted. */
    static Optional<DonateReply> describe(ReshardPlan plan, boolean convertsIndexes, ShardId self, Snapshot snapshot) {
        long start = row(snapshot, plan.id())
                .map(state -> state.getInt64("t0").getValue())
                .orElse(snapshot.time());
        return snapshot.find(plan.namespace())
                .filter(found -> found.uuid().equals(plan.uuid())
                        && found.ownership()
                                .filter(owned -> owned.version().generation().equals(plan.generation())
                                        && !owned.owned().isEmpty())
                                .isPresent())
                .map(collection -> new DonateReply(
                        new Donor(self, start, collection.ownership().filter(_ -> plan.isRevert())),
                        snapshot.totals(collection).owned(),
                        snapshot.totals(collection).ownedBytes(),
                        collection.options(),
                        plan.isRevert() ? new BsonArray() : indexesOfCopy(plan, convertsIndexes, collection)));
    }

    /** Lets the oplog be truncated up to the position that all recipients have stored. */
    void acknowledge(UUID id, ShardId recipient, long stored) {
        donated(id)
                .acknowledge(recipient, stored)
                .ifPresent(earliest -> parts.atomicWrite()
                        .run(
                                List.of(ReshardRows.DONORS),
                                List.of(),
                                parts.operation("reshardCollection"),
                                evaluation -> {
                                    row(evaluation.snapshot(), id)
                                            .filter(state ->
                                                    state.getInt64("t0").getValue() < earliest)
                                            .ifPresent(state -> evaluation.put(
                                                    ReshardRows.DONORS, state.append("t0", new BsonInt64(earliest))));
                                    return null;
                                }));
    }

    /** Returns the collection's indexes, and one for the new key. */
    private static BsonArray indexesOfCopy(ReshardPlan plan, boolean convertsIndexes, CollectionEntry entry) {
        if (entry.indexes().stream().anyMatch(index -> !index.isReady())) {
            throw BACKGROUND_OPERATION_IN_PROGRESS_FOR_NAMESPACE.because(
                    "Cannot reshard '%s' during an index build. Retry when the build finishes.", plan.namespace());
        }
        // One shard alone keeps any index unique, and has no use for the order of keys.
        SupportingIndex rules =
                new SupportingIndex(plan.namespace(), plan.key(), false, true, plan.splittable() && !convertsIndexes);
        if (plan.splittable()) {
            rules.checkSplittable(entry);
            rules.checkCollation(entry, plan.simpleCollation());
        }
        List<IndexDefinition> missing = rules.missing(Optional.of(entry), true);
        BsonArray indexes = new BsonArray();
        entry.indexes().stream()
                .filter(index -> index.isReady() && !index.definition().isId())
                // One of another key's defaults is of no use to this one.
                .filter(index -> !(index.definition().method() instanceof AccessMethod.Placement)
                        || index.definition().supports(plan.key()))
                .forEach(index -> indexes.add(index.definition().toDocument().toBson()));
        // The copy rebuilds each index, so a multikey flag or an older hash function calls for no duplicate.
        List<IndexDefinition> rebuilt = indexes.stream()
                .map(spec -> IndexDefinition.parse(RawDocument.of(spec.asDocument())))
                .toList();
        missing.stream()
                .filter(index -> rebuilt.stream()
                        .noneMatch(each -> each.supports(plan.key())
                                && index.supports(plan.key())
                                && each.fields().size() == index.fields().size()))
                .forEach(index -> indexes.add(withFreeName(index, indexes)));
        return indexes;
    }

    /** A sparse, partial or collated index can already have the default name. */
    private static BsonDocument withFreeName(IndexDefinition index, BsonArray others) {
        List<String> taken = others.stream()
                .map(other -> other.asDocument().getString("name").getValue())
                .toList();
        String name = index.name();
        while (taken.contains(name)) {
            name += "_shardKey";
        }
        return index.toDocument().toBson().clone().append("name", new BsonString(name));
    }

    /**
     * Blocks writes and waits for running ones, or throws ReshardingCriticalSectionTimeout.
     *
     * @param millis the time after which writes resume, unless the coordinator has decided to commit
     */
    BlockReply block(UUID id, int attempt, long millis, Operation operation) {
        DonorOperation donated = donated(id);
        Deadline bound = Deadline.in(parts.clock(), millis);
        long began = parts.clock().nanos();
        boolean isNew = change(
                donated,
                operation,
                row -> {
                    if (ReshardRows.attempt(row) > attempt
                            || ReshardRows.attempt(row) == attempt
                                    && ReshardDonorState.of(row) != ReshardDonorState.BLOCKED) {
                        throw late();
                    }
                    return next(row, ReshardDonorState.BLOCKED, attempt);
                },
                owned -> owned.block(all(owned.key())));
        if (isNew) {
            donated.blocksSince(began);
            parts.term().task("unblock " + id).start(Trigger.after(Duration.ofNanos(bound.nanosLeft())), _ -> {
                unblockQuietly(id, attempt);
                return Trigger.DONE;
            });
        }
        Operation draining = Operation.ofProcess("reshardCollection", "admin", bound);
        try {
            CollectionEntry entry =
                    parts.snapshots().catalog().find(donated.plan().uuid()).orElseThrow(ReshardDonor::late);
            parts.locks()
                    .drain(entry.ident(), all(entry.ownership().orElseThrow().key()), draining);
        } catch (CommandException e) {
            unblockQuietly(id, attempt); // A retry of this request may have led to the commit.
            throw e.code() == MAX_TIME_MS_EXPIRED ? late() : e;
        }
        try (Snapshot snapshot = parts.snapshots().open()) {
            CollectionEntry entry =
                    snapshot.catalog().find(donated.plan().uuid()).orElseThrow(ReshardDonor::late);
            donated.blockAt(snapshot.time());
            return new BlockReply(snapshot.time(), snapshot.totals(entry).ownedSum());
        }
    }

    private static CommandException late() {
        return RESHARDING_CRITICAL_SECTION_TIMEOUT.because(
                "The resharding critical section timed out before the commit");
    }

    private static BsonDocument next(BsonDocument row, ReshardDonorState state, int attempt) {
        BsonDocument next = state.applyTo(row);
        next.put("attempt", new BsonInt32(attempt));
        return next;
    }

    /** Stores a state transition together with the collection's ownership. Returns false if nothing changed. */
    private boolean change(
            DonorOperation donated,
            Operation operation,
            UnaryOperator<BsonDocument> state,
            UnaryOperator<Ownership> ownership) {
        Namespace namespace = donated.plan().namespace();
        return parts.atomicWrite().run(List.of(ReshardRows.DONORS), List.of(namespace), operation, evaluation -> {
            BsonDocument row = row(evaluation.snapshot(), donated.plan().id()).orElseThrow(ReshardDonor::late);
            BsonDocument next = state.apply(row);
            if (next.equals(row)) {
                return false;
            }
            evaluation
                    .snapshot()
                    .find(namespace)
                    .filter(entry -> entry.uuid().equals(donated.plan().uuid()))
                    .flatMap(CollectionEntry::ownership)
                    .ifPresent(owned -> evaluation.setOwnership(namespace, Optional.of(ownership.apply(owned))));
            evaluation.put(ReshardRows.DONORS, next);
            return true;
        });
    }

    /** Blocks reads too. From now on only the coordinator can end the critical section. */
    void decide(UUID id, int attempt, Operation operation) {
        boolean unused = change(
                donated(id),
                operation,
                row -> {
                    boolean isBlocked = ReshardRows.attempt(row) == attempt
                            && ReshardDonorState.of(row) != ReshardDonorState.FOLLOWING;
                    if (!isBlocked) {
                        throw late();
                    }
                    return next(row, ReshardDonorState.COMMITTING, attempt);
                },
                owned -> owned.commit(all(owned.key())));
    }

    /** Ends the critical section, and rejects later requests of this attempt. */
    void unblock(UUID id, int attempt, Operation operation) {
        DonorOperation donated = donated(id);
        boolean unused =
                change(donated, operation, row -> unblocked(row, attempt), owned -> owned.release(all(owned.key())));
        donated.blockAt(-1);
    }

    private static BsonDocument unblocked(BsonDocument row, int attempt) {
        return ReshardRows.attempt(row) > attempt ? row : next(row, ReshardDonorState.FOLLOWING, attempt);
    }

    private void unblockQuietly(UUID id, int attempt) {
        try {
            DonorOperation donated = donated(id);
            boolean unblocked = change(
                    donated,
                    parts.operation("reshardCollection"),
                    row -> ReshardDonorState.of(row) == ReshardDonorState.BLOCKED ? unblocked(row, attempt) : row,
                    owned -> owned.release(all(owned.key())));
            if (unblocked) {
                donated.blockAt(-1);
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_057,
                        "Unblocking writes to {namespace}: the resharding critical section timed out",
                        donated.plan().namespace());
            }
        } catch (CommandException e) {
            // The operation has ended, or the next primary will unblock.
            LOG.debug("not unblocked: {}", e.getMessage());
        }
    }

    /** After the commit, drops the original from a shard that owned no chunks. Its old UUID would make migrations here fail. */
    void dropReplaced(ReshardPlan plan, Operation operation) {
        if (parts.snapshots().catalog().find(plan.uuid()).isEmpty()) {
            return;
        }
        // Refresh first, so that a stale router is redirected instead of finding no collection.
        var _ = parts.refresher().refresh(plan.namespace(), operation);
        Departures.record(parts.atomicWrite(), plan.namespace().toString(), operation);
        parts.atomicWrite().run(List.of(plan.namespace()), List.of(), operation, evaluation -> {
            evaluation
                    .snapshot()
                    .find(plan.namespace())
                    .filter(entry -> entry.uuid().equals(plan.uuid()))
                    .ifPresent(entry -> evaluation.drop(entry.namespace()));
            return null;
        });
    }

    /** Deletes the operation's state and unblocks writes. */
    void forget(ReshardPlan plan, Operation operation) {
        Optional<BsonDocument> stored;
        try (Snapshot snapshot = parts.snapshots().open()) {
            stored = row(snapshot, plan.id());
        }
        if (stored.isPresent()) {
            DonorOperation donated = donated(plan.id());
            boolean unused = change(
                    donated,
                    operation,
                    row -> next(row, ReshardDonorState.FOLLOWING, Integer.MAX_VALUE),
                    owned -> owned.release(all(owned.key())).withRetainedKey(Optional.empty()));
            parts.atomicWrite().run(List.of(ReshardRows.DONORS), List.of(), operation, evaluation -> {
                boolean gone = evaluation.delete(ReshardRows.DONORS, new BsonBinary(plan.id()));
                return gone;
            });
        }
        Optional<DonorOperation> gone = Optional.ofNullable(known.remove(plan.id()));
        if (stored.isEmpty()) {
            // The copy is in its place, since a moment ago.
            gone.ifPresent(donated -> donated.blockedSince()
                    .ifPresent(since ->
                            parts.counters().reshardingBlocked((parts.clock().nanos() - since) / 1_000_000)));
        }
        parts.counters().reshardsNoMore(plan.namespace());
    }
}
