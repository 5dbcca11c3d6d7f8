package io.ostraka.sharding.placement;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Blocks a collection's writers for one {@link Holder}: {@link #blockWrites}, {@link #drainWrites} and, for a donor,
 * {@link #blockReads}. It ends with {@link #release}, or with the refresh that finds the holder's change committed. Blocks are
 * replicated, so a new primary can continue or release them. Callers decide how long to wait and when to retry. Thread-safe.
 */
@NullMarked
public final class CriticalSection {
    /** Why a holder leaves the critical section without a commit. */
    public enum Exit {
        /** The holder knows that this attempt will not commit, and may enter again. */
        RETRY,
        /** The attempt ran out of time or lost its primary. This has no effect once reads are blocked, because it may have committed. */
        EXPIRED,
        /** The holder's operation has ended. */
        ABORT
    }

    private final LocalPlacements placements;
    private final Snapshots snapshots;
    private final Supplier<LockTables> locks;
    private final Holder holder;

    CriticalSection(LocalPlacements placements, Snapshots snapshots, Supplier<LockTables> locks, Holder holder) {
        this.placements = placements;
        this.snapshots = snapshots;
        this.locks = locks;
        this.holder = holder;
    }

    /** Makes new writes wait. Returns false if this attempt had already blocked them. */
    public boolean blockWrites(Operation operation) {
        return blockWrites(_ -> {}, operation);
    }

    /** Makes new writes wait, unless {@code precondition} throws. Preconditions run under the collection's ownership lock. */
    public boolean blockWrites(Consumer<Snapshot> precondition, Operation operation) {
        return placements.commit(holder, new PlacementEvent.BlockWrites(holder), precondition, operation);
    }

    /** Waits for the writes that began before the block. Throws MaxTimeMSExpired at the deadline, and leaves the block in place. */
    public void drainWrites(Deadline deadline) {
        Catalog catalog = snapshots.catalog();
        switch (holder) {
            case Holder.Ddl ddl ->
                drain(catalog.get(ddl.namespace()), Ownerships.allKeys(ddl.key()), "shardCollection", deadline);
            case Holder.Migration(var migration) -> {
                CollectionEntry entry = catalog.find(migration.collection())
                        .orElseThrow(() -> ErrorCode.NAMESPACE_NOT_FOUND.because(
                                "'%s' no longer exists on this shard", migration.namespace()));
                drain(entry, migration.range(), "moveRange", deadline);
            }
            case Holder.Resharding resharding -> {
                CollectionEntry entry = catalog.find(resharding.collection()).orElseThrow(Holder.Resharding::timedOut);
                drain(entry, Ownerships.allKeys(entry.ownership().orElseThrow().key()), "reshardCollection", deadline);
            }
        }
    }

    private void drain(CollectionEntry collection, KeyRange range, String command, Deadline deadline) {
        locks.get().drain(collection.ident(), range, Operation.ofProcess(command, "admin", deadline));
    }

    /** Makes versioned reads wait too, because the config servers may now change the owner at any moment. */
    public void blockReads(Operation operation) {
        blockReads(DocumentSum.NONE, _ -> {}, operation);
    }

    /** Blocks reads unless {@code precondition} throws, and records the documents that a migration's commit will orphan. */
    public void blockReads(DocumentSum transferred, Consumer<Snapshot> precondition, Operation operation) {
        var _ = placements.commit(holder, new PlacementEvent.BlockReads(holder, transferred), precondition, operation);
    }

    /** Ends this holder's block, and no other. Returns whether anything changed. */
    public boolean release(Exit exit, Operation operation) {
        return release(exit, _ -> {}, operation);
    }

    /** Ends this holder's block, unless {@code precondition} throws. */
    public boolean release(Exit exit, Consumer<Snapshot> precondition, Operation operation) {
        return placements.commit(holder, new PlacementEvent.Release(holder, exit), precondition, operation);
    }
}
