package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.WriteConcern;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What container entry points and provisioning tools expect of a member. */
@Timeout(180)
class AutomationTest {
    @TempDir
    Path root;

    @Test
    @Tag("long")
    void aStrictStandaloneServerWaitsForInitiate() throws IOException {
        try (Mongod server = new Mongod(root, "--setParameter", "strictStandalone=true").start()) {
            Admin admin = new Admin(server.client());
            data(server.client()).insertOne(new Document());
            assertThat(admin.run("{hello: 1}")).doesNotContainKeys("setName", "hosts");
            assertThatThrownBy(() -> admin.run("{replSetGetStatus: 1}")).hasMessageContaining("NoReplicationEnabled");
            for (String name : List.of(
                    "syncdelay",
                    "maxIndexBuildMemoryUsageMegabytes",
                    "rangeDeleterBatchDelayMS",
                    "orphanCleanupDelaySecs")) {
                admin.run("{setParameter: 1, " + name + ": 77}");
                assertThat(admin.run("{getParameter: 1, " + name + ": 1}")).containsEntry(name, 77L);
            }
            Awaiting.await(() -> Files.exists(root.resolve("storage.bson")));
        }
        try (Mongod server = new Mongod(root, "--setParameter", "strictStandalone=true", "--replSet", "rs").start()) {
            assertThatThrownBy(() -> new Admin(server.client()).run("{replSetGetStatus: 1}"))
                    .hasMessageContainingAll(
                            "NotYetInitialized", "\"errmsg\": \"no replset config has been received\"");
            ReplicaSets.initiate(server.client(), server.address());
            assertThat(data(server.client()).countDocuments()).isOne();
        }
    }

    @Test
    @Tag("long")
    void aMemberStepsUpAndIsReadOnlyWithoutItsReplicaSet() throws IOException {
        try (LocalMembers members = new LocalMembers()) {
            Node first = members.start(root.resolve("a"));
            Node second = members.start(root.resolve("b"));
            Document reply = first.admin()
                    .run("{replSetInitiate: {_id: 'rs', settings: {heartbeatTimeoutSecs: 3}, members: [{_id: 0, host: '"
                            + first.address() + "'}, {_id: 1, host: '" + second.address() + "'}]}}");
            assertThat(reply.getList("warnings", String.class))
                    .singleElement()
                    .asString()
                    .contains("heartbeatTimeoutSecs");
            data(first.client()).withWriteConcern(WriteConcern.W2).insertOne(new Document());
            second.admin().run("{replSetStepUp: 1}");
            data(second.client()).insertOne(new Document());
            assertThat(second.admin()
                            .run("{serverStatus: 1}")
                            .getEmbedded(List.of("raft", "nanos", "log_worker_syncTime"), Double.class))
                    .isPositive();
        }
        try (Mongod alone = new Mongod(root.resolve("b")).start()) {
            assertThat(new Admin(alone.client()).run("{hello: 1}")).doesNotContainKey("setName");
            assertThat(data(alone.client()).countDocuments()).isEqualTo(2);
            assertThatThrownBy(() -> data(alone.client()).insertOne(new Document()))
                    .hasMessageContaining("read-only");
        }
    }

    @Test
    @Tag("long")
    void theMetricsOfRatisAreExported() throws Exception {
        int port = ChildProcess.freePorts(1);
        try (LocalMembers members = new LocalMembers();
                Mongod server = new Mongod(root.resolve("a"), "--replSet", "rs", "--http-port", Integer.toString(port))
                        .start()) {
            ReplicaSets.initiate(
                    server.client(),
                    server.address(),
                    members.start(root.resolve("b")).address());
            // The process registers itself after it has opened the HTTP port.
            Awaiting.await(() -> Files.exists(root.resolve("a/ostraka.pid")));
            try (var page =
                    URI.create("http://127.0.0.1:" + port + "/metrics").toURL().openStream()) {
                assertThat(new String(page.readAllBytes(), StandardCharsets.UTF_8))
                        .contains(
                                "ostraka_raft_election_timeout_seconds{",
                                "ostraka_raft_disk_wait_seconds{directory=",
                                "ostraka_raft_events_total{",
                                "ostraka_raft_state{",
                                "ostraka_raft_seconds_total{metric=\"log_worker_syncTime\"");
            }
        }
    }
}
