package io.ostraka.node.view;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.node.apply.AppliedState;
import io.ostraka.node.apply.CommitIndex;
import io.ostraka.node.apply.MetaRows;
import io.ostraka.node.apply.PastState;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.change.Change;
import io.ostraka.node.heat.KeySampler;
import io.ostraka.node.layout.StoredCollection;
import io.ostraka.query.plan.PlanCache;
import io.ostraka.replication.LogPosition;
import io.ostraka.storage.KeyLookup;
import io.ostraka.storage.Overlay;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StoreSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A member's state between two log entries. Thread-safe. The caller that opened it closes it. */
public final class Snapshot implements AutoCloseable {
    private final StoreSnapshot store;
    private final AppliedState state;
    private final QueryCaches learned;
    private final Map<Namespace, VirtualSource> shown;
    private final Runnable closing;
    private volatile boolean sampled = true;

    Snapshot(
            StoreSnapshot store,
            AppliedState state,
            QueryCaches learned,
            Map<Namespace, VirtualSource> shown,
            Runnable closing) {
        this.learned = learned;
        this.shown = shown;
        this.store = store;
        this.state = state;
        this.closing = closing;
    }

    /** Returns a copy whose close does nothing. It is valid while this snapshot is open. */
    public Snapshot borrowed() {
        return new Snapshot(store, state, learned, shown, () -> {});
    }

    /** Returns these documents under another catalog. Close the result instead of this snapshot. */
    public Snapshot with(Catalog catalog) {
        AppliedState other = new AppliedState(state.position(), state.time(), catalog, state.prepared());
        return new Snapshot(store, other, learned, shown, closing);
    }

    /** Adds a layer of changes and its catalog. Close the result instead of this snapshot. */
    public Snapshot under(Overlay overlay, Catalog catalog) {
        AppliedState other = new AppliedState(state.position(), state.time(), catalog, state.prepared());
        return new Snapshot(store.under(overlay), other, learned, shown, closing);
    }

    /** Returns the state at a time, which takes this one's place, unless its history has expired. */
    Optional<Snapshot> at(long time, MemoryAccount memory) {
        // Scans of a view return the order that they will have when this time is in the past.
        return Long.compareUnsigned(time, time()) >= 0
                ? Optional.of(new Snapshot(store.asView(), state, learned, shown, closing))
                : PastState.of(store, state, time, memory)
                        .map(past -> new Snapshot(past.store(), past.state(), learned, shown, () -> {
                            memory.close();
                            closing.run();
                        }));
    }

    /** Returns the earliest time that can be read. */
    public long historyStart() {
        return PastState.earliestTime(store, time());
    }

    /** Whether a record that existed at a time may have been written since. */
    public boolean hasChangedSince(long time, ReadableCollection collection, RecordId id) {
        return Long.compareUnsigned(time, time()) < 0 && PastState.hasChanged(store, time, collection.ident(), id);
    }

    /** Lists the records that have been updated or deleted since a time, unless its history has expired. */
    public Optional<List<RecordId>> changedSince(long time, ReadableCollection collection) {
        return Long.compareUnsigned(time, time()) >= 0
                ? Optional.of(List.of())
                : PastState.changedRecords(store, time, collection.ident());
    }

    /** The transactions that are prepared and undecided in this snapshot. */
    public List<PreparedTransaction> prepared() {
        return state.prepared();
    }

    public Catalog catalog() {
        return state.catalog();
    }

    public LogPosition position() {
        return state.position();
    }

    /** The cluster time of the last proposal in it. */
    public long time() {
        return state.time();
    }

    /** Returns a stored collection or view. */
    public Optional<CollectionEntry> find(Namespace namespace) {
        return state.catalog().find(namespace);
    }

