package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.bson.BsonBinary;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.bson.types.MinKey;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** What {@code checkMetadataConsistency} finds in a cluster that somebody has damaged by hand, behind the routers' back. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MetadataConsistencyTest {
    private EmbeddedCluster cluster;
    private MongoClient client;
    private MongoClient config;
    private MongoClient shard0;
    private MongoClient shard1;
    private Admin admin;

    @BeforeAll
    void start() {
        cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT);
        client = MongoClients.create(cluster.connectionString());
        config = MongoClients.create(cluster.configConnectionString());
        shard0 = MongoClients.create(cluster.shardConnectionString(0));
        shard1 = MongoClients.create(cluster.shardConnectionString(1));
        admin = new Admin(client);
        admin.run("{balancerStop: 1}");
    }

    @AfterAll
    void stop() {
        List.of(client, config, shard0, shard1).forEach(MongoClient::close);
        cluster.close();
    }

    /** Something that should not be. */
    private record Damage(String type, Consumer<String> by) {}

    private MongoCollection<Document> rows(String name) {
        return config.getDatabase("config").getCollection(name);
    }

    private Bson chunksOf(String database) {
        return Filters.eq("uuid", admin.row(database + ".things").get("uuid"));
    }

    private Bson withMin(String database, Object k) {
        return Filters.and(chunksOf(database), Filters.eq("min", new Document("k", k)));
    }

    private void zone(String database, String min, String max) {
        rows("tags")
                .insertOne(new Document("ns", database + ".things")
                        .append("min", Document.parse(min))
                        .append("max", Document.parse(max))
                        .append("tag", "z"));
    }

    /** All that can be, but for a key other than _id, which needs two of them. */
    private List<Damage> damages() {
        return List.of(
                new Damage("RoutingTableMissingMinKey", db -> rows("chunks").deleteOne(withMin(db, new MinKey()))),
                new Damage("RoutingTableRangeGap", db -> rows("chunks").deleteOne(withMin(db, 10))),
                new Damage("RoutingTableMissingMaxKey", db -> rows("chunks").deleteOne(withMin(db, 20))),
                new Damage(
                        "RoutingTableRangeOverlap",
                        db -> rows("chunks").updateOne(withMin(db, 10), Updates.set("max", new Document("k", 30)))),
                new Damage(
                        "CorruptedChunkShardKey",
                        db -> rows("chunks").updateOne(withMin(db, 10), Updates.set("max", new Document("z", 20)))),
                new Damage("MissingRoutingTable", db -> rows("chunks").deleteMany(chunksOf(db))),
                new Damage("HiddenShardedCollection", db -> rows("databases").deleteOne(Filters.eq("_id", db))),
                new Damage("CorruptedZoneShardKey", db -> zone(db, "{z: 1}", "{z: 2}")),
                new Damage("ZonesRangeOverlap", db -> {
                    zone(db, "{k: 1}", "{k: 5}");
                    zone(db, "{k: 4}", "{k: 6}");
                }),
                new Damage(
                        "TrackedUnshardedCollectionHasMultipleChunks",
                        db -> rows("collections")
                                .updateOne(Filters.eq("_id", db + ".things"), Updates.set("unsplittable", true))),
                new Damage(
                        "CollectionUUIDMismatch",
                        db -> rows("collections")
                                .updateOne(
                                        Filters.eq("_id", db + ".things"),
                                        Updates.set("uuid", new BsonBinary(new UUID(1, 2))))),
                new Damage(
                        "MissingLocalCollection",
                        db -> rows("chunks").updateOne(withMin(db, 10), Updates.set("shard", "shard2"))),
                new Damage(
                        "CollectionOptionsMismatch",
                        db -> shard1.getDatabase(db)
                                .runCommand(Document.parse("{collMod: 'things', validationLevel: 'off'}"))),
                new Damage(
                        "InconsistentIndex",
                        db -> shard1.getDatabase(db).getCollection("things").createIndex(Indexes.ascending("other"))),
                new Damage("MissingShardKeyIndex", db -> {
                    // No damage at all: that of a hashed key may be dropped.
                    admin.run("{shardCollection: '%s.hashed', key: {k: 'hashed'}}".formatted(db));
                    client.getDatabase(db).getCollection("hashed").dropIndex("k_hashed");
                }),
                new Damage(
                        "MisplacedCollection",
                        db -> shard1.getDatabase(db).getCollection("lost").insertOne(new Document())));
    }

    private List<Document> found(String database) {
        Document reply = client.getDatabase(database)
                .runCommand(Document.parse("{checkMetadataConsistency: 1, checkIndexes: true}"));
        Document cursor = reply.get("cursor", Document.class);
        assertThat(cursor).containsEntry("ns", database + ".$cmd.aggregate").containsEntry("id", 0L);
        return cursor.getList("firstBatch", Document.class);
    }

    @Test
    void everyDamageIsFoundAndNamed() {
        List<Damage> damages = damages();
        for (int i = 0; i < damages.size(); i++) {
            String database = "damaged" + i;
            admin.run("{enableSharding: '%s', primaryShard: 'shard0'}".formatted(database));
            admin.run("{shardCollection: '%s.things', key: {k: 1}}".formatted(database));
            for (int at : List.of(10, 20)) {
                admin.run("{split: '%s.things', middle: {k: %d}}".formatted(database, at));
            }
            admin.run("{moveChunk: '%s.things', find: {k: 15}, to: 'shard1', waitForDelete: true}".formatted(database));
            client.getDatabase(database).getCollection("things").insertOne(new Document("k", 1));
            client.getDatabase(database).getCollection("plain").insertOne(new Document());
        }
        assertThat(found("admin")).as("before anything was damaged").isEmpty();
        for (int i = 0; i < damages.size(); i++) {
            String database = "damaged" + i;
            damages.get(i).by.accept(database);
            assertThat(found(database))
                    .as(damages.get(i).type)
                    .extracting(row -> row.get("type"))
                    .contains(damages.get(i).type);
        }
        assertThat(found("admin")).hasSizeGreaterThanOrEqualTo(damages.size()).allSatisfy(row -> {
            assertThat(row.getString("description")).isNotBlank();
            assertThat(row.get("details", Document.class)).containsKey("namespace");
        });
        Document one = client.getDatabase("damaged0")
                .runCommand(Document.parse("{checkMetadataConsistency: 'plain', cursor: {batchSize: 1}}"));
        assertThat(one.get("cursor", Document.class).getList("firstBatch", Document.class))
                .isEmpty();
    }
}
