package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.acceptance.support.TestSize;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code $out} to a collection that was moved to a shard of its own: readers find the old one or the new one. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("scaled")
class OutReplacesTest {
    private static final int DOCUMENTS = 500;
    private static final int ROUNDS = TestSize.of(3, 10);

    @Test
    void oneMomentToTheNext(SharedCluster shared) throws Exception {
        MongoClient client = shared.client();
        MongoDatabase database = client.getDatabase("out_replaces");
        MongoCollection<Document> source = database.getCollection("source");
        MongoCollection<Document> target = database.getCollection("target");
        List<Document> documents = IntStream.range(0, DOCUMENTS)
                .mapToObj(i -> new Document("_id", i).append("round", 0))
                .toList();
        source.insertMany(documents);
        target.insertMany(documents);
        moveAway(client, "out_replaces", "target");
        AtomicBoolean over = new AtomicBoolean();
        try (ExecutorService threads = Executors.newSingleThreadExecutor()) {
            Future<List<Document>> seen = threads.submit(() -> {
                List<Document> rounds = new ArrayList<>();
                while (!over.get()) {
                    rounds.addAll(target.aggregate(List.of(Document.parse("{$group: {_id: '$round', n: {$sum: 1}}}")))
                            .into(new ArrayList<>()));
                }
                return rounds;
            });
            for (int round = 1; round <= ROUNDS; round++) {
                source.aggregate(List.of(
                                new Document("$set", new Document("round", round)), new Document("$out", "target")))
                        .toCollection();
            }
            over.set(true);
            assertThat(seen.get()).isNotEmpty().allMatch(row -> row.getInteger("n") == DOCUMENTS);
        }
        assertThat(target.find().first()).containsEntry("round", ROUNDS);
        Document check = client.getDatabase("admin").runCommand(new Document("checkMetadataConsistency", 1));
        assertThat(check.get("cursor", Document.class).getList("firstBatch", Document.class))
                .noneMatch(row -> row.toJson().contains("out_replaces"));
        database.drop();
    }

    @Test
    void aMovedTimeSeriesDoesNotRegainItsDefaultIndex(SharedCluster shared) {
        MongoDatabase database = shared.client().getDatabase("out_series_index");
        database.runCommand(Document.parse("{create: 'target', timeseries: {timeField: 't', metaField: 'm'}}"));
        MongoCollection<Document> target = database.getCollection("target");
        target.dropIndex("m_1_t_1");
        target.createIndex(new Document("v", 1));
        moveAway(shared.client(), database.getName(), "target");
        database.aggregate(
                        List.of(Document.parse("{$documents: [{t: '$$NOW', m: 1}]}"), new Document("$out", "target")))
                .toCollection();
        assertThat(target.countDocuments()).isOne();
        assertThat(target.listIndexes().map(index -> index.getString("name")).into(new ArrayList<>()))
                .containsExactly("v_1");
        database.drop();
    }

    private static void moveAway(MongoClient client, String database, String collection) {
        String primary = client.getDatabase("config")
                .getCollection("databases")
                .find(new Document("_id", database))
                .first()
                .getString("primary");
        Document other = client.getDatabase("config")
                .getCollection("shards")
                .find(new Document("_id", new Document("$ne", primary)))
                .first();
        client.getDatabase("admin")
                .runCommand(new Document("moveCollection", database + "." + collection)
                        .append("toShard", other.getString("_id")));
    }
}
