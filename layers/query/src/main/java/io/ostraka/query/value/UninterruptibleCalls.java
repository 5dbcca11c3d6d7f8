package io.ostraka.query.value;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.time.Cancellation;
import io.ostraka.core.time.Timeouts;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Runs library calls that take long and cannot be stopped. Each runs on one of a few threads while its request waits
 * interruptibly. An abandoned call keeps its thread until it ends.
 */
@NullMarked
public final class UninterruptibleCalls {
    private static final long POLL_MILLIS = 10;
    private static final int THREADS = Math.max(4, Runtime.getRuntime().availableProcessors());

    /** The queue holds at most one call for each running request. */
    private static final ThreadPoolExecutor POOL = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("uninterruptible-call-", 0).factory());

    static {
        POOL.allowCoreThreadTimeOut(true);
    }

    private UninterruptibleCalls() {}

    /** The call can outlive its request, so it must not change state that later requests use. */
    public static <T> T run(Supplier<T> call) {
        if (!MemoryAccount.current().isCharged()) {
            return call.get();
        }
        FutureTask<T> task = new FutureTask<>(call::get);
        POOL.execute(task);
        try {
            return await(task);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw ErrorCode.INTERRUPTED.because(
                    "The operation was stopped while it processed a large polygon or string");
        } finally {
            POOL.remove(task);
        }
    }

    private static <T> T await(FutureTask<T> task) throws InterruptedException, ExecutionException {
        for (long waited = 0; waited < Timeouts.ADMISSION.millis() || !POOL.remove(task); waited += POLL_MILLIS) {
            try {
                return task.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException _) {
                Cancellation.check();
            }
        }
        throw ErrorCode.EXCEEDED_TIME_LIMIT.because(
                "All %d threads for large polygons and strings are busy. Retry later, or simplify the value.", THREADS);
    }
}
