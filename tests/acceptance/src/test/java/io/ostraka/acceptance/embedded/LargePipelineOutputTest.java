package io.ostraka.acceptance.embedded;

import static io.ostraka.acceptance.support.Templates.format;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pipelines whose results span several write batches or shards. */
class LargePipelineOutputTest {
    private static final int DOCUMENTS = 2_500;
    private static final int GROUPS = 7;

    private static EmbeddedCluster cluster;
    private static MongoClient client;
    private static MongoDatabase database;
    private static MongoCollection<Document> source;

    @BeforeAll
    static void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
        client = MongoClients.create(cluster.connectionString());
        database = client.getDatabase("output");
        for (String name : List.of("source", "sharded")) {
            new Admin(client).run(format("{shardCollection: 'output.%s', key: {_id: 'hashed'}}", name));
        }
        source = database.getCollection("source");
        source.insertMany(IntStream.range(0, DOCUMENTS)
                .mapToObj(LargePipelineOutputTest::document)
                .toList());
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    private static Document document(int id) {
        return new Document("_id", id).append("g", id % GROUPS).append("a", List.of(new Document("x", id)));
    }

    private static List<Integer> members(int group) {
        return IntStream.range(0, DOCUMENTS)
                .filter(id -> id % GROUPS == group)
                .boxed()
                .toList();
    }

    private static List<BsonDocument> pipeline(String stages) {
        return BsonArray.parse("[" + stages + "]").stream()
                .map(BsonValue::asDocument)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"unsharded", "sharded"})
    void mergeAppliesRepeatedKeysInOrder(String target) {
        source.aggregate(pipeline(format(
                        "{$sort: {_id: 1}}, {$project: {_id: '$g', ids: ['$_id']}}, {$merge: {into: '%s', let: {more: '$ids'},"
                                + " whenMatched: [{$set: {ids: {$concatArrays: ['$ids', '$$more']}}}]}}",
                        target)))
                .toCollection();
        assertThat(database.getCollection(target).find())
                .hasSize(GROUPS)
                .allSatisfy(group -> assertThat(group.get("ids")).isEqualTo(members(group.getInteger("_id"))));
    }

    @ParameterizedTest
    @ValueSource(strings = {"$_id", "$g"})
    void mergeSendsEachShardOneRequestForABatch(String key) {
        String target = "hashed" + key.substring(1);
        new Admin(client).run(format("{shardCollection: 'output.%s', key: {_id: 'hashed'}}", target));
        try (MongoClient shard = MongoClients.create(cluster.shardConnectionString(0))) {
            long before = updateCommands(shard);

            source.aggregate(pipeline(format("{$project: {_id: '%s', g: 1}}, {$merge: '%s'}", key, target)))
                    .toCollection();

            // There are three batches, and a shard can reject the first as stale.
            assertThat(updateCommands(shard) - before).isBetween(3L, 6L);
        }
        assertThat(database.getCollection(target).countDocuments()).isEqualTo(key.equals("$g") ? GROUPS : DOCUMENTS);
    }

    private static long updateCommands(MongoClient shard) {
        return shard.getDatabase("admin")
                .runCommand(new Document("serverStatus", 1))
                .getEmbedded(List.of("metrics", "commands", "update", "total"), 0L);
    }

    @Test
    void aFailedMergeEndsAfterItsCurrentBatch() {
        database.runCommand(Document.parse("{create: 'checked', validator: {_id: {$ne: 1500}}}"));
        assertThatThrownBy(() -> source.aggregate(pipeline("{$sort: {_id: 1}}, {$merge: 'checked'}"))
                        .toCollection())
                .hasMessageContaining("DocumentValidationFailure");
        assertThat(database.getCollection("checked").distinct("_id", Integer.class))
                .containsExactlyElementsOf(IntStream.range(0, 2_000)
                        .filter(id -> id != 1_500)
                        .boxed()
                        .toList());
    }

    @Test
    void generatedIdsAscend() {
        source.aggregate(pipeline("{$sort: {_id: 1}}, {$project: {_id: 0, n: '$_id'}}, {$out: 'generated'}"))
                .toCollection();
        assertThat(database.getCollection("generated")
                        .find()
                        .sort(new Document("_id", 1))
                        .map(row -> row.getInteger("n"))
                        .into(new ArrayList<>()))
                .hasSize(DOCUMENTS)
                .isSorted();
    }

    @Test
    void pushCollectsWholeDocumentsFromAllShards() {
        assertThat(source.aggregate(pipeline("{$group: {_id: '$g', all: {$push: '$$ROOT'}}}")))
                .hasSize(GROUPS)
                .allSatisfy(group -> assertThat(group.getList("all", Document.class))
                        .containsExactlyInAnyOrderElementsOf(members(group.getInteger("_id")).stream()
                                .map(LargePipelineOutputTest::document)
                                .toList()));
    }
}
