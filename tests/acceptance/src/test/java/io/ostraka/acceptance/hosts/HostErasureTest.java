package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.backup.ToolRun;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.MarkedFiles;
import io.ostraka.acceptance.tenants.MarkedTenant;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
@Timeout(600)
class HostErasureTest {
    @TempDir
    Path directory;

    @Test
    void anAbsentMemberHoldsTheTimeBackUntilItHasErasedItsFiles() {
        try (HostGroup hosts = new HostGroup(directory, 3)) {
            IntStream.range(0, 3).forEach(host -> hosts.start(host, 1, "enableTestCommands=1"));
            hosts.init(0);
            try (MongoClient client = MongoClients.create(hosts.uri(0))) {
                Admin admin = new Admin(client);
                MarkedTenant tenant = new MarkedTenant(client);
                admin.run("{balancerStop: 1}");
                tenant.write();
                admin.run("{shardCollection: 'saas.notes', key: {_id: 1}}");
                String owner = admin.owners("saas.notes").iterator().next();
                String other = admin.config("shards").distinct("_id", String.class).into(new ArrayList<>()).stream()
                        .filter(shard -> !shard.equals(owner))
                        .findFirst()
                        .orElseThrow();
                admin.run("{moveRange: 'saas.notes', min: {_id: {$minKey: 1}}, max: {_id: {$maxKey: 1}}, toShard: '"
                        + other + "'}");
                admin.run("{configureQueryAnalyzer: 'saas.users', mode: 'full', samplesPerSecond: 50}");
                Awaiting.await(() -> {
                    client.getDatabase("saas")
                            .getCollection("users")
                            .find(new Document("email", MarkedTenant.MARKER + 1))
                            .first();
                    return admin.config("sampledQueries").countDocuments() > 0;
                });
                hosts.stop(2);
                Instant deleted = tenant.delete();
                admin.run("{setClusterParameter: {deletedDataRetention: {seconds: 16}}}");

                Document held = admin.run("{erasureStatus: 1}");
                assertThat(held).doesNotContainKey("erasedBefore");
                assertThat(held.getList("heldBy", Document.class))
                        .anyMatch(hold -> hold.get("reason").equals("absentMember"));
                assertThat(MarkedFiles.with(hosts.directory(2), MarkedTenant.MARKER))
                        .isNotEmpty();

                hosts.start(2, 1, "enableTestCommands=1");
                tenant.awaitErased(deleted);

                assertThat(MarkedFiles.with(directory, MarkedTenant.MARKER)).isEmpty();
                tenant.checkOthersRemain();
                Path archive = directory.resolve("archive");
                ToolRun.succeeds("backup", "--uri", hosts.uri(0), "--to", archive);
                String verified = ToolRun.succeeds("backup", "--verify", archive);
                assertThat(Instant.parse(verified.replaceFirst("(?s).*erasedBefore is (\\S+).*", "$1")))
                        .isAfter(deleted);
                assertThat(MarkedFiles.with(archive, MarkedTenant.MARKER)).isEmpty();
                hosts.stop(1);
                hosts.start(1, 1, "enableTestCommands=1");
                HostGroup.awaitSettled(admin, 3, 3);
                tenant.checkOthersRemain();
            }
        }
    }
}
