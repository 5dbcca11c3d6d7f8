package io.ostraka.acceptance.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.IndexOptions;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.backup.archive.RequestedTime;
import io.ostraka.core.file.Directories;
import io.ostraka.core.placement.Namespace;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipInputStream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores to before DDL operations, from a new archive and from one that release d319adfd wrote. */
@Timeout(value = 15, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("scaled")
class UndoDdlTest {
    private static final int DOCUMENTS = 20;

    /** An operation, its line in the list, and the collections that it destroys or renames. */
    private record Mistake(String database, String command, String listed, List<String> collections) {}

    private static final List<Mistake> MISTAKES = List.of(
            new Mistake("gone", "{dropDatabase: 1}", "dropDatabase gone", List.of("gone.a", "gone.b", "gone.plain")),
            new Mistake("shop", "{drop: 'a'}", "drop shop.a", List.of("shop.a")),
            new Mistake("shop", "{dropIndexes: 'b', index: 'from_1'}", "dropIndexes shop.b from_1", List.of("shop.b")),
            new Mistake(
                    "admin",
                    "{renameCollection: 'shop.c', to: 'shop.d', dropTarget: true}",
                    "renameCollection shop.c to shop.d, replacing it",
                    List.of("shop.c", "shop.d")),
            new Mistake(
                    "admin",
                    "{renameCollection: 'shop.plain', to: 'shop.e', dropTarget: true}",
                    "renameCollection shop.plain to shop.e, replacing it",
                    List.of("shop.plain", "shop.e")),
            new Mistake(
                    "shop",
                    "{aggregate: 'b', pipeline: [{$out: 'plainOut'}], cursor: {}}",
                    "$out shop.plainOut",
                    List.of("shop.plainOut")));

    @TempDir
    Path directory;

    private boolean sharded = true;

    private Path archive() {
        return directory.resolve("archive");
    }

    /** Archives the mistakes, and returns the time of each one's change event. */
    private List<BsonTimestamp> makeMistakes(String uri) {
        try (MongoClient client = MongoClients.create(uri)) {
            for (String name : MISTAKES.stream()
                    .flatMap(mistake -> mistake.collections.stream())
                    .toList()) {
                if (sharded && !name.contains("plain")) {
                    new Admin(client).run("{shardCollection: '" + name + "', key: {_id: 'hashed'}}");
                }
                collection(client, name).createIndex(new Document("from", 1));
                collection(client, name)
                        .insertMany(IntStream.range(0, DOCUMENTS)
                                .mapToObj(i -> new Document("_id", i).append("from", name))
                                .toList());
            }
            try (var _ = ToolRun.follow(uri, archive());
                    var events = client.watch()
                            .showExpandedEvents(true)
                            .maxAwaitTime(50, TimeUnit.MILLISECONDS)
                            .cursor()) {
                MISTAKES.forEach(
                        mistake -> client.getDatabase(mistake.database).runCommand(Document.parse(mistake.command)));
                return Stream.of("dropDatabase", "drop", "dropIndexes", "rename", "rename", "rename")
                        .map(type -> Stream.generate(events::next)
                                .filter(event -> type.equals(event.getOperationTypeString()))
                                .findFirst()
                                .orElseThrow()
                                .getClusterTime())
                        .toList();
            }
        }
    }

    private static MongoCollection<Document> collection(MongoClient client, String name) {
        Namespace namespace = Namespace.parse(name);
        return client.getDatabase(namespace.database()).getCollection(namespace.collection());
    }

    @Test
    void aClusterIsRestoredToBeforeEachOperation() throws IOException {
        List<BsonTimestamp> events;
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2))) {
            events = makeMistakes(cluster.connectionString());
        }
        check(events, 1);
    }

    @Test
    @Tag("long")
    void aReplicaSetIsRestoredToBeforeEachOperation() throws IOException {
        sharded = false;
        try (OneNode node = new OneNode(directory.resolve("source"))) {
            check(makeMistakes("mongodb://127.0.0.1:" + node.port()), 0);
        }
        assertThat(ToolRun.fails(
                        "restore", "--from", archive(), "--to", directory.resolve("unused"), "--before", "5:5"))
                .contains("No DDL operation");
        assertThat(new ToolRun("restore", "--from", archive(), "--before", "5:5", "--time", "5:5").exitsWith(2))
                .contains("excludes --time");
    }

    @Test
    void onlyATtlIndexBuildMovesTheRestorePointBack() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            new Admin(client).run("{shardCollection: 'shop.a', key: {_id: 1}}");
            try (var _ = ToolRun.follow(cluster.connectionString(), archive())) {
                dropDuringIndexBuild(client, "plain", new IndexOptions());
                dropDuringIndexBuild(client, "ttl", new IndexOptions().expireAfter(1L, TimeUnit.DAYS));
            }
        }
        String list = ToolRun.succeeds("backup", "--list-ddl", archive());
        Map.of("drop shop.plain", "drop shop.plain", "drop shop.ttl", "createIndexes shop.a ttl_1")
                .forEach((chosen, firstExcluded) -> assertThat(ToolRun.succeeds(
                                "restore",
                                "--from",
                                archive(),
                                "--to",
                                directory.resolve(chosen),
                                "--before",
                                ToolRun.time(start(list, chosen))))
                        .containsPattern("Restored to \\S+ \\("
                                + ToolRun.time(new BsonTimestamp(
                                        start(list, firstExcluded).getValue() - 1)) + "\\)"));
    }

    @Test
    @Tag("long")
    void globalIndexesAndRevertsAreListedFromTheirFirstWrite() throws IOException {
        ClusterSettings settings = ClusterSettings.DEFAULT.withShards(1);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings);
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{shardCollection: 'shop.a', key: {_id: 1}}");
            try (var _ = ToolRun.follow(cluster.connectionString(), archive())) {
                for (String end : List.of("revert", "finalize")) {
                    admin.run(
                            "{reshardCollection: 'shop.a', key: {k: 'hashed'}, numInitialChunks: 1, reversible: true}");
                    admin.run("{" + end + "ReshardCollection: 'shop.a'}");
                }
                client.getDatabase("shop")
                        .runCommand(
                                Document.parse(
                                        "{createIndexes: 'a', indexes: [{key: {at: 1}, name: 'ttl', expireAfterSeconds: 1, global: true}]}"));
                collection(client, "shop.a").dropIndex("ttl");
            }
        }
        String list = ToolRun.succeeds("backup", "--list-ddl", archive());
        assertThat(list.lines()
                        .skip(1)
                        .map(line -> line.substring(line.indexOf(')') + 1).strip()))
                .containsExactly(
                        "reshardCollection shop.a",
                        "revertReshardCollection shop.a",
                        "reshardCollection shop.a",
                        "finalizeReshardCollection shop.a",
                        "createIndexes shop.a ttl",
                        "dropIndexes shop.a ttl");
        assertThat(ToolRun.succeeds(
                        "restore",
                        "--from",
                        archive(),
                        "--to",
                        directory.resolve("retained"),
                        "--before",
                        ToolRun.time(start(list, "revertReshardCollection shop.a"))))
                .doesNotContain("will resume");
        for (String command : List.of("createIndexes", "dropIndexes")) {
            boolean drop = command.equals("dropIndexes");
            Path target = directory.resolve(command);
            ToolRun.succeeds(
                    "restore",
                    "--from",
                    archive(),
                    "--to",
                    target,
                    drop ? "--before" : "--time",
                    ToolRun.time(start(list, command + " shop.a ttl")));
            try (EmbeddedCluster cluster = EmbeddedCluster.start(settings.withFolder(target));
                    MongoClient client = MongoClients.create(cluster.connectionString())) {
                Document stored = new Admin(client)
                        .config("collections")
                        .find(new Document("_id", "shop.a"))
                        .first();
                assertThat(stored.getList("globalIndexes", Document.class, List.of()))
                        .filteredOn(index -> !index.containsKey("idSecret"))
                        .hasSize(drop ? 1 : 0)
                        .noneMatch(index -> index.containsKey("drop"));
            }
        }
    }

    @Test
    @Tag("long")
    void shardingAMovedCollectionIsReportedAndCanBeUndone() throws IOException {
        ClusterSettings settings = ClusterSettings.DEFAULT.withShards(2);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings);
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            admin.run("{enableSharding: 'shop', primaryShard: 'shard0'}");
            collection(client, "shop.a").insertOne(new Document());
            admin.run("{moveCollection: 'shop.a', toShard: 'shard1'}");
            try (var _ = ToolRun.follow(cluster.connectionString(), archive());
                    var events = collection(client, "shop.a")
                            .watch()
                            .showExpandedEvents(true)
                            .cursor()) {
                admin.run("{shardCollection: 'shop.a', key: {_id: 1}}");
                collection(client, "shop.a").insertOne(new Document());
                assertThat(events.next().getOperationTypeString()).isEqualTo("shardCollection");
            }
        }
        BsonTimestamp start = start(ToolRun.succeeds("backup", "--list-ddl", archive()), "shardCollection shop.a");
        Path target = directory.resolve("restored");
        ToolRun.succeeds("restore", "--from", archive(), "--to", target, "--before", ToolRun.time(start));
        try (EmbeddedCluster cluster = EmbeddedCluster.start(settings.withFolder(target));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            assertThat(new Admin(client)
                            .config("collections")
                            .find(new Document("_id", "shop.a"))
                            .first())
                    .containsEntry("unsplittable", true);
            assertThat(collection(client, "shop.a").countDocuments()).isEqualTo(1);
        }
    }

    private static BsonTimestamp start(String list, String operation) {
        String line = list.lines()
                .filter(each -> each.endsWith(operation))
                .findFirst()
                .orElseThrow();
        return parseTime(line.substring(line.indexOf('(') + 1, line.indexOf(')')));
    }

    private static BsonTimestamp parseTime(String text) {
        return ((RequestedTime.ClusterTime) RequestedTime.parse(text)).time();
    }

    /** Creates and drops a collection while a transaction delays an index build on another one. */
    private static void dropDuringIndexBuild(MongoClient client, String name, IndexOptions options) {
        MongoCollection<Document> coordinators = new Admin(client).config("coordinators");
        Awaiting.await(() -> coordinators.countDocuments() == 0);
        CompletableFuture<String> build;
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            collection(client, "shop.a").insertOne(session, new Document());
            build = CompletableFuture.supplyAsync(
                    () -> collection(client, "shop.a").createIndex(new Document(name, 1), options),
                    Thread.ofPlatform()::start);
            Awaiting.await(() -> coordinators.countDocuments() == 1);
            collection(client, "shop." + name).insertOne(new Document());
            collection(client, "shop." + name).drop();
        }
        assertThat(build.join()).isEqualTo(name + "_1");
    }

    /** The fixture holds the same mistakes, and their event times in {@code events.txt}. */
    @Test
    void anArchiveOfThePreviousReleaseIsRestoredToBeforeEachOperation() throws IOException {
        extractPreviousArchive(directory);
        check(
                Files.readAllLines(directory.resolve("events.txt")).stream()
                        .map(UndoDdlTest::parseTime)
                        .toList(),
                0);
    }

    static void extractPreviousArchive(Path directory) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(UndoDdlTest.class.getResourceAsStream("format5-archive.zip"))) {
            for (var entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = directory.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
    }

    /** Checks the list and restores around each mistake; in the default suite, around {@code sample} only. */
    private void check(List<BsonTimestamp> events, int sample) throws IOException {
        List<String> lines = ToolRun.succeeds("backup", "--list-ddl", archive())
                .lines()
                .skip(1)
                .toList();
        assertThat(lines)
                .map(line -> line.substring(line.indexOf(')') + 1).strip())
                .isEqualTo(MISTAKES.stream().map(Mistake::listed).toList());
        boolean all = TestSize.of(0, 1) == 1;
        for (int i = 0; i < MISTAKES.size(); i++) {
            if (all || i == sample) {
                restore("--time", ToolRun.time(new BsonTimestamp(events.get(i).getValue() - 1)), i);
            }
            if (all || (i == sample && !sharded)) {
                restore("--before", lines.get(i).replaceAll(".*\\((.*)\\).*", "$1"), i);
                restore("--time", ToolRun.time(events.get(i)), i + 1);
            }
        }
    }

    private void restore(String option, String time, int included) throws IOException {
        Path target = directory.resolve("restored");
        ToolRun.succeeds("restore", "--from", archive(), "--to", target, option, time);
        if (sharded) {
            try (EmbeddedCluster cluster = EmbeddedCluster.start(
                            ClusterSettings.DEFAULT.withShards(2).withFolder(target));
                    MongoClient client = MongoClients.create(cluster.connectionString())) {
                Awaiting.await(() -> new Admin(client).config("coordinators").countDocuments() == 0);
                verify(client, included);
            }
        } else {
            try (OneNode node = new OneNode(target.resolve("rs0"));
                    MongoClient client = node.client()) {
                verify(client, included);
            }
        }
        Directories.delete(target);
    }

    private static void verify(MongoClient client, int included) {
        for (int i = 0; i < MISTAKES.size(); i++) {
            for (String name : MISTAKES.get(i).collections) {
                boolean intact = collection(client, name).countDocuments(new Document("from", name)) == DOCUMENTS
                        && collection(client, name)
                                .listIndexes()
                                .map(index -> index.getString("name"))
                                .into(new ArrayList<>())
                                .contains("from_1");
                assertThat(intact)
                        .as("%s is intact after %d mistakes", name, included)
                        .isEqualTo(i >= included);
            }
        }
    }
}
