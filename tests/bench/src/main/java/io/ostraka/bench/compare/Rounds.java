package io.ostraka.bench.compare;

import com.mongodb.MongoExecutionTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** Times one workload on both sides in alternating rounds, and compares the answers. */
@NullMarked
final class Rounds {
    static final int WRITE_ROUNDS = 10;
    private static final int READ_ROUNDS = 5;
    private static final long WARM_UP_NANOS = 1_000_000_000L;
    /** Short reads repeat for this long, so that their median has enough samples. */
    private static final long MIN_READ_NANOS = 1_000_000_000L;
    /** A workload stops repeating after this long. */
    private static final long ENOUGH_NANOS = 4_000_000_000L;
    /** On large data, a round that takes this long is not repeated. */
    private static final long SLOW_ROUND_NANOS = 10_000_000_000L;

    private final Workload workload;
    private final Deployment ours;
    private final Deployment theirs;
    private final List<Long> our = new ArrayList<>();
    private final List<Long> their = new ArrayList<>();
    private final List<Long> classic = new ArrayList<>();
    private int timeouts;

    Rounds(Workload workload, Deployment ours, Deployment theirs) {
        this.workload = workload;
        this.ours = ours;
        this.theirs = theirs;
    }

    void run(boolean largeData) {
        // The next workload depends on all rounds of deleteMany.
        boolean mayStop = !workload.name().equals("deleteMany");
        boolean write = workload.kind() == Workload.Kind.WRITE;
        long start = System.nanoTime();
        if (largeData) {
            round();
            if (mayStop && System.nanoTime() - start > SLOW_ROUND_NANOS) {
                return;
            }
        }
        if (!write) {
            warmUp();
        }
        long warm = System.nanoTime();
        while (our.size() < (write ? WRITE_ROUNDS : READ_ROUNDS)
                || (!write && System.nanoTime() - warm < MIN_READ_NANOS)) {
            round();
            if (mayStop && our.size() > 1 && System.nanoTime() - start > ENOUGH_NANOS) {
                break;
            }
        }
    }

    /** Only Ostraka has a JIT compiler to wait for. Both sides also discard their early rounds. */
    private void warmUp() {
        long start = System.nanoTime();
        for (int round = -1; System.nanoTime() - start < WARM_UP_NANOS; round--) {
            var _ = workload.rounds().apply(round).apply(ours);
        }
    }

    private void round() {
        Function<Deployment, Object> job = workload.rounds().apply(our.size());
        Object answer = time(job, ours, our);
        check(answer, job, their);
        if (workload.kind() == Workload.Kind.AGGREGATE) {
            theirs.useClassicEngine(true);
            check(answer, job, classic);
            theirs.useClassicEngine(false);
        }
    }

    /** Runs the job on MongoDB. A request that times out counts with the time until then, which understates the ratio. */
    private void check(Object answer, Function<Deployment, Object> job, List<Long> times) {
        long start = System.nanoTime();
        try {
            Comparison.checkEqual(workload.name(), answer, time(job, theirs, times));
        } catch (MongoExecutionTimeoutException e) {
            times.add(System.nanoTime() - start);
            timeouts++;
        }
    }

    private Object time(Function<Deployment, Object> job, Deployment on, List<Long> times) {
        long start = System.nanoTime();
        Object answer = job.apply(on);
        times.add(System.nanoTime() - start);
        workload.cleanUp().accept(on);
        return answer;
    }

    long ourNanos() {
        return typical(our);
    }

    /** Returns the time of MongoDB's faster engine. */
    long theirNanos() {
        return Math.min(typical(their), typical(classic.isEmpty() ? their : classic));
    }

    /** Returns a remark for the report, or an empty string. */
    String remark() {
        return timeouts == 0
                ? ""
                : "  " + timeouts + " of " + (their.size() + classic.size())
                        + " MongoDB requests timed out, so their answers were not compared";
    }

    /** Returns the median of the later half of the rounds. */
    static long typical(List<Long> times) {
        List<Long> later = times.stream().skip(times.size() / 2).sorted().toList();
        return later.get(later.size() / 2);
    }
}
