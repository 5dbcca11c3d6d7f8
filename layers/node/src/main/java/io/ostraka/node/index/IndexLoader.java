package io.ostraka.node.index;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.lock.IndexKey;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.PendingCommit;
import io.ostraka.node.write.UniqueCheck;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.sort.KeyedRuns;
import io.ostraka.storage.KeyLookup;
import io.ostraka.storage.RecordSet;
import io.ostraka.storage.RecordWatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Proposes the sorted entries of an index build in batches, with their documents locked. A document that was written
 * since the scan began is indexed as it is now. A batch is prepared while the previous one commits. Single-use.
 */
@NullMarked
final class IndexLoader {

    private static final int BATCH_ENTRIES = 10_000;

    /** A client's write can queue behind a whole batch. */
    private static final int YIELDING_BATCH_ENTRIES = 2_000;

    private static final int ENTRY_OVERHEAD_BYTES = 16;

    private record Keyed(RecordId id, DocumentKeys keys) {}

    private final WriteUnits units;
    private final BackgroundScheduler background;
    private final Namespace namespace;
    private final int ident;
    private final Iterator<KeyedRuns.Row> sorted;
    private final RecordWatch watch;
    private final Operation operation;

    /** Documents whose sorted entries are ignored, because they are indexed from their current version. */
    private final RecordSet superseded = new RecordSet();

    /** Documents that a writer held. Waiting for one with a whole batch locked would block other writers. */
    private final Queue<RecordId> contended = new PriorityQueue<>();

    private List<Keyed> batch = new ArrayList<>();
    private long batchBytes;
    private long done;
    private PendingCommit inFlight = PendingCommit.NOTHING;

    IndexLoader(
            WriteUnits units,
            BackgroundScheduler background,
            Namespace namespace,
            int ident,
            Iterator<KeyedRuns.Row> sorted,
            RecordWatch watch,
            Operation operation) {
        this.units = units;
        this.background = background;
        this.namespace = namespace;
        this.ident = ident;
        this.sorted = sorted;
        this.watch = watch;
        this.operation = operation;
    }

    /** Loads all {@code total} entries, and applies {@code completion} with the last of them. */
    void run(long total, CatalogChange completion) {
        boolean last = false;
        while (!last) {
            long began = background.clock().nanos();
            operation.checkAlive();
            operation
                    .examined()
                    .works(new OperationStats.Work(
                            "Index Build: inserting keys from external sorter into index", done, total));
            try (WriteUnit unit = units.begin()) {
                unit.locks().collection(namespace, false, operation);
                ChangeList changes = operation.holdingLocks(() -> nextBatch(unit));
                last = !sorted.hasNext() && contended.isEmpty();
                if (last) {
                    changes.catalog(completion);
                }
                if (changes.isEmpty()) {
                    continue;
                }
                unit.releaseSnapshot();
                changes.encodeAhead();
                awaitInFlight();
                inFlight = unit.commitAsync(operation);
            }
            if (!last) {
                // The batch in flight releases its locks when it commits.
                background.pace(began, operation);
            }
        }
        awaitInFlight();
    }

    private void awaitInFlight() {
        PendingCommit previous = inFlight;
        inFlight = PendingCommit.NOTHING;
        previous.await(operation);
    }

    private ChangeList nextBatch(WriteUnit unit) {
        CollectionEntry collection = IndexWriter.target(unit.catalog(), namespace);
        IndexEntry index = IndexWriter.find(collection, ident);
        batch = new ArrayList<>();
        batchBytes = 0;
        if (contended.isEmpty()) {
            takeSorted(collection, index, unit);
        } else {
            takeContended(collection, index, unit);
        }
        if (locksKeys(index)) {
            checkUnique(collection, index, unit);
        }
        ChangeList changes = unit.changes();
        batch.forEach(each -> changes.index(collection, each.id(), each.keys()));
        return changes;
    }

    private static boolean locksKeys(IndexEntry index) {
        return index.isUnique() && index.hasCurrentKeys();
    }

    /** Waits for the first deferred document and its keys, and takes the following ones until one is busy. */
    private void takeContended(CollectionEntry collection, IndexEntry index, WriteUnit unit) {
        RecordId first = contended.remove();
        unit.locks().document(collection.ident(), first, Optional.empty(), operation);
        currentKeys(unit, collection, index, first).ifPresent(keys -> {
            unit.locks().keys(toLock(keys), operation);
            add(first, keys);
        });
        for (int i = 1; i < WriteLimits.BACKGROUND_DOCUMENTS && hasRoom() && !contended.isEmpty(); i++) {
            RecordId id = contended.element();
            if (!tryLock(collection, id, unit) || !tryAdd(id, currentKeys(unit, collection, index, id), unit)) {
                return;
            }
            contended.remove();
        }
    }

