package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.Advisory;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.time.Clock;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Counts the commands that have run, and passes them to the slow log and the profiler. A failure here never reaches a request.
 * Thread-safe.
 */
@NullMarked
final class RequestRecorder {
    final OpCounters counters = new OpCounters();
    volatile CommandObserver observer = CommandObserver.NONE;
    volatile CommandObserver.@Nullable Timer timer;
    volatile @Nullable LongConsumer latencies;

    private final SlowOperations slow;
    private final Clock clock;

    RequestRecorder(SlowOperations slow, Clock clock) {
        this.slow = slow;
        this.clock = clock;
    }

    /** Returns the duration of an operation, without the time for which it waited for new data. */
    long tookNanos(Operation operation) {
        return clock.nanos() - operation.startedNanos() - operation.examined().idleNanos();
    }

    /** Counts a command that has been parsed. {@code reply} is null if it failed. */
    void count(
            TableEntry<?> command,
            String namespace,
            Fields fields,
            Operation operation,
            @Nullable RawDocument reply,
            long tookNanos) {
        try {
            boolean ofClient = !operation.client().ofCluster();
            OperationStats stats = operation.examined();
            counters.usage().note(namespace, command, tookNanos);
            counters.work().examined(operation);
            stats.finished(tookNanos);
            if (reply != null) {
                counters.work().succeeded(operation, reply);
                if (ofClient && !operation.isAnalysis()) {
                    observer.succeeded(command.name(), namespace, fields);
                }
            }
            if (ofClient && stats.tenant().isPresent()) {
                counters.tenants().add(stats.tenant().get(), tookNanos, operation.startedNanos() + tookNanos);
            }
            LongConsumer durations = latencies;
            if (durations != null && command.accessesDocuments()) {
                durations.accept(tookNanos);
            }
            CommandObserver.Timer traffic = timer;
            if (traffic != null) {
                traffic.finished(operation, namespace, fields, tookNanos);
            }
        } catch (RuntimeException | StackOverflowError | OutOfMemoryError failure) {
            Advisory.STATISTICS.report(failure);
        }
    }

    /** Logs and profiles a command, if the settings select it. */
    void log(
            String namespace,
            Fields fields,
            Operation operation,
            @Nullable RawDocument reply,
            @Nullable CommandException error,
            long tookNanos) {
        if (!slow.maySelect(tookNanos)) {
            return;
        }
        try {
            slow.note(new ProfileEntry(
                    operation,
                    namespace,
                    fields,
                    Optional.ofNullable(reply),
                    Optional.ofNullable(error),
                    tookNanos,
                    clock.wallMillis()));
        } catch (RuntimeException | StackOverflowError | OutOfMemoryError failure) {
            Advisory.PROFILER.report(failure);
        }
    }
}
