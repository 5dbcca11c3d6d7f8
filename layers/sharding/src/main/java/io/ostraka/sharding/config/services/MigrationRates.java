package io.ostraka.sharding.config.services;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** Measures how fast recent migrations have moved data, including the time between them. Thread-safe. */
@NullMarked
public final class MigrationRates {
    private static final int MAX_REMEMBERED = 4_096;
    private static final int MAX_AVERAGED = 64;
    private static final long MAX_AGE_NANOS = TimeUnit.HOURS.toNanos(6);

    /** A longer break, such as a stopped balancer, ends a measurement. */
    private static final long MAX_BREAK_NANOS = 30_000_000_000L;

    /** A migration that has committed. */
    public record Migration(Namespace namespace, ShardId donor, long bytes, long startNanos, long endNanos) {}

    private final Deque<Migration> newestFirst = new ArrayDeque<>();

    synchronized void add(Migration migration) {
        newestFirst.addFirst(migration);
        while (newestFirst.size() > MAX_REMEMBERED
                || migration.startNanos() - newestFirst.getLast().endNanos() > MAX_AGE_NANOS) {
            newestFirst.removeLast();
        }
    }

    /**
     * Returns {@code {approxBytesRemaining, bytesPerSecond, estimatedSecondsRemaining}}. The last two are absent unless the
     * selected migrations have moved data recently.
     */
    public synchronized BsonDocument progress(Predicate<Migration> selected, long bytesRemaining, long nowNanos) {
        long bytes = 0;
        long start = nowNanos;
        for (Migration each :
                newestFirst.stream().filter(selected).limit(MAX_AVERAGED).toList()) {
            // The next migration may still be running, and may be twice as large.
            if (start - each.endNanos() > MAX_BREAK_NANOS + 2 * (each.endNanos() - each.startNanos())) {
                break;
            }
            bytes += each.bytes();
            start = Math.min(start, each.startNanos());
        }
        BsonDocument progress = new BsonDocument("approxBytesRemaining", new BsonInt64(bytesRemaining));
        if (bytes == 0 || start == nowNanos) {
            return progress;
        }
        long rate = (long) Math.ceil((double) bytes * 1e9 / (double) (nowNanos - start));
        return progress.append("bytesPerSecond", new BsonInt64(rate))
                .append("estimatedSecondsRemaining", new BsonInt64(Math.ceilDiv(bytesRemaining, rate)));
    }
}
