package io.ostraka.acceptance.undo;

import static io.ostraka.sync.client.Bsons.doc;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.sync.client.Bsons;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Undoes writes from the snapshot history. */
@ExtendWith(SharedCluster.class)
class DocumentUndoTest {
    @TempDir
    Path directory;

    private Database db;
    private String uri;

    @BeforeEach
    void connect(SharedCluster shared, TestInfo test) {
        db = new Database(
                shared.client(),
                "undo" + Integer.toHexString(test.getDisplayName().hashCode()));
        uri = shared.cluster().connectionString();
    }

    @AfterEach
    void drop() {
        db.run("{dropDatabase: 1}");
    }

    private UndoRun undo(BsonTimestamp time, Object... options) {
        return new UndoRun(uri, "--ns", db.name() + ".c", "--time", time, "--dir", directory.resolve("undo"))
                .with(options);
    }

    @Test
    void rewindsATenantToItsBytesAndRevertsThat() throws IOException {
        db.shardByTenant("c", 5);
        db.insert("c", """
                {_id: 1, tenant: 1, n: 1}, {_id: 2, tenant: 1, a: 1, b: 2}, {_id: 3, tenant: 1, t: Timestamp(0, 0), $odd: 1},
                {_id: 4, tenant: 1}, {_id: 5, tenant: 7}, {_id: 6, tenant: 7, n: 1}, {_id: 7, tenant: 1}, {_id: 9, tenant: 1},
                {_id: 10, tenant: 1, t: Timestamp(0, 0)}""");
        List<String> before = db.contents("c", "{_id: {$ne: 6}}");
        BsonTimestamp time = db.now();
        db.update("c", "{_id: {$in: [1, 6]}}", "{$set: {n: 1.0}}");
        db.delete("c", "{_id: {$in: [2, 7, 9]}}");
        db.update("c", "{_id: {$in: [3, 10]}}", "{$set: {t: 1}}");
        db.insert("c", "{_id: 2, tenant: 1, b: 2, a: 1}, {_id: 8, tenant: 1}, {_id: 9.0, tenant: 1}");
        db.updateOne("c", "{_id: 4, tenant: 1}", "{$set: {tenant: 7}}");
        db.updateOne("c", "{_id: 5, tenant: 7}", "{$set: {tenant: 1}}");
        List<String> damaged = db.contents("c");
        List<String> other = db.contents("c", "{_id: 6}");
        UndoRun undo = undo(time, "--filter", "{tenant: 1}", "--unique-ids");
        assertThat(undo.succeeds())
                .contains(
                        "insert 1, replace 7, delete 1",
                        "{\"_id\": 1}: {\"n\": 1.0} -> {\"n\": 1}",
                        "Nothing was written");
        assertThat(db.contents("c")).isEqualTo(damaged);

        String output = undo.with("--apply").succeeds();
        assertThat(db.contents("c", "{_id: {$ne: 6}}")).isEqualTo(before);
        assertThat(db.contents("c", "{_id: 6}")).isEqualTo(other);
        assertThat(undo.with("--apply").succeeds()).contains("nothing to write");

        String reverted = new UndoRun(uri, "--revert", UndoRun.revertDirectory(output), "--apply").succeeds();
        assertThat(db.contents("c")).isEqualTo(damaged);
        new UndoRun(uri, "--revert", UndoRun.revertDirectory(reverted), "--apply").succeeds();
        assertThat(db.contents("c", "{_id: {$ne: 6}}")).isEqualTo(before);
        try (Stream<Path> files = Files.walk(directory.resolve("undo"))) {
            assertThat(files)
                    .allSatisfy(file -> assertThat(PrivateFiles.isPrivate(file))
                            .as("%s", file)
                            .isTrue());
        }
    }

