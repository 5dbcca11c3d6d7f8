package io.ostraka.core.task;

import io.ostraka.core.check.Check;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.RestartingLoop;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Waiting;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A step that runs on a thread of its own whenever its trigger fires, until the task or its scope ends. A step that throws is
 * logged and retried. Configure a task before starting it; everything else is thread-safe.
 */
@NullMarked
public final class Task {
    @FunctionalInterface
    public interface Step {
        /** Does some work and returns the trigger of the next step. The operation is killed when the task ends. */
        Trigger run(Operation operation);
    }

    private static final Logger LOG = LoggerFactory.getLogger(Task.class);
    private static final Duration DEFAULT_RETRY_DELAY = Duration.ofMillis(500);

    private final String name;
    private final TaskRunner runner;
    private final TaskScope scope;
    private final Operation operation;
    private Duration firstRetryDelay = DEFAULT_RETRY_DELAY;
    private Duration maxRetryDelay = DEFAULT_RETRY_DELAY;
    private boolean platformThread;
    private boolean interruptible;

    private volatile CompletableFuture<Void> woken = new CompletableFuture<>();
    private volatile @Nullable Thread thread;
    private volatile boolean active;
    private volatile boolean ended;

    /** The error of the previous step, or empty if it succeeded. */
    private volatile String lastError = "";

    Task(String name, TaskRunner runner, TaskScope scope) {
        this.name = name;
        this.runner = runner;
        this.scope = scope;
        operation = Operation.ofProcess(name, "admin", Deadline.never(runner.clock()));
    }

    /** Doubles the delay after each consecutive failure, up to a limit. For a step that is expensive to repeat. */
    public Task backoffUpTo(Duration limit) {
        maxRetryDelay = limit;
        return this;
    }

    /** For a step that blocks in native code, or must run while all carrier threads are busy. A simulation ignores it. */
    public Task onPlatformThread() {
        platformThread = runner.clock().equals(Clock.SYSTEM);
        return this;
    }

    /**
     * Makes {@link #stop} interrupt the step instead of waiting for it. For a step that waits for other servers without
     * watching its operation. It must not write files, because an interrupt closes their channels.
     */
    public Task interruptible() {
        interruptible = true;
        return this;
    }

    /** Runs a step after each interval, also if the previous one failed. */
    public void every(Duration interval, Consumer<Operation> step) {
        firstRetryDelay = interval;
        maxRetryDelay = interval;
        Trigger next = Trigger.poll(interval);
        start(next, running -> {
            step.accept(running);
            return next;
        });
    }

    /** Runs a step now, and again until it succeeds. */
    public void once(Consumer<Operation> step) {
        start(Trigger.NOW, running -> {
            step.accept(running);
            return Trigger.DONE;
        });
    }

    /** Starts the task. It runs no step if its scope has ended. */
    public void start(Trigger first, Step step) {
        launch(new RestartingLoop(runner.clock(), () -> loop(first, step)));
    }

    /** Runs a job exactly once, even if the scope ends meanwhile. Throws the scope's end reason if it has already ended. */
    public void execute(Runnable job) {
        scope.operation().checkNotCanceled();
        active = true;
        launch(job);
    }

    private void launch(Runnable work) {
        Check.that(thread == null, "a task starts only once");
        Thread started = (platformThread ? Thread.ofPlatform().daemon() : Thread.ofVirtual())
                .name(name)
                .unstarted(() -> {
                    try {
                        work.run();
                    } finally {
                        ended = true;
                        runner.remove(this);
                    }
                });
        // The scope either finds this task in the runner, or has ended before the check below.
        synchronized (this) {
            runner.add(this);
            thread = started;
            CommandException reason = scope.endReason();
            if (reason != null) {
                kill(reason);
            }
            started.start();
        }
        if (ended && interruptible) {
            started.interrupt();
        }
    }

    private void loop(Trigger first, Step step) {
        Trigger next = first;
        Duration retryDelay = Duration.ZERO;
        while (!next.isDone() && await(next, retryDelay)) {
            active = true;
            try {
                next = step.run(operation);
                lastError = "";
                retryDelay = Duration.ZERO;
            } catch (RuntimeException | Error failure) {
                next = Trigger.NOW;
                retryDelay = Duration.ofNanos(
                        Math.clamp(2 * retryDelay.toNanos(), firstRetryDelay.toNanos(), maxRetryDelay.toNanos()));
                report(failure);
            } finally {
                active = false;
            }
        }
    }

    /** Returns false if the task has ended. */
    private boolean await(Trigger trigger, Duration retryDelay) {
        try {
            if (retryDelay.isPositive()) {
                operation.sleep(retryDelay);
            }
            if (trigger.timeout().isPositive()) {
                CompletableFuture<?> fired =
                        trigger.hasEvent() ? CompletableFuture.anyOf(trigger.event(), woken) : woken;
                long nanos = trigger.timeout().toNanos();
                var _ = operation.waitFor(
                        fired, trigger.periodic() ? Waiting.untilNextRound(runner.clock(), nanos) : nanos);
            }
            operation.checkAlive();
        } catch (CommandException _) {
            return false;
        } finally {
            // Completing it also unlinks anyOf from an event that outlives this wait.
            CompletableFuture<Void> used = woken;
            woken = new CompletableFuture<>();
            used.complete(null);
        }
        return true;
    }

    private void report(Throwable failure) {
        String previous = lastError;
        lastError = failure.toString();
        if (failure instanceof Error) {
            // A server stops the member or exits here. An embedded one continues: its host may have filled the heap.
            Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), failure);
        } else if (ended || lastError.equals(previous)) {
            LOG.debug("Background task {} failed", name, failure);
        } else if (failure instanceof CommandException) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_000_007,
                    "Background task {name} will be retried: {reason}",
                    name,
                    failure.getMessage());
        } else {
            LogEvent.log(LOG.atWarn(), 20_000_006, "Background task {name} failed and will be retried", name, failure);
        }
    }

    /** The operation that steps receive. */
    public Operation operation() {
        return operation;
    }

    /** Runs the next step without waiting for its trigger. A call during a step causes one more step. */
    public void wake() {
        woken.complete(null);
    }

    /** Whether the task has started, and has neither finished nor been ended. */
    public boolean isRunning() {
        return thread != null && !ended;
    }

    /** Kills the task's operation. Then it interrupts the step if it is {@link #interruptible}, or else waits for its end. */
    public void stop() {
        kill(ErrorCode.INTERRUPTED.because("Background task '%s' was stopped", name));
        Thread started;
        synchronized (this) {
            started = thread;
        }
        if (started == null || started.equals(Thread.currentThread())) {
            return;
        }
        if (interruptible) {
            started.interrupt();
        } else {
            joinUninterruptibly(started);
        }
    }

    private static void joinUninterruptibly(Thread started) {
        boolean interrupted = false;
        while (started.isAlive()) {
            try {
                started.join();
            } catch (InterruptedException _) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    void kill(CommandException reason) {
        ended = true;
        operation.kill(reason);
    }

    boolean belongsTo(TaskScope other) {
        return scope.equals(other);
    }

    boolean isInterruptible() {
        return interruptible;
    }

    BsonDocument describe() {
        BsonDocument fields = new BsonDocument("desc", new BsonString(name))
                .append("op", new BsonString("none"))
                .append("active", BsonBoolean.valueOf(active));
        String error = lastError;
        return error.isEmpty() ? fields : fields.append("lastError", new BsonString(error));
    }
}
