package io.ostraka.replication.raft;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The events of a {@link SeededRun}, their counts, and its first violation. Thread-safe. */
@NullMarked
final class RunHistory {
    enum Count {
        SEEDS,
        STEPS,
        POWER_CUTS,
        KILLS,
        STALLS,
        FAILED_SYNCS,
        ELECTIONS,
        CHECKPOINT_TRANSFERS,
        MEMBERSHIP_CHANGES,
        ACKNOWLEDGED_PROPOSALS,
        UNFINISHED_SHUTDOWNS
    }

    private final long startNanos = System.nanoTime();
    private final List<String> events = new ArrayList<>();
    private final Map<Count, Long> counts = new EnumMap<>(Count.class);
    private @Nullable AssertionError violation;

    long millis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    synchronized void record(String event) {
        events.add(String.format(Locale.ROOT, "%6d ms  %s", millis(), event));
    }

    synchronized void count(Count count, long amount) {
        counts.merge(count, amount, Long::sum);
    }

    synchronized void addCountsTo(RunHistory totals) {
        counts.forEach(totals::count);
    }

    synchronized String summary() {
        return counts.entrySet().stream()
                .map(count -> count.getValue() + " "
                        + count.getKey().name().toLowerCase(Locale.ROOT).replace('_', ' '))
                .collect(Collectors.joining(", "));
    }

    void violate(String message) {
        violate(message, null);
    }

    /** Records a violation, unless there is an earlier one, of which it may be a consequence. */
    synchronized void violate(String message, @Nullable Throwable cause) {
        if (violation == null) {
            violation = new AssertionError(message, cause);
            record("VIOLATION: " + message);
        }
    }

    synchronized Optional<AssertionError> violation() {
        return Optional.ofNullable(violation);
    }

    @Override
    public synchronized String toString() {
        return String.join("\n", events);
    }
}
