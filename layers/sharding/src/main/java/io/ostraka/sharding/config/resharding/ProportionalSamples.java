package io.ostraka.sharding.config.resharding;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.ddl.Distribution.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Samples each donor in proportion to its documents, with enough keys to give all recipients nearly equal shares. */
@NullMarked
final class ProportionalSamples {
    /** A recipient's share then has a standard deviation of 2%. */
    private static final int KEYS_PER_RECIPIENT = 2_500;

    private static final int MAX_KEYS = 250_000;
    private static final long MAX_BYTES = 32 << 20;
    private static final int MAX_FURTHER_REQUESTS = 8;

    /** A request can scan the donor's documents, so a small shortfall does not justify another. */
    private static final double SUFFICIENT_SHARE = 0.8;

    private final BiFunction<ShardId, Integer, Sample> request;
    private final int wantedKeys;
    private final Map<ShardId, Sample> samples = new TreeMap<>();
    private long keys;
    private long bytes;

    private ProportionalSamples(int recipients, BiFunction<ShardId, Integer, Sample> request) {
        this.request = request;
        wantedKeys = Math.min(MAX_KEYS, KEYS_PER_RECIPIENT * recipients);
    }

    /** {@code request} returns up to the given number of a donor's keys. */
    static List<Sample> collect(List<ShardId> donors, int recipients, BiFunction<ShardId, Integer, Sample> request) {
        ProportionalSamples collector = new ProportionalSamples(recipients, request);
        donors.forEach(donor -> collector.add(donor, Math.ceilDiv(collector.target(), donors.size())));
        long documents =
                collector.samples.values().stream().mapToLong(Sample::documents).sum();
        donors.forEach(donor -> collector.complete(donor, documents));
        return List.copyOf(collector.samples.values());
    }

    /** Returns the number of keys for all donors together, which is lower for long keys. */
    private int target() {
        return keys == 0 ? wantedKeys : Math.clamp(MAX_BYTES * keys / bytes, 1, wantedKeys);
    }

    private void complete(ShardId donor, long allDocuments) {
        for (int i = 0; i < MAX_FURTHER_REQUESTS; i++) {
            Sample known = samples.getOrDefault(donor, new Sample(List.of(), 0));
            double needed = (double) target() * known.documents() / Math.max(1, allDocuments);
            if (known.keys().size() >= Math.min((double) known.documents(), SUFFICIENT_SHARE * needed)
                    || !add(donor, (int) Math.ceil(needed) - known.keys().size())) {
                return;
            }
        }
    }

    /** Returns false if the donor has sent all of its keys, which replace its earlier sample. */
    private boolean add(ShardId donor, int count) {
        Sample drawn = request.apply(donor, count);
        keys += drawn.keys().size();
        bytes += drawn.keys().stream()
                .mapToLong(key -> RawDocument.of(key).size())
                .sum();
        boolean partial = drawn.keys().size() < drawn.documents();
        samples.merge(donor, drawn, (known, _) -> {
            List<BsonDocument> all = new ArrayList<>(partial ? known.keys() : List.of());
            all.addAll(drawn.keys());
            return new Sample(all, drawn.documents());
        });
        return partial;
    }
}
