package io.ostraka.command.admin;

import io.ostraka.core.time.Clock;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt64;

/** Counts and times routing metadata refreshes. Thread-safe. */
public final class RefreshCounters {
    private final Clock clock;
    private final LongAdder stale = new LongAdder();
    private final LongAdder nanos = new LongAdder();
    private final LongAdder failed = new LongAdder();
    private final LongAdder incremental = new LongAdder();
    private final LongAdder full = new LongAdder();
    private final LongAdder incrementalActive = new LongAdder();
    private final LongAdder fullActive = new LongAdder();

    public RefreshCounters(Clock clock) {
        this.clock = clock;
    }

    /** Records a stale version error. */
    public void stale() {
        stale.increment();
    }

    /** Runs and times a refresh; {@code changesAlone} marks an incremental one. */
    public <T> T measure(boolean changesAlone, Supplier<T> refresh) {
        LongAdder active = changesAlone ? incrementalActive : fullActive;
        (changesAlone ? incremental : full).increment();
        active.increment();
        long began = clock.nanos();
        boolean answered = false;
        try {
            T answer = refresh.get();
            answered = true;
            return answer;
        } finally {
            active.decrement();
            nanos.add(clock.nanos() - began);
            if (!answered) {
                failed.increment();
            }
        }
    }

    /** Returns {@code shardingStatistics.catalogCache}, given the numbers of cached entries. */
    public BsonDocument toBson(long databases, long collections) {
        return new BsonDocument("numDatabaseEntries", new BsonInt64(databases))
                .append("numCollectionEntries", new BsonInt64(collections))
                .append("countStaleConfigErrors", new BsonInt64(stale.sum()))
                .append("totalRefreshWaitTimeMicros", new BsonInt64(nanos.sum() / 1_000))
                .append("numActiveIncrementalRefreshes", new BsonInt64(incrementalActive.sum()))
                .append("countIncrementalRefreshesStarted", new BsonInt64(incremental.sum()))
                .append("numActiveFullRefreshes", new BsonInt64(fullActive.sum()))
                .append("countFullRefreshesStarted", new BsonInt64(full.sum()))
                .append("countFailedRefreshes", new BsonInt64(failed.sum()));
    }
}
