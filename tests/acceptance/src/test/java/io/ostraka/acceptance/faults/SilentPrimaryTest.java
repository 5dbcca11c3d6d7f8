package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.reference.Server;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A former primary that keeps its connections open and does not reply, like a host that has lost power. */
@Tag("long")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SilentPrimaryTest {
    @Test
    void timeBeforeAnInterruptionDoesNotCountAsTimeWithoutAPrimary(@TempDir Path directory) throws IOException {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("shard0", 1);
            try (Server router = new Server("mongodb://" + cluster.router(), "d");
                    Server primary =
                            new Server("mongodb://" + cluster.members("shard0").getFirst(), "admin")) {
                router.run("{insert: 'c', documents: [{_id: 1}]}");
                assertThat(
                                primary.run(
                                        "{configureFailPoint: 'failCommand', mode: {times: 2}, data: {failCommands: ['distinct'], failInternalCommands: true, blockConnection: true, blockTimeMS: 8000, errorCode: 11602}}"))
                        .doesNotContainKey("errmsg");
                assertThat(router.run("{distinct: 'c', key: '_id'}")).containsKey("values");
            }
        }
    }

    @Test
    void configServersLearnOfAReconfigurationWhileTheFirstMemberIsSilent(@TempDir Path directory) throws IOException {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                MongoClient router = cluster.client()) {
            cluster.shard("shard0", 3);
            List<String> hosts = cluster.members("shard0");
            try (MongoClient second = ClusterByHand.direct(hosts.get(1));
                    Server first = new Server("mongodb://" + hosts.getFirst(), "admin")) {
                first.run("{appendOplogNote: 1, data: {}, writeConcern: {w: 3}}");
                Admin primary = new Admin(second);
                primary.run("{replSetStepUp: 1}");
                Awaiting.await(() -> primary.run("{hello: 1}").getBoolean("isWritablePrimary"));
                assertThat(
                                first.run(
                                        "{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['hello'], failInternalCommands: true, blockConnection: true, blockTimeMS: 600000}}"))
                        .doesNotContainKey("errmsg");
                Document config = primary.run("{replSetGetConfig: 1}").get("config", Document.class);
                config.getList("members", Document.class).removeLast();
                primary.run(
                        new Document("replSetReconfig", config.append("version", config.getInteger("version") + 1)));
                Awaiting.await(
                        () -> !new Admin(router).run("{listShards: 1}").toJson().contains(hosts.getLast()));
            }
        }
    }

    @Test
    void readsWithShortDeadlinesReachTheOtherMembers(@TempDir Path directory) throws IOException {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("shard0", 3);
            try (MongoClient shard = MongoClients.create("mongodb://" + String.join(",", cluster.members("shard0")));
                    Server router = new Server("mongodb://" + cluster.router(), "d");
                    Server primary = new Server(
                            "mongodb://" + new Admin(shard).run("{hello: 1}").getString("primary"), "admin")) {
                router.run("{insert: 'c', documents: [{_id: 1}], writeConcern: {w: 3}}");
                assertThat(primary.run("{replSetStepDown: 120}")).doesNotContainKey("errmsg");
                assertThat(
                                primary.run(
                                        "{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['find', 'hello'], failInternalCommands: true, blockConnection: true, blockTimeMS: 600000}}"))
                        .doesNotContainKey("errmsg");
                for (String mode : List.of("primary", "secondary")) {
                    Awaiting.await(
                            () -> router.run("{find: 'c', maxTimeMS: 500, $readPreference: {mode: '" + mode + "'}}")
                                    .containsKey("cursor"));
                }
            }
        }
    }
}
