package io.ostraka.acceptance.undo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.acceptance.support.TestSize;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lists mistakes among good writes, and undoes them with the printed options. */
@ExtendWith(SharedCluster.class)
class LineUndoTest {
    @TempDir
    Path directory;

    private Database db;
    private UndoRun scope;
    private BsonTimestamp since;
    private int runs;

    @BeforeEach
    void connect(SharedCluster shared, TestInfo test) {
        db = new Database(
                shared.client(),
                "line" + Integer.toHexString(test.getDisplayName().hashCode()));
        scope = new UndoRun(shared.cluster().connectionString(), "--ns", db.name());
    }

    @AfterEach
    void drop() {
        db.run("{dropDatabase: 1}");
    }

    /** Tenants 0 and 3 are on one shard, and tenant 6 on another. */
    private void fill(int documents) {
        db.shardByTenant("c", 5);
        db.insert("c", documents, i -> "{_id: " + i + ", tenant: " + i % 3 * 3 + ", price: " + i + "}");
        since = db.now();
    }

    private ListedLine line(String description) {
        return ListedLine.only(scope.with("--since", since).succeeds(), description.replace("DB", db.name()));
    }

    private UndoRun apply(Object... options) {
        return scope.with(options).with("--dir", directory.resolve("undo" + runs++), "--apply");
    }

    private UndoRun apply(ListedLine line) {
        return apply(line.options().toArray());
    }

