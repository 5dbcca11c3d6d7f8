package io.ostraka.sharding.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

class DistributionTest {
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final List<ShardId> SHARDS = List.of(new ShardId("a"), new ShardId("b"), new ShardId("c"));

    private final long seed = Seeds.fresh();
    private final Random random = new Random(seed);

    private static BsonDocument at(int k) {
        return new BsonDocument("k", new BsonInt32(k));
    }

    private Distribution.Sample sample(int keys, int from, int to) {
        List<BsonDocument> found = new ArrayList<>();
        for (int i = 0; i < keys; i++) {
            found.add(at(from + random.nextInt(to - from)));
        }
        return new Distribution.Sample(found, to - from);
    }

    private static Distribution.Sample evenSample(int keys, int from, int to) {
        return new Distribution.Sample(
                IntStream.range(0, keys)
                        .mapToObj(i -> at(from + i * (to - from) / keys))
                        .toList(),
                to - from);
    }

    private static void meet(List<ReshardPlan.Part> parts) {
        assertThat(parts.getFirst().min()).isEqualTo(KEY.bounds().min());
        assertThat(parts.getLast().max()).isEqualTo(KEY.bounds().max());
        for (int i = 1; i < parts.size(); i++) {
            assertThat(parts.get(i).min()).isEqualTo(parts.get(i - 1).max());
        }
    }

    private static Map<ShardId, Long> counts(List<ReshardPlan.Part> parts) {
        return parts.stream().collect(Collectors.groupingBy(ReshardPlan.Part::shard, Collectors.counting()));
    }

    @RepeatedTest(50)
    void asManyChunksAsAreWantedWhereTheSamplesSuffice(RepetitionInfo repetition) {
        random.setSeed(seed + repetition.getCurrentRepetition());
        List<ReshardPlan.Part> parts = Distribution.of(
                KEY,
                6,
                List.of(sample(60, 0, 1_000), sample(20, 1_000, 2_000), sample(60, 2_000, 3_000)),
                List.of(),
                SHARDS);
        meet(parts);
        assertThat(parts).as("seed %d", seed).hasSize(6);
        assertThat(counts(parts).values()).as("seed %d", seed).containsOnly(2L);
    }

    @Test
    void chunksHoldAboutTheSame() {
        List<ReshardPlan.Part> parts = Distribution.of(
                KEY,
                10,
                // The same number of keys stands for one and for nine thousand documents.
                List.of(evenSample(1_000, 0, 1_000), evenSample(1_000, 1_000, 10_000)),
                List.of(),
                SHARDS);
        for (int i = 1; i < parts.size() - 1; i++) {
            int size = parts.get(i).max().getInt32("k").getValue()
                    - parts.get(i).min().getInt32("k").getValue();
            assertThat(size).isBetween(980, 1_020);
        }
    }

    @Test
    void fewerKeysMakeFewerChunks() {
        List<ReshardPlan.Part> parts = Distribution.of(
                KEY, 90, List.of(new Distribution.Sample(List.of(at(1), at(1), at(2), at(2)), 4)), List.of(), SHARDS);
        meet(parts);
        assertThat(parts).hasSize(3);
        assertThat(Distribution.of(KEY, 90, List.of(), List.of(), SHARDS)).hasSize(1);
    }

    @Test
    void aZoneStaysOnItsShards() {
        ShardId home = new ShardId("b");
        List<ReshardPlan.Part> parts = Distribution.of(
                KEY,
                10,
                List.of(sample(1_000, 0, 1_000)),
                List.of(new Distribution.Home(at(250), at(750), List.of(home))),
                SHARDS);
        meet(parts);
        assertThat(parts)
                .filteredOn(part -> part.min().isInt32("k"))
                .filteredOn(part -> part.min().getInt32("k").getValue() >= 250
                        && part.min().getInt32("k").getValue() < 750)
                .isNotEmpty()
                .allMatch(part -> part.shard().equals(home));
        assertThat(counts(parts)).hasSize(3);
    }

    @Test
    void aKeyThatMayBeNowhereIsRefused() {
        assertThatThrownBy(() -> Distribution.of(
                        KEY, 10, List.of(), List.of(new Distribution.Home(at(1), at(2), SHARDS)), List.of()))
                .isInstanceOfSatisfying(
                        CommandException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.CANNOT_CREATE_CHUNK_DISTRIBUTION));
    }
}
