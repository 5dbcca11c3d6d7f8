package io.ostraka.acceptance.sync;

import static io.ostraka.sync.client.Bsons.doc;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import io.ostraka.sync.client.Bsons;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Mistakes, damage and interruptions end in a clear error or a correct copy. */
@Tag("long")
class SyncSafetyTest {
    private final Side source = new Side(0, ClusterSettings.DEFAULT.withShards(2));
    private final Side target = new Side(1, ClusterSettings.DEFAULT.withShards(2));

    @BeforeEach
    void createUsers() {
        source.run(
                "{createIndexes: 'users', indexes: [{key: {e: 1}, name: 'e', unique: true}]}",
                "{insert: 'users', documents: [{_id: 1, e: 1}, {_id: 2, e: 2}]}");
    }

    @AfterEach
    void stop() {
        source.close();
        target.close();
    }

    private void copy(String... options) {
        try (SyncProcess sync = source.start("", target, options)) {
            sync.awaitFollowing();
        }
    }

    @Test
    void existingDataOnTheTargetIsLeftAlone() {
        target.run("{insert: 'users', documents: [{_id: 9}]}");
        Map<String, Object> before = target.contents();
        assertThat(source.start("", target).exitsWith(1)).contains("shop.users already exists");
        assertThat(target.isWritable()).isTrue();
        assertThat(source.start("", source).exitsWith(1)).contains("same deployment");
        copy("--exclude", "shop.us*");
        assertThat(source.start("", target, "--exclude", "other").exitsWith(1)).contains("other --include");
        new SyncProcess(List.of("abort", "--to", target.uri)).exitsWith(0);
        assertThat(target.isWritable()).isTrue();
        assertThat(target.contents()).isEqualTo(before);
    }

    @Test
    void theDatabasesOfAtlasAreLeftAlone() {
        try (MongoClient bypassing =
                MongoClients.create("mongodb://127.0.0.1:" + source.cluster.port() + "/?appName=ostraka%20sync")) {
            MongoCollection<Document> probe =
                    bypassing.getDatabase("__mdb_internal_atlas").getCollection("probe");
            source.client.getDatabase("__mdb_internal_atlas").createCollection("probe");
            copy();
            source.admin("{setUserWriteBlockMode: 1, global: true}");
            SyncProcess cutover = source.start("cutover", target, "--writes-stopped");
            Awaiting.await(() -> {
                probe.insertOne(new Document());
                return target.isWritable();
            });
            cutover.exitsWith(0);
        }
        assertThat(target.client.listDatabaseNames()).contains("shop").doesNotContain("__mdb_internal_atlas");
    }

    @ParameterizedTest
    @ValueSource(strings = {"errorCode: 462", "errorCode: 96, errorLabels: ['SystemOverloadedError']"})
    void overloadIsRetried(String error, @TempDir Path directory) {
        try (OneNode failing = new OneNode(directory, Side.port(2));
                MongoClient client = failing.client();
                SyncProcess sync = SyncProcess.start("", "mongodb://127.0.0.1:" + failing.port(), target.uri)) {
            Admin admin = new Admin(client);
            sync.awaitFollowing();
            admin.run("{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['getMore'], " + error
                    + "}}");
            sync.awaitOutput("Retrying");
            admin.run("{configureFailPoint: 'failCommand', mode: 'off'}");
            client.getDatabase("shop")
                    .getCollection("users")
                    .insertMany(List.of(new Document(), new Document(), new Document()));
            Awaiting.await(() -> target.collection("users").countDocuments() == 3);
        }
    }

