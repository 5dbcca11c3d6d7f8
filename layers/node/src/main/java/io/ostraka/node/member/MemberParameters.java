package io.ostraka.node.member;

import io.ostraka.command.admin.Parameters.Parameter;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.node.expiry.TtlSchedule;
import io.ostraka.query.run.QueryLimits;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

/** What {@code setParameter} changes in a member's queries and in its work in the background. Safe for many threads. */
public final class MemberParameters {
    /** What a sort or a group holds at the least, so that one document fits. */
    private static final long BYTES_MIN = 16L << 20;

    /** A migration keeps about one core busy on each side. */
    private static final int DEFAULT_MIGRATIONS = Math.clamp(
            Math.min(Runtime.getRuntime().availableProcessors() / 2, HeapShare.MIGRATIONS.bytes() / (256 << 20)), 1, 4);

    private final TtlSchedule expiry = new TtlSchedule(TtlSchedule.DEFAULT_INTERVAL);
    private volatile QueryLimits limits = QueryLimits.DEFAULT;
    private volatile boolean diskUse = true;
    private volatile boolean sealsTimeSeries = true;

    private volatile long rangeDeleterDelayMillis;
    private volatile int rangeDeleterBatchSize;
    private volatile int maxConcurrentMigrations = DEFAULT_MIGRATIONS;

    /** The most ranges that the balancer moves to this shard, or away from it, at once. */
    public int maxConcurrentMigrations() {
        return maxConcurrentMigrations;
    }

    public long rangeDeleterDelayMillis() {
        return rangeDeleterDelayMillis;
    }

    /** The most documents in a batch of a range deletion; 0 leaves the size to the range deleter. */
    public int rangeDeleterBatchSize() {
        return rangeDeleterBatchSize;
    }

    boolean sealsTimeSeries() {
        return sealsTimeSeries;
    }

    public TtlSchedule expiry() {
        return expiry;
    }

    QueryLimits limits() {
        return limits;
    }

    /** Whether queries that say nothing of it may put on disk what memory does not hold. */
    public boolean diskUse() {
        return diskUse;
    }

    private synchronized void change(UnaryOperator<QueryLimits> how) {
        limits = how.apply(limits);
    }

    /** As {@code getParameter} and {@code setParameter} know them. */
    public List<Parameter> table() {
        return List.of(
                Parameter.number(
                        "rangeDeleterBatchDelayMS",
                        0,
                        0,
                        Integer.MAX_VALUE,
                        millis -> rangeDeleterDelayMillis = millis),
                Parameter.number(
                        "rangeDeleterBatchSize", 0, 0, Integer.MAX_VALUE, size -> rangeDeleterBatchSize = (int) size),
                Parameter.number(
                        "maxConcurrentMigrations",
                        DEFAULT_MIGRATIONS,
                        1,
                        8,
                        count -> maxConcurrentMigrations = (int) count),
                Parameter.withoutEffect("syncdelay", 60, 0, 3_600),
                Parameter.withoutEffect("maxIndexBuildMemoryUsageMegabytes", 200, 50, Integer.MAX_VALUE),
                Parameter.flag("timeSeriesSealingEnabled", true, on -> sealsTimeSeries = on),
                Parameter.flag("ttlMonitorEnabled", true, expiry::setEnabled),
                Parameter.number(
                        "ttlMonitorSleepSecs",
                        TtlSchedule.DEFAULT_INTERVAL.toSeconds(),
                        1,
                        Integer.MAX_VALUE,
                        seconds -> expiry.setInterval(Duration.ofSeconds(seconds))),
                Parameter.flag("allowDiskUseByDefault", true, on -> diskUse = on),
                Parameter.flag(
                        "notablescan",
                        false,
                        on -> change(now ->
                                new QueryLimits(now.sortBytesMax(), now.groupBytesMax(), now.scanRangesMax(), on))),
                Parameter.number(
                        "internalQueryMaxBlockingSortMemoryUsageBytes",
                        QueryLimits.DEFAULT.sortBytesMax(),
                        BYTES_MIN,
                        Long.MAX_VALUE,
                        bytes -> change(now ->
                                new QueryLimits(bytes, now.groupBytesMax(), now.scanRangesMax(), now.indexedOnly()))),
                Parameter.number(
                        "internalDocumentSourceGroupMaxMemoryBytes",
                        QueryLimits.DEFAULT.groupBytesMax(),
                        BYTES_MIN,
                        Long.MAX_VALUE,
                        bytes -> change(now ->
                                new QueryLimits(now.sortBytesMax(), bytes, now.scanRangesMax(), now.indexedOnly()))));
    }
}
