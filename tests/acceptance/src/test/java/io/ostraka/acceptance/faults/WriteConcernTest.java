package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoWriteConcernException;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every command that writes reports a write concern that its shards did not meet. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WriteConcernTest {
    private static final List<String> ANYWHERE = List.of(
            "{insert: 'c', documents: [{_id: 1, k: 1}, {_id: 2, k: 9}, {_id: 3, k: 2}, {_id: 4, k: 8}]",
            "{update: 'c', updates: [{q: {x: null}, u: {$set: {x: 1}}}]",
            "{update: 'c', updates: [{q: {x: 'none'}, u: {$set: {x: 1}}}]",
            "{update: 'c', updates: [{q: {}, u: {$set: {y: 1}}, multi: true}]",
            "{findAndModify: 'c', query: {y: 1}, update: {$set: {y: 2}}",
            "{findAndModify: 'c', query: {y: 'none'}, remove: true",
            "{delete: 'c', deletes: [{q: {y: 2}, limit: 1}]",
            "{bulkWrite: 1, ops: [{insert: 0, document: {k: 3}}], nsInfo: [{ns: 'w.c'}]",
            "{bulkWrite: 1, ops: [{update: 0, filter: {x: 'none'}, updateMods: {$set: {x: 1}}}], nsInfo: [{ns: 'w.c'}]",
            "{bulkWrite: 1, ops: [{delete: 0, filter: {x: 'none'}}], nsInfo: [{ns: 'w.c'}]",
            "{aggregate: 'c', pipeline: [{$out: 'out'}], cursor: {}",
            "{aggregate: 'c', pipeline: [{$out: {db: 'other', coll: 'out'}}], cursor: {}",
            "{aggregate: 'out', pipeline: [{$merge: {into: 'c'}}], cursor: {}",
            "{create: 'plain'",
            "{cloneCollectionAsCapped: 'out', toCollection: 'copy', size: 4096",
            "{convertToCapped: 'out', size: 4096",
            "{createIndexes: 'c', indexes: [{key: {x: 1}, name: 'x'}]",
            "{collMod: 'c', validator: {}",
            "{dropIndexes: 'c', index: 'x'",
            "{renameCollection: 'w.c', to: 'w.d'",
            "{drop: 'd'",
            "{dropDatabase: 1",
            "{appendOplogNote: 1, data: {}",
            "{setFeatureCompatibilityVersion: '8.0', confirm: true");

    private static final List<String> SHARDING = List.of(
            "{shardCollection: 'w.c', key: {k: 1}",
            "{moveRange: 'w.c', min: {k: 5}, max: {k: MaxKey}, toShard: 'shard1'",
            "{movePrimary: 'w', to: 'shard1'");

    @TempDir
    Path directory;

    /** Returns the code of the command's {@code writeConcernError}, or 0. */
    private static int concernError(MongoClient client, String command) {
        String database = command.matches(".*('w[.']|Oplog|Feature).*") ? "admin" : "w";
        try {
            return client.getDatabase(database)
                    .runCommand(Document.parse(command))
                    .getEmbedded(List.of("writeConcernError", "code"), 0);
        } catch (MongoWriteConcernException e) {
            return e.getCode();
        }
    }

    private static void check(MongoClient client, List<String> commands, String concern, int code) {
        assertThat(commands)
                .allSatisfy(command -> assertThat(concernError(client, command + ", writeConcern: " + concern + "}"))
                        .isEqualTo(code));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnsatisfiableConcernIsReported(boolean sharded) {
        try (InspectedDeployment deployment = new InspectedDeployment(directory, sharded)) {
            MongoClient client = deployment.client();
            deployment.createDatabase("w");
            if (sharded) {
                check(client, SHARDING, "{w: 2}", 100);
            }
            check(client, ANYWHERE, "{w: 2}", 100);
            deployment.run("admin", "{setDefaultRWConcern: 1, defaultWriteConcern: {w: 2}}");
            assertThat(concernError(client, "{create: 'c'}")).isEqualTo(100);
            for (String withoutW : List.of("{}", "{j: true}", "{wtimeout: 50}")) {
                check(client, List.of("{insert: 'c', documents: [{}]", "{collMod: 'c'"), withoutW, 100);
            }
            assertThat(concernError(client, "{aggregate: 'c', pipeline: [{$out: 'out'}], cursor: {}}"))
                    .isEqualTo(100);
            assertThat(concernError(client, "{aggregate: 'c', pipeline: [{$out: 'out'}], explain: true}"))
                    .isZero();
            check(client, List.of("{aggregate: 'c', pipeline: [], cursor: {}"), "{w: 2}", 0);
        }
    }

    @Test
    @Tag("long")
    void aWriteToBothOfTwoMembersIsVisibleOnTheSecondary() {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                MongoClient client = cluster.client()) {
            cluster.shard("shard0", 2);
            var collection = client.getDatabase("w")
                    .getCollection("c")
                    .withWriteConcern(WriteConcern.W2)
                    .withReadPreference(ReadPreference.secondary());
            for (int count = 1; count <= 300; count++) {
                collection.insertOne(new Document());
                assertThat(collection.countDocuments()).isEqualTo(count);
            }
        }
    }

    @Test
    @Tag("long")
    void aRepeatedWriteWaitsForTheShardsOfItsFirstAttempt() {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                MongoClient client = cluster.client()) {
            cluster.shard("shard0", 3);
            cluster.shard("shard1", 1);
            new Admin(client).run("{enableSharding: 'w', primaryShard: 'shard0'}");
            check(client, SHARDING.subList(0, 2), "{w: 1}", 0);
            check(client, List.of("{insert: 'c', documents: [{k: 1}, {k: 2}, {k: 9, x: 1}]"), "{w: 2}", 100);
            check(client, List.of("{insert: 'c', documents: [{k: 3}]"), "{w: 2}", 0);
            // Consecutive commands reuse the driver's implicit session.
            for (String write : List.of(
                    "{update: 'c', updates: [{q: {k: 1}, u: {$set: {k: 6}}}], txnNumber: NumberLong(1)",
                    "{findAndModify: 'c', query: {k: 2}, update: {$set: {k: 7}}, txnNumber: NumberLong(2)",
                    "{delete: 'c', deletes: [{q: {x: 1}, limit: 1}, {q: {k: 3}, limit: 1}]")) {
                check(client, List.of(write, write), "{w: 2}", 100);
            }
            check(client, List.of("{drop: 'c'", "{drop: 'c'"), "{w: 2}", 100);
            check(client, List.of("{drop: 'never'"), "{w: 2}", 0);
            check(client, SHARDING.subList(0, 2), "{w: 1}", 0);
            check(client, List.of("{dropDatabase: 1", "{dropDatabase: 1"), "{w: 2}", 100);
        }
    }

    @Test
    @Tag("long")
    void joiningAnUnfinishedDropWaitsForTheFormerOwners() {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                MongoClient client = cluster.client()) {
            cluster.shard("shard0", 2);
            cluster.shard("shard1", 1);
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'w', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'w.c', key: {_id: 'hashed'}}");
            try (MongoClient shard =
                            ClusterByHand.direct(cluster.members("shard1").getFirst());
                    MongoClient config = ClusterByHand.direct(cluster.configServer())) {
                new Admin(shard).run("{fsync: 1, lock: true}");
                Awaiting.await(() -> InspectedDeployment.code(client, "w", "{dropDatabase: 1, maxTimeMS: 500}") != 0
                        && admin.config("collections").countDocuments(new Document("_id", "w.c")) == 0);
                Awaiting.await(() -> !hasDropRequest(config));
                var retry = CompletableFuture.supplyAsync(
                        () -> concernError(client, "{dropDatabase: 1, writeConcern: {w: 2}}"),
                        Thread::startVirtualThread);
                Awaiting.await(() -> hasDropRequest(config));
                new Admin(shard).run("{fsyncUnlock: 1}");
                assertThat(retry.join()).isEqualTo(100);
            }
        }
    }

    private static boolean hasDropRequest(MongoClient config) {
        return !new Admin(config)
                .run("{currentOp: 1, 'command._configsvrDropDatabase': 'w'}")
                .getList("inprog", Document.class)
                .isEmpty();
    }

    @Test
    @Tag("long")
    void aRouterWaitsForTheShardsOfAGlobalIndex() {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                MongoClient client = cluster.client()) {
            cluster.shard("shard0", 2);
            cluster.shard("shard1", 1);
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'w', primaryShard: 'shard0'}");
            admin.run("{addShardToZone: 'shard1', zone: 'z'}");
            check(client, SHARDING.subList(0, 1), "{w: 2}", 0);
            check(
                    client,
                    List.of(
                            "{createIndexes: 'c', indexes: [{key: {x: 1}, name: 'x', global: {zone: 'z'}}]",
                            "{aggregate: 1, pipeline: [{$documents: [{k: 1, x: 1}]}, {$merge: 'c'}], cursor: {}",
                            "{dropIndexes: 'c', index: 'x'",
                            "{createIndexes: 'c', indexes: [{key: {x: 1}, name: 'x', global: {zone: 'z'}}]",
                            "{drop: 'c'",
                            "{drop: 'c'"),
                    "{w: 2}",
                    100);
        }
    }

    @Test
    @Tag("long")
    void aRouterWaitsForTheSecondariesOfTheShardsThatItWrote() {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                MongoClient client = cluster.client()) {
            cluster.shard("shard0", 3);
            cluster.shard("shard1", 3);
            Admin admin = new Admin(client);
            List<String> commands =
                    Stream.concat(SHARDING.stream(), ANYWHERE.stream()).toList();
            admin.run("{enableSharding: 'w', primaryShard: 'shard0'}");
            check(client, commands, "{w: 3, wtimeout: 60000}", 0);
            cluster.stopSecondary("shard1");
            admin.run("{enableSharding: 'w', primaryShard: 'shard0'}");
            check(
                    client,
                    List.of("{create: 'c'", "{aggregate: 'c', pipeline: [{$out: 'out'}], cursor: {}"),
                    "{w: 3, wtimeout: 60000}",
                    0);
            check(client, List.of("{dropDatabase: 1"), "{w: 3, wtimeout: 60000}", 0);
            admin.run("{enableSharding: 'w', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'w.c', key: {_id: 'hashed'}}");
            check(client, List.of("{dropDatabase: 1"), "{w: 3, wtimeout: 50}", 64);
            admin.run("{enableSharding: 'w', primaryShard: 'shard0'}");
            cluster.stopSecondary("shard0");
            // The last command, setFeatureCompatibilityVersion, needs all members.
            check(client, commands.subList(0, commands.size() - 1), "{w: 3, wtimeout: 50}", 64);
        }
    }
}
