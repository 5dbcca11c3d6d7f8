package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Pipelines that read the config servers' collections and continue on a router. */
@ExtendWith(SharedCluster.class)
class ConfigPipelinesTest {
    @Test
    void outputReachesTheShardOfItsTarget(SharedCluster shared) {
        var shards = shared.client().getDatabase("config").getCollection("shards");
        MongoDatabase copies = shared.client().getDatabase("configCopies");
        for (String stage : List.of(
                "{$out: {db: 'configCopies', coll: 'c'}}", "{$merge: {into: {db: 'configCopies', coll: 'c'}}}")) {
            shards.aggregate(List.of(Document.parse(stage))).toCollection();
            assertThat(copies.getCollection("c").countDocuments()).isEqualTo(shards.countDocuments());
            copies.drop();
        }
    }

    @Test
    void aPipelineWithoutACollectionJoinsTheCatalog(SharedCluster shared) {
        Document joined = shared.client()
                .getDatabase("config")
                .aggregate(List.of(
                        Document.parse("{$documents: [{shard: 'shard0'}]}"),
                        Document.parse(
                                "{$lookup: {from: 'shards', localField: 'shard', foreignField: '_id', as: 'found'}}")))
                .first();
        assertThat(joined.getList("found", Document.class)).hasSize(1);
    }
}
