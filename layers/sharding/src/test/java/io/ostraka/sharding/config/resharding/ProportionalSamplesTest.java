package io.ostraka.sharding.config.resharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.ddl.Distribution.Home;
import io.ostraka.sharding.ddl.Distribution.Sample;
import io.ostraka.sharding.ddl.EvenDistribution;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The default chunks of a resharding, for keys that are spread evenly over all 64-bit integers. */
class ProportionalSamplesTest {
    private final Random random = new Random(1);
    private final List<Integer> requested = new ArrayList<>();

    private static List<ShardId> shards(int count) {
        return IntStream.range(0, count).mapToObj(i -> new ShardId("s" + i)).toList();
    }

    private static BsonDocument at(double fraction) {
        return new BsonDocument("k", new BsonInt64((long) ((fraction - 0.5) * 0x1p64)));
    }

    private static double fraction(BsonDocument bound) {
        return switch (bound.get("k").getBsonType()) {
            case MIN_KEY -> 0;
            case MAX_KEY -> 1;
            default -> bound.getInt64("k").doubleValue() / 0x1p64 + 0.5;
        };
    }

    /** The first donor holds nearly all documents. */
    private Sample draw(ShardId donor, int count) {
        requested.add(count);
        return new Sample(
                random.doubles(Math.min(count, 50_000))
                        .mapToObj(ProportionalSamplesTest::at)
                        .toList(),
                donor.name().equals("s0") ? 1_000_000_000 : 1_000_000);
    }

    @ParameterizedTest
    @CsvSource({"1,60,false", "1,14,true", "hashed,60,false", "hashed,100,false", "hashed,60,true"})
    void eachShardGetsWithinATenthOfAnEqualShare(String type, int count, boolean zoned) {
        ShardKey key = ShardKey.parse(BsonDocument.parse(type.equals("1") ? "{k: 1}" : "{k: 'hashed'}"));
        List<ShardId> shards = shards(count);
        // Two zones with half of the shards each alternate in 200 ranges of uneven sizes. A fifth of the keys has no
        // zone.
        List<List<Home>> zones = zoned ? List.of(new ArrayList<>(), new ArrayList<>()) : List.of();
        for (int i = 0; zoned && i < 200; i++) {
            int pair = i / 2;
            double min = 0.1 + 0.8 * Math.pow(pair / 100.0, 2);
            double max = 0.1 + 0.8 * Math.pow((pair + 1) / 100.0, 2);
            double middle = (min + max) / 2;
            zones.get(i % 2)
                    .add(
                            i % 2 == 0
                                    ? new Home(at(min), at(middle), shards.subList(0, count / 2))
                                    : new Home(at(middle), at(max), shards.subList(count / 2, count)));
        }
        List<Sample> samples = key.isHashed(0) ? List.of() : ProportionalSamples.collect(shards, count, this::draw);

        Map<ShardId, Double> shares = new HashMap<>();
        for (ReshardPlan.Part part : EvenDistribution.of(key, 90, samples, zones, shards)) {
            shares.merge(part.shard(), count * (fraction(part.max()) - fraction(part.min())), Double::sum);
            zones.stream()
                    .flatMap(List::stream)
                    .filter(home ->
                            fraction(home.min()) < fraction(part.max()) && fraction(part.min()) < fraction(home.max()))
                    .forEach(home -> assertThat(home.shards()).contains(part.shard()));
        }
        assertThat(shares)
                .hasSize(count)
                .allSatisfy((_, share) -> assertThat(share).isBetween(0.9, 1.1));
        assertThat(requested.size()).isLessThanOrEqualTo(count + 5);
    }

    @Test
    void aDonorThatSentAllKeysIsAskedOnce() {
        var _ = ProportionalSamples.collect(shards(2), 2, (_, count) -> {
            requested.add(count);
            return new Sample(List.of(at(0.5)), 1);
        });
        assertThat(requested).hasSize(2);
    }

    @Test
    void longKeysMakeTheSampleSmaller() {
        BsonDocument key = new BsonDocument("k", new BsonString("x".repeat(4_000)));
        List<Sample> samples = ProportionalSamples.collect(
                shards(100), 100, (_, count) -> new Sample(Collections.nCopies(count, key), 1_000_000));
        assertThat(samples.stream().mapToInt(sample -> sample.keys().size()).sum())
                .isLessThan(12_000);
    }
}
