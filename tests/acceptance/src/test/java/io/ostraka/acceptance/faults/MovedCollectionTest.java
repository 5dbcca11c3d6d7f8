package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.ReadPreference;
import com.mongodb.TagSet;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves collections off their database's primary shard. */
@NullMarked
class MovedCollectionTest {
    private static final Document FIRST = new Document("_id", 1);

    @Test
    void secondariesAndNewPrimariesRedirectAStaleRouter(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 2);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient other = MongoClients.create("mongodb://" + cluster.startRouter());
                    MongoClient primary =
                            ClusterByHand.direct(cluster.members("a").getFirst());
                    MongoClient secondary =
                            ClusterByHand.direct(cluster.members("a").getLast())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                MongoDatabase stale = other.getDatabase("d");
                MongoCollection<Document> read = stale.getCollection("read");
                assertThat(read.withReadPreference(ReadPreference.secondary()).find())
                        .isEmpty();
                for (String name : List.of("read", "updated")) {
                    stale.getCollection(name).withWriteConcern(WriteConcern.W2).insertOne(FIRST);
                    admin.run(new Document("moveCollection", "d." + name).append("toShard", "b"));
                }
                Awaiting.await(
                        () -> secondary.getDatabase("d").listCollectionNames().first() == null);
                assertThat(read.withReadPreference(ReadPreference.secondaryPreferred())
                                .find())
                        .containsExactly(FIRST);