    @Test
    void listsTheDeleteOfOneDocument() {
        db.insert("c", "{_id: 1}");
        List<String> before = db.contents("c");
        db.delete("c", "{_id: 1}");
        UndoRun scope = new UndoRun(uri, "--ns", db.name());

        String listing = scope.with("--since", Instant.now().minusSeconds(30)).succeeds();
        Matcher listed = Pattern.compile("delete \\S+, 1 document +(--time \\S+ --until \\S+)")
                .matcher(listing);
        assertThat(listed.find()).as(listing).isTrue();
        scope.with((Object[]) listed.group(1).split(" ", -1))
                .with("--dir", directory, "--apply")
                .succeeds();
        assertThat(db.contents("c")).isEqualTo(before);
    }

    @Test
    void largerWritesDoNotHideADeleteInTheListing() {
        db.insert("c0", "{_id: 1}");
        db.delete("c0", "{_id: 1}");
        for (int i = 0; i < 11; i++) {
            db.insert("jobs", "{_id: 1}, {_id: 2}");
            db.delete("jobs", "{}");
        }

        assertThat(new UndoRun(uri, "--ns", db.name())
                        .with("--since", Instant.now().minusSeconds(60))
                        .succeeds())
                .contains("delete " + db.name() + ".c0, 1 document", "smaller writes are omitted");
    }

    @Test
    void listsUpToAGivenTime() {
        db.insert("c", "{_id: 1}");
        UndoRun scope = new UndoRun(uri, "--ns", db.name())
                .with("--since", Instant.now().minusSeconds(30));
        String listing = scope.succeeds();
        Matcher listed =
                Pattern.compile("insert \\S+, 1 document .* --until (\\S+)").matcher(listing);
        assertThat(listed.find()).as(listing).isTrue();
        db.delete("c", "{_id: 1}");

        assertThat(scope.with("--until", listed.group(1)).succeeds())
                .contains("insert " + db.name())
                .doesNotContain("delete " + db.name());
        assertThat(scope.with("--until", Instant.now().minusSeconds(60)).exitsWith(1))
                .contains("--until is before --since");
    }

    @Test
    void undoesTheListedWriteAndKeepsLaterOnes() {
        db.shardByTenant("c", 5);
        db.insert("c", 60, i -> "{_id: " + i + ", tenant: " + i % 3 * 3 + ", price: " + i + "}");
        List<String> before = db.contents("c", "{tenant: 6, _id: {$nin: [2, 100]}}");
        db.update("c", "{}", "{$set: {price: -1}}");
        UndoRun scope = new UndoRun(uri, "--ns", db.name(), "--filter", "{tenant: 6}");

        String listing = scope.with("--since", Instant.now().minusSeconds(30)).succeeds();
        Matcher listed = Pattern.compile("update \\S+, 20 documents +(--time \\S+ --until \\S+)")
                .matcher(listing);
        assertThat(listed.find()).as(listing).isTrue();
        assertThat(listing).contains("shardCollection " + db.name() + ".c", "The snapshot history reaches back to");

        db.updateOne("c", "{_id: 2}", "{$set: {paid: true}}");
        db.insert("c", "{_id: 100, tenant: 6}");
        List<String> later = db.contents("c", "{_id: {$in: [2, 100]}}");
        String output = scope.with((Object[]) listed.group(1).split(" ", -1))
                .with("--dir", directory, "--apply")
                .exitsWith(3);

        assertThat(output).contains("replace 19", "Not restored: 1", "{\"_id\": 2}: it was written again since");
        assertThat(directory.resolve("run-1/not-restored.json")).content().contains("\"_id\": {\"$numberInt\": \"2\"}");
        assertThat(db.contents("c", "{tenant: 6, _id: {$nin: [2, 100]}}")).isEqualTo(before);
        assertThat(db.contents("c", "{_id: {$in: [2, 100]}}")).isEqualTo(later);
        assertThat(db.contents("c", "{tenant: {$ne: 6}, price: -1}")).hasSize(40);

        // The remedy must work from the saved past state, because the history may have expired.
        assertThat(scope.with("--time", listed.group(1).split(" ", -1)[1], "--dir", directory)
                        .succeeds())
                .contains("insert 0, replace 1, delete 1");
    }

