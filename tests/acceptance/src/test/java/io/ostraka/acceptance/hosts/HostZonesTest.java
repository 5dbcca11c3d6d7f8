package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.backup.ToolRun;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.MarkedFiles;
import io.ostraka.sharding.hosts.HostProfile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The cluster accounts for every shard and every copy of a zone's data on its hosts. */
@Timeout(300)
class HostZonesTest {
    private static final String MARKER = "a value that must stay in its zone";
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    private static List<String> problems(Admin admin) {
        return admin.run("{listHosts: 1}").getList("problems", Document.class).stream()
                .map(problem -> problem.getString("code"))
                .toList();
    }

    private static List<String> violations(Admin admin) {
        return admin.run("{zoneViolations: 1}").getList("violations", Document.class).stream()
                .filter(each -> each.containsKey("host"))
                .map(each -> each.get("kind") + " " + each.get("shard") + " " + each.get("host"))
                .toList();
    }

    @Test
    void aZoneStaysBoundWhenItsHostClearsIt() {
        try (HostGroup hosts = new HostGroup(directory, 3);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            Admin admin = new Admin(client);
            hosts.start(0, 0);
            hosts.start(1, 0);
            hosts.start(2, new HostProfile(null, List.of("eu"), 1));
            hosts.init(0);
            client.getDatabase("d").getCollection("users").insertOne(new Document("name", MARKER));
            assertThatThrownBy(() -> admin.run("{unbindZone: 'eu'}")).hasMessageContaining(hosts.address(2));
            assertThatThrownBy(() -> admin.run("{unbindZone: 'us'}")).hasMessageContaining("not bound");

            hosts.stop(2);
            hosts.start(2, new HostProfile(null, List.of(), 1));

            // The planner would start to grow the shard in the first round that sees its primary.
            Awaiting.await(
                    PATIENCE,
                    () -> problems(admin)
                            .containsAll(List.of("zoneWithoutHosts", "memberOutsideZone", "tooFewCopies")));
            assertThat(violations(admin)).containsExactly("member shard0 " + hosts.address(2));
            assertThat(MarkedFiles.with(directory, MARKER)).allMatch(file -> file.startsWith(hosts.directory(2)));

            admin.run("{unbindZone: 'eu'}");
            Document listed = HostGroup.awaitSettled(admin, 3, 3);
            assertThat(listed).containsEntry("boundZones", List.of());
            assertThat(violations(admin)).isEmpty();
        }
    }

    @Test
    @Tag("long")
    void theCopyThatAMoveIntoAZoneLeavesIsReported() {
        try (HostGroup hosts = new HostGroup(directory, 3);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            Admin admin = new Admin(client);
            hosts.start(0, 1);
            hosts.start(1, new HostProfile(null, List.of("eu"), 0));
            hosts.start(2, 0);
            hosts.init(0);
            HostGroup.awaitSettled(admin, 3, 3);

            admin.run("{addShardToZone: 'shard0', zone: 'eu'}");
            assertThat(violations(admin))
                    .containsExactlyInAnyOrder(
                            "member shard0 " + hosts.address(0), "member shard0 " + hosts.address(2));
        }
        try (HostGroup hosts = new HostGroup(directory.resolve("small"), 2);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            Admin admin = new Admin(client);
            hosts.start(0, 1);
            hosts.start(1, new HostProfile(null, List.of("eu"), 0));
            hosts.init(0);
            client.getDatabase("d").getCollection("users").insertOne(new Document("name", MARKER));

            admin.run("{addShardToZone: 'shard0', zone: 'eu'}");

            Awaiting.await(PATIENCE, () -> violations(admin).equals(List.of("keptData shard0 " + hosts.address(0))));
            Awaiting.await(PATIENCE, () -> problems(admin).contains("keptData"));
        }
    }

    @Test
    @Tag("long")
    void aRestoredClusterKeepsItsBoundZonesAndTheHostOfAnUnstartedShard() throws IOException {
        Path archive = directory.resolve("archive");
        try (HostGroup original = new HostGroup(directory.resolve("original"), 3)) {
            original.start(0, 2);
            original.start(1, 0);
            original.start(2, new HostProfile(null, List.of("eu"), 0));
            original.init(0);
            ToolRun.succeeds("backup", "--uri", original.uri(0), "--to", archive);
        }
        Path target = directory.resolve("restored");
        try (HostGroup hosts = new HostGroup(target, 3);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            String addresses = hosts.address(0) + "," + hosts.address(1);
            ToolRun.succeeds(
                    "restore",
                    "--from",
                    archive,
                    "--to",
                    target,
                    "--start-on",
                    addresses,
                    "--zones=" + hosts.address(0) + "=",
                    "--zones=" + hosts.address(1) + "=");
            Admin admin = new Admin(client);
            Path elsewhere = Files.move(hosts.directory(1), directory.resolve("elsewhere"));
            var first = hosts.start(0, 1);
            Awaiting.await(
                    PATIENCE,
                    () -> first.monitored().getFirst().health().whyNotReady().isEmpty());

            Awaiting.await(PATIENCE, () -> problems(admin).contains("shardNotStarted"));
            assertThat(admin.run("{listHosts: 1}"))
                    .containsEntry("settled", false)
                    .containsEntry("boundZones", List.of("eu"));

            hosts.start(1, 1);
            Awaiting.await(PATIENCE, () -> admin.config("hosts").countDocuments() == 2);
            String remove = "{removeHost: '" + hosts.address(1) + "'}";
            assertThat(admin.run(remove).getList("blockers", String.class))
                    .anyMatch(blocker -> blocker.contains("may have its only copy"));

            hosts.stop(1);
            Files.move(hosts.directory(1), directory.resolve("empty"));
            Files.move(elsewhere, hosts.directory(1));
            hosts.start(1, 1);
            Awaiting.await(PATIENCE, () -> !problems(admin).contains("shardNotStarted"));
        }
    }
}
