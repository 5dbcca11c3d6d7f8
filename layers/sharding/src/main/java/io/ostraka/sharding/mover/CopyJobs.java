package io.ostraka.sharding.mover;

import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import io.ostraka.sharding.stats.ShardCounters;
import org.jspecify.annotations.NullMarked;

/**
 * The lifetime, limits and pacing that the migration and resharding jobs of one primary share.
 *
 * @param term ends at step-down, so that no job continues into a later term, which has jobs of its own
 */
@NullMarked
public record CopyJobs(
        TaskScope term, Clock clock, MoveLimits limits, BackgroundScheduler background, ShardCounters counters) {
    /** Returns an operation with the timeout of one command. Throws NotWritablePrimary once the term has ended. */
    public Operation operation(String name) {
        Operation operation = term.operation().task(name, Deadline.in(clock, limits.callMillis()));
        operation.checkAlive();
        return operation;
    }

    /** Returns an operation without a deadline, because a batch can take minutes to replicate over a slow link. */
    Operation batchWrite() {
        return operation("receive").unhurried();
    }
}