    /** Returns a stored or virtual collection for a query. */
    public Optional<ReadableCollection> readable(Namespace namespace) {
        Optional<ReadableCollection> found = find(namespace).map(ReadableCollection.class::cast);
        return found.isPresent() || shown.isEmpty()
                ? found
                : Optional.ofNullable(shown.get(namespace)).map(VirtualSource::entry);
    }

    /** Returns the source of a virtual collection. */
    public Optional<VirtualSource> shown(ReadableCollection collection) {
        return shown.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(shown.get(collection.namespace()))
                        .filter(each -> each.entry().ident() == collection.ident());
    }

    /** Returns the records of a collection, including its orphans. */
    public StoredCollection stored(ReadableCollection collection) {
        return new StoredCollection(store, collection);
    }

    /** Returns a document by its record ID, even if it is an orphan. */
    public Optional<RawDocument> document(ReadableCollection collection, RecordId id) {
        return stored(collection).get(id);
    }

    /** Whether the counters match the documents. They include a prepared transaction only from when it was applied. */
    public boolean hasExactTotals() {
        return !CommitIndex.appliedLate(store, time());
    }

    /** Returns the highest record number that a collection has had. */
    public long highestNumber(ReadableCollection collection) {
        return MetaRows.highestNumber(store, collection.ident());
    }

    /** The counters of a collection. */
    public Totals totals(ReadableCollection collection) {
        return shown(collection)
                .map(each -> each.totals(this))
                .orElseGet(() -> MetaRows.totals(store, collection.ident()));
    }

    /** The counters of the oplog: the proposals that have entries there, and their bytes. */
    public Totals oplogTotals() {
        return MetaRows.totals(store, Change.OPLOG);
    }

    /** Opens a cursor before the first entry of an index. It includes the entries of orphans. */
    public Rows entries(IndexEntry index) {
        index.checkReadable();
        return index.store().rows(store);
    }

    /** Opens a cursor for lookups by key in an index. It includes the entries of orphans. */
    public KeyLookup lookup(IndexEntry index) {
        index.checkReadable();
        return index.store().lookup(store);
    }

    /** Counts the use of an index by a plan. */
    void used(IndexEntry index) {
        if (sampled) {
            learned.uses().used(index.ident());
        }
    }

    /** Counts a collection scan. */
    void scanned(ReadableCollection collection, boolean tailable) {
        if (sampled) {
            learned.scans().began(collection.ident(), tailable);
        }
    }

    /** The cache of record IDs by {@code _id}. */
    FoundRecords found() {
        return learned.found();
    }

    /** The plans that have won trials. */
    WastefulQueries wasteful() {
        return learned.wasteful();
    }

    PlanCache plans() {
        return learned.plans();
    }

    /** Whether an index filter may restrict the plans of some query. */
    public boolean hasIndexFilters() {
        return learned.plans().hasFilters();
    }

    /** The cluster time below which the oplog is truncated, or 0. */
    public long oplogFrom() {
        return MetaRows.oplogFrom(store);
    }

    /** The raw keys and values. */
    public StoreSnapshot store() {
        return store;
    }

    /** Whether this shard owns a document: always, where the collection's placement is not tracked. */
    public static boolean owns(ReadableCollection collection, RawDocument document) {
        Ownership ownership = collection.ownership().orElse(null);
        return ownership == null || ownership.owns(ownership.key().keyOfStored(document));
    }

    @Override
    public void close() {
        closing.run();
    }

    /** Whether this shard is known to own every document of the collection in this snapshot. */
    public boolean hasNoOrphans(ReadableCollection collection) {
        return collection
                .ownership()
                .map(ownership -> learned.orphans().hasNoOrphans(this, collection, ownership))
                .orElse(true);
    }

    KeySampler.Reader sampler(ReadableCollection collection) {
        return (sampled ? learned.keys() : KeySampler.DISABLED).reader(collection);
    }

    /** Keeps the reads of this snapshot out of the heat map, the balancer's load, and the statistics of indexes and scans. */
    public void excludeFromSampling() {
        sampled = false;
    }
}
