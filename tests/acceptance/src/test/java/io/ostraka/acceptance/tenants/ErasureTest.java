package io.ostraka.acceptance.tenants;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.MarkedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class ErasureTest {
    @TempDir
    Path directory;

    private static List<String> holds(Admin admin) {
        return admin.run("{erasureStatus: 1}").getList("heldBy", Document.class).stream()
                .map(hold -> hold.getString("reason"))
                .toList();
    }

    @Test
    void noFileHasADeletedTenantAfterTheReportedTime() throws IOException {
        try (OneNode node = new OneNode(directory);
                MongoClient client = node.client()) {
            Admin admin = new Admin(client);
            MongoDatabase saas = client.getDatabase("saas");
            MarkedTenant tenant = new MarkedTenant(client);
            saas.runCommand(new Document("profile", 2));
            tenant.write();
            for (String name : List.of("readings", "users")) {
                saas.runCommand(new Document("compact", name));
            }
            Awaiting.await(() -> !MarkedFiles.with(directory.resolve("search"), MarkedTenant.MARKER)
                    .isEmpty());
            assertThat(MarkedFiles.with(directory, MarkedTenant.MARKER))
                    .anyMatch(file -> file.toString().endsWith(".sst"));
            Path damaged = Files.createDirectory(directory.resolve("ostraka.damaged"));
            Instant deleted;
            try (MongoCursor<Document> open =
                    saas.getCollection("users").find().batchSize(1).cursor()) {
                open.next();
                deleted = tenant.delete();
                assertThat(holds(admin)).containsExactly("disabled");
                admin.run("{setClusterParameter: {deletedDataRetention: {seconds: 1}}}");

                Awaiting.await(() -> holds(admin).contains("openCursor"));
            }
            Awaiting.await(() -> holds(admin).contains("damagedFiles"));
            assertThat(admin.run("{erasureStatus: 1}")).doesNotContainKey("erasedBefore");
            Files.delete(damaged);

            tenant.awaitErased(deleted);

            assertThat(MarkedFiles.with(directory, MarkedTenant.MARKER)).isEmpty();
            assertThat(Stream.of(
                            saas.getCollection("system.profile"),
                            client.getDatabase("local").getCollection("oplog.rs")))
                    .allSatisfy(log -> assertThat(log.find())
                            .noneMatch(entry -> entry.toJson().contains(MarkedTenant.MARKER)));
            tenant.checkOthersRemain();
        }
        try (OneNode node = new OneNode(directory);
                MongoClient client = node.client()) {
            assertThat(client.getDatabase("saas").getCollection("users").countDocuments())
                    .isEqualTo(51);
        }
    }

    @Test
    void theReportedTimeAllowsForSessionRecordsThatCanStillArrive() {
        try (OneNode node = new OneNode(directory);
                MongoClient client = node.client()) {
            Admin admin = new Admin(client);
            admin.run("{setClusterParameter: {snapshotHistory: {windowSeconds: 1}}}");
            admin.run("{setClusterParameter: {deletedDataRetention: {seconds: 4}}}");
            Awaiting.await(() -> admin.run("{erasureStatus: 1}").containsKey("erasedBefore"));

            assertThat(admin.run("{erasureStatus: 1}").getDate("erasedBefore").toInstant())
                    .isBefore(Instant.now().minusSeconds(4 + 2));
        }
    }

    @Test
    void aRetentionBelowTheHistoryIsRejectedInEitherOrder() {
        try (OneNode node = new OneNode(directory, 0, "enableTestCommands=0");
                MongoClient client = node.client()) {
            Admin admin = new Admin(client);
            for (String value : List.of("3599", "0", "'day'", "3600.5")) {
                assertThat(admin.refusal("{setClusterParameter: {deletedDataRetention: {seconds: " + value + "}}}"))
                        .isEqualTo(2);
            }
            admin.run("{setClusterParameter: {deletedDataRetention: {seconds: 3600}}}");
            assertThat(admin.refusal("{setClusterParameter: {snapshotHistory: {windowSeconds: 3601}}}"))
                    .isEqualTo(2);
            admin.run("{setClusterParameter: {snapshotHistory: {windowSeconds: 60}}}");
            assertThat(admin.refusal("{setClusterParameter: {deletedDataRetention: {seconds: 1799}}}"))
                    .isEqualTo(2);
            admin.run("{setClusterParameter: {deletedDataRetention: {seconds: 'off'}}}");
        }
    }
}
