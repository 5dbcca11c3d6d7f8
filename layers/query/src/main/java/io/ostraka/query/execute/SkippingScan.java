package io.ostraka.query.execute;

import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.KeyStringBuilder;
import java.util.Arrays;
import java.util.List;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** An index scan that can skip the remaining entries with a key prefix. Not thread-safe. */
@NullMarked
final class SkippingScan implements Source.Walk<Source.Entry> {
    /** A seek costs about as much as this many steps, so short runs are stepped over. */
    private static final int STEPS_PER_SEEK = 4;

    private static final int SEEKS_PER_PROBE = 16;

    private final Source.Walk<Source.Entry> entries;
    private final boolean[] descending;
    private final boolean backwards;
    private final NodeCounters counters;
    private byte @Nullable [] boundary;
    private boolean longRuns;
    private int seeks;

    /** Wraps entries that have their keys. It counts only the entries that it steps over. */
    SkippingScan(Source.Walk<Source.Entry> entries, boolean[] descending, boolean backwards, NodeCounters counters) {
        this.counters = counters;
        this.entries = entries;
        this.descending = descending;
        this.backwards = backwards;
    }

    /** Skips the entries whose keys start with these values. */
    void skipPrefix(List<BsonValue> values) {
        KeyStringBuilder prefix = KeyString.builder();
        for (int i = 0; i < values.size(); i++) {
            prefix.add(values.get(i), descending[i]);
        }
        boundary = backwards ? prefix.before() : prefix.after();
    }

    @Override
    public Source.@Nullable Entry next() {
        // After a long run, the next is probably long too. Now and then it is measured again.
        if (boundary != null && longRuns && ++seeks % SEEKS_PER_PROBE != 0) {
            entries.seek(boundary);
        } else if (boundary != null) {
            longRuns = false;
        }
        Source.Entry entry = entries.next();
        for (int steps = 1; entry != null && boundary != null; steps++) {
            if ((Arrays.compareUnsigned(entry.key(), boundary) >= 0) != backwards) {
                boundary = null;
                break;
            }
            counters.oneKey();
            if (steps % STEPS_PER_SEEK == 0) {
                entries.seek(boundary);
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
