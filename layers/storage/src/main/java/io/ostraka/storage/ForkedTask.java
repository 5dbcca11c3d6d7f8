package io.ostraka.storage;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Work that runs on another core if one is free, and otherwise on the thread that needs its result. */
@NullMarked
final class ForkedTask implements AutoCloseable {
    /** Fewer writes take less time than waking a thread. */
    private static final int MIN_WRITES = 256;

    private final CompletableFuture<Boolean> done = new CompletableFuture<>();
    private final AtomicReference<@Nullable Runnable> unclaimed;

    ForkedTask(int writes, Runnable work) {
        unclaimed = new AtomicReference<>(work);
        // A simulation applies on a virtual thread, and must schedule everything that it waits for.
        if (writes >= MIN_WRITES && !Thread.currentThread().isVirtual()) {
            ForkJoinPool.commonPool().execute(this::runOnce);
        }
    }

    private void runOnce() {
        Runnable work = unclaimed.getAndSet(null);
        if (work != null) {
            var _ = done.completeAsync(
                    () -> {
                        work.run();
                        return true;
                    },
                    Runnable::run);
        }
    }

    /** Returns once the work has ended, and throws if it failed. */
    void join() {
        runOnce();
        done.join();
    }

    @Override
    public void close() {
        join();
    }
}
