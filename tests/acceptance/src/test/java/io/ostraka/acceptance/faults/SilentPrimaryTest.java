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
