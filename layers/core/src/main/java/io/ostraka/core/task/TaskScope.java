package io.ostraka.core.task;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A lifetime that tasks share, such as that of a process or of one term as primary. Thread-safe. */
@NullMarked
public final class TaskScope implements AutoCloseable {
    private final TaskRunner runner;
    private final Operation operation;
    private volatile @Nullable CommandException endReason;

    TaskScope(TaskRunner runner) {
        this.runner = runner;
        operation = Operation.ofProcess("background", "admin", Deadline.never(runner.clock()));
    }

    /** Creates a task, which the caller configures and then starts. */
    public Task task(String name) {
        return new Task(name, runner, this);
    }

    /**
     * Runs short, non-blocking work once a second, even while all carrier threads are busy. A full heap does not end the process
     * here, because the work keeps no state that it could leave half changed.
     */
    public void housekeeping(String name, Runnable work) {
        task(name).onPlatformThread().every(Duration.ofSeconds(1), _ -> {
            try {
                work.run();
            } catch (OutOfMemoryError e) {
                throw new IllegalStateException("The heap is full", e);
            }
        });
    }

    /** Returns an operation that is killed when this scope ends, for work that runs outside its tasks. */
    public Operation operation() {
        return operation;
    }

    /** Kills the operations of this scope and of its tasks, without waiting. The first reason is kept. */
    public void end(CommandException reason) {
        synchronized (this) {
            if (endReason != null) {
                return;
            }
            endReason = reason;
        }
        operation.kill(reason);
        tasks().forEach(task -> task.kill(reason));
    }

    /** Ends this scope because the process stops. */
    public void end() {
        end(ErrorCode.INTERRUPTED_AT_SHUTDOWN.because("interrupted at shutdown"));
    }

    @Nullable
    CommandException endReason() {
        return endReason;
    }

    private List<Task> tasks() {
        return runner.running().stream().filter(task -> task.belongsTo(this)).toList();
    }

    /** Ends this scope and {@linkplain Task#stop stops} its tasks. */
    @Override
    public void close() {
        end();
        // An awaited step can itself be waiting for a task that needs its interrupt.
        List<Task> tasks = tasks();
        tasks.stream().filter(Task::isInterruptible).forEach(Task::stop);
        tasks.stream().filter(task -> !task.isInterruptible()).forEach(Task::stop);
    }
}
