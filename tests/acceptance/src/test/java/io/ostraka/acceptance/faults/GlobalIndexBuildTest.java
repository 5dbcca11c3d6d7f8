package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.command.transaction.GlobalIndexRequests.BarrierRequest;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Starts a global index build during a multi-document write, or beside a full shard. */
@NullMarked
@Tag("long")
class GlobalIndexBuildTest {
    private static final int PER_SHARD = 3_000;
    private static final String FULL_DISK = "{setParameter: 1, diskReserveMegabytes: 1000000000}";
    private static final Bson SLOW_MATCH = Document.parse("{$expr: {$sum: {$range: ['$v', 30000]}}}");

    enum Overlap {
        RUNNING_ON_ONE_SHARD,
        RUNNING_ON_BOTH_SHARDS,
        DELAYED_ON_ONE_SHARD
    }

    @Test
    void convertingAUniqueIndexWaitsForARunningUpdate(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                MongoDatabase database = client.getDatabase("d");
                MongoCollection<Document> collection = database.getCollection("c");
                collection.createIndex(new Document("u", 1), new IndexOptions().unique(true));
                admin.run("{moveCollection: 'd.c', toShard: 'b'}");
                collection.insertMany(IntStream.range(0, PER_SHARD)
                        .mapToObj(i -> new Document("u", 10 * i).append("v", 0))
                        .toList());
                CompletableFuture<Long> written = CompletableFuture.supplyAsync(
                        () -> collection
                                .updateMany(SLOW_MATCH, Document.parse("{$inc: {u: 1, v: 1}}"))
                                .getModifiedCount(),
                        Thread::startVirtualThread);
                Awaiting.await(() -> collection.countDocuments(Filters.eq("v", 1)) > 0);
                admin.run("{shardCollection: 'd.c', key: {_id: 1}, globalUniqueIndexes: true}");

                assertThat(written.join()).isEqualTo(PER_SHARD);
                assertThat(collection.countDocuments(Filters.eq("v", 1))).isEqualTo(PER_SHARD);
                assertThat(database.runCommand(new Document("validate", "c"))).containsEntry("valid", true);
            }
        }
    }

    @Test
    void aFullShardDelaysAConversionWithoutBlockingWritesAndFailsABuild(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient other =
                            ClusterByHand.direct(cluster.members("b").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                MongoDatabase database = client.getDatabase("d").withTimeout(60, TimeUnit.SECONDS);
                MongoCollection<Document> collection = database.getCollection("c");
                collection.createIndex(new Document("u", 1), new IndexOptions().unique(true));
                collection.insertMany(IntStream.range(0, 50)
                        .mapToObj(i -> new Document("u", i).append("v", i))
                        .toList());
                new Admin(other).run(FULL_DISK);
                CompletableFuture<Document> sharded = CompletableFuture.supplyAsync(
                        () -> admin.run("{shardCollection: 'd.c', key: {_id: 1}, globalUniqueIndexes: true}"),
                        Thread::startVirtualThread);
                Awaiting.await(() -> admin.config("collections").countDocuments(Filters.eq("d.c")) > 0);
                collection.insertOne(new Document("u", 50));
                assertThat(collection.deleteMany(Filters.lt("u", 2)).getDeletedCount())
                        .isEqualTo(2);
                assertThatThrownBy(() -> collection.insertOne(new Document("u", 2)))
                        .hasMessageContaining("E11000");
                new Admin(other).run("{setParameter: 1, diskReserveMegabytes: 256}");
                sharded.join();
                assertThat(database.runCommand(new Document("validate", "c"))).containsEntry("valid", true);

                // The fail point holds the next build between the creation of its entries and its scan.
                try (MongoClient owner =
                        ClusterByHand.direct(cluster.members("a").getFirst())) {
                    new Admin(owner).run("""
                            {configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['@'],
                             failInternalCommands: true, errorCode: 24}}""".replace("@", BarrierRequest.NAME));
                    CompletableFuture<Document> built = CompletableFuture.supplyAsync(
                            () -> database.runCommand(Document.parse(
                                    "{createIndexes: 'c', indexes: [{key: {v: 1}, name: 'v_1', global: true}]}")),
                            Thread::startVirtualThread);
                    Awaiting.await(() ->
                            admin.config("collections").countDocuments(Filters.eq("globalIndexes.announced", true))
                                    > 0);
                    new Admin(other).run(FULL_DISK);
                    new Admin(owner).run("{configureFailPoint: 'failCommand', mode: 'off'}");
                    assertThatThrownBy(built::join).hasMessageContaining("OutOfDiskSpace");
                    assertThat(collection.listIndexes()).hasSize(2);
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"update,RUNNING_ON_ONE_SHARD", "delete,RUNNING_ON_BOTH_SHARDS", "update,DELAYED_ON_ONE_SHARD"})
    void writesEachDocumentOnce(String command, Overlap overlap, @TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient delayed =
                            ClusterByHand.direct(cluster.members("b").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                admin.run("{shardCollection: 'd.c', key: {k: 1}}");
                admin.run("{moveRange: 'd.c', min: {k: 1}, max: {k: MaxKey}, toShard: 'b'}");
                MongoDatabase database = client.getDatabase("d");
                MongoCollection<Document> collection = database.getCollection("c");
                collection.insertMany(IntStream.range(0, 2 * PER_SHARD)
                        .mapToObj(i -> new Document("k", i / PER_SHARD).append("v", 0))
                        .toList());
                collection.createIndex(new Document("v", 1));
                if (overlap == Overlap.DELAYED_ON_ONE_SHARD) {
                    new Admin(delayed).run("""
                            {configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['update'],
                             failInternalCommands: true, blockConnection: true, blockTimeMS: 5000}}""");
                }
                Bson filter = switch (overlap) {
                    case RUNNING_ON_ONE_SHARD -> Filters.and(Filters.eq("k", 0), SLOW_MATCH);
                    case RUNNING_ON_BOTH_SHARDS -> SLOW_MATCH;
                    case DELAYED_ON_ONE_SHARD -> Filters.empty();
                };
                boolean updates = command.equals("update");
                CompletableFuture<Long> written = CompletableFuture.supplyAsync(
                        () -> updates
                                ? collection
                                        .updateMany(filter, Updates.inc("v", 1))
                                        .getModifiedCount()
                                : collection.deleteMany(filter).getDeletedCount(),
                        Thread::startVirtualThread);
                Awaiting.await(() -> collection.countDocuments(Filters.eq("v", 0)) < 2 * PER_SHARD);
                database.runCommand(
                        Document.parse("{createIndexes: 'c', indexes: [{key: {v: 1}, name: 'v_1', global: true}]}"));

                int expected = overlap == Overlap.RUNNING_ON_ONE_SHARD ? PER_SHARD : 2 * PER_SHARD;
                assertThat(written.join()).isEqualTo(expected);
                assertThat(collection.countDocuments(Filters.eq("v", 1))).isEqualTo(updates ? expected : 0);
                assertThat(database.runCommand(new Document("validate", "c"))).containsEntry("valid", true);
            }
        }
    }

    @Test
    void routersUseTheIndexWhicheverRefreshOfItsBuildFails(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            try (MongoClient client = cluster.client();
                    MongoClient shard =
                            ClusterByHand.direct(cluster.members("a").getFirst())) {
                MongoDatabase database = client.getDatabase("d");
                for (int skip = 0; skip < 6; skip++) {
                    String name = "c" + skip;
                    new Admin(client).run("{shardCollection: 'd." + name + "', key: {_id: 1}}");
                    database.getCollection(name).insertOne(new Document());
                    new Admin(shard)
                            .run("{configureFailPoint: 'failCommand', mode: {skip: " + skip
                                    + "}, data: {failCommands: ['" + RefreshPlacementRequest.NAME
                                    + "'], failInternalCommands: true, errorCode: 24}}");
                    String build = "{createIndexes: '" + name + "', indexes: [{key: {v: 1}, name: 'v', global: true}]";
                    CompletableFuture<Integer> first = CompletableFuture.supplyAsync(
                            () -> InspectedDeployment.code(client, "d", build + ", maxTimeMS: 2000}"),
                            Thread::startVirtualThread);
                    // The router caches the routing of the unfinished build.
                    while (!first.isDone()) {
                        assertThat(database.getCollection(name).countDocuments())
                                .isOne();
                    }
                    new Admin(shard).run("{configureFailPoint: 'failCommand', mode: 'off'}");
                    Awaiting.await(() ->
                            database.runCommand(new Document("validate", name)).containsKey("globalIndexes"));
                }
            }
        }
    }
}
