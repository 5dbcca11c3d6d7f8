package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.apply.MetaRows;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.prepared.PreparedLocks;
import io.ostraka.node.view.StoredFormat;
import io.ostraka.node.view.View;
import io.ostraka.node.view.Views;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.replication.Leadership;
import io.ostraka.storage.IndexStore;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** What a leader keeps in memory for one leadership: its locks, and the numbers it gives. Safe for many threads. */
public final class Term {
    private final LockTables locks;
    private final PreparedLocks prepared;
    private final Views views;
    private final Map<Integer, AtomicLong> lastRecord = new ConcurrentHashMap<>();
    private final AtomicInteger lastIdent;
    private final int firstIdent;
    private final WriteAttempts attempts;
    private final SessionCache sessions = new SessionCache();
    private final PartIndexCache partIndexes = new PartIndexCache();
    private final WaitingEdits waiting = new WaitingEdits();
    private final UnsortedSeries unsortedSeries = new UnsortedSeries();
    private final DivergentKeys divergentKeys = new DivergentKeys();
    private final AtomicLong lastMany = new AtomicLong();

    Term(Leadership leadership, Views views) {
        locks = new LockTables(leadership);
        this.views = views;
        try (View view = views.open()) {
            prepared = new PreparedLocks(locks, view);
            firstIdent = prepared.highestIdent();
            attempts = new WriteAttempts(view.time());
            lastIdent = new AtomicInteger(firstIdent);
        }
    }

    public Leadership leadership() {
        return locks.leadership();
    }

    public WriteAttempts attempts() {
        return attempts;
    }

    public LockTables locks() {
        return locks;
    }

    /** Transactions that wait for a decision; what they have locked was locked before anything else. */
    public PreparedLocks prepared() {
        return prepared;
    }

    /** Edits that wait for one document each. */
    public WaitingEdits waiting() {
        return waiting;
    }

    /** The greatest ident given so far. */
    public int highestIdent() {
        return lastIdent.get();
    }

    /** Records of sessions as they are stored. */
    public SessionCache sessions() {
        return sessions;
    }

    /** The greatest ident of before: what is made in this leadership has a greater one. */
    public int firstIdent() {
        return firstIdent;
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

    /** Returns an ident that was neither committed nor assigned in this term. */
    public int nextIdent() {
        return lastIdent.incrementAndGet();
    }

    /** Returns the ident of a new index, which also selects its key layout. */
    public int nextIdent(IndexDefinition index) {
        boolean padded = (index.isId() || index.unique())
                && index.isOrdered()
                && DataFormat.PADDED_UNIQUE_KEYS.isAllowedIn(StoredFormat.read(views));
        return nextIdent() | (padded ? IndexStore.PADDED : 0);
    }

    /** A number for a write of many documents; see {@link io.ostraka.node.lock.LockSet#manyDocuments}. */
    public long nextMany() {
        return lastMany.incrementAndGet();
    }

    /** Returns the ID of a new document. */
    public RecordId nextRecord(CollectionEntry collection, RawDocument document) {
        return collection.recordId(document, nextRecord(collection).number());
    }

    /** Returns an ID in insertion order, whose number is above all that were stored or were given in this term. */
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

    private AtomicLong highestStored(int ident) {
        try (View view = views.open()) {
            long stored = MetaRows.highestNumber(view.store(), ident);
            return new AtomicLong(Math.max(stored, prepared.highestRecord(ident)));
        }
    }
}
