package io.ostraka.sharding.shard;

import io.ostraka.command.admin.RefreshCounters;
import io.ostraka.command.request.cluster.RoutingRequests.GetRoutingRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.SharedCall;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.state.MigrationDonorState;
import io.ostraka.sharding.state.MigrationRecipientState;
import io.ostraka.sharding.state.ReshardDonorState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches a collection's placement from the config servers and makes this shard's part of it part of the catalog.
 * Whatever changes hands with it changes in the same proposal: counters of unowned documents, the states of moves,
 * and the clean-up to come.
 */
public final class PlacementRefresher {
    private static final Logger LOG = LoggerFactory.getLogger(PlacementRefresher.class);
    /** Internal collections that change together with ownership. */
    private static final List<Namespace> MOVES =
            List.of(MoveRows.DONATIONS, MoveRows.RECEIPTS, MoveRows.RANGE_DELETIONS);

    private static final Duration LOCK_POLL_INTERVAL = Duration.ofMillis(5);

    /** Collections that can be learnt of at the same time, about. */
    private static final int LOCKS = 256;

    private final Snapshots snapshots;
    private final AtomicWrite atomicWrite;
    private final ConfigLink config;
    private final Supplier<Optional<ShardIdentity>> identity;
    private final Clock clock;
    private final Supplier<OptionalLong> orphanDelayMillis;
    private final RefreshCounters counters;
    private volatile long clusterChunkBytes;
    private final Map<Namespace, KnownPlacement> known = new ConcurrentHashMap<>();
    private final Set<Namespace> changed = ConcurrentHashMap.newKeySet();
    private final SharedCall<Namespace, KnownPlacement> requested = new SharedCall<>();
    private final List<ReentrantLock> locks =
            Stream.generate(ReentrantLock::new).limit(LOCKS).toList();

    /** @param orphanDelayMillis how long orphaned documents stay, or empty for as long as the snapshot history needs them */
    public PlacementRefresher(
            Snapshots snapshots,
            AtomicWrite atomicWrite,
            ConfigLink config,
            Supplier<Optional<ShardIdentity>> identity,
            Clock clock,
            Supplier<OptionalLong> orphanDelayMillis,
            RefreshCounters counters) {
        this.snapshots = snapshots;
        this.atomicWrite = atomicWrite;
        this.counters = counters;
        this.config = config;
        this.identity = identity;
        this.clock = clock;
        this.orphanDelayMillis = orphanDelayMillis;
    }

    /** What was learnt last, if anything was. */
    public Optional<KnownPlacement> known(Namespace namespace) {
        return Optional.ofNullable(known.get(namespace));
    }

    /** The cluster's chunk size, or 0 before the config servers were asked anything. */
    public long clusterChunkBytes() {
        return clusterChunkBytes;
    }

    /** Collections whose placement is known. */
    public int knownCollections() {
        return known.size();
    }

    /** Forgets a collection: it was dropped or renamed. */
    public void forget(Namespace namespace) {
        known.remove(namespace);
        changed.add(namespace);
    }

    /** Moves to {@code target} the collections that were refreshed or forgotten since the last call. */
    void drainChanged(Set<Namespace> target) {
        for (Namespace namespace : changed) {
            changed.remove(namespace);
            target.add(namespace);
        }
    }

    /** Refreshes the placement for a routed request. Concurrent requests share a refresh. */
    void refreshForRequest(Namespace namespace, Operation operation) {
        Function<Operation, KnownPlacement> refresh = loading -> refresh(namespace, loading);
        var _ = operation.isInTransaction()
                ? requested.run(
                        namespace,
                        operation,
                        Timeouts.TRANSACTION_LOCK.nanos(),
                        () -> transactionTimeout(namespace),
                        refresh)
                : requested.run(namespace, operation, refresh);
    }

    /** Learns the placement now. */
    public KnownPlacement refresh(Namespace namespace, Operation operation) {
        return refresh(namespace, Optional.empty(), operation);
    }

    /** The same, and lets writers go on that a change of the collection has blocked. */
    public KnownPlacement refreshAndRelease(Namespace namespace, Operation operation) {
        return refreshAndRelease(namespace, () -> {}, operation);
    }

    /** @param check throws if they are not to go on after all; asked when nobody can block them any more */
    KnownPlacement refreshAndRelease(Namespace namespace, Runnable check, Operation operation) {
        return refresh(namespace, Optional.of(check), operation);
    }

