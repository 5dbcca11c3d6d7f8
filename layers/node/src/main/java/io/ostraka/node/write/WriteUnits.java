package io.ostraka.node.write;

import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.view.LatestSnapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.replication.ReplicaGroup;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Begins the {@link WriteUnit}s of one member. Thread-safe. */
@NullMarked
public final class WriteUnits {
    private final Snapshots snapshots;
    private final PrimaryStates primaries;
    private final Proposer proposer;
    private final Indexer indexer;
    private final Runnable writableCheck;
    private final boolean fromMigrate;

    public WriteUnits(
            ReplicaGroup group,
            Snapshots snapshots,
            HybridClock clock,
            WriteAdmission admission,
            Indexer indexer,
            Runnable writableCheck) {
        this.writableCheck = writableCheck;
        this.snapshots = snapshots;
        this.indexer = indexer;
        primaries = new PrimaryStates(group, snapshots);
        proposer = new Proposer(group, clock, admission);
        fromMigrate = false;
        snapshots.onRemoval(removed -> primaries.forget(removed.idents()));
    }

    private WriteUnits(WriteUnits ordinary) {
        snapshots = ordinary.snapshots;
        primaries = ordinary.primaries;
        proposer = ordinary.proposer;
        indexer = ordinary.indexer;
        writableCheck = ordinary.writableCheck;
        fromMigrate = true;
    }

    /** Returns units whose oplog entries change streams skip: a migration's writes, and DDL that another shard reports. */
    public WriteUnits fromMigrate() {
        return new WriteUnits(this);
    }

    /** Begins a unit. Throws NotWritablePrimary on a secondary. */
    public WriteUnit begin() {
        return begin(primary());
    }

    /** Begins a unit in a given period as primary, which may have ended. */
    public WriteUnit begin(PrimaryState primary) {
        return new WriteUnit(this, primary, newSnapshot());
    }

    /** Begins a unit that reuses the caller's snapshot while that is current, and closes it. */
    public WriteUnit begin(LatestSnapshot snapshot) {
        return new WriteUnit(this, primary(), snapshot);
    }

    /** Returns a snapshot that the search for a document can share with the unit that writes it. */
    public LatestSnapshot newSnapshot() {
        return new LatestSnapshot(snapshots);
    }

    /** Returns the current period as primary. Throws NotWritablePrimary on a secondary. */
    public PrimaryState primary() {
        return primaries.current();
    }

    /** Returns the current period as primary, if it has had a write. */
    public Optional<PrimaryState> ifPrimary() {
        return primaries.ifCreated();
    }

    public Snapshots snapshots() {
        return snapshots;
    }

    public Catalog catalog() {
        return snapshots.catalog();
    }

    public Indexer indexer() {
        return indexer;
    }

    public WriteAdmission admission() {
        return proposer.admission();
    }

    /** Returns how many times the usual size a unit of a bulk write should have. */
    public int bulkFactor() {
        return proposer.isDistant() ? WriteLimits.DISTANT_FACTOR : 1;
    }

    /** Returns the hybrid clock's reading. A commit that starts later has at least this cluster time. */
    public long clockReading() {
        return proposer.clockReading();
    }

    /**
     * Returns a time of at least {@code least} up to which all writes are applied. Later writes of this primary get later
     * times. A new primary is bound only after a later write has replicated; see {@link #confirmLeadership}.
     */
    public long closeTime(long least, Operation operation) {
        return proposer.closeTime(least, primary().leadership(), operation);
    }

    /** Returns the proposals that can still get a cluster time up to the given one. All later proposals get later times. */
    public List<PendingProposal> pendingUpTo(long time) {
        return proposer.pendingUpTo(time);
    }

    /** Replicates an empty write, which fails if another member has become primary. */
    public void confirmLeadership(PrimaryState primary, Operation operation) {
        try (WriteUnit unit = begin(primary)) {
            unit.commitChangesOf(unit, _ -> {}, operation);
        }
    }

    /** Returns a list for changes that are examined but never committed. */
    public ChangeList scratchChanges() {
        return new ChangeList(proposer.wallMillis(), fromMigrate, _ -> {});
    }

    ChangeList newChanges(PrimaryState primary) {
        writableCheck.run();
        return new ChangeList(proposer.wallMillis(), fromMigrate, primary.divergentKeys()::markFound);
    }

    Proposer proposer() {
        return proposer;
    }
}
