package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Stages that end on a router and hold more than 100 MB go on on disk there, as they do on members. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(SharedCluster.class)
class RouterSpillTest {
    private static final int STORED = 10;
    private static final int EACH = 11_000;
    private static final String PADDING = "x".repeat(1_000);

    @Test
    @Tag("long")
    void windowsAndFacetsOfMoreThanMemoryMayHold(SharedCluster shared) {
        MongoDatabase database = shared.client().getDatabase("router_spill");
        shared.client()
                .getDatabase("admin")
                .runCommand(Document.parse("{shardCollection: 'router_spill.things', key: {_id: 'hashed'}}"));
        MongoCollection<Document> things = database.getCollection("things");
        for (int i = 0; i < STORED; i++) {
            things.insertOne(new Document("_id", i));
        }
        Document numbered = things.aggregate(many(
                        "{$setWindowFields: {sortBy: {k: 1, _id: 1}, output: {n: {$documentNumber: {}}}}}",
                        "{$group: {_id: null, greatest: {$max: '$n'}, count: {$sum: 1}}}"))
                .first();
        assertThat(numbered).containsEntry("greatest", STORED * EACH).containsEntry("count", STORED * EACH);
        String facet = "{$facet: {a: [{$count: 'n'}], b: [{$match: {k: 7}}, {$count: 'n'}]}}";
        assertThat(things.aggregate(many("{$sort: {k: 1}}", facet)).first())
                .isEqualTo(Document.parse("{a: [{n: " + STORED * EACH + "}], b: [{n: " + STORED + "}]}"));
        assertThatThrownBy(() -> things.aggregate(many("{$sort: {k: 1}}", facet))
                        .allowDiskUse(false)
                        .first())
                .isInstanceOfSatisfying(
                        MongoCommandException.class,
                        error -> assertThat(error.getErrorCode()).isEqualTo(292));
        database.drop();
    }

    /** More than 100 MB of documents, made on the shards. */
    private static List<Document> many(String... stages) {
        List<Document> pipeline = new ArrayList<>(List.of(
                Document.parse("{$set: {k: {$range: [0, " + EACH + "]}}}"),
                Document.parse("{$unwind: '$k'}"),
                new Document("$set", new Document("padding", PADDING))));
        for (String stage : stages) {
            pipeline.add(Document.parse(stage));
        }
        return pipeline;
    }
}
