package io.ostraka.acceptance.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoBulkWriteException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.BulkWriteOptions;
import com.mongodb.client.model.CountOptions;
import com.mongodb.client.model.DeleteOneModel;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.InsertManyOptions;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.WriteModel;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.bson.BsonDateTime;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The shortcuts for large inputs return what the plain algorithms would. */
@ExtendWith(SharedCluster.class)
class BulkOperationsTest {
    private static MongoCollection<Document> collection(MongoClient client, String name, int size) {
        MongoCollection<Document> collection =
                client.getDatabase("bulkOperations").getCollection(name);
        collection.insertMany(IntStream.range(0, size)
                .mapToObj(id -> new Document("_id", id).append("a", id % 7).append("u", id))
                .toList());
        return collection;
    }

    @Test
    void aBatchEqualsItsStatementsOneByOne(SharedCluster shared) {
        Random random = new Random(1);
        List<WriteModel<Document>> statements = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            Document filter = new Document(random.nextBoolean() ? "a" : "u", random.nextInt(12));
            Document change = random.nextBoolean()
                    ? new Document("u", random.nextInt(200))
                    : new Document("a", i % 50 == 49 ? List.of(1, 2) : random.nextInt(12));
            statements.add(new UpdateOneModel<>(
                    filter,
                    new Document("$set", change)
                            .append("$inc", new Document("n", 1))
                            .append("$setOnInsert", new Document("_id", 100 + i)),
                    new UpdateOptions().upsert(random.nextBoolean())));
        }
        random.ints(30, 0, 12).forEach(value -> statements.add(new DeleteOneModel<>(new Document("a", value))));
        MongoCollection<Document> batched = collection(shared.client(), "batched", 20);
        MongoCollection<Document> single = collection(shared.client(), "single", 20);
        for (MongoCollection<Document> each : List.of(batched, single)) {
            each.createIndex(new Document("a", 1));
            each.createIndex(
                    new Document("u", 1), new IndexOptions().unique(true).sparse(true));
        }
        int errors = 0;
        for (int from = 0; from < statements.size(); from += 30) {
            errors += errors(batched, statements.subList(from, from + 30));
        }
        assertThat(errors)
                .isPositive()
                .isEqualTo(statements.stream()
                        .mapToInt(each -> errors(single, List.of(each)))
                        .sum());
        assertThat(batched.find().into(new ArrayList<>()))
                .isEqualTo(single.find().into(new ArrayList<>()));
        assertValid(shared, "batched");
    }

    @Test
    void anUnorderedBulkWriteKeepsTheOrderOfEachCollectionAndOfItsResults(SharedCluster shared) {
        Document reply = shared.client().getDatabase("admin").runCommand(Document.parse("""
   {bulkWrite: 1, ordered: false, nsInfo: [{ns: 'bulkOperations.left'}, {ns: 'bulkOperations.right'}], ops: [
     {insert: 0, document: {_id: 1}}, {insert: 1, document: {_id: 1}}, {insert: 0, document: {_id: 1}},
     {delete: 1, filter: {_id: 1}}, {insert: 0, document: {_id: 2}}, {insert: 1, document: {_id: 1}}]}"""));

        assertThat(reply.get("cursor", Document.class).getList("firstBatch", Document.class))
                .map(row -> row.get("idx") + ":" + row.get("n"))
                .containsExactly("0:1", "1:1", "2:0", "3:1", "4:1", "5:1");
    }

    private static int errors(MongoCollection<Document> collection, List<WriteModel<Document>> statements) {
        try {
            collection.bulkWrite(statements, new BulkWriteOptions().ordered(false));
            return 0;
        } catch (MongoBulkWriteException e) {
            return e.getWriteErrors().size();
        }
    }

    @Test
    void aLongInsertFindsDuplicatesInItsPreviousProposal(SharedCluster shared) {
        for (boolean ordered : List.of(true, false)) {
            MongoCollection<Document> collection = collection(shared.client(), "long" + ordered, 1);
            List<Document> documents = IntStream.rangeClosed(1, 3_500)
                    .mapToObj(id -> new Document("_id", id == 2_001 ? 2_000 : id))
                    .toList();
            assertThatThrownBy(() -> collection.insertMany(documents, new InsertManyOptions().ordered(ordered)))
                    .isInstanceOfSatisfying(MongoBulkWriteException.class, error -> {
                        assertThat(error.getWriteErrors()).extracting("index").containsExactly(2_000);
                        assertThat(error.getWriteResult().getInsertedCount()).isEqualTo(ordered ? 2_000 : 3_499);
                    });
            assertThat(collection.countDocuments()).isEqualTo(ordered ? 2_001 : 3_500);
            assertValid(shared, "long" + ordered);
        }
    }

    @Test
    void aCappedInsertMayRepeatAKeyThatItEvicted(SharedCluster shared) {
        MongoDatabase database = shared.client().getDatabase("bulkOperations");
        database.runCommand(Document.parse("{create: 'evicting', capped: true, size: 4096, max: 2}"));
        Document reply = database.runCommand(Document.parse(
                "{insert: 'evicting', documents: [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 1}, {_id: 1}, {_id: 5}]}"));
        assertThat(reply).containsEntry("n", 4);
        assertThat(reply.getList("writeErrors", Document.class))
                .extracting(error -> error.get("index"))
                .containsExactly(4);
        assertThat(database.getCollection("evicting").find())
                .extracting(document -> document.get("_id"))
                .containsExactly(3, 1);
    }

    @Test
    void countsAndSkipsCrossIndexRanges(SharedCluster shared) {
        MongoCollection<Document> collection = collection(shared.client(), "skipped", 2_100);
        Document key = Document.parse("{a: 1, u: 1}");
        collection.createIndex(key);
        Document filter = Document.parse("{a: {$in: [1, 3, 4, 9]}}");
        List<Document> all = collection.find(filter).sort(key).into(new ArrayList<>());
        assertThat(collection.countDocuments(filter)).isEqualTo(900);
        for (int skip : List.of(1, 2, 257, 299, 300, 301, 600, 899, 900, 901)) {
            assertThat(collection.find(filter).sort(key).skip(skip).limit(2).into(new ArrayList<>()))
                    .isEqualTo(all.stream().skip(skip).limit(2).toList());
        }
    }

    @Test
    void groupingByTimeEqualsTruncatingEachDate(SharedCluster shared) {
        MongoCollection<Document> collection = collection(shared.client(), "bins", 1);
        collection.insertMany(IntStream.range(-300, 300)
                .mapToObj(i -> new Document("at", new BsonDateTime(i / 2 * 900_000L - i % 2)))
                .toList());
        String bin = "{$dateTrunc: {date: '$at', unit: 'hour', binSize: 5, timezone: 'Asia/Kathmandu'}}";
        assertThat(collection
                        .aggregate(List.of(Document.parse("{$group: {_id: " + bin + ", n: {$sum: 1}}}")))
                        .into(new HashSet<>()))
                .hasSizeGreaterThan(10)
                .isEqualTo(collection
                        .aggregate(List.of(
                                Document.parse("{$group: {_id: {$ifNull: [" + bin + ", null]}, n: {$sum: 1}}}")))
                        .into(new HashSet<>()));
    }

    @Test
    void anIndexBuiltUnderWritesIsComplete(SharedCluster shared) {
        MongoCollection<Document> collection = collection(shared.client(), "built", 25_000);
        CompletableFuture<String> build =
                CompletableFuture.supplyAsync(() -> collection.createIndex(new Document("a", 1)));
        Random random = new Random(1);
        do {
            collection.updateMany(
                    Filters.in("_id", random.ints(50, 0, 25_000).boxed().toList()),
                    new Document("$inc", new Document(random.nextBoolean() ? "a" : "u", 1)));
            collection.deleteOne(new Document("_id", random.nextInt(25_000)));
        } while (!build.isDone());
        assertThat(collection.countDocuments(new Document(), new CountOptions().hintString(build.join())))
                .isEqualTo(collection.countDocuments());
        assertValid(shared, "built");
        collection.drop();
    }

    @Test
    void aSampleWeightsShardsByTheirSize() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start();
                MongoClient client = MongoClients.create(cluster.connectionString(0))) {
            checkSample(client);
        }
    }

    private static void checkSample(MongoClient client) {
        MongoCollection<Document> collection = collection(client, "sampled", 10_000);
        MongoDatabase admin = client.getDatabase("admin");
        admin.runCommand(Document.parse("{shardCollection: 'bulkOperations.sampled', key: {_id: 1}}"));
        MongoDatabase config = client.getDatabase("config");
        Object primary = config.getCollection("databases")
                .find(Filters.eq("bulkOperations"))
                .first()
                .get("primary");
        Document move = Document.parse("{moveRange: 'bulkOperations.sampled', min: {_id: 0}, max: {_id: 2000}}")
                .append(
                        "toShard",
                        config.getCollection("shards")
                                .find(Filters.ne("_id", primary))
                                .first()
                                .get("_id"));
        admin.runCommand(move);
        List<Document> pipeline = List.of(Document.parse("{$sample: {size: 50}}"));
        assertThat(collection.countDocuments(Filters.gte("_id", 0))).isEqualTo(10_000);
        assertThat(collection.aggregate(pipeline).explain().toJson()).contains("MULTI_ITERATOR");
        long moved = 0;
        for (int i = 0; i < 100; i++) {
            Set<Integer> ids = collection
                    .aggregate(pipeline)
                    .map(each -> each.getInteger("_id"))
                    .into(new HashSet<>());
            assertThat(ids).hasSize(50);
            moved += ids.stream().filter(id -> id < 2_000).count();
        }
        assertThat(moved).as("a fifth of 5,000, within ten standard deviations").isBetween(700L, 1_300L);
    }

    private static void assertValid(SharedCluster shared, String name) {
        assertThat(shared.client()
                        .getDatabase("bulkOperations")
                        .runCommand(new Document("validate", name).append("full", true)))
                .containsEntry("valid", true);
    }
}
