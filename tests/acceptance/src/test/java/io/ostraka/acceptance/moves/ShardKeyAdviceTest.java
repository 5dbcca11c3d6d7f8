package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Errors and explain output name the actual obstacle to using a shard key. */
@Timeout(120)
@ExtendWith(SharedCluster.class)
class ShardKeyAdviceTest {
    @Test
    void broadcastNamesTheBranchWithoutTheKey(SharedCluster shared) {
        new Admin(shared.client()).run("{shardCollection: 'advice.spread', key: {k: 'hashed'}}");
        Document plan = shared.client()
                .getDatabase("advice")
                .getCollection("spread")
                .find(Document.parse("{$or: [{k: 1}, {g: 1}]}"))
                .explain();
        assertThat(plan.getEmbedded(List.of("queryPlanner", "winningPlan", "whyBroadcast"), String.class))
                .contains("$or branch {\"g\"");
    }

    @Test
    void shardCollectionNamesAMultikeyIndex(SharedCluster shared) {
        MongoCollection<Document> arrays = shared.client().getDatabase("advice").getCollection("arrays");
        arrays.insertOne(Document.parse("{k: [1, 2]}"));
        arrays.createIndex(new Document("k", 1));
        assertThatThrownBy(() -> new Admin(shared.client()).run("{shardCollection: 'advice.arrays', key: {k: 1}}"))
                .hasMessageContainingAll("InvalidOptions", "'k_1'", "multikey");
    }

    /** Not a spec row, because a MongoDB 8.0.23 shard aborts on this request. */
    @Test
    void moveRangeRejectsReversedBounds(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        admin.run("{enableSharding: 'advice_range', primaryShard: 'shard1'}");
        admin.run("{shardCollection: 'advice_range.c', key: {k: 1}}");
        assertThat(admin.refusal("{moveRange: 'advice_range.c', min: {k: 30}, max: {k: 20}, toShard: 'shard0'}"))
                .isEqualTo(2);
    }

    @Test
    void prefixOfAChunkBoundTargetsOneShard(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        admin.run("{enableSharding: 'advice_prefix', primaryShard: 'shard0'}");
        admin.run("{shardCollection: 'advice_prefix.c', key: {a: 1, b: 1, c: 1}}");
        admin.run("{moveRange: 'advice_prefix.c', min: {a: 'm', b: MinKey, c: MinKey}, toShard: 'shard1'}");
        for (String filter : List.of("{a: 'm'}", "{a: {$gte: 'm'}}", "{a: {$type: 'date'}}")) {
            Document plan = shared.client()
                    .getDatabase("advice_prefix")
                    .getCollection("c")
                    .find(Document.parse(filter))
                    .explain()
                    .getEmbedded(List.of("queryPlanner", "winningPlan"), Document.class);
            assertThat(plan.getList("shards", Document.class))
                    .as(filter)
                    .map(shard -> shard.getString("shardName"))
                    .containsExactly("shard1");
        }
    }
}
