package io.ostraka.acceptance.transactions;

import static com.mongodb.client.model.Filters.empty;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.lt;
import static com.mongodb.client.model.Updates.set;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.model.DeleteOptions;
import com.mongodb.client.model.FindOneAndDeleteOptions;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.UpdateOptions;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.SharedCluster;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Single-document writes that have a hint and no shard key. */
@NullMarked
@ExtendWith(SharedCluster.class)
class HintedWritesTest {
    @Test
    void aWriteSelectsOnlyDocumentsInItsHintedIndex(SharedCluster shared) {
        ThreeShards data = ThreeShards.create(shared.client());
        try {
            var things = data.things();
            String sparse = things.createIndex(new Document("rare", 1), new IndexOptions().sparse(true));
            things.insertOne(new Document("k", 1_000).append("rare", 1));

            things.updateOne(empty(), set("rare", 2), new UpdateOptions().hintString(sparse));
            assertThat(things.findOneAndDelete(empty(), new FindOneAndDeleteOptions().hintString(sparse)))
                    .containsEntry("rare", 2);
            assertThat(things.deleteOne(empty(), new DeleteOptions().hintString(sparse))
                            .getDeletedCount())
                    .isZero();
            ThreeShards.failsWith(
                    2, false, () -> things.deleteOne(eq("rare", 3), new DeleteOptions().hintString("missing")));
        } finally {
            data.database().drop();
        }
    }

    @Test
    void onlyTheShardOfTheSelectedDocumentNeedsTheHintedIndex(SharedCluster shared) {
        ThreeShards data = ThreeShards.create(shared.client());
        String host = data.admin("{getShardMap: 1}").get("map", Document.class).getString("shard2");
        try (MongoClient shard = ClusterByHand.direct(host.substring(host.indexOf('/') + 1))) {
            var things = data.things();
            String sparse = things.createIndex(new Document("rare", 1), new IndexOptions().sparse(true));
            shard.getDatabase(data.database().getName()).getCollection("things").dropIndex(sparse);
            things.updateOne(eq("k", 15), set("rare", 1));

            var options = new FindOneAndDeleteOptions().hintString(sparse).sort(new Document("k", 1));
            assertThat(things.findOneAndDelete(empty(), options)).containsEntry("k", 15);
        } finally {
            data.database().drop();
        }
    }

    @Test
    void aWriteFollowsTheOrderOfItsHintWithinAShard(SharedCluster shared) {
        ThreeShards data = ThreeShards.create(shared.client());
        try {
            var options = new FindOneAndDeleteOptions().hintString(data.things().createIndex(new Document("k", -1)));
            assertThat(data.things().findOneAndDelete(lt("_id", 5), options)).containsEntry("k", 4);
        } finally {
            data.database().drop();
        }
    }
}
