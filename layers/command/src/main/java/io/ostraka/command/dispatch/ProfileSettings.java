package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A database's profiler settings.
 *
 * @param level 0 for off, 1 for slow operations, 2 for all
 * @param filter selects operations instead of the slow threshold
 */
public record ProfileSettings(int level, Optional<Chosen> filter) {
    /** A compiled profiler filter and its source. */
    public record Chosen(RawDocument source, Predicate<RawDocument> test) {}

    static final ProfileSettings OFF = new ProfileSettings(0, Optional.empty());
}
