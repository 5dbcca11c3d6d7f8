package io.ostraka.core.task;

import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.time.Clock;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The background tasks of one process. Thread-safe. */
@NullMarked
public final class TaskRunner {
    private final Clock clock;
    private final BackgroundScheduler pacing;

    /** In the order of their start, so that a simulation stops them in the same order in each replay. */
    private final Set<Task> running = new LinkedHashSet<>();

    public TaskRunner(Clock clock) {
        this.clock = clock;
        pacing = new BackgroundScheduler(clock);
    }

    /** Returns a new lifetime for tasks, which the caller must close. */
    public TaskScope newScope() {
        return new TaskScope(this);
    }

    /** Slows heavy steps while they delay clients. All tasks of the process share it. */
    public BackgroundScheduler pacing() {
        return pacing;
    }

    /** Returns the fields that {@code $currentOp} shows for each task. */
    public List<BsonDocument> describe() {
        return running().stream().map(Task::describe).toList();
    }

    Clock clock() {
        return clock;
    }

    synchronized List<Task> running() {
        return List.copyOf(running);
    }

    synchronized void add(Task task) {
        running.add(task);
    }

    synchronized void remove(Task task) {
        running.remove(task);
    }
}