    @Test
    void keepsWritesBetweenTheComparisonAndItsOwnAndResumes() {
        db.insert("c", 600, i -> "{_id: " + i + ", n: 0}");
        BsonTimestamp time = db.now();
        db.update("c", "{}", "{$set: {n: 1}}");

        assertThat(undo(time, "--apply").stoppingAfterOneBatch().exitsWith(1)).contains("Repeat the command to resume");
        assertThat(db.contents("c", "{n: 0}")).hasSize(500);
        db.update("c", "{_id: 0}", "{$set: {n: 1}}");
        String output = undo(time, "--apply")
                .on(UndoRun.BEFORE_WRITING, () -> db.update("c", "{_id: 599}", "{$set: {n: 1.0}}"))
                .exitsWith(3);

        assertThat(output).contains("Resuming", "Not restored: 1", "{\"_id\": 599}");
        assertThat(db.collection("c").distinct("_id", doc("n", 1), Integer.class))
                .containsExactlyInAnyOrder(0, 599);
    }

    @Test
    void resolvesSwappedAndShiftedUniqueKeysAndReportsTakenOnes() {
        db.shardByTenant("c", 5);
        db.run("{createIndexes: 'c', indexes: [{key: {seat: 1}, name: 'seat', unique: true, global: true}]}");
        db.insert("c", 8, i -> "{_id: " + i + ", tenant: 1, seat: " + i * 10 + "}");
        List<String> before = db.contents("c", "{_id: {$lt: 6}}");
        BsonTimestamp time = db.now();
        int[][] moves = {{0, -1}, {1, 0}, {0, 10}, {2, -2}, {3, 20}, {4, 30}, {5, 40}, {6, -6}};
        for (int[] move : moves) {
            db.updateOne("c", "{tenant: 1, _id: " + move[0] + "}", "{$set: {seat: " + move[1] + "}}");
        }
        db.delete("c", "{_id: 7}");
        db.insert("c", "{_id: 20, tenant: 9, seat: 60}, {_id: 21, tenant: 9, seat: 70}");

        assertThat(undo(time, "--filter", "{tenant: 1}", "--apply").exitsWith(3))
                .contains("Not restored: 2", "{\"_id\": 6}: the server rejected it: E11000", "{\"_id\": 7}");
        assertThat(db.contents("c", "{_id: {$lt: 6}}")).isEqualTo(before);
        assertThat(db.contents("c", "{seat: {$in: [-6, 60, 70]}}")).hasSize(3);
    }

    @Test
    void tellsRepeatedIdsApartByShardKey() {
        db.shardByTenant("c", 5, ", uniqueIds: false");
        db.insert(
                "c",
                "{_id: 1, tenant: 1, n: 0}, {_id: 1, tenant: 7, n: 0}, {_id: 2, tenant: 1}, {_id: 2, tenant: 7}, {_id: 3, tenant: 1}, {_id: 3, tenant: 7}, {_id: 4, tenant: 1}, {_id: 5, tenant: 7}");
        List<String> before = db.contents("c", "{tenant: 1}");
        BsonTimestamp time = db.now();
        db.update("c", "{_id: 1}", "{$set: {n: 1}}");
        db.delete("c", "{$or: [{_id: 2, tenant: 1}, {_id: {$gte: 3}}]}");
        db.insert("c", "{_id: 3, tenant: 8}, {_id: 4, tenant: 7}, {_id: 5, tenant: 1}");
        List<String> others = db.contents("c", "{tenant: {$ne: 1}}");
        UndoRun undo = undo(time, "--filter", "{tenant: 1}", "--apply");
        assertThat(undo.exitsWith(3))
                .contains(
                        "insert 1, replace 1, delete 0",
                        "{\"_id\": 3}: its _id occurs with several shard keys",
                        "{\"_id\": 4}: a document outside the filter",
                        "{\"_id\": 5}: a document outside the filter");
        assertThat(db.contents("c", "{tenant: {$ne: 1}}")).isEqualTo(others);
        assertThat(undo(time, "--filter", "{tenant: 7}").exitsWith(1)).contains("belongs to an undo with another");
        undo.with("--fixed-shard-keys").succeeds();
        assertThat(db.contents("c", "{tenant: 1}")).isEqualTo(before);
        assertThat(db.contents("c", "{tenant: {$ne: 1}}")).isEqualTo(others);
    }

