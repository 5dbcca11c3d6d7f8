package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoNamespace;
import com.mongodb.MongoWriteException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.RenameCollectionOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.bson.Document;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Collections that are moved as a whole, and how that is ended before its end. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WholeCollectionsTest {
    private static String shardOf(Admin admin, String namespace) {
        assertThat(admin.chunks(namespace)).hasSize(1);
        return admin.chunks(namespace).getFirst().getString("shard");
    }

    private static Document move(String namespace, String to) {
        return new Document("moveCollection", namespace).append("toShard", to);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            capped   | capped: true, size: 4096  | {_id: 1}   | cannot be sharded
            collated | collation: {locale: 'en'} | {_id: 1}   | non-simple collation
            array    | capped: false             | {'a.0': 1} | cannot contain array values
            """)
    void anUnusableShardKeyIsRejectedBeforeAndAfterAMove(
            String name, String options, String key, String error, SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        admin.run("{enableSharding: 'unusable', primaryShard: 'shard0'}");
        MongoDatabase database = shared.client().getDatabase("unusable");
        database.runCommand(Document.parse("{create: '%s', %s}".formatted(name, options)));
        database.getCollection(name).insertOne(Document.parse("{a: [1]}"));
        database.getCollection(name).createIndex(Document.parse(key));
        String shard = "{shardCollection: 'unusable.%s', key: %s, collation: {locale: 'simple'}}".formatted(name, key);

        assertThatThrownBy(() -> admin.run(shard)).hasMessageContaining(error);
        admin.run(move("unusable." + name, "shard1"));
        assertThatThrownBy(() -> admin.run(shard)).hasMessageContaining(error);
        assertThat(database.getCollection(name).find()).hasSize(1);
    }

    @Test
    void collectionsOfAllKindsMove(SharedCluster shared) {
        MongoClient client = shared.client();
        Admin admin = new Admin(client);
        admin.run(new Document("enableSharding", "wholeKinds").append("primaryShard", "shard0"));
        MongoDatabase kinds = client.getDatabase("wholeKinds");
        for (String create : List.of(
                "{create: 'capped', capped: true, size: 1048576, max: 50}",
                "{create: 'collated', collation: {locale: 'en', strength: 2}}",
                "{create: 'clustered', clusteredIndex: {key: {_id: 1}, unique: true}}")) {
            kinds.runCommand(Document.parse(create));
        }
        for (int i = 0; i < 80; i++) {
            kinds.getCollection("capped").insertOne(new Document("_id", 1_000 - i));
            kinds.getCollection("collated").insertOne(new Document("_id", "key" + i));
            kinds.getCollection("clustered").insertOne(new Document("_id", i));
        }
        kinds.getCollection("collated")
                .createIndex(
                        Indexes.ascending("mail"),
                        new IndexOptions().unique(true).sparse(true));
        for (String name : List.of("capped", "collated", "clustered")) {
            admin.run(move("wholeKinds." + name, "shard2"));
            assertThat(shardOf(admin, "wholeKinds." + name)).isEqualTo("shard2");
        }
        kinds.getCollection("capped").insertOne(new Document("_id", 0));
        List<Object> order =
                kinds.getCollection("capped").find().map(one -> one.get("_id")).into(new ArrayList<>());
        assertThat(order).hasSize(50).startsWith(969).endsWith(921, 0);
        assertThat(kinds.getCollection("collated").countDocuments(Filters.eq("_id", "KEY7")))
                .isEqualTo(1);
        kinds.getCollection("collated").insertOne(new Document("mail", "a"));
        Assertions.assertThrows(
                MongoWriteException.class, () -> kinds.getCollection("collated").insertOne(new Document("mail", "A")));
        assertThat(kinds.getCollection("clustered").countDocuments()).isEqualTo(80);
        admin.run(move("wholeKinds.capped", "shard2"));
        admin.run(move("wholeKinds.capped", "shard0"));
        assertThat(kinds.getCollection("capped").countDocuments()).isEqualTo(50);
    }

    @Test
    void anOutTakesThePlaceOfOneThatWasMoved(SharedCluster shared) {
        MongoClient client = shared.client();
        Admin admin = new Admin(client);
        admin.run(new Document("enableSharding", "outmoved").append("primaryShard", "shard0"));
        MongoDatabase database = client.getDatabase("outmoved");
        database.getCollection("source").insertMany(List.of(new Document("_id", 1), new Document("_id", 2)));
        database.createCollection("target");
        database.getCollection("target").insertOne(new Document("_id", 9));
        database.getCollection("target").createIndex(Indexes.ascending("a"), new IndexOptions().name("kept"));
        admin.run(move("outmoved.target", "shard2"));
        database.getCollection("source")
                .aggregate(List.of(Document.parse("{$set: {a: 5}}"), Document.parse("{$out: 'target'}")))
                .toCollection();
        assertThat(database.getCollection("target").find().into(new ArrayList<>()))
                .containsExactlyInAnyOrder(
                        new Document("_id", 1).append("a", 5), new Document("_id", 2).append("a", 5));
        assertThat(shardOf(admin, "outmoved.target")).isEqualTo("shard2");
        assertThat(database.getCollection("target").listIndexes().map(index -> index.getString("name")))
                .contains("kept");
        assertThat(database.listCollectionNames()).containsExactlyInAnyOrder("source", "target");
        database.drop();
    }

    /** The one that is replaced is on the primary shard, which has nothing of the other: it must go there as well. */
    @Test
    void aRenameLeavesNothingOfItsTarget(SharedCluster shared) {
        MongoClient client = shared.client();
        Admin admin = new Admin(client);
        admin.run(new Document("enableSharding", "renamedover").append("primaryShard", "shard0"));
        MongoDatabase database = client.getDatabase("renamedover");
        database.getCollection("target").insertOne(new Document("_id", "old"));
        database.getCollection("source").insertOne(new Document("_id", "new"));
        admin.run(move("renamedover.source", "shard2"));
        database.getCollection("source")
                .renameCollection(
                        new MongoNamespace("renamedover.target"), new RenameCollectionOptions().dropTarget(true));
        assertThat(database.getCollection("target").find()).containsExactly(new Document("_id", "new"));
        try (MongoClient primary = MongoClients.create(shared.cluster().shardConnectionString(0))) {
            assertThat(primary.getDatabase("renamedover").listCollectionNames()).isEmpty();
        }
        database.drop();
    }

    @Test
    void aTimeSeriesIsSharded(SharedCluster shared) {
        MongoClient client = shared.client();
        Admin admin = new Admin(client);
        MongoDatabase database = client.getDatabase("series");
        admin.run(Document.parse("{shardCollection: 'series.weather', key: {place: 1, at: 1},"
                + " timeseries: {timeField: 'at', metaField: 'place', granularity: 'hours'}}"));
        admin.run(Document.parse("{split: 'series.weather', middle: {place: 'm', at: {$minKey: 1}}}"));
        String from = admin.chunks("series.weather").getFirst().getString("shard");
        String to = from.equals("shard1") ? "shard2" : "shard1";
        admin.run(Document.parse("{moveChunk: 'series.weather', find: {place: 'z', at: {$minKey: 1}}}")
                .append("to", to));
        for (String place : List.of("berlin", "rome", "oslo")) {
            database.getCollection("weather").insertOne(new Document("at", new Date(1)).append("place", place));
        }
        assertThat(database.getCollection("weather").countDocuments(Filters.gt("place", "c")))
                .isEqualTo(2);
        assertThat(database.getCollection("system.buckets.weather").find().into(new ArrayList<>()))
                .hasSize(3);
        assertThat(database.listCollections().first().getString("type")).isEqualTo("timeseries");
        Assertions.assertThrows(
                MongoWriteException.class,
                () -> database.getCollection("weather").insertOne(new Document("place", "x")));
        database.drop();
    }

    @Test
    void anExpiringSeriesIsHintedAndShardedByTimeWithoutCreatingAnIndex(SharedCluster shared) {
        MongoDatabase database = shared.client().getDatabase("expiringseries");
        database.runCommand(Document.parse(
                "{create: 'weather', timeseries: {timeField: 'at', metaField: 'place'}, expireAfterSeconds: 60}"));
        MongoCollection<Document> weather = database.getCollection("weather");
        long future = 1L << 45;
        Document first = new Document("at", new Date(future)).append("place", "rome");
        Document second = new Document("at", new Date(future + 1)).append("place", "oslo");
        weather.insertMany(List.of(second, first));

        assertThat(weather.find().hintString("at_1")).containsExactly(first, second);
        assertThat(weather.find().hint(Indexes.ascending("at")).sort(new Document("place", 1)))
                .containsExactly(second, first);
        assertThatThrownBy(
                        () -> weather.find().hintString("at_1").returnKey(true).first())
                .hasMessageContaining("hint provided");
        assertThatThrownBy(() -> weather.find().hintString("other").first()).hasMessageContaining("hint provided");

        new Admin(shared.client()).run("{shardCollection: 'expiringseries.weather', key: {at: 1}}");

        assertThat(weather.listIndexes()).extracting(index -> index.get("name")).contains("at_1");
        database.drop();
    }

    @Test
    void bucketsAreReadOutsideThePrimaryShard(SharedCluster shared) {
        Admin admin = new Admin(shared.client());
        MongoDatabase database = shared.client().getDatabase("movedseries");
        admin.run(Document.parse("{enableSharding: 'movedseries', primaryShard: 'shard0'}"));
        database.runCommand(Document.parse("{create: 'weather', timeseries: {timeField: 'at', metaField: 'place'}}"));
        database.getCollection("weather").insertOne(new Document("at", new Date(1)).append("place", "oslo"));
        admin.run(Document.parse("{moveCollection: 'movedseries.weather', toShard: 'shard1'}"));
        MongoCollection<Document> buckets = database.getCollection("system.buckets.weather");
        assertThat(buckets.find().first()).containsEntry("meta", "oslo");
        assertThat(buckets.distinct("meta", String.class)).containsExactly("oslo");
        assertThat(buckets.countDocuments()).isOne();
        assertThat(buckets.estimatedDocumentCount()).isOne();
        assertThat(buckets.find().explain().get("shards", Document.class)).containsOnlyKeys("shard1");
        assertThat(buckets.aggregate(List.of()).explain().get("shards", Document.class))
                .containsOnlyKeys("shard1");

        assertThatThrownBy(() -> buckets.deleteMany(new Document())).hasMessageContaining("is a view");
        assertThatThrownBy(() -> buckets.updateOne(new Document(), Document.parse("{$set: {a: 1}}")))
                .hasMessageContaining("is a view");

        MongoCollection<Document> places = database.getCollection("places");
        places.insertOne(new Document("_id", "oslo"));
        String join = "from: 'system.buckets.weather', as: 'found', ";
        for (String stage : List.of(
                "{$lookup: {" + join + "localField: '_id', foreignField: 'meta'}}",
                "{$graphLookup: {" + join + "startWith: '$_id', connectFromField: 'none', connectToField: 'meta'}}")) {
            assertThat(places.aggregate(List.of(Document.parse(stage))).first().getList("found", Document.class))
                    .as(stage)
                    .hasSize(1);
        }
        assertThat(places.aggregate(List.of(new Document("$unionWith", "system.buckets.weather"))))
                .hasSize(2);
        for (String stage : List.of("out", "merge")) {
            buckets.aggregate(List.of(new Document("$" + stage, stage))).toCollection();
            assertThat(database.getCollection(stage).find().first()).as(stage).containsEntry("meta", "oslo");
        }
        database.drop();
    }

    @Test
    void aMissingDatabaseIsAnsweredLikeAMissingCollection(SharedCluster shared) {
        MongoDatabase database = shared.client().getDatabase("nevercreated");
        Map.of(
                        "{aggregate: 'c', pipeline: [{$collStats: {count: {}}}], cursor: {}}", 26,
                        "{find: 'c', projection: {a: 1, b: 0}}", 31254,
                        "{find: 'c', sort: {a: 5}}", 15975,
                        "{findAndModify: 'c', update: {$bad: {a: 1}}}", 9)
                .forEach((command, code) -> assertThatThrownBy(
                                () -> database.runCommand(Document.parse(command)), command)
                        .isInstanceOfSatisfying(
                                MongoCommandException.class,
                                error -> assertThat(error.getCode()).isEqualTo(code)));
        assertThatThrownBy(() -> database.getCollection("c").deleteMany(new Document("$bad", 1)))
                .isInstanceOf(MongoWriteException.class);
        assertThat(database.runCommand(new Document("collStats", "c"))).containsEntry("count", 0);
        assertThat(database.runCommand(new Document("dataSize", "nevercreated.c")))
                .containsEntry("numObjects", 0);
    }

    @Test
    void whatCannotMoveIsRefused(SharedCluster shared) {
        MongoClient client = shared.client();
        Admin admin = new Admin(client);
        MongoDatabase refused = client.getDatabase("immovable");
        refused.getCollection("plain").insertOne(new Document());
        refused.createView("view", "plain", List.of());
        admin.run(new Document("shardCollection", "immovable.sharded").append("key", new Document("k", 1)));
        assertThat(admin.refusal(move("immovable.missing", "shard1"))).isEqualTo(26);
        assertThat(admin.refusal(move("nodatabase.missing", "shard1"))).isEqualTo(26);
        assertThat(admin.refusal(move("immovable.sharded", "shard1"))).isEqualTo(26);
        assertThat(admin.refusal(move("immovable.plain", "shard9"))).isEqualTo(70);
        assertThat(admin.refusal(move("immovable.view", "shard1"))).isEqualTo(166);
        assertThat(admin.refusal(move("config.settings", "shard1"))).isEqualTo(20);
        assertThat(admin.refusal(new Document("moveCollection", "immovable.plain")))
                .isEqualTo(40414);
        assertThat(admin.run(new Document("unshardCollection", "immovable.plain")))
                .containsEntry("ok", 1.0);
        assertThat(admin.refusal(new Document("unshardCollection", "immovable.missing")))
                .isEqualTo(26);
        for (String abort : List.of("abortMoveCollection", "abortUnshardCollection", "abortReshardCollection")) {
            assertThat(admin.refusal(new Document(abort, "immovable.plain"))).isEqualTo(339);
            assertThat(admin.refusal(new Document(abort, "immovable.sharded"))).isEqualTo(339);
        }
        admin.run(new Document("cleanupReshardCollection", "immovable.sharded"));
    }

    @Test
    void oneThatIsBackOnItsPrimaryIsAnOrdinaryOneAgain(SharedCluster shared) {
        MongoClient client = shared.client();
        Admin admin = new Admin(client);
        admin.run(new Document("enableSharding", "back").append("primaryShard", "shard0"));
        MongoCollection<Document> plain = client.getDatabase("back").getCollection("plain");
        plain.insertOne(new Document("_id", 1));
        Document untrack = new Document("untrackUnshardedCollection", "back.plain");
        admin.run(untrack);
        admin.run(new Document("untrackUnshardedCollection", "back.missing"));
        admin.run(new Document("untrackUnshardedCollection", "nodatabase.missing"));
        admin.run(move("back.plain", "shard1"));
        assertThat(admin.refusal(untrack)).isEqualTo(96);
        assertThat(plain.countDocuments()).isEqualTo(1);
        admin.run(move("back.plain", "shard0"));
        assertThat(admin.row("back.plain")).isNotNull();
        try (MongoClient other =
                com.mongodb.client.MongoClients.create(shared.cluster().connectionString(1))) {
            MongoCollection<Document> elsewhere = other.getDatabase("back").getCollection("plain");
            assertThat(elsewhere.countDocuments()).isEqualTo(1);
            admin.run(untrack);
            assertThat(admin.row("back.plain")).isNull();
            elsewhere.insertOne(new Document("_id", 2));
            assertThat(elsewhere
                            .updateMany(Filters.empty(), Updates.inc("n", 1))
                            .getModifiedCount())
                    .isEqualTo(2);
        }
        plain.createIndex(Indexes.ascending("n"));
        assertThat(plain.countDocuments(Filters.eq("n", 1))).isEqualTo(2);
        admin.run(new Document("shardCollection", "back.plain").append("key", new Document("_id", 1)));
        assertThat(admin.refusal(untrack)).isEqualTo(20);
        assertThat(admin.refusal(new Document("untrackUnshardedCollection", "config.settings")))
                .isEqualTo(20);
    }

    @Test
    void aMoveIsEndedByItsOwnCommand(SharedCluster shared) {
        MongoClient client = shared.client();
        Admin admin = new Admin(client);
        admin.run(new Document("enableSharding", "stopped").append("primaryShard", "shard0"));
        MongoCollection<Document> plain = client.getDatabase("stopped").getCollection("plain");
        plain.insertOne(new Document("_id", 1));
        admin.run(new Document("shardCollection", "stopped.spread").append("key", new Document("_id", "hashed")));
        MongoCollection<Document> spread = client.getDatabase("stopped").getCollection("spread");
        for (int i = 0; i < 100; i++) {
            spread.insertOne(new Document("_id", i));
        }
        admin.run(move("stopped.plain", "shard1"));
        aborts(client, plain, move("stopped.plain", "shard2"), "abortMoveCollection", "abortUnshardCollection");
        assertThat(shardOf(admin, "stopped.plain")).isEqualTo("shard1");
        Document unshard = new Document("unshardCollection", "stopped.spread").append("toShard", "shard1");
        aborts(client, spread, unshard, "abortUnshardCollection", "abortReshardCollection");
        assertThat(admin.row("stopped.spread")).doesNotContainKey("unsplittable");
        admin.run(unshard);
        assertThat(shardOf(admin, "stopped.spread")).isEqualTo("shard1");
        assertThat(spread.countDocuments()).isEqualTo(100);
    }

    /** Who drains the collection waits for a transaction, so the copying cannot end before it is aborted. */
    private static void aborts(
            MongoClient client, MongoCollection<Document> collection, Document command, String abort, String other) {
        Admin admin = new Admin(client);
        String namespace = collection.getNamespace().getFullName();
        try (ClientSession session = client.startSession();
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            session.startTransaction();
            collection.updateOne(session, Filters.eq("_id", 1), Updates.inc("n", 1));
            CompletableFuture<Integer> moving = CompletableFuture.supplyAsync(() -> admin.refusal(command), threads);
            Awaiting.await(() -> admin.row(namespace).containsKey("reshardingFields"));
            assertThat(admin.refusal(new Document(other, namespace))).isEqualTo(339);
            admin.run(new Document(abort, namespace));
            assertThat(moving.join()).isEqualTo(341);
            session.commitTransaction();
        }
        assertThat(admin.row(namespace)).doesNotContainKey("reshardingFields");
        assertThat(collection.countDocuments(Filters.eq("n", 1))).isEqualTo(1);
    }
}
