package io.ostraka.search;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.lucene.index.ConcurrentMergeScheduler;
import org.apache.lucene.index.MergePolicy;
import org.apache.lucene.util.ThreadInterruptedException;
import org.jspecify.annotations.NullMarked;

/** Runs merges without ever stalling the writer, for which searches wait. All indexes of the JVM share the slots for large merges. */
@NullMarked
final class SearchMergeScheduler extends ConcurrentMergeScheduler {
    /** Bounds the graphs in the heap. */
    private static final Semaphore LARGE_MERGES = new Semaphore(2);

    private static final int LARGE_DOCUMENTS = 4 * SearchMergePolicy.FLUSH_DOCUMENTS;
    private static final int THREADS = 4;
    private static final long POLL_MILLIS = 100;

    SearchMergeScheduler() {
        setMaxMergesAndThreads(THREADS, THREADS);
    }

    @Override
    protected synchronized boolean maybeStall(MergeSource source) {
        return mergeThreadCount() < THREADS;
    }

    @Override
    protected void doMerge(MergeSource source, MergePolicy.OneMerge merge) throws IOException {
        boolean acquired = false;
        try {
            while (!acquired && merge.totalNumDocs() > LARGE_DOCUMENTS && !merge.isAborted()) {
                acquired = LARGE_MERGES.tryAcquire(POLL_MILLIS, TimeUnit.MILLISECONDS);
            }
            super.doMerge(source, merge);
        } catch (InterruptedException e) {
            throw new ThreadInterruptedException(e);
        } finally {
            if (acquired) {
                LARGE_MERGES.release();
            }
        }
    }

    @Override
    protected void handleMergeException(Throwable cause) {
        // The writer has closed itself, and its next use reports the cause.
    }
}