    @Test
    void abortRestoresTheLimitsOfTheCopies() {
        source.run(
                "{createIndexes: 'users', indexes: [{key: {t: 1}, name: 'ttl', expireAfterSeconds: 60}]}",
                "{create: 'log', capped: true, size: 4096, max: 5}",
                "{create: 'series', timeseries: {timeField: 't', metaField: 'm'}, expireAfterSeconds: 90}",
                "{createIndexes: 'series', indexes: [{key: {t: 1}, name: 'ttl', expireAfterSeconds: 60, partialFilterExpression: {m: 1}}]}");
        copy();
        new SyncProcess(List.of("abort", "--to", target.uri)).exitsWith(0);
        for (String name : List.of("users", "series")) {
            assertThat(target.collection(name).listIndexes())
                    .anyMatch(index -> index.get("expireAfterSeconds") instanceof Number ttl && ttl.intValue() == 60);
        }
        assertThat(target.client.getDatabase("shop").listCollections())
                .map(Document::toJson)
                .anyMatch(json -> json.contains("\"max\": 5"))
                .anyMatch(json -> json.contains("\"expireAfterSeconds\": 90"));
    }

    @Test
    void verifyNamesDifferencesAndRepairRemovesThem() {
        try (SyncProcess sync = source.start("", target);
                MongoClient bypassing = MongoClients.create(
                        "mongodb://127.0.0.1:" + target.cluster.port() + "/?appName=ostraka%20sync")) {
            sync.awaitFollowing();
            assertThat(source.start("", target).exitsWith(1)).contains("Another sync");
            MongoCollection<BsonDocument> users =
                    bypassing.getDatabase("shop").getCollection("users", BsonDocument.class);
            users.deleteMany(doc());
            users.insertMany(List.of(doc("_id", 1, "e", 1L), doc("_id", "x")));
            assertThat(source.start("cutover", target).exitsWith(1))
                    .contains("differs from the source")
                    .doesNotContain("Blocked");
            assertThat(source.start("verify", target, "--repair").exitsWith(1))
                    .contains("{\"_id\": 1} differs", "{\"_id\": 2} is missing", "{\"_id\": \"x\"} exists only");
            source.start("verify", target).exitsWith(0);
        }
        assertThat(target.contents()).isEqualTo(source.contents());
    }

    @Test
    void cutoverWaitsForAnOpenTransactionOrReopensTheSource() {
        copy();
        try (ClientSession session = source.client.startSession()) {
            session.startTransaction();
            source.collection("users").insertOne(session, Bsons.encode(doc("_id", 3)));
            assertThat(source.start("cutover", target, "--max-block", "2").exitsWith(1))
                    .contains("--max-block");
            assertThat(source.isWritable()).isTrue();
            assertThat(target.isWritable()).isFalse();
            SyncProcess cutover = source.start("cutover", target);
            cutover.awaitOutput("open transactions");
            session.commitTransaction();
            cutover.exitsWith(0);
        }
        assertThat(target.collection("users").countDocuments()).isEqualTo(3);
    }

    @Test
    void aDecidedCutoverStaysBlockedUntilItIsRepeated() {
        copy();
        source.admin("{setUserWriteBlockMode: 1, global: true}");
        target.admin(
                "{update: 'ostraka_sync', updates: [{q: {_id: 'job'}, u: {$set: {phase: 'COMMITTED', owner: 'killed', cutover: true, decidedAt: Timestamp(1, 1)}}}]}");
        assertThat(source.start("", target).exitsWith(1)).contains("decided but unfinished");
        assertThat(source.start("check", target).exitsWith(1)).contains("decided but unfinished");
        assertThat(new SyncProcess(List.of("abort", "--to", target.uri)).exitsWith(1))
                .contains("unfinished");
        assertThat(target.isWritable()).isFalse();
        source.start("cutover", target).exitsWith(0);
        assertThat(source.isWritable()).isFalse();
        assertThat(target.isWritable()).isTrue();
    }

