package io.ostraka.node.view;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.AppliedState;
import io.ostraka.node.apply.ApplyTimes;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.apply.Progress;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CatalogRemovals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.heat.KeySampler;
import io.ostraka.query.plan.PlanCache;
import io.ostraka.storage.Engine;
import io.ostraka.storage.RecordWatch;
import io.ostraka.storage.StoreFiles;
import io.ostraka.storage.StoreSnapshot;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Opens snapshots on a member's store. Thread-safe. */
public final class Snapshots {

    private final Engine engine;
    private final StateMachine machine;
    private final QueryCaches learned;

    private volatile Optional<SearchService> search = Optional.empty();
    private volatile Map<Namespace, VirtualSource> shown = Map.of();

    public Snapshots(Engine engine, StateMachine machine) {
        this.engine = engine;
        this.machine = machine;
        learned = new QueryCaches(
                machine.statistics().keySampler(),
                new IndexUses(),
                new CollectionScans(),
                new PlanCache(),
                new FoundRecords(),
                new OrphanCheck(),
                new WastefulQueries());
        machine.onRemoval(removed -> learned.forget(removed.idents()));
    }

    /** Installs the search indexes, before the member serves requests. */
    public void useSearch(SearchService service) {
        search = Optional.of(service);
    }

    /** Starts {@link SearchService#erase}, if this member can have search indexes. */
    public Optional<BooleanSupplier> eraseSearchIndexes() {
        return search.map(SearchService::erase);
    }

    public SearchService search() {
        return search.orElseThrow(
                () -> ErrorCode.SEARCH_NOT_ENABLED.because("This database cannot have search indexes"));
    }

    public StoreFiles files() {
        return engine.files();
    }

    /** Removes the usage counters that no removal has reported: those of aborted transactions and of reads after a drop. */
    public void pruneCounters() {
        Catalog catalog = catalog();
        Predicate<Integer> absent = ident -> ident > 0 && !catalog.uses(ident);
        learned.uses().removeIf(absent);
        learned.scans().removeIf(absent);
    }

    /** See {@link StateMachine#onRemoval}. */
    public void onRemoval(Consumer<CatalogRemovals> listener) {
        machine.onRemoval(listener);
    }

    /** Adds a virtual collection. */
    public synchronized void show(VirtualSource more) {
        Map<Namespace, VirtualSource> all = new TreeMap<>(shown);
        all.put(more.namespace(), more);
        shown = Collections.unmodifiableMap(all);
    }

    /** Removes a virtual collection. */
    public synchronized void hide(Namespace namespace) {
        Map<Namespace, VirtualSource> all = new TreeMap<>(shown);
        all.remove(namespace);
        shown = Collections.unmodifiableMap(all);
    }

    /** The virtual collections, by name. */
    public Map<Namespace, VirtualSource> shown() {
        return shown;
    }

    /** How often plans have used indexes. */
    public IndexUses indexUses() {
        return learned.uses();
    }

    /** How often plans have read collections without an index. */
    public CollectionScans scans() {
        return learned.scans();
    }

    /** The plans that have won trials. */
    public PlanCache plans() {
        return learned.plans();
    }

    /** The latest catalog. To interpret documents, use their snapshot's catalog. */
    public Catalog catalog() {
        return machine.state().catalog();
    }

    /** The cluster time of the last proposal applied. */
    public long time() {
        return machine.state().time();
    }

    /** The term of the last entry applied. */
    public long term() {
        return machine.state().position().term();
    }

    /**
     * Follows the catalog for an operation.
     *
     * @param begins run when it has to wait for the first time
     */
    public CatalogWatch watch(Operation operation, Runnable begins) {
        return new CatalogWatch(progress(), operation, begins);
    }

    /** Notifies the threads that wait for a time or for a change of the catalog. */
    public Progress progress() {
        return machine.progress();
    }

    public ApplyTimes applyTimes() {
        return machine.applyTimes();
    }

    /** Whether nothing has been applied since a snapshot was opened. */
    boolean isPresent(Snapshot snapshot) {
        return snapshot.position().equals(machine.state().position());
    }

    /** Opens the latest state, which includes every write acknowledged before this call. */
    public Snapshot open() {
        while (true) {
            StoreSnapshot store = engine.read();
            try {
                Optional<AppliedState> state = machine.stateOf(store);
                if (state.isPresent()) {
                    Snapshot snapshot = new Snapshot(store, state.get(), learned, shown, store::close);
                    store = null;
                    return snapshot;
                }
                // Two batches were applied since the snapshot was taken, so its state is gone.
            } finally {
                if (store != null) {
                    store.close();
                }
            }
        }
    }

    public WastefulQueries wasteful() {
        return learned.wasteful();
    }

    /** The transactions that are prepared and undecided now. */
    public List<PreparedTransaction> prepared() {
        return machine.state().prepared();
    }

    /**
     * Opens the state at a time, unless its history has expired. No write may still be applied at or before that time, except
     * those of the result's prepared transactions. The caller closes it.
     */
    public Optional<Snapshot> at(long time) {
        Snapshot now = open();
        Optional<Snapshot> past = Optional.empty();
        MemoryAccount memory = new MemoryAccount(MemoryPool.HEAP, Ceiling.IDLE);
        try {
            past = now.at(time, memory);
            return past;
        } finally {
            if (past.isEmpty()) {
                memory.close();
                now.close();
            }
        }
    }

    public KeySampler keySampler() {
        return learned.keys();
    }

    /** Starts tracking which documents of a collection are written. The caller closes the result. */
    public RecordWatch watchRecords(CollectionEntry collection) {
        return engine.watchRecords(collection.ident());
    }
}