                new Admin(primary).run("{replSetStepDown: 60}");
                assertThat(stale.getCollection("updated")
                                .updateOne(FIRST, Updates.set("x", 1))
                                .getMatchedCount())
                        .isEqualTo(1);
            }
        }
    }

    @Test
    @Tag("long")
    void aRouterThatReadsOnlySecondariesLearnsOfPlacementChanges(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 2);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient other = MongoClients.create("mongodb://" + cluster.startRouter());
                    ClientSession session = other.startSession()) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                MongoDatabase stale = other.getDatabase("d").withReadPreference(ReadPreference.secondary());
                Runnable awaitSecondary = () -> {
                    stale.getCollection("marks").insertOne(session, new Document());
                    assertThat(stale.getCollection("marks").find(session)).isNotEmpty();
                };
                for (String name : List.of("moved", "dropped")) {
                    stale.getCollection(name).insertOne(FIRST);
                    admin.run("{shardCollection: 'd." + name + "', key: {_id: 1}}");
                    awaitSecondary.run();
                    assertThat(stale.getCollection(name).find()).containsExactly(FIRST);
                }
                admin.run("{moveChunk: 'd.moved', find: {_id: 1}, to: 'b'}");
                client.getDatabase("d").getCollection("dropped").drop();
                awaitSecondary.run();
                assertThat(stale.getCollection("moved").find()).containsExactly(FIRST);
                assertThat(stale.getCollection("dropped").find()).isEmpty();
            }
        }
    }

    @Test
    @Tag("long")
    void secondariesDetectPlacementChangesAfterAnEarlierCheck(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 3);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient other = MongoClients.create("mongodb://" + cluster.startRouter()
                            + "/?readPreference=secondaryPreferred&readPreferenceTags=position:last");
                    MongoClient primary =
                            ClusterByHand.direct(cluster.members("a").getFirst());
                    MongoClient secondary =
                            ClusterByHand.direct(cluster.members("a").getLast());
                    ClientSession session = other.startSession()) {
                Admin admin = new Admin(client);
                tagLastMember(primary);
                for (String name : List.of("renamed", "moved", "lagging")) {
                    admin.run(new Document("enableSharding", name).append("primaryShard", "a"));
                    MongoCollection<Document> collection =
                            other.getDatabase(name).getCollection("c");
                    collection.insertOne(session, FIRST);
                    assertThat(collection.find(session)).containsExactly(FIRST);
                }
                admin.run("{moveCollection: 'renamed.c', toShard: 'b'}");
                admin.run("{movePrimary: 'moved', to: 'b'}");
                Awaiting.await(() ->
                        secondary.getDatabase("moved").listCollectionNames().first() == null);
                assertThat(other.getDatabase("moved").getCollection("c").find()).containsExactly(FIRST);

                MongoCollection<Document> target = other.getDatabase("renamed").getCollection("target");
                assertThat(target.find()).isEmpty();
                admin.run("{renameCollection: 'renamed.c', to: 'renamed.target', dropTarget: true}");
                other.getDatabase("renamed").getCollection("later").insertOne(session, FIRST);
                assertThat(target.find(session)).containsExactly(FIRST);

                MongoDatabase lagging = other.getDatabase("lagging");
                new Admin(secondary).run("{fsync: 1, lock: true}");
                admin.run("{moveCollection: 'lagging.c', toShard: 'b'}");
                lagging.getCollection("later").insertOne(session, FIRST);
                CompletableFuture<Long> count = CompletableFuture.supplyAsync(() -> lagging.getCollection("c")
                        .withReadPreference(
                                ReadPreference.secondary(new TagSet(new com.mongodb.Tag("position", "last"))))
                        .countDocuments(session));
                Awaiting.await(() -> !new Admin(secondary)
                        .run("{currentOp: 1, 'command.aggregate': 'c'}")
                        .getList("inprog", Document.class)
                        .isEmpty());
                new Admin(secondary).run("{fsyncUnlock: 1}");
                assertThat(count.join()).isEqualTo(1);

                assertThat(lagging.getCollection("missing").find()).isEmpty();
                cluster.stopConfigServers();
                assertThat(lagging.getCollection("missing").find()).isEmpty();
            }
        }
    }

    @Test
    @Tag("long")
    void membersTellMovedFromNonexistentCollectionsWithoutConfigServers(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 2);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient other = MongoClients.create("mongodb://" + cluster.startRouter());
                    ClientSession session = other.startSession()) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                client.getDatabase("d").getCollection("c").insertOne(FIRST);
                admin.run("{moveCollection: 'd.c', toShard: 'b'}");
                MongoDatabase primary = other.getDatabase("d");
                MongoDatabase secondary = primary.withReadPreference(ReadPreference.secondary());
                primary.getCollection("existing").insertOne(session, FIRST);
                assertThat(secondary.getCollection("target").find(session)).isEmpty();
                assertThat(primary.getCollection("missing").find()).isEmpty();
                admin.run("{renameCollection: 'd.c', to: 'd.target', dropTarget: true}");
                primary.getCollection("existing").deleteOne(session, FIRST);
                assertThat(secondary.getCollection("existing").find(session)).isEmpty();

                cluster.stopConfigServers();
                for (MongoDatabase database : List.of(primary, secondary)) {
                    assertThatThrownBy(() -> database.getCollection("target")
                                    .find()
                                    .maxTime(2, TimeUnit.SECONDS)
                                    .first())
                            .isInstanceOf(MongoExecutionTimeoutException.class);
                    assertThat(database.getCollection("missing").find()).isEmpty();
                    assertThat(database.getCollection("missing").find(session)).isEmpty();
                }
            }
        }
    }

    @Test
    @Tag("long")
    void aLaggingSecondaryDoesNotHideCollectionsThatMovedToItsShard(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 3);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient secondary =
                            ClusterByHand.direct(cluster.members("a").getLast())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'moved', primaryShard: 'b'}");
                admin.run("{enableSharding: 'returned', primaryShard: 'a'}");
                List<MongoDatabase> databases = List.of(client.getDatabase("moved"), client.getDatabase("returned"));
                databases.forEach(database -> database.getCollection("c").insertOne(FIRST));
                admin.run("{moveCollection: 'returned.c', toShard: 'b'}");
                Awaiting.await(() ->
                        secondary.getDatabase("returned").listCollectionNames().first() == null);
                new Admin(secondary).run("{fsync: 1, lock: true}");
                admin.run("{movePrimary: 'moved', to: 'a'}");
                admin.run("{moveCollection: 'returned.c', toShard: 'a'}");
                admin.run("{untrackUnshardedCollection: 'returned.c'}");
                // The router alternates between the secondaries.
                for (MongoDatabase database : databases) {
                    for (int turn = 0; turn < 2; turn++) {
                        assertThat(database.getCollection("c")
                                        .withReadPreference(ReadPreference.secondary())
                                        .find())
                                .containsExactly(FIRST);
                    }
                }
                for (int turn = 0; turn < 2; turn++) {
                    assertThat(list(databases.getFirst(), ReadPreference.secondary()))
                            .containsExactly("c");
                }

                new Admin(secondary).run("{fsyncUnlock: 1}");
                assertThat(list(databases.getFirst(), ReadPreference.secondary()))
                        .containsExactly("c");
                assertThat(databases
                                .getFirst()
                                .getCollection("missing")
                                .withReadPreference(ReadPreference.secondary())
                                .find())
                        .isEmpty();
            }
        }
    }

    @Test
    @Tag("long")
    void aListingFollowsADatabaseThatMovesMeanwhile(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 2);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient secondary =
                            ClusterByHand.direct(cluster.members("a").getLast())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                MongoDatabase database = client.getDatabase("d");
                database.getCollection("c").insertOne(FIRST);
                Awaiting.await(() -> !list(database, ReadPreference.secondary()).isEmpty());
                String block = """
                        {configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['listCollections'],
                         failInternalCommands: true, blockConnection: true, blockTimeMS: 5000}}""";
                Admin member = new Admin(secondary);
                member.run(block);
                CompletableFuture<List<String>> names =
                        CompletableFuture.supplyAsync(() -> list(database, ReadPreference.secondary()));
                // currentOp omits a blocked command, but setting the fail point again reports whether it fired.
                Awaiting.await(() -> names.isDone() || member.run(block).getLong("count") > 0);
                member.run("{configureFailPoint: 'failCommand', mode: 'off'}");

                admin.run("{movePrimary: 'd', to: 'b'}");
                assertThat(names.join()).containsExactly("c");
            }
        }
    }

    @Test
    @Tag("long")
    void aListingIncludesACollectionThatItsNewShardHasNotInstalledYet(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient recipient =
                            ClusterByHand.direct(cluster.members("b").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                MongoDatabase database = client.getDatabase("d");
                database.getCollection("c").insertOne(FIRST);
                admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
                new Admin(recipient).run("""
                        {configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {errorCode: 6, failInternalCommands: true,
                         failCommands: ['_shardsvrRefreshPlacement']}}""");
                assertTimesOut(admin, "{unshardCollection: 'd.c', toShard: 'b', maxTimeMS: 2000}");
                awaitState(admin, "RELEASE");

                assertThat(recipient.getDatabase("d").listCollectionNames()).doesNotContain("c");
                assertThat(database.listCollectionNames().filter(new Document("info.readOnly", false)))
                        .containsExactly("c");
                assertThat(database.listCollectionNames().filter(new Document("type", "view")))
                        .isEmpty();
            }
        }
    }

    private static List<String> list(MongoDatabase database, ReadPreference preference) {
        return database
                .runCommand(new Document("listCollections", 1), preference)
                .get("cursor", Document.class)
                .getList("firstBatch", Document.class)
                .stream()
                .map(each -> each.getString("name"))
                .toList();
    }

    private static void tagLastMember(MongoClient primary) {
        Admin admin = new Admin(primary);
        Document config = admin.run("{replSetGetConfig: 1}").get("config", Document.class);
        config.getList("members", Document.class).getLast().append("tags", new Document("position", "last"));
        config.put("version", config.get("version", Number.class).intValue() + 1);
        admin.run(new Document("replSetReconfig", config));
    }

    @Test
    @Tag("long")
    void aRepeatedAbortWaitsForTheCleanup(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                client.getDatabase("d").getCollection("c").insertOne(FIRST);
                admin.run("{moveCollection: 'd.c', toShard: 'b'}");
                cluster.shard("down", 1);
                cluster.stop("down");
                assertTimesOut(admin, "{moveCollection: 'd.c', toShard: 'a', maxTimeMS: 2000}");
                awaitState(admin, "DONATE");
                String abort = "{abortMoveCollection: 'd.c', maxTimeMS: 2000}";
                assertTimesOut(admin, abort);
                awaitState(admin, "ABORT");
                assertTimesOut(admin, abort);
            }
        }
    }

    @Test
    @Tag("long")
    void aDonorThatFailsBeforeTheCommitDoesNotBlockTheOthers(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient failing =
                            ClusterByHand.direct(cluster.members("b").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
                admin.run("{split: 'd.c', middle: {_id: 5}}");
                admin.run("{moveChunk: 'd.c', find: {_id: 5}, to: 'b'}");
                new Admin(failing).run("""
                        {configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {errorCode: 6, failInternalCommands: true,
                         failCommands: ['_shardsvrReshardDecide', '_shardsvrReshardUnblock']}}""");
                assertTimesOut(admin, "{unshardCollection: 'd.c', toShard: 'b', maxTimeMS: 2000}");
                awaitState(admin, "UNBLOCK");
                MongoCollection<Document> collection = client.getDatabase("d").getCollection("c");
                collection.insertOne(FIRST);

                new Admin(failing).run("{configureFailPoint: 'failCommand', mode: 'off'}");
                Awaiting.await(() -> admin.config("coordinators").countDocuments() == 0);
                assertThat(failing.getDatabase("d").getCollection("c").find()).containsExactly(FIRST);
            }
        }
    }

    private static void assertTimesOut(Admin admin, String command) {
        assertThatThrownBy(() -> admin.run(command)).isInstanceOf(MongoExecutionTimeoutException.class);
    }

    private static void awaitState(Admin admin, String state) {
        Awaiting.await(() -> admin.config("coordinators").countDocuments(new Document("state", state)) == 1);
    }

    @Test
    @Tag("long")
    void commandsAcceptAShardsAddressForItsName(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            String a = cluster.members("a").getFirst();
            String b = "b/" + cluster.members("b").getFirst();
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                MongoDatabase config = client.getDatabase("config");
                admin.run(new Document("enableSharding", "d").append("primaryShard", a));
                assertThat(config.getCollection("databases").distinct("primary", String.class))
                        .containsExactly("a");
                admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
                admin.run(new Document("moveChunk", "d.c").append("find", FIRST).append("to", b));
                admin.run(new Document("movePrimary", "d").append("to", b));
                assertThat(config.getCollection("chunks").distinct("shard", String.class))
                        .contains("b")
                        .isSubsetOf("a", "b");
                assertThat(config.getCollection("databases").distinct("primary", String.class))
                        .containsExactly("b");
                assertThat(admin.run(new Document("removeShard", a))).containsEntry("shard", "a");
            }
        }
    }
}
