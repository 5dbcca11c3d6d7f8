package io.ostraka.query.execute;

import io.ostraka.query.index.IndexBounds;
import io.ostraka.query.run.RunContext;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An index scan that seeks across keys outside its bounds, and on request across the rest of a key prefix. Not thread-safe. */
@NullMarked
final class SkippingScan implements Source.Walk<Source.Entry> {
    /** A seek costs about as much as this many steps, so short runs are stepped over. */
    private static final int STEPS_PER_SEEK = 3;

    private static final int SEEKS_PER_PROBE = 16;

    private final Source.Walk<Source.Entry> entries;
    private final BoundsChecker checker;
    private final RunContext context;
    private final boolean backwards;
    private final NodeCounters counters;
    private byte @Nullable [] boundary;
    private boolean longRuns;
    private int seeks;

    /** Wraps entries that have their keys. It counts only the entries that it steps over. */
    SkippingScan(
            Source.Walk<Source.Entry> entries,
            IndexBounds bounds,
            boolean backwards,
            RunContext context,
            NodeCounters counters) {
        this.counters = counters;
        this.entries = entries;
        checker = new BoundsChecker(bounds, backwards);
        this.context = context;
        this.backwards = backwards;
    }

    /** Skips the entries that have this entry's values in their first {@code fields}. */
    void skipPrefix(Source.Entry entry, int fields) {
        boundary = checker.beyondPrefix(entry.key(), fields);
    }

    @Override
    public Source.@Nullable Entry next() {
        for (Source.Entry entry = advance(); entry != null; entry = advance()) {
            boundary = checker.seekTarget(entry.key());
            if (boundary == null) {
                return entry;
            }
            context.interruption().check();
            counters.oneKey();
        }
        return null;
    }

    private Source.@Nullable Entry advance() {
        // After a long run, the next is probably long too. Now and then it is measured again.
        if (boundary != null && longRuns && ++seeks % SEEKS_PER_PROBE != 0) {
            entries.seek(boundary);
            counters.oneSeek();
        } else if (boundary != null) {
            longRuns = false;
        }
        Source.Entry entry = entries.next();
        for (int steps = 1; entry != null && boundary != null; steps++) {
            if ((Arrays.compareUnsigned(entry.key(), boundary) >= 0) != backwards) {
                boundary = null;
                break;
            }
            context.interruption().check();
            counters.oneKey();
            if (steps % STEPS_PER_SEEK == 0) {
                entries.seek(boundary);
                counters.oneSeek();
                longRuns = true;
            }
            entry = entries.next();
        }
        return entry;
    }

    @Override
    public void close() {
        entries.close();
    }
}
