package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Covers the decisions that a router takes before any shard has checked its routing. */
@NullMarked
@Tag("long")
class StaleShardKeyTest {
    @Test
    void aRouterThatMissedAReshardingUsesTheCurrentLayout(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient other = MongoClients.create("mongodb://" + cluster.startRouter())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                admin.run("{shardCollection: 'd.c', key: {a: 1}}");
                checkWrites(admin, other.getDatabase("d"));
                checkOutput(admin, other.getDatabase("d"));
            }
        }
    }

    @Test
    void timeSeriesOutKeepsAnOrdinaryTargetThatMovesConcurrently(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient direct =
                            ClusterByHand.direct(cluster.members("a").getFirst())) {
                Admin admin = new Admin(client);
                Admin donor = new Admin(direct);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                MongoDatabase database = client.getDatabase("d");
                CompletableFuture<Void> late = startDelayedOut(donor, "insert", database, "late");
                Awaiting.await(() -> direct.getDatabase("d")
                                .listCollections()
                                .filter(Document.parse("{name: /agg_out/}"))
                                .first()
                        != null);
                database.createCollection("late");
                admin.run("{moveCollection: 'd.late', toShard: 'b'}");
                database.getCollection("late").insertOne(new Document("_id", 8));
                assertThatThrownBy(late::join).hasMessageContaining("changed during processing");
                assertThat(database.getCollection("late").find()).containsExactly(new Document("_id", 8));

                timeSeriesOut(database, "series");
                admin.run("{moveCollection: 'd.series', toShard: 'b'}");
                timeSeriesOut(database, "series");
                assertThat(database.getCollection("series").find()).hasSize(1);
                checkConcurrentGranularityChange(cluster, database);
            }
        }
    }

    private static void checkConcurrentGranularityChange(ClusterByHand cluster, MongoDatabase database) {
        try (MongoClient owner = ClusterByHand.direct(cluster.members("b").getFirst())) {
            CompletableFuture<Void> out = startDelayedOut(new Admin(owner), "insert", database, "series");
            Awaiting.await(() -> owner.getDatabase("d")
                            .listCollections()
                            .filter(Document.parse("{name: /agg_out/}"))
                            .first()
                    != null);
            database.runCommand(Document.parse("{collMod: 'series', timeseries: {granularity: 'hours'}}"));
            assertThatThrownBy(out::join).hasMessageContaining("changed during processing");
            assertThat(database.listCollections()
                            .filter(Document.parse("{name: 'series', 'options.timeseries.granularity': 'hours'}")))
                    .hasSize(1);
        }
    }

    private static CompletableFuture<Void> startDelayedOut(
            Admin shard, String command, MongoDatabase database, String target) {
        shard.run("{configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['" + command
                + "'], failInternalCommands: true, blockConnection: true, blockTimeMS: 5000}}");
        return CompletableFuture.runAsync(() -> timeSeriesOut(database, target));
    }

    private static void timeSeriesOut(MongoDatabase database, String target) {
        aggregate(
                database,
                "{$documents: [{t: {$date: 0}}]}",
                "{$out: {db: 'd', coll: '" + target + "', timeseries: {timeField: 't', metaField: 'm'}}}");
    }

    private static void checkWrites(Admin admin, MongoDatabase database) {
        MongoCollection<Document> stale = database.getCollection("c");
        stale.insertOne(Document.parse("{_id: 1, a: 1, b: 1}"));
        reshard(admin, "b");
        aggregate(database, "{$documents: [{_id: 1, a: 2, b: 1}]}", "{$merge: {into: 'c', whenNotMatched: 'discard'}}");
        assertThat(stale.find()).containsExactly(Document.parse("{_id: 1, a: 2, b: 1}"));

        reshard(admin, "c");
        stale.insertOne(Document.parse("{b: [1], e: 1}"));
        assertThatThrownBy(() -> stale.insertOne(Document.parse("{c: [1]}"))).hasMessageContaining("array values");

        reshard(admin, "d");
        stale.findOneAndUpdate(new Document("e", 2), Updates.push("c", 1), new FindOneAndUpdateOptions().upsert(true));
        assertThat(stale.countDocuments()).isEqualTo(3);

        reshard(admin, "e");
        stale.createIndex(Document.parse("{e: 1, f: 1}"), new IndexOptions().unique(true));
    }

    private static void checkOutput(Admin admin, MongoDatabase database) {
        admin.run("{unshardCollection: 'd.c', toShard: 'b'}");
        aggregate(database, "{$documents: [{_id: 7}]}", "{$out: 'c'}");
        assertThat(database.getCollection("c").find()).containsExactly(new Document("_id", 7));

        admin.run("{moveCollection: 'd.c', toShard: 'a'}");
        assertThatThrownBy(() -> aggregate(
                        database, "{$documents: []}", "{$out: {db: 'd', coll: 'c', timeseries: {timeField: 't'}}}"))
                .hasMessageContaining("7268700");
        assertThat(database.getCollection("c").find()).containsExactly(new Document("_id", 7));

        admin.run("{moveCollection: 'd.c', toShard: 'b'}");
        assertThat(database.aggregate(List.of(Document.parse("{$listClusterCatalog: {shards: true}}"))))
                .flatExtracting(row -> row.getList("shards", String.class))
                .containsExactly("b");
    }

    private static void reshard(Admin admin, String field) {
        admin.run(new Document("reshardCollection", "d.c")
                .append("key", new Document(field, 1))
                .append("numInitialChunks", 1));
    }

    private static void aggregate(MongoDatabase database, String... stages) {
        database.aggregate(Stream.of(stages).map(Document::parse).toList()).toCollection();
    }
}