    @Test
    void aDecidedCutoverFinishesWithoutTheSourceAndDespiteARejectedLimit() throws IOException {
        source.run(
                "{createIndexes: 'users', indexes: [{key: {t: 1}, name: 't', expireAfterSeconds: 60}]}",
                "{createIndexes: 'gone', indexes: [{key: {t: 1}, name: 't', expireAfterSeconds: 60}]}");
        copy();
        assertThat(new SyncProcess(List.of("finish", "--to", target.uri)).exitsWith(1))
                .contains("No cutover has been decided");
        try (StallingProxy proxy = new StallingProxy(target, "decidedAt", StallingProxy.Held.REPLY);
                MongoClient bypassing = MongoClients.create(
                        "mongodb://127.0.0.1:" + target.cluster.port() + "/?appName=ostraka%20sync")) {
            SyncProcess stalled = SyncProcess.start("cutover", source.uri, proxy.uri());
            proxy.awaitStall();
            bypassing.getDatabase("shop").getCollection("gone").drop();
            assertThat(new SyncProcess(List.of("finish", "--to", target.uri)).exitsWith(0))
                    .contains("shop.gone lacks a TTL");
            proxy.resume();
            stalled.awaitExit();
        }
        assertThat(target.isWritable()).isTrue();
        assertThat(source.isWritable()).isFalse();
        assertThat(target.collection("users").listIndexes(BsonDocument.class))
                .anyMatch(index -> Bsons.number(index, "expireAfterSeconds") == 60);
    }

    @Test
    void changesArriveWhileACollectionIsCopied() {
        source.collection("large")
                .insertMany(IntStream.range(0, 140)
                        .mapToObj(i -> Bsons.encode(doc("_id", i, "p", "x".repeat(100_000))))
                        .toList());
        try (SyncProcess sync = source.start("", target, "--rate-limit", "0.5")) {
            Awaiting.await(
                    Duration.ofMinutes(1), () -> target.collection("large").countDocuments() > 0);
            source.run(
                    "{delete: 'large', deletes: [{q: {_id: {$in: [0, 130]}}, limit: 0}]}",
                    "{update: 'large', updates: [{q: {_id: {$in: [1, 135]}}, u: {$set: {n: 1}}, multi: true}]}");
            Awaiting.await(
                    Duration.ofMinutes(1), () -> target.collection("large").countDocuments(doc("n", 1)) == 2);
            assertThat(target.collection("large").countDocuments()).isLessThan(138);
            assertThat(source.start("verify", target).exitsWith(1)).contains("The copy has not finished");
            sync.awaitFollowing();
        }
        assertThat(target.contents()).isEqualTo(source.contents());
    }

    @Test
    void aCollectionCanBeReplacedWhileItsIndexesAreBuilt() throws IOException {
        try (StallingProxy proxy = new StallingProxy(target, "slowIndex", StallingProxy.Held.ONLY_THE_REQUEST);
                SyncProcess sync = SyncProcess.start("", source.uri, proxy.uri())) {
            sync.awaitFollowing();
            source.run("{createIndexes: 'users', indexes: [{key: {a: 1}, name: 'slowIndex'}]}");
            proxy.awaitStall();
            source.run("{insert: 'users', documents: [{_id: 3, e: 3}]}");
            Awaiting.await(
                    Duration.ofMinutes(1), () -> target.collection("users").countDocuments() == 3);
            source.run("{drop: 'users'}", "{insert: 'users', documents: [{_id: 4}]}");
            Awaiting.await(
                    Duration.ofMinutes(1), () -> target.collection("users").countDocuments() == 0);
            proxy.resume();
            source.start("verify", target).exitsWith(0);
        }
        assertThat(target.contents()).isEqualTo(source.contents());
    }

