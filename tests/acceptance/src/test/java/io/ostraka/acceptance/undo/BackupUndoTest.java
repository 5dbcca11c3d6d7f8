package io.ostraka.acceptance.undo;

import static io.ostraka.sync.client.Bsons.doc;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.backup.ToolRun;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Undoes what the snapshot history no longer covers. */
@Tag("long")
class BackupUndoTest {
    @TempDir
    Path directory;

    @Test
    void restoresOnlyTheShardsThatItNeedsAndBringsADatabaseBack() {
        Path archive = directory.resolve("archive");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            String uri = cluster.connectionString();
            Database shop = new Database(client, "shop");
            Database db = new Database(client, "d");
            Shop.fill(shop);
            db.shardByTenant("c", 5);
            Map<String, Object> whole = shop.describe();
            List<String> before;
            BsonTimestamp time;
            try (var _ = ToolRun.follow(uri, archive)) {
                db.insert("c", 10, i -> "{_id: " + i + ", tenant: " + i + ", at: {$date: 0}}");
                db.admin("{moveRange: 'DB.c', min: {tenant: 4}, max: {tenant: 5}, toShard: 'shard1'}");
                db.update("c", "{}", "{$set: {moved: true}}");
                before = db.contents("c");
                time = db.now();
                db.delete("c", "{}");
                db.insert("c", "{_id: 20, tenant: 7}");
                shop.run("{dropDatabase: 1}");
            }
            Object[] beforeDrop = DropUndoTest.listed(new UndoRun(uri, "--ns", "shop"), "dropDatabase shop");
            History.expire(cluster.shardConnectionString(0), db.now());
            History.expire(cluster.shardConnectionString(1), time);
            UndoRun tenant = new UndoRun(uri, "--ns", "d.c", "--time", time, "--apply");

            assertThat(tenant.with("--dir", directory.resolve("a")).exitsWith(1))
                    .contains("No source covers", "The snapshot history reaches back to 20", "add --backup");
            assertThat(tenant.with(
                                    "--dir",
                                    directory.resolve("c"),
                                    "--backup",
                                    archive,
                                    "--filter",
                                    "{tenant: 7}",
                                    "--fixed-shard-keys")
                            .succeeds())
                    .contains("Source: the backup", "Restoring shard1", "insert 1, replace 0, delete 1")
                    .doesNotContain("Restoring shard0");
            tenant.with("--dir", directory.resolve("d"), "--backup", archive).succeeds();
            assertThat(db.contents("c")).isEqualTo(before);
            assertThat(directory.resolve("d/scratch")).doesNotExist();

            new UndoRun(uri, "--ns", "shop", "--backup", archive, "--dir", directory.resolve("e"), "--apply")
                    .with(beforeDrop)
                    .succeeds();
            assertThat(shop.describe()).containsExactlyInAnyOrderEntriesOf(whole);

            BsonDocument config = db.admin("{clusterOverview: 1}")
                    .getArray("configServers")
                    .getFirst()
                    .asDocument();
            assertThat(config.getDocument("backup")
                                    .getDateTime("restorableFrom")
                                    .getValue()
                            / 1_000)
                    .isLessThanOrEqualTo(time.getTime());
            assertThat(config).containsKey("historyFrom");
        }
    }

    @Test
    void rejectsTheBackupOfAnotherReplicaSet() {
        Path archive = directory.resolve("archive");
        try (OneNode other = new OneNode(directory.resolve("other"));
                OneNode node = new OneNode(directory.resolve("member"))) {
            Database foreign = new Database(other.client(), "d");
            Database db = new Database(node.client(), "d");
            BsonTimestamp time;
            try (var _ = ToolRun.follow("mongodb://127.0.0.1:" + other.port(), archive)) {
                foreign.insert("c", "{_id: 'foreign'}");
                time = foreign.now();
                foreign.insert("c", "{_id: 'later'}");
            }
            db.insert("c", "{_id: 'own'}");
            String uri = "mongodb://127.0.0.1:" + node.port();
            History.expire(uri, time);

            UndoRun undo = new UndoRun(
                    uri,
                    "--ns",
                    "d.c",
                    "--time",
                    time,
                    "--backup",
                    archive,
                    "--dir",
                    directory.resolve("undo"),
                    "--apply");
            assertThat(undo.exitsWith(1)).contains("holds backups of another deployment");
            assertThat(db.contents("c")).containsExactly("{\"_id\": \"own\"}");
            undo.with("--foreign-backup").succeeds();
            assertThat(db.contents("c")).containsExactly("{\"_id\": \"foreign\"}");
        }
    }

    /** Around a commit, the restored shards hold the transaction as prepared. */
    @Test
    void aTransactionAcrossShardsIsReadWholeOrNotAtAll() {
        Path archive = directory.resolve("archive");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Database db = new Database(client, "d");
            db.shardByTenant("c", 5);
            BsonTimestamp commit;
            try (var _ = ToolRun.follow(cluster.connectionString(), archive);
                    var events = db.collection("c").watch().cursor();
                    ClientSession session = client.startSession()) {
                session.withTransaction(() ->
                        db.collection("c").insertMany(session, List.of(doc("tenant", 1), doc("tenant", 7))));
                commit = events.next().getClusterTime();
                db.delete("c", "{}");
            }
            History.expire(cluster.shardConnectionString(1), db.now());

            for (int documents = 0; documents <= 1; documents++) {
                BsonTimestamp time = new BsonTimestamp(commit.getValue() - 1 + documents);
                assertThat(new UndoRun(
                                        cluster.connectionString(),
                                        "--ns",
                                        "d.c",
                                        "--filter",
                                        "{tenant: 7}",
                                        "--time",
                                        time,
                                        "--backup",
                                        archive,
                                        "--dir",
                                        directory.resolve("undo" + documents),
                                        "--apply")
                                .succeeds())
                        .contains("Source: the backup", "Restoring shard0");
                assertThat(db.contents("c")).hasSize(documents);
            }
        }
    }

    @Test
    void aReportOutlivesTheHistoryAndABackupKeepsExpiredDocuments() {
        Path archive = directory.resolve("archive");
        try (OneNode node = new OneNode(directory.resolve("member"))) {
            String uri = "mongodb://127.0.0.1:" + node.port();
            Database db = new Database(node.client(), "d");
            db.admin("{setParameter: 1, ttlMonitorEnabled: false}");
            db.run("{createIndexes: 'c', indexes: [{key: {at: 1}, name: 'ttl', expireAfterSeconds: 1}]}");
            db.insert("c", "{_id: 1, tenant: 1, at: {$date: 0}}, {_id: 2, tenant: 2}");
            db.insert("other", "{_id: 1}");
            Map<String, Object> whole = db.describe();
            List<String> before = db.contents("c");
            BsonTimestamp time;
            try (var _ = ToolRun.follow(uri, archive)) {
                db.run("{dropDatabase: 1}");
                UndoRun database = new UndoRun(uri, "--ns", "d");
                database.with(DropUndoTest.listed(database, "dropDatabase d"))
                        .with("--dir", directory.resolve("a"), "--apply")
                        .succeeds();
                assertThat(db.describe()).isEqualTo(whole);
                time = db.now();
                db.delete("c", "{tenant: 1}");
                db.insert("c", "{_id: 3, tenant: 1}");
            }
            UndoRun undo = new UndoRun(
                    uri, "--ns", "d.c", "--filter", "{tenant: 1}", "--time", time, "--dir", directory.resolve("b"));
            undo.succeeds();
            db.updateOne("c", "{_id: 2}", "{$set: {tenant: 1}}");
            History.expire(uri, time);

            assertThat(undo.with("--apply").exitsWith(3))
                    .contains("insert 1, replace 0, delete 1", "{\"_id\": 2}: it entered the scope after");
            assertThat(undo.with("--apply", "--backup", archive).succeeds())
                    .contains("Source: the backup", "replace 1");
            assertThat(db.contents("c")).isEqualTo(before);

            new UndoRun(
                            uri,
                            "--ns",
                            "d",
                            "--time",
                            time,
                            "--backup",
                            archive,
                            "--into",
                            "copy",
                            "--dir",
                            directory.resolve("c"))
                    .succeeds();
            assertThat(new Database(node.client(), "copy").contents("c")).isEqualTo(before);
            assertThat(new UndoRun(
                                    uri,
                                    "--ns",
                                    "d",
                                    "--time",
                                    "2020-01-01T00:00:00Z",
                                    "--backup",
                                    archive,
                                    "--dir",
                                    directory.resolve("d"))
                            .exitsWith(1))
                    .contains(
                            "No source covers 2020",
                            "The snapshot history reaches back to 20",
                            "Backup 00000001 covers");
        }
    }
}
