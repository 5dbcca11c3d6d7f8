package io.ostraka.node.set;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Bell;
import io.ostraka.core.time.Clock;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.ReplicaGroup;
import io.ostraka.storage.StorageFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What runs only while this member leads: begun with each leadership, ended with it. One thread begins and ends, so that
 * no two leaderships overlap here.
 */
public final class LeaderTasks implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderTasks.class);

    /** After which a task that could not begin is begun again. */
    private static final long AGAIN_NANOS = 500_000_000;

    /** A task that reaches a damaged file repeats its whole scan, so its restarts back off to this delay. */
    private static final long MAX_RESTART_DELAY_NANOS = 60_000_000_000L;

    /** Something that a leader does. */
    @FunctionalInterface
    public interface Task {
        /**
         * Begins, without waiting for what it does.
         *
         * @return ends it, and returns when it has ended
         */
        AutoCloseable begin(Leadership leadership);
    }

    /** One task, and what ends it if it has begun. */
    private static final class Slot {
        private final Task task;
        private final BooleanSupplier allowed;
        private Leadership under;
        private AutoCloseable running;

        Slot(Task task, BooleanSupplier allowed) {
            this.allowed = allowed;
            this.task = task;
        }
    }

    private final ReplicaGroup group;
    private final Clock clock;
    private final Bell changed = new Bell();
    /** Whether somebody else may lead than at the last look. */
    private final AtomicBoolean due = new AtomicBoolean();

    private final List<Slot> slots = new ArrayList<>();

    /** Held across waits. The JVM wakes a waiter of a monitor at a time that a simulation cannot replay. */
    private final ReentrantLock lock = new ReentrantLock();

    private volatile boolean closed;
    private volatile Throwable failure;

    public LeaderTasks(String name, ReplicaGroup group, Clock clock) {
        this.group = group;
        this.clock = clock;
        Thread unused = Thread.ofVirtual()
                .name("leading-" + name)
                .uncaughtExceptionHandler((_, cause) -> failure = cause)
                .start(this::follow);
        group.watch(this::later);
    }

    /** Adds a task; where this member leads already, it has begun when this returns. */
    public void add(Task task) {
        addWhen(() -> true, task);
    }

    /** Adds a task that begins only once a condition holds. The condition is checked when the group reports a change. */
    public void addWhen(BooleanSupplier allowed, Task task) {
        Slot slot = new Slot(task, allowed);
        lock.lock();
        try {
            slots.add(slot);
            Optional<Leadership> now = group.leadership();
            if (now.isPresent()) {
                begin(slot, now.get());
            }
        } finally {
            lock.unlock();
        }
    }

    private void later() {
        due.set(true);
        changed.ring();
    }

    private void follow() {
        long pause = Long.MAX_VALUE;
        while (!closed) {
            try {
                boolean unused = changed.await(() -> closed || due.getAndSet(false), clock, pause);
            } catch (InterruptedException ended) {
                Thread.currentThread().interrupt();
                return;
            }
            pause = reconcile() ? Long.MAX_VALUE : AGAIN_NANOS;
        }
    }

    /** @return whether everything runs that should; otherwise it is to be tried again */
    private boolean reconcile() {
        lock.lock();
        try {
            if (closed) {
                return true;
            }
            boolean done = true;
            Optional<Leadership> now = group.leadership();
            for (Slot slot : slots) {
                if (slot.running != null && (now.isEmpty() || slot.under != now.get())) {
                    end(slot);
                }
                if (slot.running == null && now.isPresent()) {
                    try {
                        begin(slot, now.get());
                    } catch (RuntimeException failed) {
                        LogEvent.log(
                                LOG.atWarn(),
                                20_000_008,
                                "A background task of the primary failed to start and will be retried",
                                failed);
                        done = false;
                    }
                }
            }
            return done;
        } finally {
            lock.unlock();
        }
    }

    private static void begin(Slot slot, Leadership leadership) {
        if (slot.allowed.getAsBoolean()) {
            slot.running = slot.task.begin(leadership);
            slot.under = leadership;
        }
    }

    private static void end(Slot slot) {
        try {
            slot.running.close();
        } catch (Exception failed) {
            LogEvent.log(LOG.atWarn(), 20_000_007, "A background task of the primary failed to stop cleanly", failed);
        }
        slot.running = null;
        slot.under = null;
    }

    /** Returns the {@link Error} that ended a task. */
    public Optional<Throwable> failure() {
        return Optional.ofNullable(failure);
    }

    /** Creates a task that is restarted after an exception, until it returns or the member steps down. */
    public Task supervised(String name, Consumer<Leadership> work) {
        return thread(name, leadership -> {
            long delay = AGAIN_NANOS;
            while (!leadership.isOver()) {
                try {
                    work.accept(leadership);
                    return;
                } catch (RuntimeException e) {
                    if (!leadership.isOver()) {
                        LogEvent.log(
                                LOG.atWarn(), 20_000_006, "Background task {name} failed and will restart", name, e);
                        delay = e instanceof StorageFailure
                                ? Math.min(2 * delay, MAX_RESTART_DELAY_NANOS)
                                : AGAIN_NANOS;
                        pause(leadership, delay);
                    }
                } catch (Error e) {
                    failure = e;
                    return;
                }
            }
        });
    }

    private void pause(Leadership leadership, long nanos) {
        for (long left = nanos; left > 0 && !leadership.isOver(); left -= AGAIN_NANOS) {
            clock.pause(AGAIN_NANOS);
        }
    }

    /** Runs something for as long as a leadership lasts, on a thread of its own. */
    public static Task thread(String name, Consumer<Leadership> work) {
        return leadership -> {
            Thread thread = Thread.ofVirtual().name(name).start(() -> work.accept(leadership));
            return () -> join(thread);
        };
    }

    private static void join(Thread thread) {
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends all tasks; the leadership is over already. */
    @Override
    public void close() {
        lock.lock();
        try {
            closed = true;
            slots.stream().filter(slot -> slot.running != null).forEach(LeaderTasks::end);
        } finally {
            lock.unlock();
        }
        changed.ring();
    }
}
