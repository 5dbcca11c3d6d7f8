package io.ostraka.node.command.maintenance;

import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.time.Cancellation;
import io.ostraka.core.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs the scans of one validation in parallel, paces them and reports their progress. Single-use. */
@NullMarked
final class ScanWorkers {
    private static final long STEP_BYTES = 1 << 20;
    private static final int ROW_OVERHEAD_BYTES = 128;

    private final Operation operation;
    private final BackgroundScheduler background;
    private final Clock clock;
    private final String activity;
    private final long totalRows;
    private final AtomicLong doneRows = new AtomicLong();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    ScanWorkers(Operation operation, BackgroundScheduler background, String activity, long totalRows) {
        this.operation = operation;
        this.background = background;
        this.activity = activity;
        this.totalRows = totalRows;
        clock = operation.deadline().clock();
    }

    /** Returns when no scan runs any more. The first failure stops the other scans, and is thrown. */
    void run(List<Consumer<Worker>> scans, int threads) {
        reportProgress(0);
        Queue<Consumer<Worker>> queue = new ConcurrentLinkedQueue<>(scans);
        List<CompletableFuture<Void>> helpers = new ArrayList<>();
        for (int i = 1; i < Math.min(threads, scans.size()); i++) {
            helpers.add(Async.run(
                    "validate", () -> new Worker(operation.task("validate", operation.deadline())).drain(queue)));
        }
        new Worker(operation).drain(queue);
        helpers.forEach(CompletableFuture::join);
        throwFailure();
    }

    private void throwFailure() {
        Throwable first = failure.get();
        if (first instanceof RuntimeException exception) {
            throw exception;
        }
        if (first instanceof Error error) {
            throw error;
        }
    }

    private void reportProgress(long rows) {
        long done = doneRows.addAndGet(rows);
        operation.examined().works(new OperationStats.Work(activity, done, Math.max(done, totalRows)));
    }

    /** The state of one thread. */
    final class Worker {
        private final Operation task;
        private long stepBegan = clock.nanos();
        private long stepBytes;
        private long stepRows;

        private Worker(Operation task) {
            this.task = task;
        }

        private void drain(Queue<Consumer<Worker>> queue) {
            try {
                var _ = operation
                        .memory()
                        .call(() -> Cancellation.checkedBy(task::checkAlive, () -> {
                            for (Consumer<Worker> scan = queue.poll(); scan != null; scan = queue.poll()) {
                                scan.accept(this);
                            }
                            return true;
                        }));
                reportProgress(stepRows);
            } catch (RuntimeException | Error e) {
                failure.compareAndSet(null, e);
            }
        }

        /** Counts a record or index entry of this size. May pause, and throws if the scan must stop. */
        void read(int bytes, boolean isProgress) {
            task.checkAlive();
            throwFailure();
            stepRows += isProgress ? 1 : 0;
            stepBytes += bytes + ROW_OVERHEAD_BYTES;
            if (stepBytes >= STEP_BYTES) {
                reportProgress(stepRows);
                background.pace(stepBegan, task);
                stepBegan = clock.nanos();
                stepBytes = 0;
                stepRows = 0;
            }
        }
    }
}
