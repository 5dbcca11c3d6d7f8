package io.ostraka.acceptance.sync;

import static io.ostraka.sync.client.Bsons.doc;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.reference.ReferenceServers;
import io.ostraka.server.embedded.ClusterSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A blocked sharded MongoDB still accepts single-document writes without the shard key. */
@Tag("reference")
class UnblockableWritesTest {
    @Test
    void cutoverNeedsConfirmationAndVerifyNamesLateWrites(@TempDir Path directory) throws IOException {
        // Any option starts a separate cluster, which this test can leave blocked.
        try (ReferenceServers servers = new ReferenceServers(directory, "--quiet");
                MongoClient client = MongoClients.create(servers.mongodb(true));
                Side target = new Side(0, ClusterSettings.DEFAULT.withShards(2))) {
            String source = servers.mongodb(true);
            client.getDatabase("admin").runCommand(doc("shardCollection", "shop.users", "key", doc("k", "hashed")));
            var users = client.getDatabase("shop").getCollection("users", BsonDocument.class);
            users.insertMany(List.of(doc("_id", 1, "k", 1), doc("_id", 2, "k", 2)));
            try (SyncProcess sync = SyncProcess.start("", source, target.uri)) {
                sync.awaitFollowing();
            }
            try (StallingProxy proxy = new StallingProxy(target, "BLOCKING", StallingProxy.Held.REPLY)) {
                SyncProcess cutover = SyncProcess.start("cutover", source, proxy.uri());
                proxy.awaitStall();
                users.findOneAndUpdate(doc("_id", 1), doc("$inc", doc("n", 1)));
                proxy.resume();
                assertThat(cutover.exitsWith(1)).contains("--writes-stopped", "the source accepts writes again");
            }

            assertThat(SyncProcess.start("cutover", source, target.uri).exitsWith(1))
                    .contains("writes to shop.users without the shard key")
                    .doesNotContain("Blocked writes");
            SyncProcess.start("cutover", source, target.uri, "--writes-stopped").exitsWith(0);
            assertThat(SyncProcess.start("verify", source, target.uri).exitsWith(0))
                    .contains("after the cutover: 0.");

            users.findOneAndDelete(doc("_id", 2));
            client.getDatabase("admin").runCommand(doc("setUserWriteBlockMode", 1, "global", false));
            users.drop();
            assertThat(SyncProcess.start("verify", source, target.uri).exitsWith(1))
                    .contains("shop.users {\"_id\": 2} was written on the source after the cutover")
                    .contains("shop.users was changed by a DDL operation");
        }
    }
}
