package io.ostraka.node.index;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Cancellation;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.layout.DocumentScan;
import io.ostraka.node.layout.StoredCollection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.Indexer;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.storage.StorageFailure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Computes the index entries of a collection. Several threads read consecutive slices of record numbers, each from a new snapshot
 * and without locks. Where the stored order is faster, a slice's end is not known in advance, so one thread reads ahead.
 * Not thread-safe.
 *
 * <p>A position without an order key stands for the records up to its number. It sorts before all order keys, so a scan in key order
 * that resumes from one starts again.
 */
@NullMarked
final class KeyScan implements AutoCloseable {

    /**
     * The entries of consecutive records.
     *
     * @param upTo the record up to which the scan is complete
     * @param last whether no record follows
     */
    record Slice(List<IndexEntries> indexes, int documents, RecordId upTo, boolean last) {}

    /** The part of a slice that belongs to one index. */
    static final class IndexEntries {
        final List<EntryBuffer.Entry> entries = new ArrayList<>();
        long multikey;

        /** Returns the heap size of the added entries. */
        private long add(DocumentKeys keys, RecordId record) {
            long bytes = 0;
            for (KeyString key : keys.keys()) {
                entries.add(new EntryBuffer.Entry(key, record));
                bytes += (long) key.bytes().length + record.toByteArray().length + ENTRY_OVERHEAD_BYTES;
            }
            multikey |= keys.multikey();
            return bytes;
        }
    }

    private record Task(long to, CompletableFuture<Slice> slice) {}

    private static final int SLICE_RECORDS = 8_192;
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    private final Snapshots snapshots;
    private final Indexer indexer;
    private final BackgroundScheduler background;
    private final Namespace namespace;
    private final List<Integer> idents;
    private final Operation operation;
    private final Deque<Task> tasks = new ArrayDeque<>();
    private final Executor executor;
    private final int parallelism;
    private final boolean byNumber;
    private long assigned;

    /** Shrinks when a slice stops early, because the other threads then wait for its remainder. */
    private int sliceRecords = SLICE_RECORDS;

    private volatile boolean closed;

    /** Starts after a record. A collection of few documents is read on the calling thread. */
    KeyScan(
            Snapshots snapshots,
            Indexer indexer,
            BackgroundScheduler background,
            Namespace namespace,
            List<Integer> idents,
            RecordId after,
            long documents,
            Operation operation) {
        this.snapshots = snapshots;
        this.indexer = indexer;
        this.background = background;
        this.namespace = namespace;
        this.idents = idents;
        this.operation = operation;
        assigned = after.number();
        int threads = BulkLimits.threads(documents);
        executor = threads > 1 ? Async.executor("index scan") : Runnable::run;
        try (Snapshot snapshot = snapshots.open()) {
            byNumber = !after.hasOrderKey()
                    && snapshot.stored(IndexWriter.target(snapshot.catalog(), namespace))
                            .prefersNumberOrder();
        }
        parallelism = byNumber ? threads : 1;
        if (!byNumber) {
            tasks.add(start(after, Long.MAX_VALUE));
        }
    }

    Slice next() {
        fill();
        Task task = tasks.getFirst();
        Slice slice = await(task);
        tasks.removeFirst();
        if (!slice.last()) {
            if (slice.upTo().number() < task.to()) {
                tasks.addFirst(start(slice.upTo(), task.to()));
                sliceRecords = Math.max(1, slice.documents() / 2);
            } else {
                sliceRecords = Math.min(SLICE_RECORDS, sliceRecords + sliceRecords / 64 + 1);
            }
            assigned = Math.max(assigned, slice.upTo().number());
            fill();
        }
        return slice;
    }

    private Slice await(Task task) {
        try {
            return operation.await(task.slice());
        } catch (CompletionException e) {
            throw e.getCause() instanceof StorageFailure damage ? damage : e;
        }
    }

    private void fill() {
        while (tasks.size() < parallelism) {
            tasks.addLast(start(RecordId.position(assigned), assigned + sliceRecords));
            assigned += sliceRecords;
        }
    }

    private Task start(RecordId after, long to) {
        // The keys are charged to the request, whichever thread computes them.
        Supplier<Slice> read = () -> Cancellation.checkedBy(operation::checkAlive, () -> readAndPace(after, to));
        return new Task(
                to, CompletableFuture.supplyAsync(() -> operation.memory().call(read), executor));
    }

    private Slice readAndPace(RecordId after, long to) {
        long began = background.clock().nanos();
        Slice slice = read(after, to);
        if (!slice.last() && !closed) {
            background.pace(began, operation);
        }
        return slice;
    }

    /** Stops early if the entries grow large, and reaches beyond {@code to} across a gap in the record numbers. */
    private Slice read(RecordId after, long to) {
        try (Snapshot snapshot = snapshots.open()) {
            CollectionEntry collection = IndexWriter.target(snapshot.catalog(), namespace);
            List<IndexEntry> indexes = idents.stream()
                    .map(ident -> IndexWriter.find(collection, ident))
                    .toList();
            List<IndexEntries> entries =
                    indexes.stream().map(_ -> new IndexEntries()).toList();
            long bytes = 0;
            RecordId upTo = after;
            int documents = 0;
            StoredCollection stored = snapshot.stored(collection);
            try (DocumentScan records = byNumber ? stored.scanSlice(after.number()) : stored.scanSlice(after)) {
                while (upTo.number() < to
                        && documents < SLICE_RECORDS
                        && bytes < WriteLimits.PROPOSAL_BYTES
                        && !closed) {
                    RawDocument document = records.next();
                    if (document == null) {
                        return new Slice(entries, documents, upTo, true);
                    }
                    RecordId id = records.id();
                    upTo = byNumber ? RecordId.position(id.number()) : id;
                    if (upTo.number() > to) {
                        return new Slice(entries, documents, RecordId.position(upTo.number() - 1), false);
                    }
                    for (int i = 0; i < indexes.size(); i++) {
                        bytes += entries.get(i).add(indexer.keys(collection, indexes.get(i), document), id);
                    }
                    documents++;
                }
            }
            return new Slice(entries, documents, upTo, false);
        }
    }

    /** Waits until the threads have released their snapshots, which takes at most one document or one pause. */
    @Override
    public void close() {
        closed = true;
        for (Task task : tasks) {
            var _ = task.slice().handle((_, _) -> true).join();
        }
    }
}
