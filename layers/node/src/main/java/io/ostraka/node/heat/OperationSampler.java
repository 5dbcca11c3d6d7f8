package io.ostraka.node.heat;

import io.ostraka.command.request.cluster.LoadSamplesRequest;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.log.Advisory;
import io.ostraka.node.catalog.ReadableCollection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Keeps a sample of a member's operations for the balancer. Thread-safe. */
@NullMarked
final class OperationSampler {
    /** Stands for unsharded collections, and for those beyond the limit. */
    private static final UUID OTHER = new UUID(0, 0);

    private static final RawDocument NO_KEY = new RawBuilder().build();
    private static final Set<String> INTERNAL_DATABASES = Set.of("admin", "config", "local");
    private static final int SAMPLE_OVERHEAD_BYTES = 70;

    private final KeyHistory history = new KeyHistory(KeyHistory.DETAILED_MILLIS);
    private volatile Map<UUID, KeyReservoir> open = new ConcurrentHashMap<>();
    private volatile long finishedMillis;

    /** Counts one operation. The supplier is called only if it is sampled, and returns null if it is no load. */
    void count(ReadableCollection collection, Supplier<@Nullable RawDocument> document) {
        Map<UUID, KeyReservoir> current = open;
        boolean keyed = collection.ownership().isPresent()
                && (current.size() < KeySampler.MAX_COLLECTIONS || current.containsKey(collection.uuid()));
        KeyReservoir reservoir = current.computeIfAbsent(keyed ? collection.uuid() : OTHER, _ -> new KeyReservoir());
        long weight = reservoir.draw();
        if (weight != 0 && !INTERNAL_DATABASES.contains(collection.namespace().database())) {
            Advisory.STATISTICS.run(() -> add(reservoir, weight, keyed, collection, document.get()));
        }
    }

    private static void add(
            KeyReservoir reservoir,
            long weight,
            boolean keyed,
            ReadableCollection collection,
            @Nullable RawDocument sampled) {
        if (sampled != null && keyed) {
            // An operation whose key is too long to keep still loads the shard.
            reservoir.add(
                    KeySampler.keyOf(collection, () -> sampled)
                            .filter(key -> key.size() <= KeyReservoir.MAX_KEY_BYTES)
                            .orElse(NO_KEY),
                    weight);
        } else if (sampled != null) {
            reservoir.add(NO_KEY, weight);
        }
    }

    void finishWindow(long startMillis, long endMillis) {
        Map<UUID, KeyReservoir> finished = open;
        open = new ConcurrentHashMap<>();
        finished.forEach((collection, reservoir) -> {
            KeyReservoir.Sample sample = reservoir.finish();
            if (sample.count() > 0) {
                history.add(new KeyHistory.Window(
                        collection, false, startMillis, endMillis, sample.count(), 0, KeyHistory.pack(sample.keys())));
            }
        });
        history.expire(endMillis);
        finishedMillis = endMillis;
    }

    /** Thins the stored keys to the request's limits by systematic sampling, which preserves each period's total. */
    List<LoadSamplesRequest.Sample> samples(LoadSamplesRequest request) {
        long start = finishedMillis - request.millis();
        double periodMillis = (double) request.millis() / request.periods();
        List<KeyHistory.Window> windows = history.since(start);
        int largestKey = windows.stream()
                .flatMap(window -> window.firstKeys(KeyReservoir.MAX_KEYS).stream())
                .mapToInt(RawDocument::size)
                .max()
                .orElse(0);
        double step = (double)
                        windows.stream().mapToLong(KeyHistory.Window::count).sum()
                / Math.max(
                        1, Math.min(request.maxSamples(), request.maxBytes() / (largestKey + SAMPLE_OVERHEAD_BYTES)));
        List<LoadSamplesRequest.Sample> samples = new ArrayList<>();
        double pending = 0;
        for (KeyHistory.Window window : windows) {
            List<RawDocument> keys = window.firstKeys(KeyReservoir.MAX_KEYS);
            double weight = (double) window.count() / keys.size();
            double sampleWeight = Math.max(step, weight);
            for (int i = 0; i < keys.size(); i++) {
                long millis =
                        window.startMillis() + (window.endMillis() - window.startMillis()) * i / keys.size() - start;
                pending += weight / sampleWeight;
                if (pending >= 1) {
                    pending--;
                    if (millis >= 0 && millis < request.millis()) {
                        samples.add(new LoadSamplesRequest.Sample(
                                window.collection(),
                                keys.get(i),
                                (int) (millis / periodMillis),
                                sampleWeight * 1_000 / periodMillis));
                    }
                }
            }
        }
        return samples;
    }

    void discardBefore(long millis) {
        history.discardBefore(millis);
    }
}
