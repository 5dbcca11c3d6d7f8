package io.ostraka.storage;

import java.util.concurrent.ForkJoinPool;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Work that runs on another core if one is free, and otherwise on the thread that needs its result. */
@NullMarked
final class ForkedTask implements AutoCloseable {
    /** Fewer writes take less time than waking a thread. */
    private static final int MIN_WRITES = 256;

    private @Nullable Runnable pending;
    private @Nullable Throwable failure;

    ForkedTask(int writes, Runnable work) {
        pending = work;
        // A simulation applies on a virtual thread, and must schedule everything that it waits for.
        if (writes >= MIN_WRITES && !Thread.currentThread().isVirtual()) {
            ForkJoinPool.commonPool().execute(this::runOnce);
        }
    }

    /** Records the outcome without allocating, so that a full heap cannot leave {@link #join} waiting. */
    private synchronized void runOnce() {
        Runnable work = pending;
        pending = null;
        try {
            if (work != null) {
                work.run();
            }
        } catch (RuntimeException | Error e) {
            failure = e;
        }
    }

    /** Returns once the work has ended. The first call throws the work's failure. */
    synchronized void join() {
        runOnce();
        Throwable thrown = failure;
        failure = null;
        if (thrown instanceof RuntimeException exception) {
            throw exception;
        }
        if (thrown instanceof Error error) {
            throw error;
        }
    }

    @Override
    public void close() {
        join();
    }
}
