package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import java.util.Optional;

/**
 * The slow operation and profiler settings at startup.
 *
 * @param millis the slow threshold
 * @param sampleRate the fraction of slow operations to record
 * @param level the default profiling level
 * @param filter selects operations instead of the threshold
 */
public record SlowSettings(int millis, double sampleRate, int level, Optional<RawDocument> filter) {
    /** MongoDB's defaults. */
    public static final SlowSettings DEFAULT = over(SlowOperations.DEFAULT_MILLIS);

    public SlowSettings {
        Check.that(sampleRate >= 0 && sampleRate <= 1, "a sample is a part of the whole");
        Check.that(level >= 0 && level <= 2, "there are three levels");
    }

    /** Logs operations over a threshold, without profiling. */
    public static SlowSettings over(int millis) {
        return new SlowSettings(millis, 1, 0, Optional.empty());
    }
}
