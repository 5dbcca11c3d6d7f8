package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoBulkWriteException;
import com.mongodb.MongoWriteException;
import com.mongodb.bulk.BulkWriteError;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.InsertManyOptions;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.bson.BsonBinary;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Shard 0 owns the values of {@code k} below 10, and shard 1 the others. */
@NullMarked
@ExtendWith(SharedCluster.class)
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class UniqueIdsTest {
    private static final AtomicInteger DATABASES = new AtomicInteger();

    private final MongoClient client;
    private final Admin admin;
    private final MongoDatabase database;
    private final MongoCollection<Document> orders;

    UniqueIdsTest(SharedCluster cluster) {
        client = cluster.client();
        admin = new Admin(client);
        database = client.getDatabase("uniqueIds" + DATABASES.incrementAndGet());
        orders = database.getCollection("orders");
        run("{enableSharding: '@', primaryShard: 'shard0'}");
    }

    @AfterEach
    void entriesMatchAndAreDropped() {
        assertThat(run("{validate: 'orders'}")).containsEntry("valid", true);
        database.drop();
        assertThat(entryCollections()).isZero();
    }

    /** A command that names the database, as {@code @}, runs on admin. */
    private Document run(String command) {
        return command.contains("@")
                ? admin.run(command.replace("@", database.getName()))
                : database.runCommand(Document.parse(command));
    }

    private void shard(String options) {
        run(String.format(Locale.ROOT, "{shardCollection: '@.orders', key: {k: 1}, %s}", options));
        run("{moveRange: '@.orders', min: {k: 10}, max: {k: MaxKey}, toShard: 'shard1'}");
    }

    private void insert(String document) {
        orders.insertOne(Document.parse(document));
    }

    private void assertDuplicate(String document) {
        assertThatThrownBy(() -> insert(document))
                .hasMessageContaining(
                        "E11000 duplicate key error collection: " + orders.getNamespace() + " index: _id_");
    }

    private static List<Document> numbered(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new Document("_id", i).append("k", i % 20))
                .toList();
    }

    private long entryCollections() {
        return admin.config("collections").countDocuments(Filters.regex("_id", "^" + database.getName() + "[.]system"));
    }

    private boolean hasIdIndex() {
        return admin.row(orders.getNamespace().getFullName()).containsKey("globalIndexes");
    }

    @Test
    void anIdIsUniqueAcrossShards() {
        shard("");
        for (String id : List.of(
                "'order-1'",
                "1",
                "null",
                "true",
                "{a: 1}",
                "{$date: 5}",
                "{$binary: {base64: 'AA==', subType: '00'}}")) {
            insert(String.format(Locale.ROOT, "{_id: %s, k: 1}", id));
            assertDuplicate(String.format(Locale.ROOT, "{_id: %s, k: 70}", id));
        }
        for (String id : List.of("1.0", "{$numberLong: '1'}", "{$numberDecimal: '1.00'}", "{a: 1.0}")) {
            assertDuplicate(String.format(Locale.ROOT, "{_id: %s, k: 70}", id));
        }
        assertThatThrownBy(() -> orders.updateOne(
                        Document.parse("{_id: 1, k: 70}"), Updates.set("n", 1), new UpdateOptions().upsert(true)))
                .hasMessageContaining("E11000");
        assertThatThrownBy(() -> orders.aggregate(List.of(
                                Document.parse("{$match: {_id: 1}}"),
                                Document.parse("{$set: {k: 70}}"),
                                Document.parse("{$merge: 'orders'}")))
                        .toCollection())
                .hasMessageContaining("E11000");
        assertThatThrownBy(() -> insert("{_id: 1, k: 70}")).hasMessageContaining("uniqueIds: false");
        assertThatThrownBy(() -> insert("{_id: 1, k: 2}")).hasMessageNotContaining("uniqueIds: false");
        orders.deleteOne(Filters.eq("order-1"));
        insert("{_id: 'order-1', k: 70}");
        assertThat(orders.countDocuments()).isEqualTo(7);
    }

    @Test
    void batchesReportEachDuplicate() {
        shard("");
        insert("{_id: 5, k: 15}");
        insert("{_id: 31, k: 1}");
        assertThatThrownBy(() -> orders.insertMany(numbered(40)))
                .isInstanceOfSatisfying(
                        MongoBulkWriteException.class,
                        error -> assertThat(error.getWriteErrors())
                                .extracting(BulkWriteError::getIndex)
                                .containsExactly(5));
        assertThat(orders.countDocuments()).isEqualTo(7);
        assertThatThrownBy(() -> orders.insertMany(numbered(40), new InsertManyOptions().ordered(false)))
                .isInstanceOfSatisfying(
                        MongoBulkWriteException.class,
                        error -> assertThat(error.getWriteErrors())
                                .extracting(BulkWriteError::getIndex)
                                .containsExactly(0, 1, 2, 3, 4, 5, 31));
        assertThatThrownBy(() -> orders.insertMany(
                        List.of(Document.parse("{_id: 'x', k: 1}"), Document.parse("{_id: 'x', k: 11}"))))
                .hasMessageContaining("E11000");
        assertThat(orders.countDocuments()).isEqualTo(41);
    }

    @Test
    void oneOfSeveralConcurrentInsertsSucceeds() {
        shard("");
        long inserted = IntStream.range(0, 4)
                .mapToObj(client -> CompletableFuture.supplyAsync(
                        () -> IntStream.range(0, 50)
                                .filter(id -> {
                                    try {
                                        return orders.insertOne(new Document("_id", id).append("k", 5 * client))
                                                .wasAcknowledged();
                                    } catch (MongoWriteException error) {
                                        assertThat(error.getCode()).isEqualTo(11000);
                                        return false;
                                    }
                                })
                                .count(),
                        Thread::startVirtualThread))
                .toList()
                .stream()
                .mapToLong(CompletableFuture::join)
                .sum();
        assertThat(inserted).isEqualTo(50).isEqualTo(orders.countDocuments());
    }

    @Test
    void deletesFreeTheirIds() {
        shard("");
        orders.insertMany(numbered(40));
        insert("{k: 3}");
        assertThat(orders.deleteMany(Filters.eq("k", 3)).getDeletedCount()).isEqualTo(3);
        assertThat(orders.findOneAndDelete(Filters.eq(4))).isNotNull();
        orders.deleteMany(Filters.gte("k", 10));
        insert("{k: 13}");
        assertThat(orders.deleteMany(Filters.empty()).getDeletedCount()).isEqualTo(18);
        orders.insertMany(numbered(40));
    }

    @Test
    void aMovedDocumentKeepsItsId() {
        shard("");
        insert("{_id: 'a', k: 1}");
        orders.updateOne(Document.parse("{_id: 'a', k: 1}"), Updates.set("k", 2));
        orders.updateOne(Document.parse("{_id: 'a', k: 2}"), Updates.set("k", 12));
        assertDuplicate("{_id: 'a', k: 1}");
        run("{moveRange: '@.orders', min: {k: 10}, max: {k: MaxKey}, toShard: 'shard2'}");
        run("{renameCollection: '@.orders', to: '@.renamed'}");
        run("{renameCollection: '@.renamed', to: '@.orders'}");
        assertDuplicate("{_id: 'a', k: 1}");
    }

    @Test
    void aTransactionCanInsertTheFirstId() {
        shard("");
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            assertThat(orders.countDocuments(session)).isZero();
            orders.insertMany(session, numbered(20));
            orders.deleteOne(session, Filters.eq(1));
            orders.insertOne(session, Document.parse("{_id: 1, k: 11}"));
            session.commitTransaction();

            session.startTransaction();
            orders.insertOne(session, Document.parse("{_id: 'aborted', k: 1}"));
            assertThatThrownBy(() -> orders.insertOne(session, Document.parse("{_id: 1, k: 1}")))
                    .hasMessageContaining("E11000");
            session.abortTransaction();
        }
        insert("{_id: 'aborted', k: 11}");
    }

    @Test
    void aCollationDecidesWhichIdsAreEqual() {
        run("{create: 'orders', collation: {locale: 'en', strength: 2}}");
        run("{shardCollection: '@.orders', key: {_id: 'hashed'}, collation: {locale: 'simple'}}");
        insert("{_id: 'Ada'}");
        List.of("ada", "ADA", "aDa", "adA", "ADa", "AdA")
                .forEach(id -> assertDuplicate(String.format(Locale.ROOT, "{_id: '%s'}", id)));
        orders.deleteMany(Filters.eq("ADA"));
        insert("{_id: 'ada'}");
    }

    @Test
    void generatedIdsNeedNoEntries() {
        insert("{k: 1}");
        orders.createIndex(Indexes.ascending("k"));
        shard("");
        insert("{k: 11}");
        orders.insertOne(new Document("_id", new BsonBinary(new UUID(1, 2))).append("k", 1));
        orders.updateOne(Filters.eq("k", 12), Updates.set("n", 1), new UpdateOptions().upsert(true));
        run("{shardCollection: '@.orders', key: {k: 1}, uniqueIds: false}");
        run("{shardCollection: '@.orders', key: {k: 1}, uniqueIds: true}");
        assertThat(orders.deleteMany(Filters.empty()).getDeletedCount()).isEqualTo(4);
        assertThat(entryCollections()).isZero();
    }

    @Test
    void entriesStayOutOfSight() {
        shard("");
        try (MongoChangeStreamCursor<ChangeStreamDocument<Document>> events =
                database.watch().showExpandedEvents(true).cursor()) {
            orders.insertMany(numbered(20));
            insert("{_id: 'last', k: 1}");
            for (int i = 0; i <= 20; i++) {
                assertThat(events.next().getNamespace()).isEqualTo(orders.getNamespace());
            }
        }
        assertThat(entryCollections()).isOne();
        assertThat(database.listCollectionNames()).containsExactly("orders");
        assertThat(orders.listIndexes()).hasSize(2).noneMatch(index -> index.containsKey("global"));
        assertThat(run("{dbStats: 1}").get("objects", Number.class).intValue()).isEqualTo(21);
        assertThat(admin.config("collections").find(Filters.regex("_id", "^" + database.getName() + "[.]")))
                .hasSize(1);
        assertThat(client.getDatabase("admin").aggregate(List.of(Document.parse("{$shardedDataDistribution: {}}"))))
                .noneMatch(row -> row.getString("ns").startsWith(database.getName() + ".system"));
        assertThat(orders.find(Filters.eq(1)).explain().toJson()).doesNotContain("globalIndexLookup");
        run("{dropIndexes: 'orders', index: '*'}");
        assertDuplicate("{_id: 1, k: 11}");
    }

    @Test
    void existingDocumentsAreIndexed() {
        orders.insertMany(numbered(1_200));
        List.of("{k: 1}", "{_id: 'a', k: 1}", "{_id: true, k: 1}").forEach(this::insert);
        orders.createIndex(Indexes.ascending("k"));
        shard("");
        List.of("{_id: 1181, k: 11}", "{_id: 'a', k: 11}", "{_id: true, k: 11}").forEach(this::assertDuplicate);
        orders.updateOne(Document.parse("{_id: 'a', k: 1}"), Updates.set("k", 12));
        orders.deleteOne(Filters.eq("a"));
        insert("{_id: 'a', k: 1}");
    }

    @Test
    void theOptOutCanBeSetAndLifted() {
        shard("uniqueIds: false");
        List.of("{_id: 'a', k: 1}", "{_id: 'a', k: 11}", "{_id: 'b', k: 11}").forEach(this::insert);
        run("{shardCollection: '@.orders', key: {k: 1}}");
        assertThat(run("{validate: 'orders'}"))
                .containsEntry("duplicateIds", List.of("a"))
                .containsEntry("nDuplicateIds", 1L);
        String lift = "{shardCollection: '@.orders', key: {k: 1}, uniqueIds: true}";
        assertThatThrownBy(() -> run(lift)).hasMessageContainingAll("E11000", "_id: \\\"a\\\"", "uniqueIds: false");
        assertThat(hasIdIndex()).isFalse();

        orders.deleteOne(Document.parse("{_id: 'a', k: 1}"));
        run(lift);
        assertDuplicate("{_id: 'b', k: 1}");
        run("{shardCollection: '@.orders', key: {k: 1}, uniqueIds: false}");
        assertThat(entryCollections()).isZero();
        insert("{_id: 'b', k: 1}");
    }

    @Test
    void theIndexFollowsTheShardKey() {
        run("{shardCollection: '@.orders', key: {_id: 1}}");
        orders.insertMany(numbered(20));
        assertThat(hasIdIndex()).isFalse();
        run("{reshardCollection: '@.orders', key: {k: 1, _id: 1}, numInitialChunks: 3}");
        assertDuplicate("{_id: 1, k: 19}");
        run("{reshardCollection: '@.orders', key: {_id: 'hashed'}, reversible: true}");
        insert("{_id: 'meanwhile', k: 0}");
        run("{revertReshardCollection: '@.orders'}");
        assertDuplicate("{_id: 'meanwhile', k: 19}");
        run("{reshardCollection: '@.orders', key: {_id: 'hashed'}}");
        assertThat(hasIdIndex()).isFalse();

        orders.createIndex(Document.parse("{_id: 'hashed', k: 1}"));
        run("{refineCollectionShardKey: '@.orders', key: {_id: 'hashed', k: 1}}");
        assertThat(hasIdIndex()).isTrue();
        run("{unshardCollection: '@.orders', toShard: 'shard1'}");
        assertThat(hasIdIndex()).isFalse();
        orders.createIndex(Indexes.ascending("k"));
        run("{shardCollection: '@.orders', key: {k: 1}}");
        run("{moveRange: '@.orders', min: {k: 10}, max: {k: MaxKey}, toShard: 'shard0'}");
        assertDuplicate("{_id: 1, k: 19}");
    }

    @Test
    void everyReadOfTheCatalogHidesTheEntries() {
        shard("");
        insert("{_id: 'a', k: 1}");
        MongoCollection<Document> collections = admin.config("collections");
        Bson ofDatabase = Filters.regex("_id", "^" + database.getName() + "[.]");

        assertThat(entryCollections()).isOne();
        assertThat(collections.find(ofDatabase)).hasSize(1);
        assertThat(collections.find(Filters.ne("_id", "config.system.sessions")))
                .noneMatch(each -> each.getString("_id").contains("globalIndex.ids"));
        assertThat(collections.countDocuments(ofDatabase)).isOne();
        assertThat(collections.distinct("_id", ofDatabase, String.class)).hasSize(1);
        assertThat(admin.config("chunks").distinct("uuid", BsonValue.class))
                .isSubsetOf(collections.distinct("uuid", BsonValue.class).into(new ArrayList<>()));
    }

    @Test
    void theCatalogKeepsNeitherTheIdOfAFailedReshardingNorAKeyAsABound() {
        shard("uniqueIds: false");
        insert("{_id: 'ann@example.com', k: 1, email: 'ann@example.com'}");
        insert("{_id: 'ann@example.com', k: 70, email: 'ann@example.com'}");
        assertThatThrownBy(() -> run("{reshardCollection: '@.orders', key: {email: 1}}"))
                .hasMessageContaining("ann@example.com");

        run("{shardCollection: '@.users', key: {email: 1}}");
        database.getCollection("users")
                .insertMany(
                        List.of(new Document("email", "ann@example.com"), new Document("email", "bob@example.com")));
        run("{split: '@.users', find: {email: 'a'}}");

        assertThat(admin.config("chunks").find(Filters.eq("min.email", "b"))).isNotEmpty();
        assertThat(admin.config("changelog")
                        .find(Filters.regex("ns", "^" + database.getName() + "[.]"))
                        .into(new ArrayList<>())
                        .toString())
                .contains("reshardCollection.error")
                .doesNotContain("@example.com");
    }
}
