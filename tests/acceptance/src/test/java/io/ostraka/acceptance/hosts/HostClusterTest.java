package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.backup.ToolRun;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.command.admin.HostProbes;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Directories;
import io.ostraka.server.host.Host;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs real hosts in one JVM. {@code HostPlannerTest} covers the choices of the planner. */
@Timeout(600)
class HostClusterTest {
    @TempDir
    Path directory;

    private static MongoCollection<Document> things(MongoClient client) {
        return client.getDatabase("d").getCollection("things");
    }

    private static List<Path> list(Path folder) {
        try {
            return Directories.list(folder, ".*");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aClusterGrowsFromOneHostAndRebuildsALostOne() {
        try (HostGroup hosts = new HostGroup(directory, 4);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            Admin admin = new Admin(client);
            Host first = hosts.start(0, 1);
            hosts.init(0);
            things(client).insertOne(new Document("_id", 1));
            assertThat(first.probes().whyNotRestartable()).get().matches(HostProbes.Obstacle::lasting);
            Awaiting.await(() -> first.probes().whyNotCaughtUp().isEmpty());
            admin.run("{setClusterParameter: {hostReplacement: {afterSeconds: 5}}}");

            hosts.start(1, 0);
            hosts.start(2, 0);
            assertThatThrownBy(() -> hosts.init(2)).hasMessageContaining("already belongs to");
            assertThat(HostGroup.awaitSettled(admin, 3, 3)).containsEntry("survivesHostLoss", true);
            Awaiting.await(() -> first.probes().whyNotRestartable().isEmpty());

            hosts.stop(2);
            assertThat(first.probes().whyNotRestartable()).get().matches(obstacle -> !obstacle.lasting());
            Host replacement = hosts.start(3, 1);
            Awaiting.await(() -> replacement.memberOf("shard0").isPresent()
                    && replacement.memberOf("config").isPresent());
            things(client).insertOne(new Document("_id", 2));
            assertThat(admin.run(new Document("removeHost", hosts.address(2)))).containsEntry("state", "started");
            Awaiting.await(() -> admin.run(new Document("removeHost", hosts.address(2)))
                    .get("state")
                    .equals("completed"));
            assertThat(admin.refusal("{removeHost: 'elsewhere'}")).isEqualTo(ErrorCode.NODE_NOT_FOUND.number());

            hosts.start(2, 0);
            Awaiting.await(() -> list(hosts.directory(2).resolve("members")).isEmpty()
                    && list(hosts.directory(2).resolve("kept")).stream()
                            .allMatch(set -> list(set).isEmpty()));
            try (MongoClient member = MongoClients.create(HostGroup.direct(
                    replacement.memberOf("shard0").orElseThrow().address()))) {
                assertThat(new Admin(member).run("{replSetGetStatus: 1}").getList("members", Document.class))
                        .hasSize(3);
            }
            assertThat(things(client).countDocuments()).isEqualTo(2);
            assertThat(admin.run("{clusterOverview: 1}").getList("hosts", Document.class))
                    .hasSize(3);

            assertThat(admin.run(new Document("removeHost", hosts.address(2)).append("cancel", true)))
                    .containsEntry("state", "cancelled");
            admin.run(new Document("removeHost", hosts.address(1)));
            Awaiting.await(() -> hosts.get(2).memberOf("shard0").isPresent()
                    && hosts.get(2).memberOf("config").isPresent()
                    && hosts.get(2).probes().whyNotCaughtUp().isEmpty());
            assertThat(things(client).countDocuments()).isEqualTo(2);
        }
    }

    @Test
    void aHostRejectsWhatDoesNotBelongToIt() {
        try (HostGroup hosts = new HostGroup(directory, 2)) {
            assertThatThrownBy(() -> hosts.start(0, 0, "ttlMonitorEnable=false"))
                    .hasMessageContaining("ttlMonitorEnable is unknown");
            Host host = hosts.start(0, 0, "keySampling=false", "localPingThresholdMs=5");
            assertThat(host.monitored().getFirst().health().whyNotReady())
                    .get()
                    .asString()
                    .contains("has not");
            assertThat(host.probes().whyNotCaughtUp()).isPresent();
            hosts.init(0);
            assertThatThrownBy(() -> hosts.init(0)).hasMessageContaining("already belongs to a cluster");
            assertThatThrownBy(() -> Host.start(hosts.settings(0, hosts.directory(0), 0)))
                    .hasMessageContaining("in use");
            hosts.stop(0);
            assertThatThrownBy(() -> Host.start(hosts.settings(1, hosts.directory(0), 0)))
                    .hasMessageContaining("belongs to the host " + hosts.address(0));
            assertThatThrownBy(() ->
                            Host.start(hosts.settings(1, hosts.directory(0).resolve("members/config"), 0)))
                    .hasMessageContaining("data of a mongod");
        }
    }

    @Test
    @Tag("long")
    void aHostDoesNotServeAnotherClusterAtTheAddressOfItsOwn() throws IOException {
        try (HostGroup hosts = new HostGroup(directory, 2)) {
            hosts.start(0, 1);
            hosts.start(1, 0);
            hosts.init(0);
            hosts.stop(0, 1);
            Directories.delete(hosts.directory(0));
            hosts.start(0, 1);
            hosts.init(0);
            Host stranger = hosts.start(1, 0);
            try (MongoClient client = MongoClients.create(hosts.uri(1))) {
                assertThatThrownBy(() -> things(client).insertOne(new Document()))
                        .isInstanceOf(MongoException.class);
            }
            Awaiting.await(() -> stranger.monitored().getFirst().health().problems().stream()
                    .anyMatch(problem ->
                            problem.blocksReadiness() && problem.code().equals("otherCluster")));
        }
    }

    @Test
    @Tag("long")
    void aRestoreRunsBesideItsOriginalAndGrowsAgain() {
        Path archive = directory.resolve("archive");
        try (HostGroup original = new HostGroup(directory.resolve("original"), 3);
                HostGroup restored = new HostGroup(directory.resolve("restored"), 3);
                MongoClient source = MongoClients.create(original.uri(0));
                MongoClient copy = MongoClients.create(restored.uri(2))) {
            IntStream.range(0, 3).forEach(host -> original.start(host, 1));
            original.init(0);
            new Admin(source).run("{shardCollection: 'd.things', key: {_id: 'hashed'}}");
            things(source)
                    .insertMany(IntStream.range(0, 100)
                            .mapToObj(id -> new Document("_id", id))
                            .toList());
            ToolRun.succeeds("backup", "--uri", original.uri(0), "--to", archive);
            assertThat(ToolRun.succeeds(
                            "restore",
                            "--from",
                            archive,
                            "--to",
                            directory.resolve("restored"),
                            "--start-on",
                            restored.address(0) + "," + restored.address(1)))
                    .contains("ostraka start --data " + restored.directory(1));

            IntStream.range(0, 3).forEach(host -> restored.start(host, 1));
            Document listed = HostGroup.awaitSettled(new Admin(copy), 3, 3);
            assertThat(listed.toJson()).doesNotContain(original.address(0));
            Awaiting.await(() -> HostGroup.awaitSettled(new Admin(copy), 3, 3)
                            .getList("replicaSets", Document.class)
                            .size()
                    == 4);
            things(copy).insertOne(new Document("_id", "copy"));
            assertThat(things(copy).countDocuments()).isEqualTo(101);
            assertThat(things(source).countDocuments()).isEqualTo(100);
            assertThat(HostGroup.awaitSettled(new Admin(source), 3, 3).getList("problems", Document.class))
                    .isEmpty();
        }
    }

    @Test
    @Tag("long")
    void theRunbookForALostMajorityWorksAndTheOldDataIsKept() {
        try (HostGroup hosts = new HostGroup(directory, 3);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            Admin admin = new Admin(client);
            IntStream.range(0, 3).forEach(host -> hosts.start(host, host == 0 ? 1 : 0));
            hosts.init(0);
            things(client).insertOne(new Document("_id", 1));
            List<MongoClient> survivors = Stream.of("shard0", "config")
                    .map(set -> MongoClients.create(HostGroup.direct(
                            hosts.get(0).memberOf(set).orElseThrow().address())))
                    .toList();
            Awaiting.await(() -> hosts.get(0)
                    .memberOf("shard0")
                    .orElseThrow()
                    .monitored()
                    .inspect(new Document("usersInfo", 1))
                    .toJson()
                    .contains("root"));
            hosts.stop(1, 2);

            for (MongoClient survivor : survivors) {
                try (survivor) {
                    Document status = new Admin(survivor).run("{hello: 1}");
                    Document config =
                            new Admin(survivor).run("{replSetGetConfig: 1}").get("config", Document.class);
                    config.put(
                            "members",
                            config.getList("members", Document.class).stream()
                                    .filter(member -> member.get("host").equals(status.get("me")))
                                    .toList());
                    new Admin(survivor).run(new Document("replSetReconfig", config).append("force", true));
                }
            }
            HostGroup.awaitSettled(admin, 1, 1);
            things(client).insertOne(new Document("_id", 2));

            hosts.start(1, 0);
            hosts.start(2, 0);
            HostGroup.awaitSettled(admin, 3, 3);
            Awaiting.await(() -> admin.run("{listHosts: 1}").getList("problems", Document.class).stream()
                            .filter(problem -> problem.get("code").equals("keptData"))
                            .count()
                    == 4);
            assertThat(list(hosts.directory(1).resolve("kept/shard0"))).hasSize(1);
            assertThat(things(client).countDocuments()).isEqualTo(2);
        }
    }
}
