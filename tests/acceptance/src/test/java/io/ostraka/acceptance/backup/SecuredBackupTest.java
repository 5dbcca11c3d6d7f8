package io.ostraka.acceptance.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.nio.file.Path;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecuredBackupTest {
    @TempDir
    Path directory;

    @Test
    void needsTheBackupRoleAndRestoresUsers() {
        Path archive = directory.resolve("archive");
        Path target = directory.resolve("it's restored");
        ClusterSettings settings = ClusterSettings.DEFAULT.withShards(1);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings.withAuthentication());
                MongoClient root = MongoClients.create(cluster.connectionString())) {
            new Admin(root).run("{createUser: 'operator', pwd: 'secret', roles: ['backup']}");
            new Admin(root).run("{createUser: 'reader', pwd: 'secret', roles: ['readAnyDatabase']}");
            root.getDatabase("d").getCollection("c").insertOne(new Document());
            assertThat(ToolRun.fails("backup", "--uri", uri("reader", cluster), "--to", archive))
                    .contains("'backup' role")
                    .doesNotContain("secret");
            assertThat(archive).doesNotExist();
            ToolRun.succeeds("backup", "--uri", uri("operator", cluster), "--to", archive);
        }
        assertThat(ToolRun.succeeds("restore", "--from", archive, "--to", target))
                .contains("--auth", "--data '", "it'\\''s restored' ");
        assertThatThrownBy(() -> EmbeddedCluster.start(settings.withFolder(target)))
                .hasMessageContaining("uses access control");
        try (EmbeddedCluster cluster =
                        EmbeddedCluster.start(settings.withFolder(target).withAuthentication());
                MongoClient reader = MongoClients.create(uri("reader", cluster))) {
            assertThat(reader.getDatabase("d").getCollection("c").countDocuments())
                    .isOne();
        }
    }

    private static String uri(String user, EmbeddedCluster cluster) {
        return "mongodb://" + user + ":secret@127.0.0.1:" + cluster.port();
    }
}
