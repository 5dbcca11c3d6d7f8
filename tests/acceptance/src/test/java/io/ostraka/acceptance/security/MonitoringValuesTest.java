package io.ostraka.acceptance.security;

import static io.ostraka.acceptance.security.AccessCluster.code;
import static io.ostraka.acceptance.security.AccessCluster.createUser;
import static io.ostraka.acceptance.security.AccessCluster.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Awaiting;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users who watch or manage a cluster do not see the values of a collection that they cannot read. */
class MonitoringValuesTest {
    private static final String SECRET = "reset-token";
    private static final List<String> LISTINGS = List.of(
            "{currentOp: 1, ns: 'd.users', $db: 'admin'}",
            "{aggregate: 1, pipeline: [{$currentOp: {allUsers: true}}, {$match: {ns: 'd.users'}}], cursor: {}, $db: 'admin'}",
            "{clusterOperations: 1, $db: 'admin'}");

    @Test
    void onlyUsersWhoMayReadACollectionSeeItsValues(@TempDir Path directory) {
        try (AccessCluster cluster = new AccessCluster(directory)) {
            for (String host : List.of(cluster.member, cluster.router)) {
                MongoClient root = cluster.client(host, "root");
                createUser(root, "monitor", "['clusterMonitor']");
                createUser(root, "manager", "['clusterManager']");
                createUser(root, "reader", "['clusterMonitor', {role: 'read', db: 'd'}]");
                createUser(root, "writer", "[{role: 'readWrite', db: 'd'}]");
                run(root, "{insert: 'users', documents: [{_id: 1}]}");
                checkRunningUpdate(
                        root,
                        cluster.client(host, "writer"),
                        cluster.client(host, "monitor"),
                        cluster.client(host, "reader"));
            }
            MongoClient root = cluster.client(cluster.member, "root");
            run(root, "{profile: 2}");
            try (ClientSession session = root.startSession()) {
                Document save =
                        Document.parse("{findAndModify: 'users', update: {$set: {next: '" + SECRET + "'}}, new: true}");
                root.getDatabase("d").runCommand(session, save.append("txnNumber", 1_000L));
            }

            String profile = "{find: 'system.profile'}";
            MongoClient monitor = cluster.client(cluster.member, "monitor");
            assertThat(run(monitor, profile).toString()).contains("millis").doesNotContain(SECRET);
            assertThat(code(monitor, "{find: 'system.profile', filter: {'command.update.$set.token': 'x'}}"))
                    .isEqualTo(13);
            assertThat(run(cluster.client(cluster.member, "reader"), profile).toString())
                    .contains(SECRET);

            checkStoredValues(cluster, root);

            String sessions = "{find: 'transactions', $db: 'config'}";
            assertThat(run(cluster.client(cluster.member, "manager"), sessions).toString())
                    .contains("txnNum")
                    .doesNotContain(SECRET);
        }
    }

    private static void checkRunningUpdate(
            MongoClient root, MongoClient writer, MongoClient monitor, MongoClient reader) {
        CompletableFuture<Integer> update;
        try (ClientSession holder = root.startSession()) {
            holder.startTransaction();
            root.getDatabase("d")
                    .getCollection("users")
                    .updateOne(holder, new Document("_id", 1), Document.parse("{$set: {held: true}}"));
            update = CompletableFuture.supplyAsync(
                    () -> code(
                            writer,
                            "{update: 'users', updates: [{q: {_id: 1}, u: {$set: {token: '" + SECRET + "'}}}]}"),
                    Thread::startVirtualThread);
            boolean router = "isdbgrid".equals(run(monitor, "{hello: 1}").get("msg"));
            for (String listing : router ? LISTINGS : LISTINGS.subList(0, 2)) {
                Awaiting.await(() -> run(reader, listing).toString().contains(SECRET));
                assertThat(run(monitor, listing).toString())
                        .contains("token", "###")
                        .doesNotContain(SECRET);
            }
            holder.abortTransaction();
        }
        assertThat(update.join()).isZero();
    }

    private static void checkStoredValues(AccessCluster cluster, MongoClient root) {
        createUser(root, "indexer", "['clusterManager', {role: 'dbAdmin', db: 'd'}]");
        MongoClient indexer = cluster.client(cluster.member, "indexer");
        String document = "{a: 1, b: '" + SECRET + "'}";
        run(root, "{insert: 'twins', documents: [" + document + ", " + document + "]}");
        run(root, "{createIndexes: 'twins', indexes: [{key: {a: 1}, name: 'a'}, {key: {b: 1}, name: 'b'}]}");
        run(root, "{find: 'twins', filter: " + document + "}");

        for (String command : List.of(
                "{aggregate: 'twins', pipeline: [{$planCacheStats: {}}], cursor: {}}",
                "{analyzeShardKey: 'd.twins', key: {b: 1}, readWriteDistribution: false, $db: 'admin'}")) {
            assertThat(run(root, command).toString()).contains(SECRET);
            assertThat(run(indexer, command).toString()).contains("###").doesNotContain(SECRET);
        }
        assertThatThrownBy(() ->
                        run(indexer, "{createIndexes: 'twins', indexes: [{key: {b: -1}, name: 'u', unique: true}]}"))
                .hasMessageContaining("E11000")
                .hasMessageNotContaining(SECRET);
        run(indexer, "{collMod: 'twins', index: {name: 'b', prepareUnique: true}}");
        assertThatThrownBy(() -> run(indexer, "{collMod: 'twins', index: {name: 'b', unique: true}}"))
                .hasMessageContaining("CannotConvertIndexToUnique")
                .hasMessageNotContaining("violations");

        String settings = ", settings: {reject: true}, $db: 'admin'}";
        String hash = run(root, "{setQuerySettings: {find: 'twins', filter: " + document + ", $db: 'd'}" + settings)
                .getString("queryShapeHash");
        assertThat(run(indexer, "{setQuerySettings: '" + hash + "'" + settings).toString())
                .contains("###")
                .doesNotContain(SECRET);
    }
}