    @Test
    @Tag("long")
    void keepsAnotherTenantsDocumentAfterAResharding() {
        db.shardByTenant("c", 5, ", uniqueIds: false");
        db.insert("c", "{_id: 1, tenant: 1}, {_id: 1, tenant: 7}, {_id: 2, tenant: 1}");
        BsonTimestamp time = db.now();
        db.delete("c", "{tenant: 1}");
        db.admin("{reshardCollection: 'DB.c', key: {_id: 'hashed'}}");

        assertThat(undo(time, "--filter", "{tenant: 1}", "--apply").exitsWith(3))
                .contains("insert 1, replace 0", "{\"_id\": 1}: a document outside the filter")
                .doesNotContain("created again");
        assertThat(db.contents("c", "{tenant: 7}")).hasSize(1);
    }

    @Test
    void asksToRenameACollectionBackInsteadOfDeletingItsDocuments() {
        db.insert("a", "{_id: 'a'}");
        db.insert("c", "{_id: 'c'}");
        Map<String, Object> before = db.describe();
        BsonTimestamp time = db.now();
        db.admin("{renameCollection: 'DB.a', to: 'DB.c', dropTarget: true}");
        assertThat(undo(time, "--apply").exitsWith(1)).contains(db.name() + ".a was renamed to " + db.name() + ".c");

        db.admin("{renameCollection: 'DB.c', to: 'DB.b'}");
        assertThat(new UndoRun(uri, "--ns", db.name(), "--time", time, "--dir", directory.resolve("all"), "--apply")
                        .exitsWith(1))
                .contains(db.name() + ".a was renamed to " + db.name() + ".b");

        db.admin("{renameCollection: 'DB.b', to: 'DB.a'}");
        assertThat(undo(time, "--apply").succeeds()).doesNotContain("Source:");
        assertThat(db.describe()).isEqualTo(before);
    }

    @Test
    void undoesAnOutStageFromTheTimeThatIsListed() {
        db.insert("a", "{_id: 'a'}");
        db.insert("c", "{_id: 'c'}");
        Map<String, Object> before = db.describe();
        db.run("{aggregate: 'a', pipeline: [{$out: 'c'}], cursor: {}}");

        UndoRun scope = new UndoRun(uri, "--ns", db.name() + ".c");
        assertThat(scope.with(DropUndoTest.listed(scope, "replace all of \\S+"))
                        .with("--dir", directory, "--apply")
                        .succeeds())
                .contains("was created again or replaced", "insert 1, replace 0, delete 1");
        assertThat(db.describe()).isEqualTo(before);
    }

    @Test
    @Tag("long")
    void restoresOddIdsAndTheLargestDocuments() {
        db.insert("c", """
                {_id: {a: 1, b: 2}}, {_id: {b: 2, a: 1}}, {_id: NaN, n: NaN}, {_id: null, 'a.b': {$c: 1}, z: -0.0},
                {_id: {$ref: 'c', $id: 1}}, {_id: {r: /a/}}, {_id: {$minKey: 1}}, {_id: '$_id'}""");
        int overhead =
                Bsons.encode(doc("_id", 1, "n", 0, "s", "")).getByteBuffer().remaining();
        db.collection("c").insertOne(doc("_id", 1, "n", 0, "s", "x".repeat((16 << 20) - overhead)));
        List<String> before = db.contents("c");
        BsonTimestamp time = db.now();
        db.update("c", "{}", "{$set: {n: 1}}");
        String output = undo(time, "--apply").succeeds();
        assertThat(db.contents("c").equals(before)).isTrue();
        new UndoRun(uri, "--revert", UndoRun.revertDirectory(output), "--apply").succeeds();
        assertThat(db.collection("c").countDocuments(doc("n", 1))).isEqualTo(before.size());
    }

