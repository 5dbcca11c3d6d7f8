package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.apply.MetaRows;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.prepared.PreparedLocks;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.replication.Leadership;
import io.ostraka.storage.IndexStore;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/** What a member keeps in memory for one period as primary: its lock tables, caches and ID counters. Thread-safe. */
@NullMarked
public final class PrimaryState {
    private final LockTables locks;
    private final WriteFences fences;
    private final PreparedLocks prepared;
    private final Snapshots snapshots;
    private final Map<Integer, AtomicLong> lastRecord = new ConcurrentHashMap<>();
    private final AtomicInteger lastIdent;
    private final int firstIdent;
    private final long firstTime;
    private final WriteAttempts attempts;
    private final SessionCache sessions = new SessionCache();
    private final PartIndexCache partIndexes = new PartIndexCache();
    private final UpdateQueue updateQueue = new UpdateQueue();
    private final UnsortedSeries unsortedSeries = new UnsortedSeries();
    private final DivergentKeys divergentKeys = new DivergentKeys();
    private final AtomicLong lastMany = new AtomicLong();

    PrimaryState(Leadership leadership, Snapshots snapshots) {
        locks = new LockTables(leadership);
        fences = new WriteFences(locks);
        this.snapshots = snapshots;
        try (Snapshot snapshot = snapshots.open()) {
            prepared = new PreparedLocks(locks, snapshot);
            firstIdent = prepared.highestIdent();
            firstTime = snapshot.time();
            attempts = new WriteAttempts(firstTime);
            lastIdent = new AtomicInteger(firstIdent);
        }
    }

    public Leadership leadership() {
        return locks.leadership();
    }

    public WriteAttempts attempts() {
        return attempts;
    }

    public WriteFences fences() {
        return fences;
    }

    public LockTables locks() {
        return locks;
    }

    /** The locks of prepared transactions. They are restored before any other write can take one. */
    public PreparedLocks prepared() {
        return prepared;
    }

    /** The updates that wait for document locks. */
    public UpdateQueue updateQueue() {
        return updateQueue;
    }

    /** The highest collection or index ident that has been assigned. */
    public int highestIdent() {
        return lastIdent.get();
    }

    /** The cache of stored session records. */
    public SessionCache sessions() {
        return sessions;
    }

    /** The highest ident when this member became primary. Anything created since has a higher one. */
    public int firstIdent() {
        return firstIdent;
    }

    /** A cluster time that covers the writes of all earlier primaries. */
    public long firstTime() {
        return firstTime;
    }

    public PartIndexCache partIndexes() {
        return partIndexes;
    }

    public DivergentKeys divergentKeys() {
        return divergentKeys;
    }

    public UnsortedSeries unsortedSeries() {
        return unsortedSeries;
    }

    /** Returns an ident that was neither committed nor assigned by this primary. */
    public int nextIdent() {
        return lastIdent.incrementAndGet();
    }

    /** Returns the ident of a new index, which also selects its key layout. */
    public int nextIdent(IndexDefinition index) {
        boolean padded = (index.isId() || index.unique()) && index.isOrdered();
        return nextIdent() | (padded ? IndexStore.PADDED : 0);
    }

    /** Returns a unique number for a multi-document write; see {@link io.ostraka.node.lock.LockSet#manyDocuments}. */
    public long nextMany() {
        return lastMany.incrementAndGet();
    }

    /** Returns the ID of a new document. */
    public RecordId nextRecord(CollectionEntry collection, RawDocument document) {
        return collection.recordId(document, nextRecord(collection).number());
    }

    /** Returns an ID in insertion order, whose number is above all that were stored or were assigned by this primary. */
    public RecordId nextRecord(CollectionEntry collection) {
        return RecordId.of(reserveRecords(collection, 1));
    }

    /** Returns the first of {@code count} consecutive, unused record numbers. */
    public long reserveRecords(CollectionEntry collection, int count) {
        return lastRecord
                        .computeIfAbsent(collection.ident(), this::highestStored)
                        .getAndAdd(count)
                + 1;
    }

    /** Discards the state of collections whose drop has committed, or whose creating transaction has written its last record. */
    public void forget(Set<Integer> idents) {
        idents.forEach(lastRecord::remove);
        fences.forget(idents);
        divergentKeys.forget(idents);
        unsortedSeries.forget(idents);
    }

    private AtomicLong highestStored(int ident) {
        try (Snapshot snapshot = snapshots.open()) {
            long stored = MetaRows.highestNumber(snapshot.store(), ident);
            return new AtomicLong(Math.max(stored, prepared.highestRecord(ident)));
        }
    }
}