    @Test
    void readAccessIsEnoughOnceTheWritesHaveStopped() {
        try (Side secured = new Side(2, ClusterSettings.DEFAULT.withShards(2).withAuthentication("secret"))) {
            secured.admin("{createUser: 'reader', pwd: 'secret', roles: ['readAnyDatabase', 'clusterMonitor']}");
            secured.run("{createIndexes: 'users', indexes: [{key: {t: 1}, name: 't', expireAfterSeconds: 60}]}");
            String reader = "mongodb://reader:secret@127.0.0.1:" + secured.cluster.port();
            try (SyncProcess sync = SyncProcess.start("", reader, target.uri)) {
                sync.awaitFollowing();
            }
            secured.run("{insert: 'users', documents: [{_id: 1}]}");
            assertThat(SyncProcess.start("cutover", reader, target.uri).exitsWith(1))
                    .contains("--writes-stopped");
            assertThat(SyncProcess.start("cutover", reader, target.uri, "--writes-stopped")
                            .exitsWith(0))
                    .contains("The source is not blocked");
            assertThat(target.contents()).isEqualTo(secured.contents());
            assertThat(target.isWritable()).isTrue();
        }
    }

    @Test
    void checkTriesDocumentsOnTheTargetAndLeavesNothing(@TempDir Path directory) throws IOException {
        source.run("{insert: 'lines', documents: [{_id: 7, tags: [1]}]}", "{insert: 'posts', documents: [{}]}");
        Path plan = Files.writeString(
                directory.resolve("plan.json"),
                "{collections: [{namespace: 'shop.lines', shard: true, key: {tags: 1}}]}");
        assertThat(source.start("check", target, "--plan", plan.toString(), "--exclude", "shop.posts")
                        .exitsWith(1))
                .contains("Cannot copy shop.lines {\"_id\": 7}", "also blocks writes to shop.posts", "Errors: 1.");
        assertThat(target.client.listDatabaseNames()).noneMatch(name -> name.contains("sync") || name.equals("shop"));
    }

    @Test
    void changesArriveFromADistantSource() throws IOException {
        copy();
        source.run("{insert: 'users', documents: [{_id: 3}]}");
        try (StallingProxy proxy = StallingProxy.withLatency(source, Duration.ofMillis(55))) {
            SyncProcess.start("cutover", proxy.uri(), target.uri).exitsWith(0);
        }
        assertThat(target.contents()).isEqualTo(source.contents());
    }

    @Test
    void stalledCutoverDoesNotReopenTheSourceAfterALaterOne() throws IOException {
        copy();
        try (StallingProxy proxy = new StallingProxy(target, "BLOCKING", StallingProxy.Held.REPLY)) {
            SyncProcess stalled = SyncProcess.start("cutover", source.uri, proxy.uri());
            proxy.awaitStall();
            source.start("cutover", target).exitsWith(0);
            proxy.resume();
            assertThat(stalled.exitsWith(1)).contains("taken over");
        }
        assertThat(source.isWritable()).isFalse();
    }

    @Test
    void stalledInsertDoesNotApplyAfterTheCutover() throws IOException {
        try (StallingProxy proxy = new StallingProxy(target, "bypassEmptyTsReplacement", StallingProxy.Held.REQUEST)) {
            SyncProcess stalled = SyncProcess.start("", source.uri, proxy.uri());
            proxy.awaitStall();
            source.start("cutover", target).exitsWith(0);
            target.collection("users").deleteMany(doc());
            proxy.resume();
            stalled.exitsWith(1);
        }
        assertThat(target.collection("users").countDocuments()).isZero();
    }

    @Test
    void stalledDeleteDoesNotApplyAfterATakeover() throws IOException {
        copy();
        source.run("{update: 'users', updates: [{q: {_id: 1}, u: {e: 7}}]}");
        try (StallingProxy proxy = new StallingProxy(target, "deletes", StallingProxy.Held.REQUEST)) {
            SyncProcess stalled = SyncProcess.start("", source.uri, proxy.uri());
            proxy.awaitStall();
            try (SyncProcess next = source.start("", target)) {
                next.awaitFollowing();
                source.start("verify", target).exitsWith(0);
            }
            proxy.resume();
            stalled.exitsWith(1);
        }
        source.start("cutover", target).exitsWith(0);
        assertThat(target.contents()).isEqualTo(source.contents());
    }

