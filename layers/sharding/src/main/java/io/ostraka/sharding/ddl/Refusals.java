package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What keeps a change from going forward while it is asked for again and again: told to people in the log, ever less often, and
 * to who waits for the change. One thread drives; any may ask.
 */
final class Refusals {
    private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);

    private final Clock clock;
    private long sinceNanos;
    private int times;
    /** A change may go back some steps to come to this one again. */
    private String step = "";

    private volatile CommandException last;

    Refusals(Clock clock) {
        this.clock = clock;
    }

    /**
     * A step that must be done was refused.
     *
     * @return for how long it has been refused, in milliseconds
     */
    long refused(String change, Event.Refused event) {
        if (!step.equals(event.step())) {
            step = event.step();
            times = 0;
            sinceNanos = clock.nanos();
        }
        times++;
        last = event.error();
        long millis = (clock.nanos() - sinceNanos) / 1_000_000;
        if (Integer.bitCount(times) == 1) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_000_053,
                    "DDL operation {operation} has been blocked for {seconds} s: step {step} was rejected {times} times and will be retried: {reason}",
                    change,
                    millis / 1_000,
                    event.step(),
                    times,
                    event.error().getMessage());
        }
        return millis;
    }

    /** A step was done. */
    void done(String which) {
        if (step.equals(which)) {
            step = "";
            last = null;
        }
    }

    /** What stands in the way now. */
    Optional<CommandException> last() {
        return Optional.ofNullable(last);
    }
}
