package io.ostraka.node.index;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Cancellation;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.view.View;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteParts;
import io.ostraka.storage.RecordScan;
import io.ostraka.storage.RecordStore;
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
 * Computes the index entries of a collection, in record order. Several threads read consecutive slices, each from a new
 * snapshot and without locks. Not thread-safe.
 */
@NullMarked
final class KeyScan implements AutoCloseable {

    /**
     * The entries of consecutive records.
     *
     * @param upTo the record number up to which the scan is complete
     * @param last whether no record follows
     */
    record Slice(List<EntryBuffer.Entry> entries, long multikey, int documents, long upTo, boolean last) {}

    private record Task(long to, CompletableFuture<Slice> slice) {}

    private static final int SLICE_RECORDS = 8_192;
    private static final int ENTRY_OVERHEAD_BYTES = 64;
    private static final int THREADS = Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 2, 4);

    private final WriteParts parts;
    private final Namespace namespace;
    private final int ident;
    private final Operation operation;
    private final Deque<Task> tasks = new ArrayDeque<>();
    private final Executor executor;
    private final int parallelism;
    private long assigned;
    private volatile boolean closed;

    /** Starts after a record number. A collection of few documents is read on the calling thread. */
    KeyScan(WriteParts parts, Namespace namespace, int ident, long after, long documents, Operation operation) {
        this.parts = parts;
        this.namespace = namespace;
        this.ident = ident;
        this.operation = operation;
        assigned = after;
        parallelism = documents > SLICE_RECORDS ? THREADS : 1;
        executor = parallelism > 1 ? Thread.ofVirtual().name("index scan")::start : Runnable::run;
    }

    Slice next() {
        fill();
        Task task = tasks.getFirst();
        Slice slice = await(task);
        tasks.removeFirst();
        if (!slice.last()) {
            if (slice.upTo() < task.to()) {
                tasks.addFirst(start(slice.upTo(), task.to()));
            }
            assigned = Math.max(assigned, slice.upTo());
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
            tasks.addLast(start(assigned, assigned + SLICE_RECORDS));
            assigned += SLICE_RECORDS;
        }
    }

    private Task start(long after, long to) {
        // The keys are charged to the request, whichever thread computes them.
        Supplier<Slice> read = () -> Cancellation.checkedBy(operation::checkAlive, () -> read(after, to));
        return new Task(
                to, CompletableFuture.supplyAsync(() -> operation.memory().call(read::get), executor));
    }

    /** Stops early if the entries grow large, and reaches beyond {@code to} across a gap in the record numbers. */
    private Slice read(long after, long to) {
        try (View view = parts.views().open()) {
            CollectionEntry collection = IndexWriter.target(view.catalog(), namespace);
            IndexEntry index = IndexWriter.find(collection, ident);
            List<EntryBuffer.Entry> entries = new ArrayList<>();
            long multikey = 0;
            long bytes = 0;
            long upTo = after;
            int documents = 0;
            try (RecordScan records =
                    new RecordScan(view.store(), new RecordStore(collection.ident()), after).withoutCaching()) {
                while (upTo < to && bytes < WriteLimits.PROPOSAL_BYTES && !closed) {
                    byte[] document = records.next();
                    if (document == null) {
                        return new Slice(entries, multikey, documents, upTo, true);
                    }
                    upTo = records.id().number();
                    if (upTo > to) {
                        return new Slice(entries, multikey, documents, upTo - 1, false);
                    }
                    DocumentKeys keys = parts.indexer().keys(index, RawDocument.of(document));
                    for (KeyString key : keys.keys()) {
                        entries.add(new EntryBuffer.Entry(key, upTo));
                        bytes += key.bytes().length + ENTRY_OVERHEAD_BYTES;
                    }
                    multikey |= keys.multikey();
                    documents++;
                }
            }
            return new Slice(entries, multikey, documents, upTo, false);
        }
    }

    /** Waits until the threads have released their snapshots, which takes at most one document. */
    @Override
    public void close() {
        closed = true;
        for (Task task : tasks) {
            var _ = task.slice().handle((_, _) -> true).join();
        }
    }
}
