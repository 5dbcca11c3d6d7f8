package io.ostraka.bench.compare;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The times of one case on one side at one size, in milliseconds. {@code cpu} is the servers' CPU time in a warm run. */
@NullMarked
record Timing(double first, double warm, double cpu) {
    /** The warm times are the medians of the later half of the rounds. */
    static Timing of(List<Long> nanos, List<Long> cpuNanos) {
        return new Timing(nanos.getFirst() / 1e6, typical(nanos) / 1e6, typical(cpuNanos) / 1e6);
    }

    static long typical(List<Long> times) {
        List<Long> later = times.stream().skip(times.size() / 2).sorted().toList();
        return later.get((later.size() - 1) / 2);
    }
}
