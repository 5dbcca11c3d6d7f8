package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.backup.ToolRun;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each release ran a cluster of two shards, and was killed while it migrated {@code old.migrating}, resharded {@code
 * old.resharding} and committed transfers from each of the accounts 0 to 31 to the one 50 higher, on the other shard. Both
 * collections had an open transaction. The fixture has that cluster in {@code data}, a backup from shortly before, and in {@code
 * acknowledged.json} the transfers and the resume token of the first of ten events. Release 0.1.0 had no backups or such transfers.
 */
@Timeout(180)
class CrashedReleaseTest {
    private static final int ACCOUNTS_PER_SHARD = 50;

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"0.2.0", "0.8.0"})
    void interruptedOperationsFinishAndNothingIsLost(String release) throws IOException {
        Fixtures.unzip("crashed-" + release + ".zip", directory);
        Document acknowledged = Document.parse(Files.readString(directory.resolve("acknowledged.json")));
        open("data", client -> {
            MongoDatabase old = client.getDatabase("old");
            List<Integer> stored = checkTransfers(old);
            List<Integer> expected = acknowledged.getList("transfers", Integer.class);
            for (int i = 0; i < ACCOUNTS_PER_SHARD; i++) {
                assertThat(stored.get(i)).as("account %d", i).isBetween(expected.get(i), expected.get(i) + 1);
            }
            // This waits for every lock that a prepared transaction had.
            assertThat(old.getCollection("accounts")
                            .updateMany(new Document(), Document.parse("{$set: {seen: true}}"))
                            .getModifiedCount())
                    .isEqualTo(2 * ACCOUNTS_PER_SHARD);
            try (var stream = old.getCollection("events")
                    .watch()
                    .resumeAfter(acknowledged.get("token", Document.class).toBsonDocument())
                    .cursor()) {
                assertThat(Stream.generate(stream::next)
                                .limit(9)
                                .map(event -> event.getFullDocument().get("_id")))
                        .containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9);
            }
            Admin admin = new Admin(client);
            Awaiting.await(() -> !admin.row("old.resharding").containsKey("reshardingFields"));
            assertThat(admin.row("old.resharding")).containsEntry("key", new Document("j", 1));
            checkDocuments(old);
            if (release.equals("0.8.0")) {
                Format11Data.verify(client);
            }
            admin.run("{moveRange: 'old.migrating', min: {k: 50}, max: {k: MaxKey}, toShard: 'shard1'}");
            checkDocuments(old);
            assertThat(admin.run("{checkMetadataConsistency: 1}")
                            .get("cursor", Document.class)
                            .getList("firstBatch", Document.class))
                    .isEmpty();
        });
        if (!release.equals("0.1.0")) {
            ToolRun.succeeds("restore", "--from", directory.resolve("backup"), "--to", directory.resolve("restored"));
            open("restored", client -> {
                checkTransfers(client.getDatabase("old"));
                checkDocuments(client.getDatabase("old"));
                if (release.equals("0.8.0")) {
                    Format11Data.verify(client);
                }
            });
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.1.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0"})
    @Tag("long")
    void theOtherReleasesOpenWholeToo(String release) throws IOException {
        interruptedOperationsFinishAndNothingIsLost(release);
    }

    private void open(String name, Consumer<MongoClient> check) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        ClusterSettings.DEFAULT.withShards(2).withFolder(directory.resolve(name)));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            check.accept(client);
        }
    }

    /** Checks that each transfer is whole, and returns their number for each pair of accounts. */
    private static List<Integer> checkTransfers(MongoDatabase old) {
        List<Document> accounts = old.getCollection("accounts")
                .find()
                .sort(new Document("_id", 1))
                .into(new ArrayList<>());
        assertThat(accounts).hasSize(2 * ACCOUNTS_PER_SHARD);
        List<Integer> transfers = new ArrayList<>();
        for (int i = 0; i < ACCOUNTS_PER_SHARD; i++) {
            int count = accounts.get(i).getInteger("transfers");
            assertThat(accounts.get(i)).containsEntry("balance", 100 - count);
            assertThat(accounts.get(i + ACCOUNTS_PER_SHARD))
                    .containsEntry("balance", 100 + count)
                    .containsEntry("transfers", count);
            transfers.add(count);
        }
        return transfers;
    }

    private static void checkDocuments(MongoDatabase old) {
        for (String name : List.of("migrating", "resharding")) {
            MongoCollection<Document> collection = old.getCollection(name);
            assertThat(collection.find().projection(new Document("padding", 0)))
                    .as(name)
                    .containsExactlyInAnyOrderElementsOf(IntStream.range(0, 100)
                            .mapToObj(i -> new Document("_id", i).append("k", i).append("j", 99 - i))
                            .toList());
            assertThat(old.runCommand(new Document("validate", name))).containsEntry("valid", true);
        }
    }
}
