package io.ostraka.acceptance.undo;

import static io.ostraka.sync.client.Bsons.doc;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.backup.ToolRun;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.sync.client.Failures;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Undoes one tenant's mistakes after a migration and a resharding, while the other tenants keep writing. */
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TenantScenarioTest {
    private static final int TENANTS = 1_000;
    private static final int VICTIM = 42;
    private static final int VICTIM_DOCUMENTS = TestSize.ofLong(3_000, 20_000);
    private static final String OWN = "{'m.tenant': " + VICTIM + "}";

    enum Variant {
        HISTORY,
        BACKUP,
        TIME_SERIES,
        KILLS
    }

    @TempDir
    Path directory;

    private final AtomicIntegerArray counters = new AtomicIntegerArray(TENANTS);
    private final AtomicBoolean writing = new AtomicBoolean(true);

    private static String document(int id, int tenant) {
        return "{_id: " + id + ", t: {$date: " + id * 1_000L + "}, m: {tenant: " + tenant + "}, n: 0, text: '"
                + "x".repeat(900) + "'}";
    }

    @ParameterizedTest
    @EnumSource
    void theTenantEqualsTheModelAndTheOthersLoseNothing(Variant variant) {
        try (EmbeddedCluster cluster =
                        EmbeddedCluster.start(ClusterSettings.DEFAULT.withMembers(variant == Variant.KILLS ? 3 : 1));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Database db = new Database(client, "d");
            fill(db, variant);
            CompletableFuture<Void> others =
                    CompletableFuture.runAsync(() -> writeOthers(db), Thread.ofPlatform()::start);
            try {
                List<String> model = db.contents("c", OWN);
                BsonTimestamp time;
                try (var _ = variant == Variant.BACKUP
                        ? ToolRun.follow(cluster.connectionString(), directory.resolve("archive"))
                        : null) {
                    time = db.now();
                    db.update("c", OWN, "{$set: {n: -1}, $unset: {text: 1}}");
                    db.delete("c", "{'m.tenant': " + VICTIM + ", _id: {$mod: [3, 0]}}");
                    db.admin("{moveRange: 'DB.c', min: {'m.tenant': 20}, max: {'m.tenant': 60}, toShard: 'shard2'}");
                    db.admin("{reshardCollection: 'DB.c', key: {'m.tenant': 'hashed'}}");
                }
                undo(cluster, db, variant, time);
                assertThat(db.contents("c", OWN)).isEqualTo(model);
            } finally {
                writing.set(false);
                others.join();
            }
            Map<Integer, Integer> stored = new HashMap<>();
            db.collection("c")
                    .find(BsonDocument.parse("{'m.tenant': {$ne: " + VICTIM + "}}"))
                    .forEach(each -> stored.put(
                            each.getInt32("_id").getValue(), each.getInt32("n").getValue()));
            assertThat(stored)
                    .isEqualTo(IntStream.range(0, TENANTS)
                            .filter(tenant -> tenant != VICTIM)
                            .boxed()
                            .collect(Collectors.toMap(tenant -> tenant, counters::get)));
            assertThat(stored.values()).anyMatch(count -> count > 0);
        }
    }

    private static void fill(Database db, Variant variant) {
        db.admin("{balancerStop: 1}");
        db.admin("{enableSharding: 'DB', primaryShard: 'shard0'}");
        db.run(
                variant == Variant.TIME_SERIES
                        ? "{create: 'c', timeseries: {timeField: 't', metaField: 'm'}}"
                        : "{create: 'c'}");
        db.admin("{shardCollection: 'DB.c', key: {'m.tenant': 1}}");
        db.admin("{moveRange: 'DB.c', min: {'m.tenant': 333}, max: {'m.tenant': 666}, toShard: 'shard1'}");
        db.admin("{moveRange: 'DB.c', min: {'m.tenant': 666}, max: {'m.tenant': {$maxKey: 1}}, toShard: 'shard2'}");
        db.insert("c", TENANTS + VICTIM_DOCUMENTS, id -> document(id, id < TENANTS ? id : VICTIM));
    }

    /** Each write sets a counter to its next value, and is repeated until it is acknowledged. */
    private void writeOthers(Database db) {
        Random random = new Random(1);
        while (writing.get()) {
            int tenant = (VICTIM + 1 + random.nextInt(TENANTS - 1)) % TENANTS;
            BsonDocument filter = doc("m.tenant", tenant, "_id", tenant, "n", counters.getAndIncrement(tenant));
            Awaiting.await(() -> {
                try {
                    db.collection("c").updateOne(filter, doc("$inc", doc("n", 1)));
                    return true;
                } catch (MongoException e) {
                    assertThat(Failures.isTransient(e)).as("%s", e).isTrue();
                    return false;
                }
            });
        }
    }

    private void undo(EmbeddedCluster cluster, Database db, Variant variant, BsonTimestamp time) {
        UndoRun undo = new UndoRun(
                cluster.connectionString(),
                "--ns",
                "d.c",
                "--filter",
                OWN,
                "--time",
                time,
                "--dir",
                directory.resolve("undo"),
                "--apply");
        switch (variant) {
            case HISTORY, TIME_SERIES -> assertThat(undo.succeeds()).contains("Source: the snapshot history");
            case BACKUP -> {
                History.expire(cluster.shardConnectionString(0), time);
                assertThat(undo.with("--backup", directory.resolve("archive")).succeeds())
                        .contains("Source: the backup");
            }
            case KILLS -> {
                List<String> command = new ArrayList<>(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-cp",
                        ChildProcess.classPath(),
                        "io.ostraka.server.cli.Main",
                        "undo",
                        "--rate-limit",
                        "0.5"));
                command.addAll(undo.arguments());
                try (ChildProcess tool =
                        ChildProcess.startCommand(command, line -> line.contains(UndoRun.BEFORE_WRITING))) {
                    Awaiting.await(() -> db.collection("c").countDocuments(doc("m.tenant", VICTIM, "n", 0)) > 0);
                    tool.kill();
                }
                String owner = db.run("{explain: {find: 'c', filter: %s}}", OWN)
                        .getDocument("queryPlanner")
                        .getDocument("winningPlan")
                        .getArray("shards")
                        .getFirst()
                        .asDocument()
                        .getString("shardName")
                        .getValue();
                assertThat(undo.on(
                                        UndoRun.BEFORE_WRITING,
                                        () -> cluster.faults()
                                                .stop(cluster.faults().primary(owner)))
                                .succeeds())
                        .contains("Resuming");
            }
        }
    }
}