    @Test
    void uniqueKeysCanChangeOwnersAcrossBatches() {
        source.collection("users")
                .insertMany(IntStream.range(3, 3_000)
                        .mapToObj(i -> Bsons.encode(doc("_id", i, "e", i)))
                        .toList());
        source.collection("large").insertOne(Bsons.encode(doc("_id", 1, "n", 0, "p", "x".repeat((16 << 20) - 29))));
        copy();
        source.run(
                "{update: 'users', updates: [{q: {}, u: {$mul: {e: -1}}, multi: true}, {q: {}, u: {$inc: {e: 3000}}, multi: true}]}",
                "{update: 'large', updates: [{q: {}, u: {$inc: {n: 1}}}]}");
        source.start("cutover", target, "--parallel", "1").exitsWith(0);
        assertThat(target.contents()).isEqualTo(source.contents());
    }

    @Test
    void anIdOnTwoShardsPreventsTheCutover() {
        source.admin("{shardCollection: 'shop.twice', key: {k: 'hashed'}, uniqueIds: false}");
        source.client
                .getDatabase("shop")
                .runCommand(doc(
                        "insert",
                        "twice",
                        "ordered",
                        false,
                        "documents",
                        IntStream.range(0, 20)
                                .mapToObj(i -> doc("_id", 1, "k", i))
                                .toList()));
        copy();
        assertThat(source.start("cutover", target).exitsWith(1)).contains("several shards");
        assertThat(source.isWritable()).isTrue();
    }

    @Test
    void aPlanChangesTheSharding(@TempDir Path directory) throws IOException {
        source.run("{create: 'lines', clusteredIndex: {key: {_id: 1}, unique: true, name: 'd'}}");
        source.run("{insert: 'lines', documents: [{user: 1, sku: 5}]}");
        source.run("""
        {createIndexes: 'lines', indexes: [{name: 'a', key: {sku: 1}, partialFilterExpression: {open: true}},
          {name: 'b', key: {sku: 1}}, {name: 'c', key: {code: 1}, unique: true, sparse: true, hidden: true}]}""");
        String plan = Files.writeString(directory.resolve("plan.json"), """
        {database: "shop", target: "ostraka", collections: [
          {namespace: "shop.users", shard: true, key: {_id: 1}, globalUniqueIndexes: {zone: "EU"}, reason: "text",
           zones: [{zone: "EU", min: {_id: 2}, max: {_id: {$maxKey: 1}}}]},
          {namespace: "shop.lines", shard: true, key: {user: 1}, colocateWith: "shop.users",
           globalUniqueIndexes: {zone: "EU"},
           globalIndexes: [{key: {sku: 1}, name: "b"}, {key: {_id: 1}, name: "d"}]}]}
        """).toString();
        assertThat(source.start("", target, "--plan", plan).exitsWith(1)).contains("zone 'EU'");
        target.admin("{addShardToZone: 'shard1', zone: 'EU'}");
        source.start("check", target, "--plan", plan, "--trial-port", "" + Side.port(2))
                .exitsWith(0);
        copy("--plan", plan);
        source.run("{update: 'users', updates: [{q: {_id: 1}, u: {e: 7}}]}");
        try (SyncProcess reverse = source.start("cutover", target, "--reverse")) {
            reverse.awaitFollowing();
            for (String name : List.of("users", "lines")) {
                assertThat(target.collection(name).listIndexes()).anyMatch(index -> index.containsKey("global"));
            }
            assertThat(target.collection("lines").listIndexes())
                    .filteredOn(index -> index.containsKey("global"))
                    .extracting(index -> index.getString("name"))
                    .containsExactlyInAnyOrder("b", "c", "d");
            MongoDatabase config = target.client.getDatabase("config");
            assertThat(config.getCollection("collections")
                            .find(doc("_id", "shop.lines"))
                            .first())
                    .containsKey("colocation");
            assertThat(config.getCollection("tags").countDocuments(doc("ns", "shop.users")))
                    .isOne();
            target.run("{insert: 'lines', documents: [{user: 2, sku: 6}]}");
            target.start("cutover", source).exitsWith(0);
        }
        assertThat(source.contents())
                .containsEntry("lines", target.contents().get("lines"))
                .doesNotContainKey("shop.lines key");
    }

