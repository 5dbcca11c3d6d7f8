package io.ostraka.acceptance.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.acceptance.support.SharedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Commands that an administrator gives a member: {@code fsync}, {@code replSetSyncFrom}, and what {@code serverStatus} counts. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MemberCommandsTest {
    @TempDir
    Path folder;

    private static void fails(int code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        MongoException.class, e -> assertThat(e.getCode()).isEqualTo(code));
    }

    private static Document admin(MongoClient client, String command) {
        return client.getDatabase("admin").runCommand(Document.parse(command));
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> all = Files.walk(from)) {
            for (Path each : all.toList()) {
                Files.copy(each, to.resolve(from.relativize(each).toString()));
            }
        }
    }

    @Test
    void aLockedMembersFilesAreThoseOfOneMoment() throws Exception {
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        try (OneNode node = new OneNode(folder.resolve("data"));
                MongoClient client = node.client()) {
            MongoCollection<Document> things = client.getDatabase("d").getCollection("things");
            things.insertOne(new Document("_id", 1));
            fails(20, () -> admin(client, "{fsyncUnlock: 1}"));
            assertThat(admin(client, "{fsync: 1}")).containsEntry("numFiles", 1);
            assertThat(admin(client, "{fsync: 1, lock: true}")).containsEntry("lockCount", 1L);
            assertThat(admin(client, "{fsync: 1, lock: true}")).containsEntry("lockCount", 2L);
            CompletableFuture<?> write =
                    CompletableFuture.runAsync(() -> things.insertOne(new Document("_id", 2)), threads);
            fails(
                    50,
                    () -> client.getDatabase("d")
                            .runCommand(Document.parse("{insert: 'things', documents: [{_id: 3}], maxTimeMS: 100}")));
            assertThat(things.countDocuments()).isEqualTo(1);
            copy(folder.resolve("data"), folder.resolve("copy"));
            assertThat(admin(client, "{fsyncUnlock: 1}")).containsEntry("lockCount", 1L);
            assertThat(write).isNotDone();
            assertThat(admin(client, "{fsyncUnlock: 1}")).containsEntry("lockCount", 0L);
            write.get(30, TimeUnit.SECONDS);
            assertThat(things.countDocuments()).isEqualTo(2);
        } finally {
            threads.shutdown();
        }
        try (OneNode node = new OneNode(folder.resolve("copy"));
                MongoClient client = node.client()) {
            assertThat(client.getDatabase("d").getCollection("things").countDocuments())
                    .isEqualTo(1);
        }
    }

    @Test
    void aRouterLocksTheCluster(SharedCluster shared) throws Exception {
        MongoDatabase database = shared.client().getDatabase("locked");
        database.getCollection("things").insertOne(new Document("_id", 1));
        Document locked = admin(shared.client(), "{fsync: 1, lock: true}");
        assertThat(locked.get("all", Document.class)).containsKeys("shard0", "shard1", "shard2", "config");
        try {
            fails(
                    50,
                    () -> database.runCommand(
                            Document.parse("{insert: 'things', documents: [{_id: 2}], maxTimeMS: 200}")));
            assertThat(database.getCollection("things").countDocuments()).isEqualTo(1);
        } finally {
            admin(shared.client(), "{fsyncUnlock: 1}");
        }
        database.getCollection("things").insertOne(new Document("_id", 3));
        assertThat(database.getCollection("things").countDocuments()).isEqualTo(2);
    }

    @Test
    void membersFollowTheirPrimaryAndCountWhatTheyApply() {
        try (Members members = new Members(folder.resolve("three"), 3)) {
            members.initiate(0, 1, 2);
            int primary = members.primary();
            int other = (primary + 1) % 3;
            int third = (primary + 2) % 3;
            try (MongoClient set = members.client("");
                    MongoClient secondary = members.direct(other);
                    MongoClient leader = members.direct(primary)) {
                String followed = "{replSetSyncFrom: '" + members.host(primary) + "'}";
                assertThat(admin(secondary, followed)).containsEntry("prevSyncTarget", members.host(primary));
                fails(20, () -> admin(secondary, "{replSetSyncFrom: '" + members.host(third) + "'}"));
                fails(72, () -> admin(secondary, "{replSetSyncFrom: '" + members.host(other) + "'}"));
                fails(74, () -> admin(secondary, "{replSetSyncFrom: 'elsewhere:1'}"));

                assertThat(admin(secondary, "{fsync: 1}")).containsEntry("numFiles", 1);
                MongoCollection<Document> things = set.getDatabase("d").getCollection("things");
                for (int i = 0; i < 10; i++) {
                    things.insertOne(new Document("_id", i));
                }
                things.deleteOne(new Document("_id", 3));
                Awaiting.await(() -> admin(secondary, "{serverStatus: 1}")
                        .get("opcountersRepl", Document.class)
                        .getLong("delete")
                        .equals(1L));
                assertThat(admin(secondary, "{serverStatus: 1}")
                                .get("opcountersRepl", Document.class)
                                .getLong("insert"))
                        .isGreaterThanOrEqualTo(10);
                Document status = admin(leader, "{serverStatus: 1}");
                assertThat(status.get("opcountersRepl", Document.class)).containsEntry("delete", 0L);
                assertThat(status.get("opcounters", Document.class).getLong("delete"))
                        .isEqualTo(1);
                assertThat(status.get("repl", Document.class))
                        .containsEntry("isWritablePrimary", true)
                        .containsKeys("setName", "hosts", "me", "lastWrite", "rbid");
                assertThat(status.get("transactions", Document.class))
                        .containsKeys("currentActive", "currentInactive", "currentOpen", "totalCommitted");
                assertThat(status.get("logicalSessionRecordCache", Document.class))
                        .containsKey("activeSessionsCount");
            }
        }
    }

    /** Drivers take no error of this kind for a change of the member, unless it is one; and then they learn of it at once. */
    @Test
    void aMemberAnswersOnAfterErrorsAboutItsState() {
        try (Members members = new Members(folder.resolve("three"), 3)) {
            members.initiate(0, 1, 2);
            int other = (members.primary() + 1) % 3;
            String patient =
                    "mongodb://" + members.host(other) + "/?directConnection=true&serverSelectionTimeoutMS=3000"
                            + "&readPreference=secondaryPreferred&retryWrites=false";
            for (int round = 0; round < 3; round++) {
                try (MongoClient secondary = MongoClients.create(patient)) {
                    MongoCollection<Document> things =
                            secondary.getDatabase("d").getCollection("things");
                    fails(10107, () -> things.insertOne(new Document()));
                    assertThat(things.countDocuments()).isZero();
                    Document unused = admin(secondary, "{replSetMaintenance: true}");
                    fails(13436, things::countDocuments);
                    assertThat(admin(secondary, "{hello: 1}")).containsEntry("secondary", false);
                    assertThat(admin(secondary, "{replSetGetStatus: 1}")).containsEntry("myState", 3);
                    assertThat(admin(secondary, "{replSetMaintenance: false}")).containsEntry("ok", 1.0);
                    fails(96, () -> admin(secondary, "{replSetMaintenance: false}"));
                    fails(10107, () -> admin(secondary, "{replSetStepDown: 1}"));
                    assertThat(things.countDocuments()).isZero();
                }
            }
            try (MongoClient primary = members.direct(members.primary())) {
                fails(95, () -> admin(primary, "{replSetMaintenance: true}"));
            }
        }
    }

    @Test
    void theOplogIsResizedAndNoted() {
        try (Members members = new Members(folder.resolve("alone"), 1)) {
            members.initiate(0);
            try (MongoClient client = members.direct(0)) {
                fails(2, () -> admin(client, "{replSetResizeOplog: 1, size: 989}"));
                fails(2, () -> admin(client, "{replSetResizeOplog: 1, minRetentionHours: -1}"));
                fails(72, () -> admin(client, "{replSetResizeOplog: 1}"));
                assertThat(admin(client, "{replSetResizeOplog: 1, size: 1000.5, minRetentionHours: 1.5}"))
                        .containsEntry("ok", 1.0);
                assertThat(admin(client, "{appendOplogNote: 1, data: {told: 'here'}}"))
                        .containsEntry("ok", 1.0);
                assertThat(client.getDatabase("local")
                                .getCollection("oplog.rs")
                                .find(new Document("op", "n").append("o.told", "here"))
                                .first())
                        .containsEntry("ns", "");
            }
            members.stop(0);
            members.restart(0);
            int unused = members.primary();
            try (MongoClient client = members.direct(0)) {
                assertThat(client.getDatabase("local").runCommand(Document.parse("{collStats: 'oplog.rs'}")))
                        .containsEntry("maxSize", (2001 << 20) / 2);
                assertThat(admin(client, "{serverStatus: 1}").get("oplogTruncation", Document.class))
                        .containsEntry("oplogMinRetentionHours", 1.5);
            }
        }
    }

    @Test
    void aNoteGoesToAllShards(SharedCluster shared) {
        assertThat(admin(shared.client(), "{appendOplogNote: 1, data: {a: 1}}").get("all", Document.class))
                .containsKeys("shard0", "shard1", "shard2", "config");
    }

    @Test
    @Tag("long")
    void shellsLockAndUnlock() {
        Clients.assumePresent();
        try (OneNode node = new OneNode(folder.resolve("shell"))) {
            Clients.Ran ran = Clients.mongosh("mongodb://127.0.0.1:" + node.port() + "/?directConnection=true", """
                    print("locks " + db.fsyncLock().lockCount)
                    print("left " + db.fsyncUnlock().lockCount)
                    """);
            assertThat(ran.output()).contains("locks 1", "left 0").doesNotContain("Error");
        }
    }
}