    @Test
    @Tag("long")
    void waitsForAnOpenTransactionAndIsSeenByChangeStreams() {
        db.shardByTenant("c", 5);
        db.insert(
                "c",
                "{_id: 1, tenant: 1, n: 0}, {_id: 2, tenant: 7, n: 0}, {_id: 3, n: 0}, {_id: 4, tenant: {$odd: 1}, n: 0}");
        BsonTimestamp time = db.now();
        db.update("c", "{}", "{$set: {n: 1}}");
        try (var events = db.collection("c").watch().cursor();
                ClientSession session = db.client().startSession()) {
            session.startTransaction();
            db.collection("c").updateOne(session, doc("_id", 2, "tenant", 7), doc("$set", doc("n", 2)));

            assertThat(undo(time, "--apply")
                            .on("Retrying", session::commitTransaction)
                            .exitsWith(3))
                    .contains("Not restored: 1", "{\"_id\": 2}: it was written again since");
            assertThat(Stream.generate(events::next).limit(4).map(event -> event.getOperationTypeString()))
                    .containsExactlyInAnyOrder("replace", "replace", "replace", "update");
        }
        assertThat(db.collection("c").distinct("_id", doc("n", 0), Integer.class))
                .containsExactlyInAnyOrder(1, 3, 4);
    }

    @Test
    void followsTheCollationAndTheValidatorAndWarnsOfExpiry() {
        db.run("{create: 'c', collation: {locale: 'en', strength: 2}, clusteredIndex: {key: {_id: 1}, unique: true}}");
        db.run("{createIndexes: 'c', indexes: [{key: {at: 1}, name: 'ttl', expireAfterSeconds: 1800}]}");
        db.insert(
                "c",
                "{_id: 'a', tenant: 'X', v: 'x'}, {_id: 'b', tenant: 'x'}, {_id: 'c', tenant: 'x', v: 'x', at: {$date: '"
                        + Instant.now().truncatedTo(ChronoUnit.SECONDS) + "'}}");
        List<String> before = db.contents("c");
        BsonTimestamp time = db.now();
        db.delete("c", "{}");
        db.insert("c", "{_id: 'A', tenant: 'x', v: 'X'}");
        db.run("{collMod: 'c', validator: {v: {$exists: true}}}");
        UndoRun undo = undo(time, "--filter", "{tenant: 'x'}");

        assertThat(undo.with("--apply").exitsWith(3))
                .contains(
                        "insert 2, replace 1",
                        "the TTL index ttl will delete 1 of",
                        "{\"_id\": \"b\"}: the server rejected it");
        undo.with("--apply", "--bypassDocumentValidation").succeeds();
        assertThat(db.contents("c")).isEqualTo(before);

        undo.with("--into", db.name() + ".copy").succeeds();
        assertThat(db.contents("copy")).isEqualTo(before);
        assertThat(undo.with("--into", db.name() + ".copy").exitsWith(1)).contains("copy exists");
    }

    @Test
    void refillsACappedCollectionInOrderUnlessThatEvictsOthers() {
        db.run("{create: 'c', capped: true, size: 100000, max: 4}");
        db.insert("c", "{_id: 3, tenant: 1}, {_id: 1, tenant: 1}, {_id: 4, tenant: 1, n: 0}, {_id: 2, tenant: 1}");
        BsonTimestamp time = db.now();
        db.update("c", "{_id: 4}", "{$set: {n: 1}}");
        db.delete("c", "{_id: {$ne: 4}}");
        db.insert("c", "{_id: 9, tenant: 2}");

        assertThat(new UndoRun(
                                uri,
                                "--ns",
                                db.name(),
                                "--filter",
                                "{tenant: 1}",
                                "--time",
                                time,
                                "--dir",
                                directory.resolve("tenant"),
                                "--apply")
                        .exitsWith(1))
                .contains("do not fit");
        undo(time, "--apply").succeeds();

        assertThat(db.collection("c").find().map(each -> each.getInt32("_id").getValue()))
                .containsExactly(4, 3, 1, 2);
        assertThat(db.contents("c", "{n: 0}")).hasSize(1);
    }