    private void takeSorted(CollectionEntry collection, IndexEntry index, WriteUnit unit) {
        int limit = background.isYielding() ? YIELDING_BATCH_ENTRIES : BATCH_ENTRIES;
        for (int i = 0; i < limit && hasRoom() && sorted.hasNext(); i++) {
            EntryBuffer.Entry entry = EntryBuffer.Entry.of(sorted.next());
            done++;
            RecordId id = entry.record();
            if (superseded.contains(id.number())) {
                continue;
            }

            boolean locked = tryLock(collection, id, unit);
            boolean changed = locked && watch.hasChanged(id.number());
            boolean added = locked
                    && tryAdd(
                            id,
                            changed
                                    ? currentKeys(unit, collection, index, id)
                                    : Optional.of(new DocumentKeys(index, Set.of(entry.key()), 0)),
                            unit);
            if (changed || !added) {
                superseded.add(id.number());
            }
            if (!added) {
                contended.add(id);
            }
        }
    }

    private boolean tryLock(CollectionEntry collection, RecordId id, WriteUnit unit) {
        return tryTwice(() -> unit.locks().tryDocument(collection.ident(), id, Optional.empty()));
    }

    /** Adds a locked document's keys, unless another writer holds one of them. */
    private boolean tryAdd(RecordId id, Optional<DocumentKeys> keys, WriteUnit unit) {
        if (keys.isPresent() && !tryTwice(() -> unit.locks().tryKeys(toLock(keys.get())))) {
            return false;
        }
        keys.ifPresent(present -> add(id, present));
        return true;
    }

    private boolean tryTwice(BooleanSupplier lock) {
        if (lock.getAsBoolean()) {
            return true;
        }
        // The previous batch can hold the document for another of its keys, or the key for another document.
        awaitInFlight();
        return lock.getAsBoolean();
    }

    private static List<IndexKey> toLock(DocumentKeys keys) {
        return locksKeys(keys.index()) ? UniqueCheck.toLock(List.of(keys)) : List.of();
    }

    private Optional<DocumentKeys> currentKeys(
            WriteUnit unit, CollectionEntry collection, IndexEntry index, RecordId id) {
        return unit.snapshot()
                .document(collection, id)
                .map(document -> units.indexer().keys(collection, index, document));
    }

    private void add(RecordId id, DocumentKeys keys) {
        batch.add(new Keyed(id, keys));
        for (KeyString key : keys.keys()) {
            batchBytes += (long) key.bytes().length + id.toByteArray().length + ENTRY_OVERHEAD_BYTES;
        }
    }

    private boolean hasRoom() {
        return batchBytes < WriteLimits.PROPOSAL_BYTES;
    }

    /** Orphans may share a key, so the documents of repeated keys are fetched to find their owner. */
    private void checkUnique(CollectionEntry collection, IndexEntry index, WriteUnit unit) {
        List<IndexKey> keys = UniqueCheck.toLock(batch.stream().map(Keyed::keys).toList());
        if (keys.isEmpty()) {
            return;
        }
        Snapshot snapshot = unit.snapshot();
        try (UniqueCheck check = new UniqueCheck(snapshot, collection)) {
            Set<KeyString> repeated = repeatedKeys(
                    snapshot, index, keys.stream().map(IndexKey::key).toList());
            for (Keyed each : batch) {
                if (!Collections.disjoint(repeated, each.keys().keys())
                        && Snapshot.owns(
                                collection,
                                snapshot.document(collection, each.id()).orElseThrow())) {
                    check.take(each.id(), List.of(each.keys()), List.of());
                }
            }
        }
    }

    /** Returns the keys that the batch has twice, or that the index already has for another record. */
    private Set<KeyString> repeatedKeys(Snapshot snapshot, IndexEntry index, List<byte[]> keys) {
        Set<KeyString> seen = HashSet.newHashSet(keys.size());
        Set<KeyString> repeated = new HashSet<>();
        try (KeyLookup stored = snapshot.lookup(index)) {
            boolean vacant = stored.isEmpty(
                    Collections.min(keys, Arrays::compareUnsigned), Collections.max(keys, Arrays::compareUnsigned));
            for (Keyed each : batch) {
                for (KeyString key : each.keys().keys()) {
                    if (!seen.add(key)
                            || (!vacant
                                    && stored.first(key.bytes())
                                    && (!stored.record().equals(each.id()) || stored.next()))) {
                        repeated.add(key);
                    }
                }
            }
        }
        return repeated;
    }
}
