package io.ostraka.acceptance.upgrade;

import static io.ostraka.acceptance.upgrade.Release.CURRENT;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.bson.Document;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The protections of hosts that must already hold beside the previous release. */
@Tag("long")
@Timeout(900)
class PreviousHostTest {
    private static final Release PREVIOUS = Release.V0_8_0;

    @TempDir
    Path root;

    @BeforeAll
    static void buildRelease() {
        PREVIOUS.build();
    }

    @Test
    void upgradedHostsKeepTheirOptionsAndIgnoreASnapshotOfThePreviousRelease() throws IOException {
        try (MixedHosts hosts = new MixedHosts(root, ChildProcess.freePorts(3 * MixedHosts.PORTS_PER_HOST));
                MongoClient client = MixedHosts.connectTo(hosts.address(1))) {
            Admin admin = new Admin(client);
            hosts.start(0, PREVIOUS, "--shards=1");
            hosts.init(PREVIOUS);
            hosts.stop(0);
            copy(hosts.directory(0), root.resolve("snapshot"));
            hosts.start(0, PREVIOUS, "--shards=1");
            hosts.start(1, PREVIOUS, "--shards=0", "--locality=rack1");
            hosts.start(2, PREVIOUS, "--shards=0");
            await(() ->
                    hosts.awaitSettled(admin).getList("hosts", Document.class).size() == 3);
            client.getDatabase("d").getCollection("things").insertOne(new Document("_id", 1));

            // The config server primary is still on the first host.
            hosts.stop(1);
            hosts.start(1, CURRENT);
            await(() -> !host(hosts.awaitSettled(admin), 1).get("version").equals("0.8.0"));
            assertThat(host(hosts.awaitSettled(admin), 1))
                    .containsEntry("shards", 0)
                    .containsEntry("locality", "rack1");

            // The hosts of the previous release can join a new shard only if it has their data format.
            hosts.stop(2);
            hosts.start(2, CURRENT, "--shards=1");
            await(() -> hosts.awaitSettled(admin)
                            .getList("replicaSets", Document.class)
                            .size()
                    == 3);

            for (int host = 0; host < 3; host++) {
                hosts.stop(host);
            }
            Directories.delete(hosts.directory(0));
            copy(root.resolve("snapshot"), hosts.directory(0));
            hosts.start(0, PREVIOUS, "--shards=1");
            hosts.start(1, CURRENT);
            hosts.start(2, CURRENT);
            await(() -> {
                assertThat(client.getDatabase("d").getCollection("things").countDocuments())
                        .isOne();
                return admin.run("{listHosts: 1}").toJson().contains("outdatedMember");
            });

            hosts.stop(0);
            hosts.start(0, CURRENT);
            await(() -> hosts.awaitSettled(admin).toJson().contains("keptData"));
            assertThat(client.getDatabase("d").getCollection("things").countDocuments())
                    .isOne();
        }
    }

    @Test
    void aNonVotingHostJoinsOnlyInTheNewFormat() throws IOException {
        try (MixedHosts hosts = new MixedHosts(root, ChildProcess.freePorts(3 * MixedHosts.PORTS_PER_HOST));
                MongoClient client = MixedHosts.connectTo(hosts.address(0))) {
            Admin admin = new Admin(client);
            hosts.start(0, PREVIOUS);
            hosts.init(PREVIOUS);
            for (Release release : List.of(PREVIOUS, CURRENT)) {
                hosts.stop(0);
                hosts.start(0, release);
                hosts.start(1, CURRENT, "--votes=0");
                await(() -> hosts.output(1).contains("--votes 0 needs data format 12"));
                hosts.stop(1);
                assertThat(admin.run("{listHosts: 1}").getList("hosts", Document.class))
                        .hasSize(1);
            }

            hosts.start(1, CURRENT);
            await(() -> admin.run("{setFeatureCompatibilityVersion: '8.0', confirm: true}")
                    .containsKey("ok"));
            await(() -> admin.run("{listHosts: 1}").toJson().contains("SECONDARY"));
            assertThat(host(admin.run("{listHosts: 1}"), 1)).containsEntry("votes", 0);
        }
    }

    @Test
    void aReplacementNeedsOnlyAConfigServerPrimaryOfThisRelease() throws IOException {
        try (MixedHosts hosts = new MixedHosts(root, ChildProcess.freePorts(3 * MixedHosts.PORTS_PER_HOST));
                MongoClient client = MixedHosts.connectTo(hosts.address(1))) {
            hosts.start(0, PREVIOUS);
            hosts.init(PREVIOUS);
            hosts.start(1, CURRENT, "--replace=" + hosts.address(2));
            await(() -> hosts.output(1).contains("--replace needs a newer config server primary"));
            hosts.stop(0);
            hosts.start(0, CURRENT);
            await(() -> hosts.output(1).contains("The cluster has no such host"));

            hosts.stop(1);
            hosts.start(1, CURRENT, "--replace=" + hosts.address(0));
            Admin admin = new Admin(client);
            await(() -> host(admin.run("{listHosts: 1}"), 0).get("host").equals(hosts.address(1)));
        }
    }

    private static Document host(Document listed, int number) {
        List<Document> hosts = listed.getList("hosts", Document.class);
        return hosts.get(number);
    }

    private static void copy(Path from, Path to) throws IOException {
        Release.shell("cp -R -p \"$1\" \"$2\"", from.toString(), to.toString()).check();
    }

    private static void await(BooleanSupplier condition) {
        Awaiting.await(Duration.ofMinutes(3), () -> {
            try {
                return condition.getAsBoolean();
            } catch (MongoException electing) {
                return false;
            }
        });
    }
}
