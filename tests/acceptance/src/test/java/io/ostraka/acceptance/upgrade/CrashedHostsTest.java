package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Release 0.8.0 ran three hosts and removed {@code shard1}, whose members each host has in {@code kept/}. A fourth host then began
 * to replace the third. All were killed in the step that moves a config server, whose new member had just created its Raft
 * directory. {@code old.items} has the IDs 0 to 40. The fixture omits the ballast files and RocksDB's logs.
 */
@NullMarked
@Tag("long")
@Timeout(300)
class CrashedHostsTest {
    /** The hosts have stored their addresses. {@code ChildProcess.freePorts} leaves these ports alone. */
    private static final int FIRST_PORT = 23_920;

    @Test
    void theStepFinishesAndNothingIsLost(@TempDir Path root) throws IOException {
        Fixtures.unzip("hosts-0.8.0.zip", root);
        try (MixedHosts hosts = new MixedHosts(root, FIRST_PORT);
                MongoClient client = hosts.connect()) {
            Path kept = hosts.directory(0).resolve("kept/shard1");
            Map<Path, Integer> keptFiles = Fixtures.hashes(kept);
            assertThat(keptFiles).isNotEmpty();
            for (int host = 0; host < 4; host++) {
                hosts.start(host, Release.CURRENT, "--shards=" + (host == 0 ? 1 : 0), "--locality=rack" + host);
            }
            Admin admin = new Admin(client);
            var _ = hosts.awaitSettled(admin);
            Awaiting.await(() -> admin.run(new Document("removeHost", hosts.address(2)))
                    .get("state")
                    .equals("completed"));
            admin.run("{setFeatureCompatibilityVersion: '8.0', confirm: true}");

            Document listed = hosts.awaitSettled(admin);
            assertThat(MixedHosts.members(listed))
                    .containsExactly(
                            "127.0.0.1:23921",
                            "127.0.0.1:23922",
                            "127.0.0.1:23941",
                            "127.0.0.1:23942",
                            "127.0.0.1:23981",
                            "127.0.0.1:23982");
            MongoCollection<Document> items = client.getDatabase("old").getCollection("items");
            items.insertOne(new Document("_id", 41).append("k", 41));
            assertThat(items.find().map(found -> found.getInteger("_id")))
                    .containsExactlyInAnyOrderElementsOf(
                            IntStream.rangeClosed(0, 41).boxed().toList());
            MixedHosts.checkCopies(listed, "old");

            Awaiting.await(() -> admin.run("{listHosts: 1}")
                    .getList("problems", Document.class)
                    .toString()
                    .contains(kept.toString()));
            assertThat(Fixtures.hashes(kept)).isEqualTo(keptFiles);
        }
    }
}
