package io.ostraka.command.admin;

import com.sun.management.OperatingSystemMXBean;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.time.Clock;
import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The CPU time and memory of this process: each second for an hour, and each minute for a day. Thread-safe. */
@NullMarked
public final class ResourceHistory {
    /** The internal command, whose value is the length of the period in seconds. */
    public static final String COMMAND = "_resourceHistory";

    public static final int INTERVALS = 60;

    /** The current second is not in the history yet. */
    public static final long DELAY_MILLIS = 1_200;

    private static final int MAX_RECENT = 3_600;
    private static final int MAX_OLDER = 1_440;
    private static final long OLDER_STEP_MILLIS = 60_000;

    /** The resident size comes from a file, which is read again only after the process has done this much work. */
    private static final long RESIDENT_STEP_CPU_NANOS = 200_000_000;

    /** A negative value is one that the platform does not provide. */
    record Sample(long millis, long cpuNanos, long residentBytes, long heapBytes) {}

    /** Loads the management classes at the first tick, so that they do not delay the start. */
    private static final class Platform {
        static final OperatingSystemMXBean SYSTEM = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

        // All servers of the process share one reading.
        private static long residentBytes;
        private static long residentDueCpuNanos;

        static synchronized long residentBytes(long cpuNanos) {
            if (cpuNanos < 0 || cpuNanos >= residentDueCpuNanos) {
                residentBytes = ProcessMemory.residentBytes().orElse(-1L);
                residentDueCpuNanos = cpuNanos + RESIDENT_STEP_CPU_NANOS;
            }
            return residentBytes;
        }
    }

    private final Clock clock;
    private final Deque<Sample> recent = new ArrayDeque<>();
    private final Deque<Sample> older = new ArrayDeque<>();

    public ResourceHistory(Clock clock) {
        this.clock = clock;
    }

    /** Must be called once a second, by one thread. */
    public void tick() {
        long cpuNanos = Platform.SYSTEM.getProcessCpuTime();
        long residentBytes = Platform.residentBytes(cpuNanos);
        Runtime runtime = Runtime.getRuntime();
        add(new Sample(
                clock.nanos() / 1_000_000, cpuNanos, residentBytes, runtime.totalMemory() - runtime.freeMemory()));
    }

    synchronized void add(Sample sample) {
        recent.add(sample);
        while (recent.size() > MAX_RECENT || sample.millis - recent.getFirst().millis > MAX_RECENT * 1_000L) {
            Sample oldest = recent.remove();
            if (older.isEmpty() || oldest.millis - older.getLast().millis >= OLDER_STEP_MILLIS) {
                older.add(oldest);
            }
        }
        while (!older.isEmpty()
                && sample.millis - older.getFirst().millis > MAX_OLDER * OLDER_STEP_MILLIS + MAX_RECENT * 1_000L) {
            older.remove();
        }
    }

    /** Returns the command with which routers read the history. It ends now, so clock skew does not matter. */
    public Command<?> command() {
        return CommandSpec.internal(
                        COMMAND,
                        CommandRequirements.Kind.STATELESS,
                        fields -> fields.own().asNumber().intValue())
                .handle((seconds, _) -> series(clock.nanos() / 1_000_000 - DELAY_MILLIS, seconds * 1_000L / INTERVALS)
                        .append("cores", Runtime.getRuntime().availableProcessors())
                        .append("heapLimitBytes", HeapShare.HEAP_BYTES)
                        .append("memoryLimitBytes", ProcessMemory.assignedMegabytes() << 20)
                        // Members of an embedded cluster share one JVM, and all containers can have the same PID.
                        .append(
                                "process",
                                ProcessHandle.current().pid() + "@"
                                        + ManagementFactory.getRuntimeMXBean().getStartTime())
                        .toBsonDocument());
    }

    /** Returns the mean CPU use and the peak memory of consecutive intervals. One without samples has nulls. */
    Document series(long endMillis, long stepMillis) {
        List<Sample> samples;
        synchronized (this) {
            samples = Stream.concat(older.stream(), recent.stream()).toList();
        }
        List<@Nullable Double> cpu = new ArrayList<>();
        List<@Nullable Long> resident = new ArrayList<>();
        List<@Nullable Long> heap = new ArrayList<>();
        int first = 0;
        for (long start = endMillis - INTERVALS * stepMillis; cpu.size() < INTERVALS; start += stepMillis) {
            // Use the samples that enclose the interval.
            while (first + 1 < samples.size() && samples.get(first + 1).millis <= start) {
                first++;
            }
            int last = first;
            while (last + 1 < samples.size() && samples.get(last).millis < start + stepMillis) {
                last++;
            }
            List<Sample> span = last > first ? samples.subList(first, last + 1) : List.of();
            cpu.add(cores(span));
            resident.add(peak(span.stream().map(Sample::residentBytes)));
            heap.add(peak(span.stream().map(Sample::heapBytes)));
        }
        return new Document("cpuCores", cpu).append("residentBytes", resident).append("heapBytes", heap);
    }

    private static @Nullable Double cores(List<Sample> span) {
        if (span.isEmpty() || span.getFirst().cpuNanos < 0 || span.getLast().millis == span.getFirst().millis) {
            return null;
        }
        return (span.getLast().cpuNanos - span.getFirst().cpuNanos)
                / 1e6
                / (span.getLast().millis - span.getFirst().millis);
    }

    private static @Nullable Long peak(Stream<Long> values) {
        return values.filter(value -> value >= 0).max(Long::compare).orElse(null);
    }
}
