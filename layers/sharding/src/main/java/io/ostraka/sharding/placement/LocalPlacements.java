package io.ostraka.sharding.placement;

import io.ostraka.command.request.cluster.RoutingReply;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.state.RangeDeletionTask;
import io.ostraka.sharding.state.ReshardDonorDocument;
import io.ostraka.sharding.state.ReshardRecipientDocument;
import io.ostraka.sharding.state.StateCollection;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the state of this shard's collections. No other class changes an ownership or records a departure.
 * Each change takes the locks, derives the {@link LocalPlacement}, lets {@link PlacementTransitions} decide, and commits the
 * result in one proposal. Thread-safe.
 *
 * <p>A collection is created as Untracked, or with one of the {@link Ownerships} as Reserved, Preparing, Vacated (on a new
 * recipient) or ReshardingCopy. <i>Prepared</i> stands for Reserved and Preparing, and <i>Tracked</i> for Owning, Receiving,
 * Vacated and Stray.
 *
 * <pre>
 * From                 Event                                       To
 * Untracked            a DDL operation blocks writes, or joins     Preparing
 * Prepared             the DDL operation releases writes           Untracked
 * Untracked, Prepared  refresh: tracked                            Tracked; a block lasts until the DDL operation ends
 * Prepared             DDL operation ends: untracked               Untracked
 * Prepared             DDL operation ends: tracked, another UUID   Stray, or Vacated if it is empty
 * Prepared, Tracked    refresh: being renamed                      unchanged, with reads and writes blocked
 * Tracked              a donor blocks or releases                  unchanged, with that donor's block added or removed
 * Owning               refresh: a migration from here committed    Owning or Vacated; the range's documents become orphans
 * Vacated              a migration to here starts; is aborted      Receiving; Vacated again
 * Receiving, Owning    refresh: a migration to here committed      Owning; the range's documents become owned
 * Vacated              refresh: untracked, or another UUID         Absent
 * Other Tracked        refresh: untracked                          Untracked, unless it has orphans
 * ReshardingCopy       refresh: its resharding committed           Owning, under the collection's name
 * The original         refresh: its resharding committed           Absent, or the ReshardingCopy of the revert
 * Any but a copy       a caller reports a {@link Leftover}         Absent, if {@link PlacementTransitions#isLeftover}
 * </pre>
 */
@NullMarked
public final class LocalPlacements {
    private static final Logger LOG = LoggerFactory.getLogger(LocalPlacements.class);

    /** The state collections that a committed migration changes together with the ownership. */
    private static final List<Namespace> MIGRATION_STATE = List.of(
            StateCollection.MIGRATION_DONORS.namespace(),
            StateCollection.MIGRATION_RECIPIENTS.namespace(),
            StateCollection.RANGE_DELETIONS.namespace());

    private final Snapshots snapshots;
    private final AtomicWrite atomicWrite;
    private final Supplier<LockTables> locks;
    private final Supplier<ShardId> shard;
    private final Clock clock;
    private final Supplier<OptionalLong> orphanDelayMillis;

    /**
     * Creates the owner for one period as primary or secondary.
     *
     * @param shard this shard's name, which is known once the config servers have replied
     * @param orphanDelayMillis how long orphans stay, or empty for as long as the snapshot history needs them
     */
    public LocalPlacements(
            Snapshots snapshots,
            AtomicWrite atomicWrite,
            Supplier<LockTables> locks,
            Supplier<ShardId> shard,
            Clock clock,
            Supplier<OptionalLong> orphanDelayMillis) {
        this.snapshots = snapshots;
        this.atomicWrite = atomicWrite;
        this.locks = locks;
        this.shard = shard;
        this.clock = clock;
        this.orphanDelayMillis = orphanDelayMillis;
    }

    public CriticalSection criticalSection(Holder holder) {
        return new CriticalSection(this, snapshots, locks, holder);
    }

    /** Blocks the writers of an untracked collection that is about to get chunks here, unless {@code precondition} throws. */
    public void joinDdl(Holder.Ddl holder, Consumer<Snapshot> precondition, Operation operation) {
        var _ = commit(holder, new PlacementEvent.JoinDdl(holder), precondition, operation);
    }

    /**
     * Applies the config servers' description of a name. The caller must apply a name's replies in the order of its requests.
     *
     * @param endsDdl present to release the block of a DDL operation; runs under the ownership lock, and throws to keep the block
     * @param beforeReshardedAway runs before a resharding drops the collection without a replacement on this shard
     */
    public void refresh(
            Namespace namespace,
            RoutingReply routing,
            Optional<Runnable> endsDdl,
            Runnable beforeReshardedAway,
            Operation operation) {
        routing.table().ifPresent(table -> commitResharding(table, beforeReshardedAway, operation));
        dropIfAbandoned(namespace, routing, operation);
        routing.table()
                .filter(this::isNewGeneration)
                .ifPresent(table ->
                        writer(operation).adoptLayout(namespace, table.head().uuid(), table.key(), operation));
        var _ = writer(operation).run(MIGRATION_STATE, List.of(namespace), operation, evaluation -> {
            endsDdl.ifPresent(Runnable::run);
            Snapshot snapshot = evaluation.snapshot();
            if (routing.table().isPresent()
                    && snapshot.find(namespace)
                            .filter(entry -> !routing.tracks(entry.uuid()))
                            .isPresent()) {
                LogEvent.log(
                        LOG.atInfo(),
                        20_000_060,
                        "The UUID of {namespace} on this shard differs from config.collections",
                        namespace);
            }
            return apply(
                    evaluation,
                    namespace,
                    new PlacementEvent.Refresh(routing, shard.get(), endsDdl.isPresent(), orphanCleanup(snapshot)));
        });
    }

    /** The layout can change only while no migration runs, and none does in a generation that this shard has not recorded. */
    private boolean isNewGeneration(RoutingTable table) {
        return snapshots
                .catalog()
                .find(table.namespace())
                .flatMap(CollectionEntry::ownership)
                .filter(known -> known.version().generation().equals(table.generation()))
                .isEmpty();
    }

    /** Returns the schedule for the orphans that the first write after {@code snapshot} creates. */
    private RangeDeletionTask.Schedule orphanCleanup(Snapshot snapshot) {
        OptionalLong delay = orphanDelayMillis.get();
        return new RangeDeletionTask.Schedule(
                clock.wallMillis() + delay.orElse(0),
                delay.isPresent() ? OptionalLong.empty() : OptionalLong.of(snapshot.time() + 1));
    }

    /** The first refresh that sees the table of a committed resharding swaps the collections. */
    private void commitResharding(RoutingTable table, Runnable beforeReshardedAway, Operation operation) {
        ReshardPlan plan;
        boolean hasCopy;
        try (Snapshot snapshot = snapshots.open()) {
            Optional<ReshardPlan> pending = pendingResharding(snapshot, table);
            if (pending.isEmpty()) {
                return;
            }
            plan = pending.get();
            hasCopy = snapshot.find(plan.hidden()).isPresent();
        }
        if (!hasCopy) {
            recordDeparture(table.namespace().toString(), operation);
            beforeReshardedAway.run();
        }
        List<Namespace> locked = new ArrayList<>(List.of(
                StateCollection.RESHARD_DONORS.namespace(),
                StateCollection.RESHARD_RECIPIENTS.namespace(),
                plan.namespace(),
                plan.hidden()));
        plan.reversal().ifPresent(reversal -> locked.add(reversal.plan().hidden()));
        var _ = writer(operation).run(locked, List.of(), operation, evaluation -> {
            Snapshot snapshot = evaluation.snapshot();
            var event = new PlacementEvent.CommitResharding(
                    plan, table, shard.get(), LocalPlacement.of(snapshot, plan.hidden()), snapshot.time());
            if (PlacementTransitions.isRecreated(LocalPlacement.of(snapshot, plan.namespace()), event)) {
                LogEvent.log(
                        LOG.atError(),
                        20_000_061,
                        "Collection {namespace} was recreated, so resharding operation {operationId} does not replace it",
                        plan.namespace(),
                        plan.id());
            }
            return apply(evaluation, plan.namespace(), event);
        });
    }

    private static Optional<ReshardPlan> pendingResharding(Snapshot snapshot, RoutingTable table) {
        UUID current = table.head().uuid();
        if (snapshot.find(table.namespace())
                .filter(entry -> entry.uuid().equals(current))
                .isPresent()) {
            return Optional.empty();
        }
        return Stream.concat(
                        StateCollection.RESHARD_DONORS.all(snapshot).stream().map(ReshardDonorDocument::plan),
                        StateCollection.RESHARD_RECIPIENTS.all(snapshot).stream()
                                .map(ReshardRecipientDocument::plan))
                .filter(plan -> plan.newUuid().equals(current))
                .findFirst();
    }

    private void dropIfAbandoned(Namespace namespace, RoutingReply routing, Operation operation) {
        // Most refreshes drop nothing, and must neither record a departure nor wait for the exclusive lock.
        try (Snapshot snapshot = snapshots.open()) {
            if (PlacementTransitions.abandonedCopy(LocalPlacement.of(snapshot, namespace), routing)
                    .isEmpty()) {
                return;
            }
        }
        Departures.record(writer(operation), namespace.toString(), operation);
        List<Namespace> locked = List.of(namespace, StateCollection.MIGRATION_RECIPIENTS.namespace());
        boolean dropped = writer(operation)
                .run(
                        locked,
                        List.of(),
                        operation,
                        evaluation -> PlacementTransitions.abandonedCopy(
                                        LocalPlacement.of(evaluation.snapshot(), namespace), routing)
                                .map(drop -> apply(evaluation, namespace, drop))
                                .orElse(false));
        if (dropped) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_001_162,
                    "Dropped this shard's copy of {namespace}, which held only orphans",
                    namespace);
        }
    }

    /** Drops a collection if it is a leftover for the given reason. Returns false if it still has the name. */
    public boolean dropLeftover(Namespace namespace, UUID collection, Leftover reason, Operation operation) {
        // A name that a migration needs is arriving on this shard, not leaving it.
        boolean arriving = reason == Leftover.NAME_NEEDED_BY_MIGRATION;
        if (!arriving) {
            recordDeparture(namespace.toString(), operation);
        }
        return (arriving ? atomicWrite.fromMigrate() : atomicWrite)
                .run(
                        List.of(namespace),
                        List.of(),
                        operation,
                        evaluation -> apply(evaluation, namespace, new PlacementEvent.DropLeftover(collection, reason))
                                || !LocalPlacement.of(evaluation.snapshot(), namespace)
                                        .is(collection));
    }

    /**
     * Records that a collection or database name may now refer to data on other shards. Call it after the config servers have
     * committed the change, and before dropping the local data.
     */
    public void recordDeparture(String name, Operation operation) {
        Departures.record(atomicWrite, name, operation);
    }

    /** Commits a holder's event, and returns whether it changed anything. Writes to the collection continue meanwhile. */
    boolean commit(Holder holder, PlacementEvent event, Consumer<Snapshot> precondition, Operation operation) {
        List<Namespace> stateCollections = switch (holder) {
            case Holder.Ddl _ -> List.of();
            case Holder.Migration _ -> List.of(StateCollection.MIGRATION_DONORS.namespace());
            case Holder.Resharding _ -> List.of(StateCollection.RESHARD_DONORS.namespace());
        };
        while (true) {
            Namespace name = currentName(snapshots.catalog(), holder).orElse(holder.namespace());
            Optional<Boolean> changed = atomicWrite.run(stateCollections, List.of(name), operation, evaluation -> {
                precondition.accept(evaluation.snapshot());
                boolean renamed = currentName(evaluation.snapshot().catalog(), holder)
                        .filter(current -> !current.equals(name))
                        .isPresent();
                return renamed ? Optional.empty() : Optional.of(apply(evaluation, name, event));
            });
            if (changed.isPresent()) {
                return changed.get();
            }
        }
    }

    /** A migration must find its collection after a rename, or the range would stay blocked. */
    private static Optional<Namespace> currentName(Catalog catalog, Holder holder) {
        return holder instanceof Holder.Migration
                ? catalog.find(holder.collection()).map(CollectionEntry::namespace)
                : Optional.empty();
    }

    /** Adds an event's changes to a write, and returns whether there were any. */
    private static boolean apply(AtomicWrite.Evaluation write, Namespace namespace, PlacementEvent event) {
        List<PlacementChange> changes = PlacementTransitions.apply(
                LocalPlacement.of(write.snapshot(), namespace), StateDocuments.in(write.snapshot()), event);
        for (PlacementChange change : changes) {
            switch (change) {
                case PlacementChange.SetOwnership(var ownership) -> write.setOwnership(namespace, ownership);
                case PlacementChange.Disown(var documents) -> write.disown(namespace, documents);
                case PlacementChange.Adopt(var documents) -> write.disown(namespace, documents.negated());
                case PlacementChange.Store(var document) ->
                    write.put(document.storedIn().namespace(), document.toBson());
                case PlacementChange.Delete(var collection, var id) -> {
                    var _ = write.delete(collection.namespace(), new BsonBinary(id));
                }
                case PlacementChange.Drop _ -> write.drop(namespace);
                case PlacementChange.Demote(var copy, var uuid, var ownership) ->
                    write.demote(namespace, copy, uuid, ownership);
                case PlacementChange.Promote(var copy, var ownership) -> write.promote(namespace, copy, ownership);
            }
        }
        return !changes.isEmpty();
    }

    /** A transaction holds locks of its own, so the refresh that it causes waits only briefly for others. */
    private AtomicWrite writer(Operation operation) {
        return operation.isInTransaction()
                ? atomicWrite.withLockTimeout(Timeouts.TRANSACTION_LOCK.nanos())
                : atomicWrite;
    }
}