    @Test
    void aCommandIsUndoneAndTheWritesAroundItStay() {
        fill(3_000);
        scope = scope.with("--filter", "{tenant: 6}");
        db.updateOne("c", "{_id: 2}", "{$set: {paid: true}}");
        db.insert("payments", "{_id: 1, tenant: 6}");
        List<String> before = db.contents("c", "{tenant: 6, _id: {$ne: 5}}");
        db.update("c", "{}", "{$set: {price: -1}}");
        db.updateOne("c", "{_id: 5}", "{$set: {paid: true}}");
        db.insert("payments", "{_id: 2, tenant: 6}");
        List<String> later = db.contents("c", "{_id: 5}");

        // A wider period stands for the writes that run beside a long command.
        String selector = line("update DB.c, 1,000 documents").selector();
        assertThat(apply("--time", since, "--until", db.now(), "--only", selector)
                        .exitsWith(3))
                .contains("replace 999", "Not restored: 1", "{\"_id\": 5}: it was written again since")
                .doesNotContain("Warning");

        assertThat(db.contents("c", "{tenant: 6, _id: {$ne: 5}}")).isEqualTo(before);
        assertThat(db.contents("c", "{_id: 5}")).isEqualTo(later);
        assertThat(db.contents("c", "{tenant: {$ne: 6}, price: -1}")).hasSize(2_000);
        assertThat(db.contents("payments")).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "global index", "transaction"})
    void aDeleteOnSeveralShardsIsOneLine(String variant) {
        fill(1_600);
        if (variant.equals("global index")) {
            db.run("{createIndexes: 'c', indexes: [{key: {price: 1}, name: 'p', global: true}]}");
        }
        List<String> before = db.contents("c");
        BsonDocument filter = BsonDocument.parse("{$or: [{tenant: {$lt: 5}}, {_id: 2}]}");
        if (variant.equals("transaction")) {
            try (ClientSession session = db.client().startSession()) {
                session.withTransaction(() -> db.collection("c").deleteMany(session, filter));
            }
        } else {
            db.collection("c").deleteMany(filter);
        }

        apply(line("delete DB.c, 1,068 documents")).succeeds();
        assertThat(db.contents("c")).isEqualTo(before);
    }

    @Test
    void singleWritesAreUndoneByKindAndCommandsBetweenThemStay() {
        fill(9);
        db.updateOne("c", "{_id: 0}", "{$set: {price: -1}}");
        db.update("c", "{_id: {$in: [3, 5]}}", "{$set: {paid: true}}");
        db.insert("c", "{_id: 100, tenant: 0}");
        db.updateOne("c", "{_id: 2}", "{$set: {price: -1}}");
        db.updateOne("c", "{_id: 1, tenant: 3}", "{$set: {tenant: 4}}");

        String listing = scope.with("--since", since).succeeds();
        assertThat(ListedLine.parse(listing))
                .extracting(line -> line.description().replace(db.name(), "DB"))
                .containsExactly(
                        "insert DB.c, 1 document",
                        "update DB.c, 2 documents",
                        "update DB.c, 3 separate writes, which may include good ones");

        ListedLine flood = ListedLine.parse(listing).getLast();
        assertThat(scope.with(flood.options().subList(0, 4).toArray())
                        .with("--dir", directory.resolve("period"))
                        .succeeds())
                .contains("Warning: this reverts several commands", "insert " + db.name() + ".c, 1 document");
        apply(flood).succeeds();
        assertThat(db.contents("c", "{$or: [{price: -1}, {tenant: 4}]}")).isEmpty();
        assertThat(db.contents("c", "{$or: [{paid: true}, {_id: 100}]}")).hasSize(3);
        assertThat(db.contents("c")).hasSize(10);
    }

    @Test
    void aMoveToAnotherShardIsUndoneWhole() {
        fill(3);
        List<String> before = db.contents("c");
        db.updateOne("c", "{_id: 0, tenant: 0}", "{$set: {tenant: 7}}");

        apply(line("insert DB.c")).succeeds();
        assertThat(db.contents("c")).isEqualTo(before);
    }

    @Test
    void anUpdateThatLeavesTheFilterIsListed() {
        fill(9);
        List<String> before = db.contents("c", "{price: {$lt: 4}}");
        scope = scope.with("--filter", "{price: {$lt: 4}}");
        db.update("c", "{}", "{$set: {price: 50}}");

        apply(line("update DB.c, up to 9 documents")).succeeds();
        assertThat(db.contents("c", "{price: {$ne: 50}}")).isEqualTo(before);
    }

    @Test
    void aMergeIsOneLine() {
        fill(1_200);
        List<String> before = db.contents("c");
        db.insert("source", 1_200, i -> "{_id: " + (i + 3) + ", tenant: " + i % 3 * 3 + ", price: -1}");
        db.run("{aggregate: 'source', pipeline: [{$merge: 'c'}], cursor: {}}");

        ListedLine merge =
                ListedLine.parse(scope.with("--since", since).succeeds()).getFirst();
        assertThat(merge.description()).endsWith(".c, 1,200 documents");
        apply(merge).succeeds();
        assertThat(db.contents("c")).isEqualTo(before);
    }

    @Test
    void aDropIsUndoneAndTheWritesSinceStay() {
        fill(9);
        db.run("{createIndexes: 'c', indexes: [{key: {price: 1}, name: 'p'}]}");
        db.insert("c", "{_id: 100, tenant: 6}");
        db.insert("payments", "{_id: 1}");
        Map<String, Object> expected = db.describe();
        db.delete("c", "{_id: 100}");
        db.delete("payments", "{}");
        db.run("{drop: 'c'}");
        db.insert("c", "{_id: 100, tenant: 6}");
        db.insert("payments", "{_id: 1}");

        assertThat(apply(line("drop DB.c")).succeeds()).contains("insert 9, replace 0, delete 0");
        assertThat(db.describe()).containsExactlyInAnyOrderEntriesOf(expected);
    }

    @Test
    void aDroppedIndexReturnsWithoutARewind() {
        fill(3);
        db.run("{createIndexes: 'c', indexes: [{key: {price: 1}, name: 'p'}]}");
        db.run("{dropIndexes: 'c', index: 'p'}");
        db.insert("c", "{_id: 100, tenant: 6}");

        apply(line("dropIndexes DB.c")).succeeds();
        assertThat(db.collection("c").listIndexes())
                .anyMatch(index -> index.get("name").equals("p"));
        assertThat(db.contents("c")).hasSize(4);
    }

    @Test
    void aReplacedCollectionReturnsAndTheWritesSinceStay() {
        fill(3);
        db.insert("target", "{_id: 'old'}");
        db.run("{aggregate: 'c', pipeline: [{$out: 'target'}], cursor: {}}");
        db.insert("target", "{_id: 'new'}");

        apply(line("replace all of DB.target")).succeeds();
        assertThat(db.contents("target")).containsExactly("{\"_id\": \"new\"}", "{\"_id\": \"old\"}");

        db.admin("{renameCollection: 'DB.c', to: 'DB.target', dropTarget: true}");
        UndoRun undo = apply(line("rename DB.c to DB.target"));
        assertThat(undo.exitsWith(1)).contains("Rename it back");
        db.admin("{renameCollection: 'DB.target', to: 'DB.c'}");
        undo.succeeds();
        assertThat(db.contents("target")).hasSize(2);
    }

    @Test
    void aDroppedDatabaseIsOneLine() {
        fill(9);
        db.insert("plain", "{_id: 1}");
        Map<String, Object> before = db.describe();
        db.run("{dropDatabase: 1}");

        apply(line("dropDatabase DB")).succeeds();
        assertThat(db.describe()).containsExactlyInAnyOrderEntriesOf(before);
    }

    @Test
    @Tag("scaled")
    void largeDocumentsAndManyCommandsSpanPages() {
        int commands = TestSize.of(30, 1_600);
        db.shardByTenant("c", 5);
        db.insert("c", 6, i -> "{_id: " + i + ", tenant: " + i * 2 + ", pad: '" + "x".repeat(700_000) + "'}");
        List<String> before = db.contents("c");
        since = db.now();
        db.update("c", "{}", "{$set: {n: 1}}");
        for (int i = 0; i < commands; i++) {
            db.insert("log", "{}, {}");
        }

        String listing = scope.with("--since", since).succeeds();
        assertThat(listing)
                .contains(String.format(
                        Locale.ROOT, "%,d older operations and smaller writes are omitted", commands - 10));
        apply(ListedLine.only(listing, "update")).succeeds();
        assertThat(db.contents("c")).isEqualTo(before);
    }

    @Test
    void aCommandThatWroteAfterThePeriodIsNotHalfUndone() {
        fill(9);
        db.run("{delete: 'c', deletes: [{q: {tenant: 0}, limit: 0}, {q: {tenant: 6}, limit: 0}]}");
        ListedLine line = line("delete DB.c, 6 documents");
        String[] time = line.options().get(1).split(":", -1);
        BsonTimestamp first = new BsonTimestamp(Integer.parseInt(time[0]), Integer.parseInt(time[1]) + 1);

        assertThat(apply("--time", since, "--until", first, "--only", line.selector())
                        .exitsWith(1))
                .contains("also wrote after --until");
        assertThat(db.contents("c")).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"drop", "dropDatabase"})
    void restoresATransactionThatADropWaitedFor(String operation) {
        fill(4);
        Database config = new Database(db.client(), "config");
        try (ClientSession session = db.client().startSession()) {
            session.startTransaction();
            db.collection("c").insertOne(session, BsonDocument.parse("{_id: 100, tenant: 0}"));
            db.collection("c").deleteOne(session, BsonDocument.parse("{_id: 0, tenant: 0}"));
            db.collection("c").updateOne(session, BsonDocument.parse("{_id: 1, tenant: 3}"), Updates.set("tenant", 4));
            CompletableFuture<BsonDocument> drop = CompletableFuture.supplyAsync(
                    () -> db.run(operation.equals("drop") ? "{drop: 'c'}" : "{dropDatabase: 1}"),
                    Thread::startVirtualThread);
            Awaiting.await(
                    () -> config.collection("coordinators").countDocuments(Filters.regex("_id.ns", db.name())) > 0);
            session.commitTransaction();
            drop.join();
        }

        apply(line(operation + " DB")).succeeds();
        assertThat(db.collection("c")
                        .find()
                        .map(each -> each.getInt32("_id").getValue() + ":"
                                + each.getInt32("tenant").getValue()))
                .containsExactlyInAnyOrder("1:4", "2:6", "3:0", "100:0");
    }

    @Test
    void aViewDoesNotRevealTheCollectionThatHadItsName() {
        fill(3);
        db.update("c", "{}", "{$set: {secret: 1}}");
        db.admin("{renameCollection: 'DB.c', to: 'DB.hidden'}");
        db.run("{create: 'c', viewOn: 'hidden', pipeline: [{$project: {tenant: 1}}]}");

        for (String arguments :
                List.of("documents: true", "filter: {secret: 1}", "documents: true, resume: {shard1: {}}")) {
            BsonDocument command = BsonDocument.parse("{listWrites: 'c', " + arguments + "}")
                    .append("after", since)
                    .append("through", db.now());
            assertThatThrownBy(() -> db.run(command)).hasMessageContaining("CommandNotSupportedOnView");
        }
    }

    @Test
    void keepsTheOutputOfAnAggregationBetweenSingleWrites() {
        db.insert("c", "{_id: 0, age: 'old'}, {_id: 1, age: 'old'}");
        db.insert("source", "{_id: 0, age: 'new'}, {_id: 1, age: 'new'}");
        since = db.now();
        db.updateOne("c", "{_id: 0}", "{$set: {bad: true}}");
        db.run("{aggregate: 'source', pipeline: [{$out: 'c'}], cursor: {}}");
        db.updateOne("c", "{_id: 1}", "{$set: {bad: true}}");

        assertThat(apply(line("update DB.c")).exitsWith(1)).contains("was replaced or created again between");
        assertThat(db.contents("c", "{age: 'old'}")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"DB.archive", "DBArchive.c"})
    void keepsANewCollectionWithTheNameOfARenamedOne(String target) {
        db.admin("{enableSharding: 'DB', primaryShard: 'shard0'}");
        db.admin("{enableSharding: 'DBArchive', primaryShard: 'shard0'}");
        db.insert("c", "{_id: 0}, {_id: 1}");
        since = db.now();
        db.delete("c", "{}");
        db.admin("{renameCollection: 'DB.c', to: '" + target + "'}");
        db.insert("c", "{_id: 100}");

        assertThat(apply(line("delete DB.c")).exitsWith(1)).contains("renamed");
        assertThat(db.contents("c")).hasSize(1);
        new Database(db.client(), db.name() + "Archive").run("{dropDatabase: 1}");
    }

    @Test
    void aViewWithADroppedCollectionsNameDoesNotStopTheOthers() {
        fill(3);
        db.insert("other", "{_id: 1}");
        db.run("{dropDatabase: 1}");
        db.run("{create: 'other', viewOn: 'c', pipeline: []}");

        assertThat(apply(line("dropDatabase DB")).succeeds()).contains("is or was a view");
        assertThat(db.contents("c")).hasSize(3);
    }

    @Test
    void wrongSelectorsAndRequestsAreRejected() {
        fill(3);
        db.delete("c", "{}");
        String namespace = db.name() + ".c";
        assertThat(apply("--time", since, "--only", "updates").exitsWith(2)).contains("copy the value from the list");
        assertThat(apply("--time", since, "--only", "drop:other.c").exitsWith(2))
                .contains("--ns does not include");
        assertThat(apply("--time", since, "--only", "delete:" + namespace).exitsWith(2))
                .contains("--only needs --until");
        assertThat(apply("--time", since, "--until", db.now(), "--only", "update:" + namespace)
                        .exitsWith(1))
                .contains("No write between");
        assertThatThrownBy(() -> db.run("{listWrites: 'c', documents: true}")).hasMessageContaining("needs both");
        assertThatThrownBy(() -> db.admin("{listWrites: 1}")).hasMessageContaining("InvalidNamespace");
    }
}