    @Test
    void aPlanCanUseAKeyWhoseIndexCannotSupportIt(@TempDir Path directory) throws IOException {
        List<String> planned = new ArrayList<>();
        for (String options : List.of(
                "unique: true, collation: {locale: 'en'}",
                "collation: {locale: 'en'}",
                "unique: true, sparse: true",
                "sparse: false",
                "partialFilterExpression: {open: true}",
                "hidden: true")) {
            String name = "c" + planned.size();
            source.run(
                    "{insert: '" + name + "', documents: [{e: 'a'}]}",
                    "{createIndexes: '" + name + "', indexes: [{name: 'e_1', key: {e: 1}, " + options + "}]}");
            planned.add("{namespace: 'shop." + name + "', shard: true, key: {e: 1}, globalUniqueIndexes: true}");
        }
        Path plan = Files.writeString(directory.resolve("plan.json"), "{collections: " + planned + "}");
        copy("--plan", plan.toString());
        try (SyncProcess reverse = source.start("cutover", target, "--reverse")) {
            reverse.awaitFollowing();
            target.start("cutover", source).exitsWith(0);
        }
    }

    @Test
    void aPlanMakesACollatedUniqueIndexOnItsKeyGlobal(@TempDir Path directory) throws IOException {
        source.run("{insert: 'logins', documents: [{e: 'a'}]}");
        String plan = Files.writeString(
                        directory.resolve("plan.json"),
                        "{collections: [{namespace: 'shop.logins', shard: true, key: {e: 'hashed'}, globalUniqueIndexes: true}]}")
                .toString();
        copy("--plan", plan);
        source.run(
                "{createIndexes: 'logins', indexes: [{name: 'e', key: {e: 1}, unique: true, collation: {locale: 'en', strength: 2}}]}");
        source.start("cutover", target).exitsWith(0);
        assertThat(target.collection("logins").listIndexes()).anyMatch(index -> index.containsKey("global"));
    }

    @Test
    void theOldSideKeepsItsShardKeyIndexAndNamesAMissingZone(@TempDir Path directory) throws IOException {
        source.run(
                "{createIndexes: 'lines', indexes: [{key: {a: 1, b: 1}, name: 'ab'}]}",
                "{insert: 'lines', documents: [{a: 1}]}");
        source.admin("{shardCollection: 'shop.lines', key: {a: 1}}");
        copy(
                "--plan",
                Files.writeString(
                                directory.resolve("plan.json"),
                                "{collections: [{namespace: 'shop.lines', shard: true, key: {c: 1}}]}")
                        .toString());
        try (SyncProcess reverse = source.start("cutover", target, "--reverse")) {
            reverse.awaitFollowing();
        }
        target.run("{dropIndexes: 'lines', index: 'ab'}");
        target.admin("{addShardToZone: 'shard1', zone: 'EU'}");
        target.admin("{updateZoneKeyRange: 'shop.zoned', min: {a: 0}, max: {a: 9}, zone: 'EU'}");
        target.admin("{shardCollection: 'shop.zoned', key: {a: 1}}");
        assertThat(source.start("cutover", target, "--reverse").exitsWith(1))
                .contains("shop.zoned uses the zone 'EU'", "addShardToZone");
        source.admin("{addShardToZone: 'shard1', zone: 'EU'}");
        target.start("cutover", source).exitsWith(0);
        assertThat(source.collection("lines").listIndexes())
                .extracting(index -> index.get("name"))
                .containsExactlyInAnyOrder("_id_", "ab", "c_1");
    }

