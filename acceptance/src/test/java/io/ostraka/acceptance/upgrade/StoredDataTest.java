package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipInputStream;
import org.bson.Document;
import org.bson.types.MaxKey;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens data directories written by the release of format 1, before and after enabling the newest format. */
class StoredDataTest {
    /** MongoDB's hash of {a: 1}. */
    private static final long HASH = -8705610352600103477L;

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void format1OpensWholeAndKeepsItsHashes(int members) throws IOException {
        unzip("format1-members" + members + ".zip");
        ClusterSettings settings =
                ClusterSettings.DEFAULT.withShards(2).withMembers(members).withFolder(directory);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings);
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{balancerStop: 1}");
            Format1Data.verify(client);
            admin.run("{shardCollection: 'old.before', key: {k: 'hashed'}}");
            assertThat(admin.row("old.before")).doesNotContainKey("hashVersion");
            assertThat(directory.resolve("config/ostraka.stamp")).content().contains("format=1");

            admin.run("{setFeatureCompatibilityVersion: '8.0', confirm: true}");
            admin.run("{shardCollection: 'old.indexed', key: {k: 'hashed'}}");
            admin.run("{shardCollection: 'old.after', key: {k: 'hashed'}, numInitialChunks: 1}");
            MongoCollection<Document> after = client.getDatabase("old").getCollection("after");
            Format1Data.insertDocumentKeys(after);
            for (String namespace : List.of("old.indexed", "old.after")) {
                admin.run(new Document("moveRange", namespace)
                        .append("min", new Document("k", 0L))
                        .append("max", new Document("k", new MaxKey()))
                        .append("toShard", admin.owners(namespace).contains("shard0") ? "shard1" : "shard0"));
            }
            assertThat(after.find()
                            .hint(new Document("k", "hashed"))
                            .min(new Document("k", HASH))
                            .max(new Document("k", HASH + 1))
                            .projection(new Document("_id", 0)))
                    .containsExactly(Format1Data.key(1));
        }
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings);
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Format1Data.verify(client);
            Format1Data.assertDocumentKeys(client.getDatabase("old").getCollection("after"));
            new Admin(client).run("{reshardCollection: 'old.sharded', key: {k: 'hashed', _id: 1}}");
            Format1Data.assertDocumentKeys(client.getDatabase("old").getCollection("sharded"));
            assertThat(new Admin(client).row("old.sharded")).containsEntry("hashVersion", 2);
        }
    }

    private void unzip(String resource) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(StoredDataTest.class.getResourceAsStream(resource))) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = directory.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
    }
}
