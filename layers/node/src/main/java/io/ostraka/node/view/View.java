package io.ostraka.node.view;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.placement.Namespace;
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
import io.ostraka.storage.ReadView;
import io.ostraka.storage.Rows;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A member's state between two log entries. Safe for many threads; closed by who opened it. */
public final class View implements AutoCloseable {
    private final ReadView store;
    private final AppliedState state;
    private final Learned learned;
    private final Map<Namespace, ShownCollection> shown;
    private final Runnable closing;
    private volatile boolean sampled = true;

    View(ReadView store, AppliedState state, Learned learned, Map<Namespace, ShownCollection> shown, Runnable closing) {
        this.learned = learned;
        this.shown = shown;
        this.store = store;
        this.state = state;
        this.closing = closing;
    }

    /** The same moment for somebody who closes what he is given, as long as this one is open. */
    public View borrowed() {
        return new View(store, state, learned, shown, () -> {});
    }

    /** The same documents under another catalog; takes this one's place. */
    public View with(Catalog catalog) {
        AppliedState other = new AppliedState(state.position(), state.time(), catalog, state.prepared());
        return new View(store, other, learned, shown, closing);
    }

    /** The same moment with rows laid over it, under another catalog; takes this one's place. */
    public View under(Overlay overlay, Catalog catalog) {
        AppliedState other = new AppliedState(state.position(), state.time(), catalog, state.prepared());
        return new View(store.under(overlay), other, learned, shown, closing);
    }

    /** Returns the state at a time, which takes this one's place, unless its history has expired. */
    Optional<View> at(long time, MemoryAccount memory) {
        return Long.compareUnsigned(time, time()) >= 0
                ? Optional.of(this)
                : PastState.of(store, state, time, memory)
                        .map(past -> new View(past.store(), past.state(), learned, shown, () -> {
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
                : Optional.ofNullable(shown.get(namespace)).map(ShownCollection::entry);
    }

    /** What is shown as this collection, if it is none. */
    public Optional<ShownCollection> shown(ReadableCollection collection) {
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

    /** The counters of the oplog: proposals that have rows there, and the bytes of those. */
    public Totals oplogTotals() {
        return MetaRows.totals(store, Change.OPLOG);
    }

    /** All entries of an index in key order, of owned documents or not; before the first. */
    public Rows entries(IndexEntry index) {
        index.checkReadable();
        return index.store().rows(store);
    }

    /** To look for records by their keys in an index, owned or not. */
    public KeyLookup lookup(IndexEntry index) {
        index.checkReadable();
        return index.store().lookup(store);
    }

    /** A plan uses an index. */
    void used(IndexEntry index) {
        learned.uses().used(index.ident());
    }

    /** A plan reads a collection without an index. */
    void scanned(ReadableCollection collection, boolean tailable) {
        learned.scans().began(collection.ident(), tailable);
    }

    /** Where documents were found by their {@code _id}. */
    FoundRecords found() {
        return learned.found();
    }

    /** The plans that have won trials. */
    PlanCache plans() {
        return learned.plans();
    }

    /** The cluster time below which rows of the oplog have been cut away; 0 while none has. */
    public long oplogFrom() {
        return MetaRows.oplogFrom(store);
    }

    /** The store's rows of this moment. */
    public ReadView store() {
        return store;
    }

    /** Whether this shard owns a document: always, where the collection's placement is not tracked. */
    public static boolean owns(ReadableCollection collection, RawDocument document) {
        return collection
                .ownership()
                .map(ownership -> ownership.owns(ownership.key().keyOfStored(document)))
                .orElse(true);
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

    /** Keeps the reads of this snapshot out of the heat map and the balancer's load. */
    public void excludeFromSampling() {
        sampled = false;
    }
}