    /** @param release lets blocked writers go on, unless it throws */
    private KnownPlacement refresh(Namespace namespace, Optional<Runnable> release, Operation operation) {
        ReentrantLock lock = locks.get(Math.floorMod(namespace.hashCode(), LOCKS));
        acquire(lock, namespace, operation);
        try {
            Optional<RoutingTable> before = known(namespace).flatMap(KnownPlacement::table);
            BsonDocument command = new GetRoutingRequest(namespace, before.map(RoutingTable::highest)).toBson();

            BsonDocument reply = counters.measure(before.isPresent(), () -> config.ask(command, operation));
            if (reply.isNumber("clusterChunkBytes")) {
                clusterChunkBytes = reply.getNumber("clusterChunkBytes").longValue();
            }
            KnownPlacement placement = KnownPlacement.of(namespace, reply, before);
            swap(placement, operation);
            dropAbandonedCopy(namespace, placement, operation);
            placement
                    .table()
                    .filter(this::isNewGeneration)
                    .ifPresent(table -> writer(operation)
                            .adoptLayout(namespace, table.head().uuid(), table.key(), operation));
            writer(operation).run(MOVES, List.of(namespace), operation, evaluation -> {
                release.ifPresent(Runnable::run);
                evaluation
                        .snapshot()
                        .find(namespace)
                        .ifPresent(entry -> new Handover(evaluation, entry).take(placement, release.isPresent()));
                return null;
            });
            known.put(namespace, placement);
            changed.add(namespace);
            return placement;
        } finally {
            lock.unlock();
        }
    }

