package io.ostraka.storage;

import io.ostraka.core.check.Check;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.key.RecordId;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads scattered records that will not be needed again, without displacing the caches. If they come from the disk, small
 * ones are read ahead in parallel, which holds at most 4 MB. Not thread-safe.
 */
@NullMarked
public final class RecordFetcher {
    /** The most records that one {@link #fetch} takes. */
    public static final int MAX_RECORDS = 256;

    private static final int MAX_PREFETCHED_BYTES = 16 << 10;
    private static final int THREADS = 8;

    /** The first reads are timed. A mean above {@link #DISK_NANOS} is worth the handover to other threads. */
    private static final int TIMED_READS = 8;

    private static final long DISK_NANOS = 50_000;

    /** One read in this many caches its blocks. Otherwise all would read the tables' indexes and filters from the disk. */
    private static final int CACHING_INTERVAL = 32;

    /** Platform threads, because a native read would block a carrier. Idle threads end. */
    private static final ThreadPoolExecutor READERS = new ThreadPoolExecutor(
            2 * THREADS,
            2 * THREADS,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("fetch-", 0).factory());

    static {
        READERS.allowCoreThreadTimeOut(true);
    }

    /** Receives the records in the order of their IDs in the list. */
    @FunctionalInterface
    public interface Receiver {
        /** Returns whether to continue. The document is null if the record does not exist. */
        boolean accept(int position, byte @Nullable [] document);
    }

    private final StoreSnapshot snapshot;
    private final RecordStore store;
    private final LongSupplier nanos;

    /** The view must be a stored state, not a past one or a transaction's. */
    public RecordFetcher(StoreSnapshot snapshot, RecordStore store, LongSupplier nanos) {
        Check.that(!snapshot.isLayered(store.ident()), "records are fetched as they are stored");
        this.snapshot = snapshot;
        this.store = store;
        this.nanos = nanos;
    }

    /** Passes the records to the receiver on the caller's thread. */
    public void fetch(List<RecordId> ids, Receiver receiver) {
        Check.that(ids.size() <= MAX_RECORDS, "the records that are read ahead fit in memory");
        byte[] @Nullable [] prefetched = new byte[ids.size()][];
        snapshot.readRecords(source -> {
            long start = nanos.getAsLong();
            long bytes = 0;
            for (int i = 0; i < ids.size(); i++) {
                if (i == TIMED_READS
                        && !snapshot.isSealed(store.ident())
                        && nanos.getAsLong() - start > TIMED_READS * DISK_NANOS
                        && bytes <= TIMED_READS * MAX_PREFETCHED_BYTES) {
                    prefetch(source, ids, prefetched);
                }
                byte[] document = prefetched[i] != null ? prefetched[i] : read(source, ids.get(i));
                if (!receiver.accept(i, document)) {
                    return;
                }
                bytes += document == null ? 0 : document.length;
            }
        });
    }

    private byte @Nullable [] read(StoreSnapshot.RecordSource source, RecordId id) {
        if (snapshot.isSealed(store.ident())) {
            return store.get(snapshot, id);
        }
        byte[] cached = snapshot.cachedRecord(store.ident(), id.number());
        if (CheckedMode.ENABLED && cached != null) {
            snapshot.checkCached(store.key(id), cached);
        }
        return cached != null
                ? cached
                : snapshot.values().read(buffer -> source.read(store.key(id), buffer, cachesBlocks(id)));
    }

    private static boolean cachesBlocks(RecordId id) {
        return id.number() % CACHING_INTERVAL == 0;
    }

    /** Waits for all threads, also after a failure or an interrupt, because they use the snapshot. */
    private void prefetch(StoreSnapshot.RecordSource source, List<RecordId> ids, byte[] @Nullable [] documents) {
        AtomicInteger next = new AtomicInteger(TIMED_READS);
        Runnable reader = () -> {
            byte[] buffer = new byte[MAX_PREFETCHED_BYTES];
            for (int i = next.getAndIncrement(); i < ids.size(); i = next.getAndIncrement()) {
                int size = source.read(store.key(ids.get(i)), buffer, cachesBlocks(ids.get(i)));
                if (size >= 0 && size <= buffer.length) {
                    documents[i] = Arrays.copyOf(buffer, size);
                }
            }
        };
        // The caller repeats a failed read, and reports its error.
        CompletableFuture.allOf(Stream.generate(() -> CompletableFuture.runAsync(reader, READERS))
                        .limit(THREADS)
                        .toArray(CompletableFuture<?>[]::new))
                .exceptionally(_ -> null)
                .join();
    }
}
