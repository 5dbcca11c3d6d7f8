package io.ostraka.node.series;

import io.ostraka.core.format.DataFormat;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.lock.IndexKey;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.view.PresentView;
import io.ostraka.node.view.View;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.WriteParts;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Seal;
import io.ostraka.storage.SealPlanner;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** One pass that converts a time series if necessary, and seals its records and indexes. Runs on the primary. Not thread-safe. */
@NullMarked
public final class SeriesSealer {
    private final WriteParts parts;
    private final CollectionEntry series;
    private final Operation operation;
    private final Set<Integer> finished = new HashSet<>();
    private final Map<Integer, byte[]> positions = new HashMap<>();
    private long skipped;
    private boolean thorough;

    public SeriesSealer(WriteParts parts, CollectionEntry series, Operation operation) {
        this.parts = parts;
        this.series = series;
        this.operation = operation;
    }

    /** Runs all remaining steps, and rewrites every block that has a change. */
    public void runThoroughly() {
        thorough = true;
        for (long began = parts.clock().nanos(); step(); began = parts.clock().nanos()) {
            parts.background().pace(began, operation);
        }
    }

    /** Commits at most one proposal. Returns false once the pass has ended, or if a conversion has to wait. */
    public boolean step() {
        operation.checkAlive();
        Optional<CollectionEntry> current = current(parts.views().catalog());
        if (current.isEmpty()
                || !DataFormat.SEALED_SERIES.isAllowedIn(parts.format().getAsInt())) {
            return false;
        }
        if (!current.get().isInSeriesOrder()) {
            return new SeriesConverter(parts).step(series, operation);
        }
        LockSet locks = parts.terms().current().locks().begin().collection(series.namespace(), false, operation);
        boolean proposed = false;
        try {
            excludeOtherSeals(series, locks, operation);
            ChangeList changes = parts.changes();
            try (View view = parts.views().open()) {
                Optional<IndexStore> store = current(view.catalog()).flatMap(this::nextStore);
                if (store.isEmpty()) {
                    return false;
                }
                plan(view, store.get()).ifPresent(seal -> changes.seal(series, seal));
            }
            proposed = true;
            parts.proposer().propose(locks, changes, operation);
            return true;
        } finally {
            if (!proposed) {
                locks.close();
            }
        }
    }

    /** Adds the removal of the blocks that a proposal's deletions leave empty. The proposal must hold no key locks. */
    public static void dropEmptiedBlocks(
            CollectionEntry series,
            NavigableSet<RecordId> deleted,
            ChangeList changes,
            PresentView present,
            LockSet locks,
            Operation operation) {
        Supplier<Optional<Seal>> plan =
                () -> Optional.of(Seal.dropping(present.get().store(), series.ident(), deleted))
                        .filter(seal -> !seal.segments().isEmpty());
        // Only a plan made under the lock is valid, but most deletions need not wait for it.
        if (plan.get().isPresent()) {
            excludeOtherSeals(series, locks, operation);
            plan.get().ifPresent(seal -> changes.seal(series, seal));
        }
    }

    /** Takes a lock that is held until the proposal's outcome is known. Other writers continue. */
    private static void excludeOtherSeals(CollectionEntry series, LockSet locks, Operation operation) {
        locks.keys(List.of(new IndexKey(series.ident(), new byte[0])), operation);
    }

    /** Returns the number of rows that the pass has left loose. */
    long skipped() {
        return skipped;
    }

    private Optional<CollectionEntry> current(Catalog catalog) {
        return catalog.find(series.namespace()).filter(entry -> entry.ident() == series.ident());
    }

    private Optional<IndexStore> nextStore(CollectionEntry entry) {
        Stream<IndexStore> indexes = entry.indexes().stream()
                .filter(index -> index.isReady() && index.hasCurrentKeys())
                .map(IndexEntry::store);
        return Stream.concat(Stream.of(new IndexStore(entry.ident(), Family.RECORDS)), indexes)
                .filter(store -> !finished.contains(store.ident()))
                .findFirst();
    }

    private Optional<Seal> plan(View view, IndexStore store) {
        if (!SealPlanner.isPrepared(view.store(), store.ident())) {
            return Optional.of(new Seal(store, List.of()));
        }
        SealPlanner.Step step =
                SealPlanner.plan(view.store(), store, positions.getOrDefault(store.ident(), store.start()), thorough);
        skipped += step.skipped();
        step.next().ifPresentOrElse(next -> positions.put(store.ident(), next), () -> finished.add(store.ident()));
        return Optional.of(step.seal()).filter(seal -> !seal.segments().isEmpty());
    }
}
