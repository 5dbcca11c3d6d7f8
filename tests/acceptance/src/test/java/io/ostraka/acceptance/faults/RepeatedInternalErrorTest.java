package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.command.transaction.GlobalIndexRequests.ScanRequest;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.sharding.protocol.IndexRequests.BuildIndexesRequest;
import io.ostraka.sharding.protocol.MigrationRequests.MovePageRequest;
import io.ostraka.sharding.protocol.MigrationRequests.ReceiveRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard returns InternalError for every read of a damaged file. */
@NullMarked
class RepeatedInternalErrorTest {
    @Test
    @Tag("long")
    void balancerTriesOtherCollectionsAfterAFailure(@TempDir Path directory) {
        Duration pause = Duration.ofMillis(100);
        Duration never = Duration.ofHours(1);
        try (ClusterByHand cluster =
                new ClusterByHand(directory, 1, new Balancer.Limits(pause, pause, never, never, never))) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient donor =
                            ClusterByHand.direct(cluster.members("a").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                List<String> namespaces = List.of("d.x", "d.y", "d.z");
                namespaces.forEach(name -> admin.run("{shardCollection: '" + name + "', key: {_id: 1}}"));
                fail(donor, MovePageRequest.NAME);
                admin.run("{removeShard: 'a'}");
                admin.run("{balancerStart: 1}");
                Awaiting.await(() -> admin.config("changelog")
                        .distinct("ns", new Document("what", "moveChunk.error"), String.class)
                        .into(new HashSet<>())
                        .containsAll(namespaces));
            }
        }
    }

    private static void fail(MongoClient shard, String command) {
        new Admin(shard).run("""
                {configureFailPoint: 'failCommand', mode: 'alwaysOn',
                 data: {errorCode: 1, failInternalCommands: true, failCommands: ['@']}}""".replace("@", command));
    }

    @ParameterizedTest
    @ValueSource(strings = {BuildIndexesRequest.NAME, ScanRequest.NAME})
    @Tag("long")
    void globalIndexBuildRollsBack(String failing, @TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            try (MongoClient client = cluster.client();
                    MongoClient shard =
                            ClusterByHand.direct(cluster.members("a").getFirst())) {
                MongoDatabase database = client.getDatabase("d");
                database.getCollection("c").insertOne(new Document("_id", 1));
                new Admin(client).run("{shardCollection: 'd.c', key: {_id: 1}}");
                fail(shard, failing);

                Document build = Document.parse(
                        "{createIndexes: 'c', indexes: [{key: {k: 1}, name: 'k', global: true}], maxTimeMS: 20000}");
                assertThatThrownBy(() -> database.runCommand(build)).hasMessageContaining("failed repeatedly");
                assertThat(database.getCollection("c").listIndexes()).hasSize(1);

                new Admin(shard).run("{configureFailPoint: 'failCommand', mode: 'off'}");
                database.runCommand(build);
            }
        }
    }

    @Test
    @Tag("long")
    void indexBuildAndMigrationRollBack(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient donor =
                            ClusterByHand.direct(cluster.members("a").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                MongoDatabase database = client.getDatabase("d");
                database.getCollection("c").insertOne(new Document("_id", 1));
                admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
                new Admin(donor).run("""
                        {configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {errorCode: 1, failInternalCommands: true,
                         failCommands: ['_shardsvrCreateIndexes', '@']}}""".replace("@", MovePageRequest.NAME));

                Document build =
                        Document.parse("{createIndexes: 'c', indexes: [{key: {k: 1}, name: 'k'}], maxTimeMS: 20000}");
                assertThatThrownBy(() -> database.runCommand(build)).hasMessageContaining("InternalError");
                assertThatThrownBy(() -> admin.run("{moveChunk: 'd.c', find: {_id: 1}, to: 'b', maxTimeMS: 20000}"))
                        .hasMessageContaining("failed repeatedly");

                try (MongoClient recipient =
                        ClusterByHand.direct(cluster.members("b").getFirst())) {
                    fail(recipient, ReceiveRequest.NAME);
                }
                assertThatThrownBy(() -> admin.run("{moveChunk: 'd.c', find: {_id: 1}, to: 'b', maxTimeMS: 20000}"))
                        .hasMessageContaining("was aborted");

                assertThat(database.getCollection("c").listIndexes()).hasSize(1);
                assertThat(database.getCollection("c").find()).hasSize(1);
                database.runCommand(Document.parse("{drop: 'c', maxTimeMS: 20000}"));
            }
        }
    }
}
