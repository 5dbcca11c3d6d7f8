package io.ostraka.sharding.config.resharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.sharding.catalog.ReshardPlan;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardEstimateReply;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.junit.jupiter.api.Test;

class ReshardEstimateTest {
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{k: 1}"));
    private static final int RECIPIENTS = 16;

    private static BsonDocument bound(int k) {
        return new BsonDocument("k", new BsonInt32(k));
    }

    @Test
    void oneDonorGivesManyRecipientsPreciseFigures() {
        List<ReshardPlan.Part> parts = IntStream.range(0, RECIPIENTS)
                .mapToObj(k -> new ReshardPlan.Part(bound(k), bound(k + 1), new ShardId("shard" + k)))
                .toList();
        ReshardEstimate estimate = new ReshardEstimate(KEY, parts);
        Random random = new Random(1);

        estimate.sample(List.of(new ShardId("shard0")), _ -> {
            List<ReshardEstimateReply.Sample> samples = random.ints(2_000, 0, RECIPIENTS)
                    .mapToObj(k -> new ReshardEstimateReply.Sample(
                            new BsonBinary(KEY.bounds().encode(bound(k))), 100, 30, 1))
                    .toList();
            return new ReshardEstimateReply(1L << 40, RECIPIENTS * 100_000L, RECIPIENTS * 10_000_000L, samples, 0, 0);
        });

        assertThat(estimate.toBson(new ReshardEstimate.Rates(1_000, 1_000, 1_000, true))
                        .getArray("shards"))
                .extracting(shard -> shard.asDocument().getInt64("documents").getValue())
                .hasSize(RECIPIENTS)
                .allSatisfy(documents -> assertThat(documents).isBetween(90_000L, 110_000L));
    }
}