    private void dropAbandonedCopy(Namespace namespace, KnownPlacement placement, Operation operation) {
        try (Snapshot snapshot = snapshots.open()) {
            if (!AbandonedCopy.exists(snapshot, namespace, placement)) {
                return;
            }
        }
        Departures.record(writer(operation), namespace.toString(), operation);
        boolean dropped = writer(operation)
                .run(List.of(namespace, MoveRows.RECEIPTS), List.of(), operation, evaluation -> {
                    boolean exists = AbandonedCopy.exists(evaluation.snapshot(), namespace, placement);
                    if (exists) {
                        evaluation.drop(namespace);
                    }
                    return exists;
                });
        if (dropped) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_001_162,
                    "Dropped this shard's copy of {namespace}, which held only orphans",
                    namespace);
        }
    }

    /** No migration can be running yet in a generation that this shard has not recorded. */
    private boolean isNewGeneration(RoutingTable table) {
        return snapshots
                .catalog()
                .find(table.namespace())
                .flatMap(CollectionEntry::ownership)
                .filter(known ->
                        known.version().generation().equals(table.head().generation()))
                .isEmpty();
    }

    private void acquire(ReentrantLock lock, Namespace namespace, Operation operation) {
        if (!operation.isInTransaction()) {
            operation.awaitLock(lock, Timeouts.PLACEMENT.nanos());
            return;
        }
        // Polls, because a timed tryLock ignores a simulated clock.
        long start = clock.nanos();
        while (!lock.tryLock()) {
            if (clock.nanos() - start > Timeouts.TRANSACTION_LOCK.nanos()) {
                throw transactionTimeout(namespace);
            }
            operation.sleep(LOCK_POLL_INTERVAL);
        }
    }

    private static CommandException transactionTimeout(Namespace namespace) {
        return ErrorCode.LOCK_TIMEOUT.because(
                "Timed out waiting for a metadata refresh of %s. Retry the transaction.", namespace);
    }

    private AtomicWrite writer(Operation operation) {
        return operation.isInTransaction()
                ? atomicWrite.withLockTimeout(Timeouts.TRANSACTION_LOCK.nanos())
                : atomicWrite;
    }

    /** Puts the copy that a resharding made in the collection's place, where the placement is that of the copy. */
    private void swap(KnownPlacement placement, Operation operation) {
        if (placement.table().isEmpty()) {
            return;
        }
        RoutingTable table = placement.table().get();
        Optional<ReshardSwap> swap;
        boolean onlyGives;
        try (Snapshot snapshot = snapshots.open()) {
            swap = ReshardSwap.of(snapshot, table, identity.get().orElseThrow().shard());
            onlyGives = swap.map(found -> found.onlyGives(snapshot)).orElse(false);
        }
        if (onlyGives) {
            Departures.record(atomicWrite, table.namespace().toString(), operation);
            // Before the collection is gone: who asks for it then must learn that it is elsewhere, and not that it is
            // empty.
            known.put(table.namespace(), placement);
        }
        swap.ifPresent(found -> writer(operation).run(found.collections(), List.of(), operation, evaluation -> {
            found.take(evaluation);
            return null;
        }));
    }

    /** One change of ownership being evaluated. */
    private final class Handover {
        private final AtomicWrite.Evaluation evaluation;
        private final CollectionEntry entry;
        private final Namespace namespace;

        Handover(AtomicWrite.Evaluation evaluation, CollectionEntry entry) {
            this.evaluation = evaluation;
            this.entry = entry;
            this.namespace = entry.namespace();
        }

        void take(KnownPlacement placement, boolean release) {
            Optional<Ownership> before = entry.ownership();
            if (ReshardPlan.isCopy(namespace)) {
                return; // tracked nowhere, and its resharding says who owns it
            }
            if (placement.renaming() && before.isPresent()) {
                // It is about to get its new name here: nobody must take it for a collection of the old one, and drop
                // it.
                ShardKey key = before.get().key();
                evaluation.setOwnership(
                        namespace, Optional.of(before.get().commit(new KeyRange(key.lowest(), key.highest()))));
                return;
            }
            if (placement.table().isEmpty()) {
                // Without its ownership, an abandoned copy that cannot be dropped yet would have no orphans.
                boolean keepsOrphans = before.isPresent()
                        && before.get().owned().isEmpty()
                        && evaluation.snapshot().totals(entry).unowned() > 0;
                if (before.isPresent()
                        && !keepsOrphans
                        && (release || !before.get().isPrepared())) {
                    evaluation.setOwnership(namespace, Optional.empty());
                }
                return;
            }
            RoutingTable table = placement.table().get();
            if (!table.head().uuid().equals(entry.uuid())) {
                // What is here is another collection of this name: the change that makes it right is on its way.
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_060,
                        "The UUID of {namespace} on this shard differs from config.collections",
                        namespace);
                if (release && before.filter(Ownership::isPrepared).isPresent()) {
                    // Nobody else would let its writers go. They are told that nothing of the name is theirs to write
                    // here.
                    PlacementVersion tracked =
                            table.versionOf(identity.get().orElseThrow().shard());
                    evaluation.setOwnership(namespace, Optional.of(Ownership.of(table.key(), tracked, KeyRanges.NONE)));
                }
                return;
            }
            ShardId shard = identity.get().orElseThrow().shard();
            PlacementVersion version = table.versionOf(shard);
            boolean same = before.isPresent()
                    && before.get().version().generation().equals(version.generation())
                    && !version.isNewerThan(before.get().version())
                    && version.major() == before.get().version().major();
            if (same && !release) {
                return;
            }
            KeyRanges owned = table.rangesOf(shard);
            Ownership now = before.isPresent() && !release
                    ? before.get().refreshed(table.key(), version, owned)
                    : withCriticalSections(Ownership.of(table.key(), version, owned)
                            .withRetainedKey(before.flatMap(Ownership::retainedKey)));
            if (before.isPresent() && !before.get().isPrepared()) {
                now = give(before.get(), now);
                receive(before.get(), now);
            } else {
                receive(Ownership.of(table.key(), version, KeyRanges.NONE), now);
            }
            evaluation.setOwnership(
                    namespace, Optional.of(now.withGlobalIndexes(table.head().globalIndexes())));
        }

        /** A DDL operation's release can arrive late, and must not end the critical section of a migration or resharding. */
        private Ownership withCriticalSections(Ownership released) {
            Ownership blocked = released;
            for (BsonDocument row : StoredRows.all(evaluation.snapshot(), MoveRows.DONATIONS)) {
                if (!MoveRows.uuid(row).equals(entry.uuid())) {
                    continue;
                }
                KeyRange range = MoveRows.range(row);
                blocked = switch (MigrationDonorState.of(row)) {
                    case BLOCKED -> blocked.block(range);
                    case COMMITTING -> blocked.commit(range);
                    case FOLLOWING, GIVEN, ABORTED -> blocked;
                };
            }
            // A resharding donor changes its state under the ownership lock, which is held here.
            KeyRange all = new KeyRange(released.key().lowest(), released.key().highest());
            for (BsonDocument row : StoredRows.all(evaluation.snapshot(), ReshardRows.DONORS)) {
                if (ReshardRows.plan(row).uuid().equals(entry.uuid())) {
                    blocked = switch (ReshardDonorState.of(row)) {
                        case BLOCKED -> blocked.block(all);
                        case COMMITTING -> blocked.commit(all);
                        case FOLLOWING -> blocked;
                    };
                }
            }
            return blocked;
        }

        private Ownership give(Ownership before, Ownership now) {
            Ownership left = now;
            for (BsonDocument row : StoredRows.all(evaluation.snapshot(), MoveRows.DONATIONS)) {
                KeyRange range = MoveRows.range(row);
                boolean mine = MoveRows.uuid(row).equals(entry.uuid())
                        && MigrationDonorState.of(row) == MigrationDonorState.COMMITTING
                        && before.owned().covers(range)
                        && !now.owned().overlaps(range);
                if (!mine) {
                    continue;
                }
                evaluation.put(MoveRows.DONATIONS, MigrationDonorState.GIVEN.applyTo(row));
                evaluation.disown(namespace, MoveRows.documents(row));
                OptionalLong delay = orphanDelayMillis.get();
                evaluation.put(
                        MoveRows.RANGE_DELETIONS,
                        delay.isPresent()
                                ? MoveRows.rangeDeletion(row, clock.wallMillis() + delay.getAsLong())
                                : RetainedOrphans.task(row, evaluation.snapshot(), clock.wallMillis()));
                left = left.release(range);
            }
            return left;
        }

        private void receive(Ownership before, Ownership now) {
            for (BsonDocument row : StoredRows.all(evaluation.snapshot(), MoveRows.RECEIPTS)) {
                KeyRange range = MoveRows.range(row);
                boolean mine = MoveRows.uuid(row).equals(entry.uuid())
                        && MigrationRecipientState.of(row) == MigrationRecipientState.DRAINED
                        && now.owned().covers(range)
                        && !before.owned().overlaps(range);
                if (mine) {
                    evaluation.put(MoveRows.RECEIPTS, MigrationRecipientState.RECEIVED.applyTo(row));
                    evaluation.disown(namespace, MoveRows.documents(row).negated());
                }
            }
        }
    }
}
