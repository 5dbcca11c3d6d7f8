package io.ostraka.storage;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps idle iterators, because opening one costs more than a seek. An idle iterator pins memtables and table files, so all are
 * closed after a part of a memtable has been written, and ten seconds after the first became idle. Thread-safe.
 */
@NullMarked
final class IteratorPool {
    private static final int CAPACITY = Math.max(64, 8 * Runtime.getRuntime().availableProcessors());

    /** Closing this often per memtable pins at most the current memtable and the previous one. */
    private static final int CLOSES_PER_MEMTABLE = 4;

    private static final Executor LATER = CompletableFuture.delayedExecutor(10, TimeUnit.SECONDS);

    /** The keys of one collection or index. */
    record Prefix(Family family, int number) {}

    private final Map<Prefix, ConcurrentLinkedDeque<StoreIterator>> idle = new ConcurrentHashMap<>();
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong written = new AtomicLong();
    private final AtomicBoolean expiryScheduled = new AtomicBoolean();
    private final long closeAfterBytes;
    private final Runnable expire;

    /** {@code expire} must call {@link #closeAll}, and keep the database from closing meanwhile. */
    IteratorPool(long memtableBytes, Runnable expire) {
        closeAfterBytes = memtableBytes / CLOSES_PER_MEMTABLE;
        this.expire = expire;
    }

    @Nullable
    StoreIterator take(Prefix prefix) {
        ConcurrentLinkedDeque<StoreIterator> pooled = idle.get(prefix);
        StoreIterator iterator = pooled == null ? null : pooled.pollFirst();
        if (iterator != null) {
            count.decrementAndGet();
        }
        return iterator;
    }

    /** Keeps an iterator, or closes it if the pool is full. */
    void give(Prefix prefix, StoreIterator iterator) {
        if (count.incrementAndGet() > CAPACITY) {
            count.decrementAndGet();
            iterator.close();
            return;
        }
        idle.compute(prefix, (_, pooled) -> {
            ConcurrentLinkedDeque<StoreIterator> with = pooled == null ? new ConcurrentLinkedDeque<>() : pooled;
            with.addFirst(iterator);
            return with;
        });
        if (expiryScheduled.compareAndSet(false, true)) {
            LATER.execute(() -> {
                expiryScheduled.set(false);
                expire.run();
            });
        }
    }

    void wrote(long bytes) {
        if (written.addAndGet(bytes) >= closeAfterBytes) {
            written.set(0);
            closeAll();
        }
    }

    /** Closes the idle iterators. One that is returned meanwhile stays until the next call. */
    void closeAll() {
        for (Prefix prefix : idle.keySet()) {
            for (StoreIterator iterator = take(prefix); iterator != null; iterator = take(prefix)) {
                iterator.close();
            }
            idle.computeIfPresent(prefix, (_, pooled) -> pooled.isEmpty() ? null : pooled);
        }
    }
}
