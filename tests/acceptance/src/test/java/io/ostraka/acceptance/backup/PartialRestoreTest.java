package io.ostraka.acceptance.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores one replica set at its address in a running cluster. */
class PartialRestoreTest {
    private static final List<String> SETS = List.of("config", "shard0");

    @TempDir
    Path directory;

    private final int port;
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final Map<String, MemberProcess> members = new HashMap<>();

    PartialRestoreTest() throws IOException {
        port = ChildProcess.freePorts(SETS.size());
    }

    @AfterEach
    void stop() {
        members.values().forEach(MemberProcess::close);
        resources.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"shard0", "config"})
    void itServesRoutersOnlyAfterAnOperatorRejoinsIt(String set) throws IOException {
        try (EmbeddedCluster original = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1));
                MongoClient client = MongoClients.create(original.connectionString())) {
            client.getDatabase("d").getCollection("c").insertOne(new Document());
            ToolRun.succeeds("backup", "--uri", original.connectionString(), "--to", directory.resolve("archive"));
        }
        for (String each : SETS) {
            restoreAndStart(each, "first-" + each);
        }
        try (RouterProcess router =
                        RouterProcess.start(InProcess.settings(0, Optional.empty()), "config/" + host("config"));
                MongoClient client = MongoClients.create("mongodb://" + router.address() + "/?retryReads=false")) {
            Admin admin = new Admin(client);
            client.getDatabase("d").getCollection("c").insertOne(new Document());
            Awaiting.await(() -> admin.config("shards").find().first().containsKey("replicaSetId"));

            members.remove(set).close();
            restoreAndStart(set, "second");
            var collection = set.equals("config")
                    ? admin.config("shards")
                    : client.getDatabase("d").getCollection("c");
            assertThatThrownBy(collection::countDocuments).hasMessageContaining("was restored");

            if (set.equals("config")) {
                try (MongoClient direct = MongoClients.create("mongodb://" + host(set))) {
                    new Admin(direct).run("{rejoinCluster: 1}");
                }
            } else {
                admin.run(new Document("addShard", set + "/" + host(set)));
            }
            assertThat(collection.countDocuments()).isOne();
        }
    }

    private String host(String set) {
        return "127.0.0.1:" + (port + SETS.indexOf(set));
    }

    private void restoreAndStart(String set, String name) throws IOException {
        Path target = directory.resolve(name);
        ToolRun.succeeds(
                "restore",
                "--from",
                directory.resolve("archive"),
                "--to",
                target,
                "--host=config=" + host("config"),
                "--host=shard0=" + host("shard0"));
        members.put(
                set,
                InProcess.start(
                        set.equals("config") ? MemberProcess.Kind.CONFIG : MemberProcess.Kind.SHARD,
                        target.resolve(set),
                        set,
                        port + SETS.indexOf(set),
                        resources,
                        0));
    }
}