    @Test
    void rewindsATimeSeries() {
        db.run("{create: 'c', timeseries: {timeField: 't', metaField: 'm'}}");
        db.admin("{shardCollection: 'DB.c', key: {'m.tenant': 1}}");
        db.insert("c", 20, i -> "{t: {$date: " + i * 1_000 + "}, m: {tenant: " + i % 2 + ", host: 'h'}, v: " + i + "}");
        List<String> before = db.contents("c", "{'m.tenant': 1}");
        BsonTimestamp time = db.now();
        db.update("c", "{v: {$lt: 6}}", "{$set: {'m.host': 'g', v: 0, t: {$date: 5}}}");
        db.delete("c", "{v: {$gt: 15}}");

        assertThat(undo(time, "--filter", "{'m.tenant': 1}", "--apply").succeeds())
                .contains("insert 2, replace 3");
        assertThat(db.contents("c", "{'m.tenant': 1}")).isEqualTo(before);
        assertThat(db.contents("c", "{'m.tenant': 0}")).hasSize(8);
    }

    @Test
    void rejectsBadInputAndWritesNothing(SharedCluster shared) {
        BsonTimestamp empty = db.now();
        db.insert("c", "{_id: 1}");
        BsonTimestamp time = db.now();
        String namespace = db.name() + ".c";

        Map.of(
                        "--ns admin",
                        "belongs to the server",
                        "--ns a.system.views",
                        "belongs to the server",
                        "--ns a --apply",
                        "--apply needs --time",
                        "--ns a --time 5",
                        "neither a time",
                        "--ns a --filter {a:1},{b:1}",
                        "--filter",
                        "--ns a --filter {$no:1}",
                        "$no",
                        "--ns a --time 1:1 --into b.c",
                        "must name a database",
                        "--revert x --ns a",
                        "excludes --ns",
                        "--ns a --time 1:1 --unique-ids --fixed-shard-keys",
                        "excludes --fixed",
                        "--ns a --endpoint x",
                        "needs --backup")
                .forEach((options, message) -> assertThat(
                                new UndoRun(uri, (Object[]) options.split(" ", -1)).exitsWith(2))
                        .contains(message));
        assertThat(new UndoRun(
                                uri,
                                "--ns",
                                namespace,
                                "--time",
                                "2099-01-01T00:00:00Z",
                                "--dir",
                                directory.resolve("a"))
                        .exitsWith(1))
                .contains("in the future");
        assertThat(directory.resolve("a")).doesNotExist();
        assertThat(undo(empty, "--apply").exitsWith(1)).contains("No collection of");
        assertThat(new UndoRun(
                                uri,
                                "--ns",
                                namespace,
                                "--time",
                                time,
                                "--until",
                                empty,
                                "--dir",
                                directory.resolve("b"))
                        .exitsWith(1))
                .contains("must be later");
        assertThat(new UndoRun(uri, "--ns", namespace, "--time", time, "--dir", directory).exitsWith(1))
                .contains("is not empty");
        assertThat(new UndoRun(uri, "--revert", directory).exitsWith(1)).contains("holds no undo");
        assertThat(new UndoRun(shared.cluster().shardConnectionString(0), "--ns", namespace).exitsWith(1))
                .contains("Connect to a router");
        assertThat(db.contents("c")).hasSize(1);
        assertThatThrownBy(() -> db.run("{snapshotCatalog: 1, collection: 'system.views'}"))
                .hasMessageContaining("InvalidNamespace");
        assertThatThrownBy(() -> db.run("{snapshotCatalog: 1, filter: {}}")).hasMessageContaining("unknown field");
    }
}
