package io.ostraka.router.monitor;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Latency histograms of the last 24 hours: one per second for five minutes, and coarser ones before. Thread-safe. */
@NullMarked
final class LatencyHistory {
    /** Two buckets per doubling, from one microsecond to over an hour. */
    static final int BUCKETS = 64;

    private static final class Period {
        private final long start;
        private long end;
        private final long[] counts = new long[BUCKETS];

        Period(long start, long end) {
            this.start = start;
            this.end = end;
        }
    }

    private record Tier(long periodMillis, long retainedMillis, Deque<Period> periods) {}

    private final AtomicLongArray open = new AtomicLongArray(BUCKETS);
    private final List<Tier> tiers = List.of(
            new Tier(0, 310_000, new ArrayDeque<>()),
            new Tier(15_000, 3_660_000, new ArrayDeque<>()),
            new Tier(300_000, 86_460_000, new ArrayDeque<>()));
    private long openedMillis;

    LatencyHistory(long nowMillis) {
        openedMillis = nowMillis;
    }

    void add(long nanos) {
        long micros = Math.clamp(nanos / 1_000, 1, Integer.MAX_VALUE);
        open.incrementAndGet(63 - Long.numberOfLeadingZeros(micros * micros));
    }

    synchronized void tick(long now) {
        Period finished = new Period(openedMillis, now);
        openedMillis = now;
        Arrays.setAll(finished.counts, bucket -> open.getAndSet(bucket, 0));
        if (Arrays.stream(finished.counts).sum() > 0) {
            tiers.getFirst().periods.add(finished);
        }
        for (int i = 0; i < tiers.size(); i++) {
            Deque<Period> periods = tiers.get(i).periods;
            while (!periods.isEmpty() && now - periods.getFirst().end > tiers.get(i).retainedMillis) {
                Period oldest = periods.remove();
                if (i + 1 < tiers.size()) {
                    append(tiers.get(i + 1), oldest);
                }
            }
        }
    }

    private static void append(Tier tier, Period period) {
        Period last = tier.periods.peekLast();
        if (last == null || period.end - last.start > tier.periodMillis) {
            tier.periods.add(period);
            return;
        }
        last.end = period.end;
        Arrays.setAll(last.counts, bucket -> last.counts[bucket] + period.counts[bucket]);
    }

    /** Returns a histogram for each of some consecutive intervals. */
    synchronized List<List<Double>> histograms(long start, long step, int intervals) {
        double[][] result = new double[intervals][BUCKETS];
        tiers.stream().flatMap(tier -> tier.periods.stream()).forEach(period -> {
            for (int i = Math.clamp((period.start - start) / step, 0, intervals);
                    i < intervals && start + i * step < period.end;
                    i++) {
                double share = (double) (Math.min(period.end, start + (i + 1) * step)
                                - Math.max(period.start, start + i * step))
                        / Math.max(1, period.end - period.start);
                double[] counts = result[i];
                Arrays.setAll(counts, bucket -> counts[bucket] + share * period.counts[bucket]);
            }
        });
        return Arrays.stream(result)
                .map(counts -> Arrays.stream(counts).boxed().toList())
                .toList();
    }

    /** Interpolates a quantile in microseconds, or returns null for an empty histogram. */
    static @Nullable Long quantile(double[] counts, double share) {
        double remaining = share * Arrays.stream(counts).sum();
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            if (counts[bucket] > 0 && remaining <= counts[bucket]) {
                return Math.round(Math.pow(2, (bucket + remaining / counts[bucket]) / 2));
            }
            remaining -= counts[bucket];
        }
        return null;
    }
}
