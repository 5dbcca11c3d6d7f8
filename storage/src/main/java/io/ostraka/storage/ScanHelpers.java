package io.ostraka.storage;

import io.ostraka.core.time.Clock;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The threads that help long scans, and the limit on how many scans buffer records at once. Thread-safe. */
@NullMarked
final class ScanHelpers implements AutoCloseable {
    private static final int MAX_THREADS = 3;
    private static final long IDLE_NANOS = 1_000_000_000L;
    private static final long THREAD_IDLE_SECONDS = 10;

    private final int threads;
    private final long maxScans;
    private final ThreadPoolExecutor pool;
    private final Set<ReadAhead> scans = new HashSet<>();

    /** Uses at most 1/32 of the heap, and no threads on a single processor. */
    ScanHelpers(int processors, long heapBytes) {
        threads = Math.clamp(processors - 1L, 1, MAX_THREADS);
        maxScans = Math.min(processors - 1L, heapBytes / 32 / ((segmentsAhead() + 1L) * ReadAhead.MAX_SEGMENT_BYTES));
        // A scan reads the segments that no helper takes.
        pool = new ThreadPoolExecutor(
                threads,
                threads,
                THREAD_IDLE_SECONDS,
                TimeUnit.SECONDS,
                new ArrayBlockingQueue<>(64),
                Thread.ofPlatform().daemon().name("scan-helper-", 0).factory(),
                new ThreadPoolExecutor.DiscardPolicy());
        pool.allowCoreThreadTimeOut(true);
    }

    int segmentsAhead() {
        return threads + 2;
    }

    /** Returns whether the scan may buffer records. It can take the place of a scan that is not being read. */
    synchronized boolean admit(ReadAhead scan) {
        if (scans.size() >= maxScans) {
            long now = Clock.SYSTEM.nanos();
            scans.removeIf(other -> other.abandonIfUnusedSince(now - IDLE_NANOS));
        }
        return scans.size() < maxScans && scans.add(scan);
    }

    synchronized void leave(ReadAhead scan) {
        scans.remove(scan);
    }

    void offer(Runnable segment) {
        pool.execute(segment);
    }

    @Override
    public void close() {
        pool.close();
    }
}
