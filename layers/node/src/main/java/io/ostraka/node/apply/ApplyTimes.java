package io.ostraka.node.apply;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Records when this member applied its writes, on its monotonic clock. Older samples are merged, so that an answer can be too late
 * by a small share of its age, but never too early. Thread-safe.
 */
@NullMarked
public final class ApplyTimes {
    private static final int CAPACITY = 4_096;

    /** A merged sample spans at most this fraction of its age. That leaves room for samples over a century. */
    private static final int PRECISION = 32;

    /** Another monotonic clock may run faster than this member's, by at most this fraction. */
    private static final long DRIFT_DIVISOR = 1_000;

    private static final long NONE_PREPARED = Long.MAX_VALUE;

    /** From each moment until the next one, the applied time was at most the corresponding element of {@code times}. */
    private final long[] moments = new long[CAPACITY];

    private final long[] times = new long[CAPACITY];

    /** The earliest prepare time of the transactions that were still undecided at that applied time. */
    private final long[] undecided = new long[CAPACITY];

    private int size;

    /** Records a batch before any of its writes is acknowledged. */
    synchronized void record(long nanos, long time, List<PreparedTransaction> prepared) {
        if (size == CAPACITY) {
            merge(nanos);
        }
        long earliest = NONE_PREPARED;
        for (PreparedTransaction transaction : prepared) {
            earliest = Math.min(earliest, signed(transaction.time()));
        }
        moments[size] = nanos;
        times[size] = time;
        undecided[size] = earliest;
        size++;
    }

    private void merge(long now) {
        int last = 0;
        for (int i = 1; i < size; i++) {
            if (moments[i] - moments[last] > (now - moments[i]) / PRECISION) {
                moments[++last] = moments[i];
            }
            times[last] = times[i];
            undecided[last] = undecided[i];
        }
        size = last + 1;
    }

    /** Returns the latest moment at which an operation can have begun, given its age on another clock when its request was sent. */
    public static long startOf(long arrivalNanos, long ageNanos) {
        return arrivalNanos - ageNanos + ageNanos / DRIFT_DIVISOR;
    }

    /** Returns a cluster time that covers every write that had been applied at a moment. */
    public synchronized long appliedBy(long nanos) {
        return times[sampleAt(nanos)];
    }

    /** Returns a cluster time that also covers the outcomes, as far as they are known, of the transactions that were prepared then. */
    public synchronized long decidedBy(long nanos) {
        int sample = sampleAt(nanos);
        long applied = signed(times[sample]);
        while (sample < size - 1 && undecided[sample] <= applied) {
            sample++;
        }
        return times[sample];
    }

    private int sampleAt(long nanos) {
        int low = 0;
        int high = size - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (moments[middle] - nanos <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Maps cluster times, which are unsigned, to signed numbers in the same order. */
    private static long signed(long time) {
        return time ^ Long.MIN_VALUE;
    }
}
