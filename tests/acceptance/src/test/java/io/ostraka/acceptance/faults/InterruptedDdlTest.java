package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.AsCluster;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.command.request.cluster.CatalogRequests.LeaseTemporaryRequest;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.output.OutCollection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Long DDL operations finish or roll back when their collection changes or their caller gives up. */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class InterruptedDdlTest {
    private static final String BUILD = "{createIndexes: 'c', indexes: [{key: {tags: 1}, name: 'tags', unique: true}]";
    private static final AtomicInteger DATABASES = new AtomicInteger();

    @TempDir
    static Path directory;

    private static InspectedDeployment cluster;
    private static InspectedDeployment member;

    private final String database = "ddl" + DATABASES.incrementAndGet();
    private InspectedDeployment deployment = cluster;

    @BeforeAll
    static void start() {
        cluster = new InspectedDeployment(directory.resolve("cluster"), true);
        member = new InspectedDeployment(directory.resolve("member"), false);
    }

    @AfterAll
    static void stop() {
        cluster.close();
        member.close();
    }

    @BeforeEach
    void createDatabase() {
        cluster.createDatabase(database);
    }

    @AfterEach
    void nothingIsLeftUnfinished() {
        Awaiting.await(() -> deployment.unfinished().isEmpty());
    }

    /** Runs a command and returns its error code. One that names the database, as {@code @}, runs on admin. */
    private int code(String command) {
        return InspectedDeployment.code(
                deployment.client(), command.contains("@") ? "admin" : database, command.replace("@", database));
    }

    private void run(String command) {
        assertThat(code(command)).as(command).isZero();
    }

    private MongoCollection<Document> collection(String name) {
        return deployment.client().getDatabase(database).getCollection(name);
    }

    private List<String> indexes(String name) {
        return collection(name)
                .listIndexes()
                .map(index -> index.getString("name"))
                .into(new ArrayList<>());
    }

    private void fill(String name, int documents, int tags) {
        collection(name)
                .insertMany(IntStream.range(0, documents)
                        .mapToObj(i -> new Document("_id", i)
                                .append(
                                        "tags",
                                        IntStream.range(i * tags, (i + 1) * tags)
                                                .boxed()
                                                .toList()))
                        .toList());
    }

    /** Starts a command and returns after its first write. */
    private CompletableFuture<Integer> begin(String command, BooleanSupplier started) {
        CompletableFuture<Integer> result =
                CompletableFuture.supplyAsync(() -> code(command), Thread.ofPlatform()::start);
        while (!result.isDone() && !started.getAsBoolean()) {
            LockSupport.parkNanos(100_000);
        }
        return result;
    }

    private CompletableFuture<Integer> begin(String command) {
        return begin(command, () -> !deployment.unfinished().isEmpty());
    }

    /** Holds a collection's shared lock until the session ends. */
    private ClientSession lock(String name) {
        ClientSession session = deployment.client().startSession();
        session.startTransaction();
        collection(name).insertOne(session, new Document("_id", "lock"));
        return session;
    }

    @Test
    void aRenameIsRejectedDuringAnIndexBuild() {
        fill("c", 200, 500);
        CompletableFuture<Integer> build = begin(BUILD + "}");
        int rename = code("{renameCollection: '@.c', to: '@.d'}");
        assertThat(build.join()).isZero();
        assertThat(rename).isIn(12587, 0);
        assertThat(indexes(rename == 0 ? "d" : "c")).containsExactly("_id_", "tags");
    }

    @Test
    void aBuildContinuesAfterItsRouterStopsWaiting() {
        fill("c", 200, 500);
        String current = "{currentOp: 1, 'command.createIndexes': 'c', msg: {$exists: true}}";
        CompletableFuture<Integer> build = begin(
                BUILD + "}",
                () -> !deployment
                        .run("admin", current)
                        .getList("inprog", Document.class)
                        .isEmpty());
        deployment
                .client()
                .getDatabase("admin")
                .aggregate(List.of(
                        Document.parse("{$currentOp: {localOps: true}}"),
                        Document.parse("{$match: {'command.createIndexes': 'c'}}")))
                .forEach(this::kill);

        assertThat(build.join()).isIn(11601, 0);
        nothingIsLeftUnfinished();
        assertThat(indexes("c")).containsExactly("_id_", "tags");
    }

    @Test
    void aShardedBuildShowsProgressAndCanBeKilled() {
        run("{shardCollection: '@.c', key: {_id: 1}}");
        fill("c", 200, 500);
        String current = "{currentOp: 1, ns: '" + database + ".c', progress: {$exists: true}}";
        int code = 0;
        while (code == 0) { // A build can end before it is killed.
            run("{dropIndexes: 'c', index: '*'}");
            List<Document> seen = new ArrayList<>();
            CompletableFuture<Integer> build = begin(
                    "{createIndexes: 'c', indexes: [{key: {tags: 1}, name: 'tags'}]}",
                    () -> seen.addAll(deployment.run("admin", current).getList("inprog", Document.class)));
            seen.forEach(this::kill);
            code = build.join();
        }

        assertThat(code).isEqualTo(276);
        assertThat(indexes("c")).containsExactly("_id_");
    }

    private void kill(Document operation) {
        deployment.run(
                "admin",
                new Document("killOp", 1).append("op", operation.get("opid")).toJson());
    }

    @Test
    void movePrimaryKeepsAnIndexThatIsBeingBuilt() {
        fill("c", 200, 500);
        CompletableFuture<Integer> build = begin(BUILD + "}");
        run("{movePrimary: '@', to: 'shard1'}");
        assertThat(build.join()).isZero();
        assertThat(indexes("c")).containsExactly("_id_", "tags");
    }

    @Test
    void aTimeoutAtAnyPointLeavesIndexesAndCopiesWholeOrAbsent() {
        deployment = member;
        fill("c", 3_000, 2);
        for (String command : List.of(
                BUILD,
                "{reIndex: 'c'",
                "{cloneCollectionAsCapped: 'c', toCollection: 'copy', size: 1000000",
                "{convertToCapped: 'c', size: 4096")) {
            int code = 50;
            for (int millis = 1; code == 50; millis *= 2) {
                code = code(command + ", maxTimeMS: " + millis + "}");
                nothingIsLeftUnfinished();
                if (!command.equals(BUILD)) {
                    assertThat(indexes("c")).containsExactly("_id_", "tags");
                }
                assertThat(collection("copy").countDocuments()).isIn(0L, 3_000L);
                Awaiting.await(() -> {
                    Document stats = deployment.run(database, "{collStats: 'c'}");
                    return !stats.getBoolean("capped")
                            || stats.get("size", Number.class).intValue() <= 4096;
                });
            }
            assertThat(code).isIn(0, 48);
        }
        assertThat(deployment.run(database, "{validate: 'c'}")).containsEntry("valid", true);
    }

    @Test
    @Tag("long")
    void aRollbackOutlastsAnOpenTransaction() {
        deployment = member;
        fill("c", 2_000, 500);
        CompletableFuture<Integer> build = begin(BUILD + ", maxTimeMS: 2000}");
        try (ClientSession _ = lock("c")) {
            assertThat(build.join()).isEqualTo(50);
        }
        nothingIsLeftUnfinished();
        assertThat(indexes("c")).containsExactly("_id_");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTimedOutDropDatabaseDropsAllOrNothing(boolean sharded) {
        deployment = sharded ? cluster : member;
        for (String name : List.of("a", "b", "c")) {
            fill(name, 1, 1);
            if (sharded) {
                run("{shardCollection: '@." + name + "', key: {_id: 1}}");
            }
        }
        try (ClientSession _ = lock("b")) {
            assertThat(code("{dropDatabase: 1, maxTimeMS: 500}")).isEqualTo(50);
        }
        Awaiting.await(() -> deployment
                        .collections()
                        .filter(entry -> entry.namespace().database().equals(database))
                        .count()
                == (sharded ? 0 : 3));
    }

    @ParameterizedTest
    @MethodSource("outTargets")
    @Tag("scaled")
    void outDoesNotUndoAChangeOfItsTarget(String target) {
        fill("source", 100, 1);
        fill("c", 1, 1);
        if (target.equals("moved")) {
            run("{moveCollection: '@.c', toShard: 'shard1'}");
        }
        CompletableFuture<Integer> out = begin(
                "{aggregate: 'source', pipeline: [{$set: {x: {$sum: {$range: ['$_id', 200000]}}}}, {$out: 'c'}], cursor: {}}");
        run(target.equals("sharded") ? "{shardCollection: '@.c', key: {_id: 1}}" : BUILD + "}");
        int code = out.join();
        assertThat(collection("c").countDocuments()).isEqualTo(code == 0 ? 100 : 1);
        if (target.equals("sharded")) {
            assertThat(new Admin(cluster.client()).row(database + ".c")).isNotNull();
        } else {
            assertThat(code).isIn(125, 12587, 0);
            assertThat(indexes("c")).contains("tags");
        }
    }

    static Stream<String> outTargets() {
        return Stream.of("moved", "untracked", "sharded").limit(TestSize.of(1, 3));
    }

    @Test
    void aMultiDocumentDeleteDoesNotContinueInAReplacement() {
        deployment = member;
        fill("c", 20_000, 0);
        fill("next", 20_000, 0);
        CompletableFuture<Integer> delete = begin(
                "{delete: 'c', deletes: [{q: {}, limit: 0}]}",
                () -> collection("c").estimatedDocumentCount() < 20_000);
        run("{renameCollection: '@.next', to: '@.c', dropTarget: true}");
        assertThat(delete.join()).isIn(175, 0);
        assertThat(collection("c").countDocuments()).isEqualTo(20_000);
    }

    @Test
    void aRenameWhoseSourceIsDroppedKeepsItsShardedTarget() {
        fill("target", 3, 1);
        run("{shardCollection: '@.target', key: {_id: 1}}");
        fill("c", 400, 500);
        CompletableFuture<Integer> build = begin(BUILD + "}");
        CompletableFuture<Integer> rename = begin(
                "{renameCollection: '@.c', to: '@.target', dropTarget: true}",
                () -> deployment.unfinished().contains("config.coordinators"));
        run("{drop: 'c'}");
        int code = rename.join();
        assertThat(code).isIn(26, 0);
        assertThat(build.join()).isIn(276, 26, 0);
        assertThat(collection("target").countDocuments()).isEqualTo(code == 0 ? 400 : 3);
        assertThat(indexes("c")).isEmpty();
    }

    @Test
    void shardCollectionDoesNotMistakeANewlyTrackedCollectionForAShardedOne() {
        fill("c", 1, 1);
        CompletableFuture<Integer> move;
        CompletableFuture<Integer> shard;
        try (ClientSession _ = lock("c")) {
            move = begin("{moveCollection: '@.c', toShard: 'shard0'}");
            Document started = new Document("what", "shardCollection.start").append("ns", database + ".c");
            shard = begin(
                    "{shardCollection: '@.c', key: {_id: 1}}",
                    () -> new Admin(cluster.client()).config("changelog").countDocuments(started) > 0);
        }
        assertThat(List.of(move.join(), shard.join())).containsOnly(0);
        assertThat(new Admin(cluster.client()).row(database + ".c").getBoolean("unsplittable", false))
                .isFalse();
    }

    @Test
    void outKeepsTheSimpleCollationOfAMovedTargetsIndex() {
        fill("source", 2, 1);
        run("{create: 'c', collation: {locale: 'fr'}}");
        run("{createIndexes: 'c', indexes: [{key: {k: 1}, name: 'k', collation: {locale: 'simple'}}]}");
        run("{moveCollection: '@.c', toShard: 'shard0'}");
        List<Document> before = collection("c").listIndexes().into(new ArrayList<>());
        run("{aggregate: 'source', pipeline: [{$out: 'c'}], cursor: {}}");
        assertThat(collection("c").listIndexes()).containsExactlyElementsOf(before);
    }

    @Test
    void metadataThatIsNoLongerAShardKeyValueIsSorted() {
        run("{shardCollection: '@.c', key: {m: 1}, timeseries: {timeField: 't', metaField: 'm'}}");
        // An upsert stores its shard key value unsorted, as the first release did.
        run("{update: 'c', updates: [{q: {m: {z: 1, a: 2}}, u: {$set: {t: {$date: 0}}}, upsert: true}]}");
        Document sorted = Document.parse("{m: {a: 2, z: 1}}");
        assertThat(collection("c").countDocuments(sorted)).isZero();
        run("{unshardCollection: '@.c', toShard: 'shard1'}");
        Awaiting.await(() -> collection("c").countDocuments(sorted) == 1);
    }

    @Test
    void theOplogOfAnOutReplaysOntoAnIndexedTarget() {
        deployment = member;
        fill("source", 2, 1);
        run(BUILD + "}");
        MongoCollection<Document> oplog = member.client().getDatabase("local").getCollection("oplog.rs");
        Object start = oplog.find().sort(new Document("$natural", -1)).first().get("ts");
        run("{aggregate: 'source', pipeline: [{$out: 'c'}], cursor: {}}");
        List<Document> entries =
                oplog.find(new Document("ts", new Document("$gt", start))).into(new ArrayList<>()).stream()
                        .flatMap(entry ->
                                entry
                                        .get("o", Document.class)
                                        .getList("applyOps", Document.class, List.of(entry))
                                        .stream())
                        .toList();
        run("{drop: 'c'}");
        run(BUILD + "}");
        member.client().getDatabase("admin").runCommand(new Document("applyOps", entries));
        assertThat(collection("c").countDocuments()).isEqualTo(2);
    }

    @Test
    void concurrentOutsReplaceAMovedTargetInTurn() {
        fill("source", 2, 1);
        fill("c", 5, 1);
        run("{moveCollection: '@.c', toShard: 'shard0'}");
        List<CompletableFuture<Integer>> outs = IntStream.range(0, 4)
                .mapToObj(_ -> begin("{aggregate: 'source', pipeline: [{$out: 'c'}], cursor: {}}", () -> true))
                .toList();
        assertThat(outs).map(CompletableFuture::join).containsOnly(0);
        assertThat(collection("c").countDocuments()).isEqualTo(2);
    }

    @Test
    void aRejectedRenameKeepsItsShardedTarget() {
        fill("c", 3, 1);
        fill("plain", 5, 1);
        run("{shardCollection: '@.c', key: {_id: 1}}");
        run("{create: 'view', viewOn: 'plain'}");
        run("{enableSharding: '@far', primaryShard: 'shard1'}");
        cluster.run(database + "far", "{create: 'c'}");
        assertThat(code("{renameCollection: '@.view', to: '@.c', dropTarget: true}"))
                .isEqualTo(166);
        assertThat(code("{renameCollection: '@.c', to: '@.view', dropTarget: true}"))
                .isEqualTo(166);
        assertThat(code("{renameCollection: '@far.c', to: '@.c', dropTarget: true}"))
                .isEqualTo(125);
        assertThat(collection("c").countDocuments()).isEqualTo(3);
        cluster.createDatabase(database + "near");
        run("{renameCollection: '@.plain', to: '@near.plain'}");
        run("{renameCollection: '@near.plain', to: '@.c', dropTarget: true}");
        assertThat(collection("c").countDocuments()).isEqualTo(5);
        assertThat(new Admin(cluster.client()).row(database + ".c")).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void droppingBucketsDropsOnlyTheirTimeSeries(boolean sharded) {
        deployment = sharded ? cluster : member;
        Set<String> before = deployment.contents().keySet();
        run("{create: 's', timeseries: {timeField: 't', metaField: 'm'}}");
        if (sharded) {
            run("{shardCollection: '@.s', key: {m: 'hashed'}}");
        }
        assertThat(code("{collMod: 'system.buckets.s', pipeline: []}")).isEqualTo(73);
        run("{drop: 'system.buckets.s'}");
        assertThat(deployment.contents().keySet()).containsAll(before).doesNotContain(database + ".s");
    }

    @Test
    @Tag("long")
    void theTemporaryCollectionOfAStoppedRouterExpires() {
        Namespace temporary = OutCollection.beside(new Namespace(database, "c"), new UUID(1, 2));
        run("{create: '" + temporary.collection() + "'}");
        assertThat(cluster.unfinished()).contains(temporary.toString());
        Namespace sharded = OutCollection.beside(temporary, new UUID(1, 3));
        run("{shardCollection: '@." + sharded.collection() + "', key: {_id: 1}}");
        fill(sharded.collection(), 3, 1);
        try (AsCluster router = new AsCluster()) {
            // The second expiry shows that the first pass has ended.
            for (List<Namespace> pass : List.of(List.of(sharded, temporary), List.of(temporary))) {
                run("{create: '" + temporary.collection() + "'}");
                pass.forEach(name -> router.run(
                        cluster.first().address(),
                        Document.parse(
                                new LeaseTemporaryRequest(name, 1).toBson().toJson())));
                Awaiting.await(() -> !cluster.unfinished().contains(temporary.toString()));
            }
        }
        assertThat(collection(sharded.collection()).countDocuments()).isEqualTo(3);
        collection(sharded.collection()).drop();
    }
}