    @Test
    void colocationSurvivesReplacingItsFirstCollection(@TempDir Path directory) throws IOException {
        source.run("{create: 'orders'}", "{create: 'lines'}");
        copy("--plan", Files.writeString(directory.resolve("plan.json"), """
        {collections: [
          {namespace: "shop.orders", shard: true, key: {_id: 1}},
          {namespace: "shop.lines", shard: true, key: {order: 1}, colocateWith: "shop.orders"}]}
        """).toString());
        source.run("{drop: 'orders'}", "{drop: 'lines'}", "{insert: 'lines', documents: [{order: 1}]}");
        try (SyncProcess sync = source.start("", target)) {
            sync.awaitOutput("shop.orders was dropped or renamed");
            sync.awaitOutput("shop.lines is not colocated");
            source.run("{create: 'orders'}");
            source.start("cutover", target).exitsWith(0);
        }
        assertThat(target.client
                        .getDatabase("config")
                        .getCollection("collections")
                        .countDocuments(doc("colocation", doc("$exists", true))))
                .isEqualTo(2);
        assertThat(target.collection("lines").countDocuments()).isOne();
    }

    @Test
    void checkListsRejectedCommands(@TempDir Path directory) throws IOException {
        source.run("{insert: 'system.js', documents: [{_id: 'helper', value: {$code: 'function() {}'}}]}");
        Path log = Files.write(
                directory.resolve("mongod.log"),
                Stream.of(
                                "{find: 'users', filter: {e: 1}, $db: 'shop'}",
                                "{aggregate: 'users', pipeline: [{$queryStats: {}}], cursor: {}}",
                                "{aggregate: 'users', pipeline: [{$mergeCursors: {}}], cursor: {}}",
                                "{aggregate: 'system.buckets.s', pipeline: [], hint: {$hint: 'meta_1_t_1'}, cursor: {}}",
                                "{mapReduce: 'users'}")
                        .map(command -> "{msg: \"Slow query\", attr: {type: 'command', ns: 'shop.users', command: "
                                + command + "}}")
                        .toList());
        assertThat(source.start("check", target, "--log", log.toString(), "--trial-port", "" + Side.port(2))
                        .exitsWith(1))
                .contains("Checked 3", "$queryStats", "mapReduce", "Errors: 2")
                .contains("warning: Ostraka does not load the functions in shop.system.js");
        assertThat(target.client.listDatabaseNames()).doesNotContain("shop");
    }

    @Test
    void bypassingTheBlockNeedsThePrivilegeAndTheApplicationName() {
        source.admin("{createUser: 'app', pwd: 'secret', roles: ['readWriteAnyDatabase', 'clusterMonitor']}");
        try (EmbeddedCluster secured = EmbeddedCluster.start(
                ClusterSettings.DEFAULT.withShards(1).withPort(Side.port(2)).withAuthentication("secret"))) {
            String root = "mongodb://root:secret@127.0.0.1:" + secured.port();
            String app = root.replace("root", "app");
            assertThat(SyncProcess.start("", source.uri, app).exitsWith(1))
                    .contains("Cannot log in as 'app' on database 'admin': Authentication failed.")
                    .doesNotContain("secret");
            try (SyncProcess sync = SyncProcess.start("", source.uri, root)) {
                sync.awaitFollowing();
            }
            assertThat(SyncProcess.start("cutover", source.uri, root, "--users").exitsWith(0))
                    .doesNotContain("secret");
            assertThat(SyncProcess.start("check", source.uri, app, "--trial-port", "" + Side.port(3))
                            .exitsWith(1))
                    .contains("bypassWriteBlockingMode");
            try (MongoClient privileged = MongoClients.create(root);
                    MongoClient named = MongoClients.create(app + "/?appName=ostraka%20sync")) {
                privileged.getDatabase("admin").runCommand(doc("setUserWriteBlockMode", 1, "global", true));
                for (MongoClient client : List.of(privileged, named)) {
                    assertThatThrownBy(() -> client.getDatabase("shop")
                                    .getCollection("users")
                                    .deleteMany(doc()))
                            .hasMessageContaining("User writes blocked");
                }
            }
        }
    }
}
