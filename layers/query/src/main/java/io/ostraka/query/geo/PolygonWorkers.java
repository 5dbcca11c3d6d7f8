package io.ostraka.query.geo;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.QueryMemory;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Runs S2 calls on large polygons. Such a call can take quadratic time and cannot be stopped, so it runs on one of a few
 * threads while its request waits interruptibly. An abandoned call keeps its thread until it ends.
 */
@NullMarked
final class PolygonWorkers {
    private static final long MAX_INLINE_PAIRS = 1 << 24;
    private static final long POLL_MILLIS = 10;
    private static final long QUEUE_TIMEOUT_MILLIS = 60_000;
    private static final int THREADS = Math.max(4, Runtime.getRuntime().availableProcessors());

    /** The queue holds at most one call for each running request. */
    private static final ThreadPoolExecutor POOL = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("polygon-worker-", 0).factory());

    static {
        POOL.allowCoreThreadTimeOut(true);
    }

    private PolygonWorkers() {}

    /** Returns the result of a call that may compare each of {@code edges} with each of {@code otherEdges}. */
    static boolean test(int edges, int otherEdges, BooleanSupplier call) {
        QueryMemory.checkInterruptedBefore(edges + otherEdges);
        if ((long) edges * otherEdges <= MAX_INLINE_PAIRS
                || !QueryMemory.current().isCharged()) {
            return call.getAsBoolean();
        }
        FutureTask<Boolean> task = new FutureTask<>(call::getAsBoolean);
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
            throw ErrorCode.INTERRUPTED.because("The operation was interrupted while it compared polygons");
        } finally {
            POOL.remove(task);
        }
    }

    private static boolean await(FutureTask<Boolean> task) throws InterruptedException, ExecutionException {
        for (long waited = 0; waited < QUEUE_TIMEOUT_MILLIS || !POOL.remove(task); waited += POLL_MILLIS) {
            try {
                return task.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException _) {
                QueryMemory.current().checkInterrupted();
            }
        }
        throw ErrorCode.EXCEEDED_TIME_LIMIT.because(
                "All %d threads for large polygons are busy. Retry later, or simplify the polygon.", THREADS);
    }
}
