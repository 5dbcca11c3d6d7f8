package io.ostraka.replication;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Estimates how long secondaries need to apply what the primary has applied. Work counts in tickets. Not thread-safe. */
@NullMarked
final class ApplyLag {
    private static final long SECOND = 1_000_000_000;
    private static final int MAX_SAMPLES = 10_000;

    /** A secondary outside the majority sets the pace too if it has this share of the majority's rate. */
    private static final double SIMILAR_RATE = 0.75;

    /**
     * The state of one secondary.
     *
     * @param rate the tickets that it applies per second
     * @param seconds how long its backlog takes at that rate
     * @param overdue whether it lacks a write that is older than any ordinary delay
     */
    record Estimate(double rate, double seconds, boolean overdue) {}

    private record Sample(long nanos, long tickets) {}

    private record Speed(long nanos, double tickets, double rate) {}

    /** The primary's progress, by cluster time. */
    private final NavigableMap<Long, Sample> samples = new TreeMap<>(Long::compareUnsigned);

    private final Map<String, Speed> speeds = new HashMap<>();

    void recordPrimary(long nanos, long appliedTime, long tickets) {
        samples.putIfAbsent(appliedTime, new Sample(nanos, tickets));
        if (samples.size() > MAX_SAMPLES) {
            samples.pollFirstEntry();
        }
    }

    /**
     * Returns the slowest of the {@code needed} best secondaries. Any voter can win the next election, so one that is almost
     * as fast and within {@code maxSeconds} is not left behind either.
     */
    Optional<Estimate> slowest(List<FlowControl.Report> reports, int needed, double maxSeconds) {
        speeds.keySet()
                .retainAll(reports.stream().map(FlowControl.Report::member).toList());
        List<Estimate> estimates = reports.stream()
                .map(this::estimate)
                .sorted(Comparator.comparingDouble(Estimate::seconds))
                .toList();
        if (needed == 0 || estimates.size() < needed) {
            return Optional.empty();
        }
        Estimate majority = estimates.get(needed - 1);
        return Optional.of(estimates.stream()
                .skip(needed)
                .filter(other -> other.rate() >= SIMILAR_RATE * majority.rate() && other.seconds() <= maxSeconds)
                .reduce(majority, (_, slower) -> slower));
    }

    private Estimate estimate(FlowControl.Report report) {
        double applied = ticketsAt(report.appliedTime());
        Speed speed = speeds.computeIfAbsent(report.member(), _ -> new Speed(report.nanos(), applied, 0));
        long elapsed = report.nanos() - speed.nanos();
        if (elapsed >= SECOND / 2) {
            double rate = Math.max(0, applied - speed.tickets()) * SECOND / elapsed;
            speed = new Speed(report.nanos(), applied, speed.rate() == 0 ? rate : (speed.rate() + rate) / 2);
            speeds.put(report.member(), speed);
        }
        var missing = samples.higherEntry(report.appliedTime());
        return new Estimate(
                speed.rate(),
                Math.max(0, ticketsAt(report.primaryTime()) - applied) / Math.max(1, speed.rate()),
                missing != null && report.nanos() - missing.getValue().nanos() >= SECOND / 2);
    }

    private double ticketsAt(long time) {
        var before = samples.floorEntry(time);
        var after = samples.higherEntry(time);
        if (before == null || after == null) {
            return (before == null ? samples.firstEntry() : before).getValue().tickets();
        }
        double share = (double) (time - before.getKey()) / (after.getKey() - before.getKey());
        return before.getValue().tickets()
                + share * (after.getValue().tickets() - before.getValue().tickets());
    }
}
