package io.ostraka.command.sampling;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * A uniform sample of one collection's queries since the last flush. A token bucket would favor queries that follow a
 * pause. Thread-safe; a query that is not chosen takes no lock.
 */
@NullMarked
final class SampleWindow {
    private static final int MAX_BYTES = 512 << 10;

    private final AnalyzerSettings.Entry settings;
    private final AtomicLong seen = new AtomicLong();
    private final List<RawDocument> samples = new ArrayList<>();
    private volatile long seed;
    private volatile int capacity;
    private int bytes;

    SampleWindow(AnalyzerSettings.Entry settings, long seed) {
        this.settings = settings;
        this.seed = seed;
        capacity = (int) Math.ceil(settings.samplesPerSecond());
    }

    AnalyzerSettings.Entry settings() {
        return settings;
    }

    void offer(String name, Supplier<RawDocument> command) {
        long count = seen.incrementAndGet();
        long slot = new SplittableRandom(seed + count).nextLong(count);
        if (slot < capacity) {
            keep(
                    (int) slot,
                    new RawBuilder()
                            .put("cmdName", name)
                            .put("cmd", command.get())
                            .build());
        }
    }

    private synchronized void keep(int slot, RawDocument sample) {
        if (slot >= capacity || sample.size() > MAX_BYTES) {
            return;
        }
        bytes += sample.size();
        if (samples.size() < capacity) {
            samples.add(Math.min(slot, samples.size()), sample);
        } else {
            bytes -= samples.set(slot, sample).size();
        }
        // The order is random, so this shrinks the sample evenly. Rejecting the newcomer would favor short queries.
        while (bytes > MAX_BYTES) {
            bytes -= samples.removeLast().size();
            capacity = samples.size();
        }
    }

    /** Returns the samples and starts a new window. */
    synchronized SampleBatch drain(long sender) {
        long count = seen.getAndSet(0);
        SampleBatch batch = new SampleBatch(
                settings.namespace(), settings.uuid(), sender, Math.max(count, samples.size()), List.copyOf(samples));
        seed += count;
        samples.clear();
        bytes = 0;
        capacity = (int) Math.ceil(settings.samplesPerSecond());
        return batch;
    }
}
