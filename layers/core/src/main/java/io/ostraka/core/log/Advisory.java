package io.ostraka.core.log;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Work that only informs an operator. Its failure reaches the log, and never the request or task that runs it. Thread-safe. */
@NullMarked
public enum Advisory {
    STATISTICS("statistics"),
    PROFILER("the slow log and the profiler"),
    DIAGNOSIS("a diagnosis"),
    INDEX_ADVICE("index advice");

    private static final Logger LOG = LoggerFactory.getLogger(Advisory.class);

    private final String description;

    @SuppressWarnings("ImmutableEnumChecker") // It only thins out the log.
    private final AtomicLong failures = new AtomicLong();

    Advisory(String description) {
        this.description = description;
    }

    public void run(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException | StackOverflowError | OutOfMemoryError failure) {
            report(failure);
        }
    }

    /** Returns the result of the work, or {@code fallback} if it fails. */
    public <T> T get(Supplier<T> work, T fallback) {
        try {
            return work.get();
        } catch (RuntimeException | StackOverflowError | OutOfMemoryError failure) {
            report(failure);
            return fallback;
        }
    }

    /** A failure can repeat with every request, so the log gets the first, second, fourth and so on. */
    public void report(Throwable failure) {
        long count = failures.incrementAndGet();
        if (Long.bitCount(count) == 1) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_001_231,
                    "Skipped an update of {work} after an error ({count} so far). Requests are not affected.",
                    description,
                    count,
                    failure);
        }
    }
}
