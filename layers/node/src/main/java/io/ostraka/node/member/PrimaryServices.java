package io.ostraka.node.member;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskRunner;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.ReplicaGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts services when this member becomes primary, and closes them when it steps down. A service is closed before it starts again. Thread-safe. */
@NullMarked
public final class PrimaryServices implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PrimaryServices.class);

    @FunctionalInterface
    public interface Service {
        /**
         * Starts the service for one term, and returns what must be closed besides its tasks. A start that throws is retried.
         *
         * @param term ends as soon as the member steps down
         */
        AutoCloseable start(TaskScope term);
    }

    private record Running(Leadership leadership, TaskScope term, AutoCloseable service) {}

    private static final class Slot {
        final BooleanSupplier allowed;
        final Service service;

        @Nullable
        Running running;

        Slot(BooleanSupplier allowed, Service service) {
            this.allowed = allowed;
            this.service = service;
        }
    }

    private final ReplicaGroup group;
    private final TaskRunner runner;
    private final TaskScope process;
    private final List<Slot> slots = new ArrayList<>();

    /** Held across waits. The JVM wakes a waiter of a monitor at a time that a simulation cannot replay. */
    private final ReentrantLock lock = new ReentrantLock();

    PrimaryServices(ReplicaGroup group, TaskRunner runner) {
        this.group = group;
        this.runner = runner;
        process = runner.newScope();
        Task transitions = process.task("state-transitions");
        transitions.start(Trigger.WHEN_WOKEN, _ -> {
            followLeadership();
            return Trigger.WHEN_WOKEN;
        });
        group.watch(transitions::wake);
    }

    /** Adds a service. On a primary, it has started when this returns. */
    public void add(Service service) {
        addWhen(() -> true, service);
    }

    /** Adds a service that runs only while a condition holds. The condition is checked when the group reports a change. */
    public void addWhen(BooleanSupplier allowed, Service service) {
        Slot slot = new Slot(allowed, service);
        lock.lock();
        try {
            slots.add(slot);
            group.leadership().ifPresent(leadership -> start(slot, leadership));
        } finally {
            lock.unlock();
        }
    }

    private void followLeadership() {
        RuntimeException failure = null;
        lock.lock();
        try {
            Leadership current = group.leadership().orElse(null);
            for (Slot slot : slots) {
                if (slot.running != null
                        && !(slot.running.leadership().equals(current) && slot.allowed.getAsBoolean())) {
                    stop(slot);
                }
                try {
                    if (slot.running == null && current != null) {
                        start(slot, current);
                    }
                } catch (RuntimeException e) {
                    failure = e; // The other services must still start.
                }
            }
        } finally {
            lock.unlock();
        }
        if (failure != null) {
            throw failure;
        }
    }

    private void start(Slot slot, Leadership leadership) {
        if (!slot.allowed.getAsBoolean()) {
            return;
        }
        TaskScope term = runner.newScope();
        leadership.whenOver(() -> term.end(ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                "The primary stepped down during the operation")));
        try {
            slot.running = new Running(leadership, term, slot.service.start(term));
        } catch (RuntimeException | Error e) {
            term.close();
            throw e;
        }
    }

    private static void stop(Slot slot) {
        Running running = slot.running;
        slot.running = null;
        if (running != null) {
            try (var _ = running.term()) {
                running.service().close();
            } catch (Exception e) {
                LogEvent.log(LOG.atWarn(), 20_000_008, "A service of the primary failed to stop cleanly", e);
            }
        }
    }

    /** Closes the running services. The group must be closed first. */
    @Override
    public void close() {
        process.close();
        lock.lock();
        try {
            slots.forEach(PrimaryServices::stop);
        } finally {
            lock.unlock();
        }
    }
}
