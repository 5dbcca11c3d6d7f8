package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.backup.ToolRun;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.host.HostDirectory;
import io.ostraka.sharding.hosts.HostProfile;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores a zoned cluster onto new hosts. {@code HostLayoutTest} covers the choice of hosts. */
@Tag("long")
@Timeout(600)
class HostRestoreTest {
    @TempDir
    Path directory;

    /** Returns the shard that is in the zone eu, and has one document. */
    private String backUpZonedCluster(Path archive) {
        try (HostGroup original = new HostGroup(directory.resolve("original"), 2);
                MongoClient client = MongoClients.create(original.uri(0))) {
            original.start(0, 1);
            original.start(1, new HostProfile("dc1", List.of("eu"), 1));
            original.init(0);
            Admin admin = new Admin(client);
            String shard = admin.config("shards")
                    .find(new Document("tags", "eu"))
                    .first()
                    .getString("_id");
            admin.run(new Document("enableSharding", "d").append("primaryShard", shard));
            client.getDatabase("d").getCollection("things").insertOne(new Document("_id", 1));
            ToolRun.succeeds("backup", "--uri", original.uri(0), "--to", archive);
            return shard;
        }
    }

    @Test
    void aRestoreKeepsTheZonesAndTheNumberOfShards() {
        Path archive = directory.resolve("archive");
        String zoned = backUpZonedCluster(archive);
        Path target = directory.resolve("restored");
        try (HostGroup hosts = new HostGroup(target, 3);
                MongoClient client = MongoClients.create(hosts.uri(0))) {
            String startOn = hosts.address(0) + "," + hosts.address(1) + "," + hosts.address(2);
            List<Object> restore = List.of("restore", "--from", archive, "--to", target, "--start-on", startOn);
            assertThat(ToolRun.fails(restore.toArray())).contains("bound to hosts: eu");
            assertThat(target).doesNotExist();

            Stream<String> zones = IntStream.range(0, 3)
                    .mapToObj(host -> "--zones=" + hosts.address(host) + (host == 0 ? "=eu" : "="));
            assertThat(ToolRun.succeeds(Stream.concat(restore.stream(), zones).toArray()))
                    .contains("--shards 1 --zones eu", "had localities: dc1", "had no TLS");

            IntStream.range(0, 3).forEach(host -> hosts.start(host, HostProfile.OMITTED));
            Admin admin = new Admin(client);
            Awaiting.await(() ->
                    hosts.get(0).monitored().getFirst().health().whyNotReady().isEmpty());
            Awaiting.await(() -> {
                Document listed = admin.run("{listHosts: 1}");
                return listed.getBoolean("settled", false)
                        && listed.getList("replicaSets", Document.class).stream()
                                        .filter(set -> set.getInteger("caughtUpVoters") == 3)
                                        .count()
                                >= 2;
            });
            assertThat(client.getDatabase("d").getCollection("things").countDocuments())
                    .isOne();
            assertThat(admin.config("shards").countDocuments()).isEqualTo(2);
            assertThat(HostDirectory.member(hosts.directory(1), zoned)).doesNotExist();
            assertThat(HostDirectory.member(hosts.directory(2), zoned)).doesNotExist();
        }
    }

    @Test
    void eachHostCanRestoreItsOwnPart() {
        Path archive = directory.resolve("archive");
        backUpZonedCluster(archive);
        String time = Pattern.compile("(\\d+:\\d+)\\)")
                .matcher(ToolRun.succeeds("backup", "--verify", archive))
                .results()
                .toList()
                .getLast()
                .group(1);
        try (HostGroup hosts = new HostGroup(directory, 3);
                MongoClient client = MongoClients.create(hosts.uri(2))) {
            for (int host = 0; host < 3; host++) {
                Path target = directory.resolve("part" + host);
                List<Object> restore = new ArrayList<>(List.of("restore", "--from", archive, "--to", target));
                for (int each = 0; each < 3; each++) {
                    restore.add("--start-on=" + hosts.address(each));
                    restore.add("--zones=" + hosts.address(each) + "=eu");
                }
                restore.addAll(List.of("--time", time, "--only", "localhost:1"));
                assertThat(ToolRun.fails(restore.toArray())).contains("--only must name a host");
                restore.set(restore.size() - 1, hosts.address(host));
                ToolRun.succeeds(restore.toArray());
                File[] built = target.toFile().listFiles();
                assertThat(built).hasSize(1);
                assertThat(built[0].toPath().resolve("members").toFile().list()).hasSize(1);
                assertThat(built[0].renameTo(hosts.directory(host).toFile())).isTrue();
                hosts.start(host, HostProfile.OMITTED);
            }
            HostGroup.awaitSettled(new Admin(client), 3, 3);
            assertThat(client.getDatabase("d").getCollection("things").countDocuments())
                    .isOne();
        }
    }
}
