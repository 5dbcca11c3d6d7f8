package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.ostraka.lab.model.Formats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the advice on data that the recipes do not contain. */
class AdviceTest {
    private static final int DOCUMENTS = 4_000;
    private final Random random = new Random(3);

    @TempDir
    Path directory;

    private LabRun analyze(IntFunction<String> document, IntFunction<String> query, Object... options)
            throws IOException {
        Path documents = Files.write(
                directory.resolve("c.json"),
                IntStream.range(0, DOCUMENTS)
                        .mapToObj(i -> "{" + document.apply(i) + "}")
                        .toList());
        Path queries = Files.write(
                directory.resolve("q.json"),
                IntStream.range(0, 400).mapToObj(query).toList());
        return LabRun.of(
                Stream.concat(Stream.of("--json", "--documents", documents, "--queries", queries), Stream.of(options))
                        .toArray());
    }

    private static String find(String filter) {
        return "{find: 'c', filter: {" + filter + "}}";
    }

    @Test
    void findsTheThreeClassicMistakesAndAKeyThatAvoidsThem() throws IOException {
        LabRun run = analyze(
                i -> "time: {$date: " + i + "}, server: " + random.nextInt(6) + ", projectId: " + random.nextInt(100),
                i -> find("projectId: " + i % 100),
                "--tenant",
                "projectId");
        assertThat(run.problems("{time: 1}")).contains("hot shard");
        assertThat(run.problems("{_id: 1}")).contains("hot shard");
        assertThat(run.problems("{server: 1}")).contains("jumbo chunks");
        assertThat(run.problems("{_id: 'hashed'}")).containsExactly("scatter-gather");
        assertThat(run.bestKey()).isEqualTo("{projectId: 1, _id: 1}");
        assertThat(run.problems(run.bestKey())).isEmpty();
        assertThat(run.best().getDouble("tenantsAffectedShare")).isCloseTo(0.25, within(0.03));
        assertThat(run.candidate("{_id: 'hashed'}").getDouble("tenantsAffectedShare"))
                .isEqualTo(1);
        assertThat(run.candidate("{server: 1}").get("cardinality", Document.class))
                .containsEntry("projected", 6);
    }

    @Test
    void spreadsADominantTenantByAHashedSuffix() throws IOException {
        assertThat(analyze(
                                _ -> "org: {id: " + (random.nextInt(10) < 7 ? 0 : random.nextInt(100)) + "}",
                                i -> find("'org.id': " + i % 100))
                        .bestKey())
                .isEqualTo("{'org.id': 1, _id: 'hashed'}");
    }

    @Test
    void hashesAFallingKeyButKeepsARandomOneRanged() throws IOException {
        assertThat(analyze(i -> "ticket: " + -i, i -> find("ticket: " + -i * 10))
                        .bestKey())
                .isEqualTo("{ticket: 'hashed'}");
        assertThat(analyze(
                                _ -> "cell: " + random.nextInt(4_000_000),
                                i -> find("cell: {$gt: " + i * 10_000 + ", $lt: " + (i + 1) * 10_000 + "}"))
                        .bestKey())
                .isEqualTo("{cell: 1}");
    }

    @Test
    void completesAKeyInsideACompoundId() throws IOException {
        assertThat(analyze(i -> "_id: {d: " + random.nextInt(50) + ", t: " + i + "}", i -> find("'_id.d': " + i % 50))
                        .bestKey())
                .matches("\\{'_id.d': .*, '_id.t': 1}");
    }

    @Test
    void aHashedDayIsStillHot() throws IOException {
        String key = "{day: 'hashed', _id: 1}";
        assertThat(analyze(i -> "day: " + i / 20, _ -> find(""), "--key", key)
                        .candidate(key)
                        .getDouble("hottestInsertShare"))
                .isGreaterThan(0.95);
    }

    @Test
    void recoversTheInsertionOrderOfAShuffledExport() throws IOException {
        LabRun run = analyze(
                i -> "_id: 'k" + random.nextLong() + "', serial: " + i * 37 % DOCUMENTS + ", createdAt: {$date: "
                        + i * 37 % DOCUMENTS + "}",
                _ -> find(""),
                "--key",
                "{serial: 1}");
        assertThat(run.problems("{serial: 1}")).contains("hot shard");
    }

    @Test
    void avoidsAFieldThatUpdatesChange() throws IOException {
        LabRun run = analyze(
                i -> "_id: " + i + ", assignee: " + random.nextInt(100),
                i -> i % 10 < 6
                        ? find("assignee: " + i % 100)
                        : "{update: 'c', updates: [{q: {_id: " + i + "}, u: {$set: {assignee: 1}}}]}");
        assertThat(run.bestKey()).isEqualTo("{_id: 'hashed'}");
        assertThat(run.problems("{assignee: 1, _id: 1}")).contains("key updates");
        assertThat(run.out()).contains("assign assignee were assumed to change it");
    }

    @Test
    void rejectsKeysThatConflictWithAUniqueIndexOrOneUnsampledArray() throws IOException {
        LabRun run = analyze(
                i -> "email: 'u" + random.nextLong() + "', tag: " + (i == 3_999 ? "[1]" : "1"),
                _ -> find("tag: 1"),
                "--unique",
                "{email: 1}",
                "--sample",
                500);
        assertThat(run.bestKey()).startsWith("{email: ");
        assertThat(run.json().getList("rejected", Document.class))
                .extracting(key -> key.get("reason"))
                .contains(
                        "tag holds an array in at least one document",
                        "the unique index {email: 1} does not start with the key's fields");
        assertThat(run.out()).contains("The document sample is too small");
    }

    @Test
    void acceptsAKeyThatHoldsARegularExpression() throws IOException {
        LabRun run = analyze(i -> "tag: " + (i % 2 == 0 ? "/a" + random.nextInt() + "/" : i), i -> find("tag: " + i));
        assertThat(run.bestKey()).startsWith("{tag: ");
    }

    @Test
    void jumboChunksDependOnTheProjectedSize() throws IOException {
        assertThat(analyze(i -> "a: " + i % 100, _ -> find("a: 1"), "--key", "{a: 1}", "--size", "10GB")
                        .problems("{a: 1}"))
                .doesNotContain("jumbo chunks");
        assertThat(analyze(i -> "a: " + i % 100, _ -> find("a: 1"), "--key", "{a: 1}", "--size", "15GB")
                        .problems("{a: 1}"))
                .contains("jumbo chunks");
    }

    @Test
    void valuesStayTextInHtml() throws IOException {
        Path page = directory.resolve("report.html");
        analyze(
                i -> "'<img>': '<script>" + i % 2 + "'",
                _ -> find("'<img>': 1"),
                "--key",
                "{'<img>': 1}",
                "--html",
                page);
        assertThat(Files.readString(page))
                .contains("&lt;img&gt;", "&lt;script&gt;", "<svg")
                .containsOnlyOnce("<script")
                .doesNotContain("<img");
    }

    @Test
    void aFixedSetOfValuesLargerThanTheSampleMakesJumboChunks() throws IOException {
        assertThat(analyze(_ -> "a: " + random.nextInt(9_999), _ -> find("a: 1"), "--key", "{a: 1}", "--size", "10TB")
                        .problems("{a: 1}"))
                .contains("jumbo chunks");
    }

    @Test
    void commandsKeepTheOrderOfANumericFieldName() {
        assertThat(Formats.shellArgument(BsonDocument.parse("{a: 1, '7': 1}")))
                .isEqualTo("new Map([[\"a\", 1], [\"7\", 1]])");
    }

    private static String objectId(long seconds, int counter) {
        return String.format(Locale.ROOT, "ObjectId('%08x%016x')", 1_700_000_000 + seconds, counter);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UUID('0190%04x-0000-7000-8000-000000000000')",
                "UUID('%08x-0000-11ef-8000-000000000000')",
                "'order-%06d'"
            })
    void hashesARisingIdOfAShuffledSample(String format) throws IOException {
        IntFunction<String> id = i -> "_id: " + String.format(Locale.ROOT, format, i * 1_237 % DOCUMENTS);
        LabRun run = analyze(id, i -> find(id.apply(i)));
        assertThat(run.bestKey()).isEqualTo("{_id: 'hashed'}");
        assertThat(run.problems("{_id: 1}")).contains("hot shard");
    }

    @Test
    void ratesAnUnknownOrderByItsWorstCase() throws IOException {
        LabRun run = analyze(
                i -> "_id: 'k" + random.nextLong() + "', serial: " + i * 1_237 % DOCUMENTS,
                i -> find("serial: " + i * 10));
        assertThat(run.bestKey()).isEqualTo("{serial: 'hashed'}");
        assertThat(run.candidate("{serial: 1}")).containsEntry("assumedRising", "serial");
        assertThat(run.out()).contains("order is uncertain", "--time");
    }

    @ParameterizedTest
    @ValueSource(strings = {"9a0#-0000-4000-8000-000000000000", "#@mail.example"})
    @Tag("long")
    void hashesARisingIdThatLooksRandomOrLikeText(String form) throws IOException {
        IntFunction<String> id =
                i -> "_id: '" + form.replace("#", String.valueOf(10_000 + i * 1_237 % DOCUMENTS)) + "'";
        assertThat(analyze(id, i -> find(id.apply(i))).bestKey()).isEqualTo("{_id: 'hashed'}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "_id: 'k%2$d', createdAt: '%1$tm/%1$td/%1$tY'",
                "_id: 'k%2$d', creatorBirthDate: {$date: %2$d}",
                "_id: %1$d, createdAt: {$date: %2$d000}",
                "_id: 'k%2$d', createdAt: {$date: %2$d000}, fetchedAt: {$date: %1$d}",
                "_id: ObjectId('60%2$06x0000000000000000'), paidAt: {$date: %1$d}",
                "_id: ObjectId('60%2$06x0000000000000000'), createdAt: {$date: %1$d}"
            })
    @Tag("long")
    void doesNotTrustAMisleadingClock(String format) throws IOException {
        String key = "{serial: 1}";
        IntFunction<String> document = day -> "serial: " + day + ", "
                + String.format(Locale.ROOT, format, day * 86_400_000L, random.nextInt(1 << 24));
        assertThat(analyze(i -> document.apply(i * 1_237 % DOCUMENTS), _ -> find(""), "--key", key)
                        .problems(key))
                .contains("hot shard");
    }

    @Test
    void hashesARisingNumberThatSeveralDocumentsShare() throws IOException {
        assertThat(analyze(i -> "_id: " + i + ", orderNo: " + i / 8, i -> find("orderNo: " + i))
                        .bestKey())
                .startsWith("{orderNo: 'hashed'");
    }

    @Test
    void warnsOfABatchNumberWithoutAClock() throws IOException {
        String key = "{batchId: 1, _id: 1}";
        assertThat(analyze(
                                _ -> "_id: 'k" + random.nextLong() + "', batchId: " + random.nextInt(20),
                                _ -> find(""),
                                "--key",
                                key)
                        .problems(key))
                .contains("hot shard");
    }

    @Test
    void doesNotTakeANightlyJobForAnImport() throws IOException {
        String key = "{run: 1, _id: 1}";
        assertThat(analyze(
                                i -> "_id: " + objectId(i / 200 * 86_400L, i) + ", run: " + i / 200,
                                i -> find("run: " + i % 20),
                                "--key",
                                key)
                        .problems(key))
                .contains("hot shard");
    }

    @ParameterizedTest
    @ValueSource(strings = {"'2026-03-01T10:00:0%d.%03dZ'", "177000000%d%03d", "177000%d%03d"})
    @Tag("long")
    void findsAnImportByAStringOrNumericClock(String format) throws IOException {
        assertThat(analyze(
                                i -> "_id: 'k" + random.nextLong() + "', createdAt: "
                                        + String.format(Locale.ROOT, format, i / 1_000, i % 1_000) + ", state: 'S"
                                        + (100 + i / 80) + "'",
                                i -> find("state: 'S" + (100 + i % 50) + "'"))
                        .out())
                .contains("import sorted by state");
    }

    @ParameterizedTest
    @ValueSource(ints = 4)
    void hashesAnOrderNumberThatACopiedDateHides(int lines) throws IOException {
        int orders = DOCUMENTS / lines;
        LabRun run = analyze(
                i -> "_id: 'k" + random.nextLong() + "', no: " + i / lines + ", created_at: {$date: "
                        + (1_700_000_000_000L + i / lines * 617 % orders * 3_600_000L) + "}",
                i -> find("no: " + i * 7 % orders));
        assertThat(run.bestKey()).startsWith("{no: 'hashed'");
        assertThat(run.problems(run.bestKey())).doesNotContain("hot shard");
        assertThat(run.out()).contains("it makes a hot shard if no rises");
    }

    @ParameterizedTest
    @ValueSource(ints = 12)
    @Tag("long")
    void hashesAnOrderNumberOfLongerOrders(int lines) throws IOException {
        hashesAnOrderNumberThatACopiedDateHides(lines);
    }

    @Test
    void acceptsKeyUpdatesThatCostLessThanTheBroadcastsTheyAvoid() throws IOException {
        LabRun run = analyze(
                i -> "_id: " + i + ", owner: " + random.nextInt(1_000_000),
                i -> i % 2 == 0
                        ? "{insert: 'c', documents: [{}]}"
                        : i % 20 == 1
                                ? "{update: 'c', updates: [{q: {_id: " + i + "}, u: {$set: {owner: 1}}}]}"
                                : find((i % 20 < 12 ? "owner: " : "other: ") + random.nextInt(1_000_000)),
                "--target=mongodb",
                "--key={_id: 'hashed'}",
                "--key={owner: 'hashed'}");
        assertThat(run.bestKey()).isEqualTo("{owner: 'hashed'}");
        assertThat(run.problems(run.bestKey())).contains("key updates");
    }

    @Test
    void ignoresTheOrderOfASortedImport() throws IOException {
        LabRun run = analyze(
                i -> "_id: " + objectId(i / 2_000, i) + ", state: 'S" + (100 + i / 80) + "', city: 'C"
                        + random.nextInt(40) + "'",
                i -> find("state: 'S" + (100 + i % 50) + "', city: 'C" + i % 40 + "'"));
        assertThat(run.problems("{city: 1, state: 1, _id: 1}")).isEmpty();
        assertThat(run.problems("{state: 1, _id: 1}")).isEmpty();
        assertThat(run.problems("{_id: 1}")).contains("hot shard");
        assertThat(run.out()).contains("import sorted by state");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "localField: '_id', foreignField: 'orderId'",
                "let: {id: '$_id'}, pipeline: [{$match: {$expr: {$eq: ['$orderId', '$$id']}}}]"
            })
    void countsTheJoinsThatReadACollection(String condition) throws IOException {
        assertThat(analyze(
                                i -> "orderId: " + i / 3 + ", sku: " + random.nextInt(500),
                                i -> i % 20 == 0
                                        ? find("sku: " + i)
                                        : "{aggregate: 'orders', pipeline: [{$lookup: {from: 'c', as: 'lines', "
                                                + condition + "}}]}")
                        .bestKey())
                .isEqualTo("{orderId: 'hashed'}");
    }

    private LabRun withUpdates(IntFunction<String> assignments) throws IOException {
        return analyze(
                i -> "_id: " + i + ", tenant: " + i * 37 % 499 + ", at: {$date: " + i + "}, title: 'old'",
                i -> i % 4 > 0
                        ? find("tenant: " + random.nextInt(499))
                        : "{update: 'c', updates: [{q: {_id: " + i + "}, u: {$set: {" + assignments.apply(i) + "}}}]}");
    }

    @Test
    void judgesUpdatesByTheirEffect() throws IOException {
        LabRun saves = withUpdates(i -> "tenant: " + i * 37 % 499 + ", at: {$date: " + i + "}, title: 'new'");
        assertThat(saves.bestKey()).isEqualTo("{tenant: 1, _id: 1}");
        assertThat(saves.out()).contains("add tenant to the filter");
        assertThat(withUpdates(i -> "tenant: -1, at: {$date: " + i + "}, title: 'old'")
                        .problems("{tenant: 1, _id: 1}"))
                .contains("key updates");
        // The sample shows the result of these updates, not their absence of effect.
        assertThat(withUpdates(i -> "tenant: " + i * 37 % 499).problems("{tenant: 1, _id: 1}"))
                .contains("key updates");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyAnOlderSampleShowsThatAnAssignmentChangesNothing(boolean older) throws IOException {
        LabRun run = withUpdates(i -> "tenant: " + i * 37 % 499 + ", at: {$date: " + (older ? i + 1 : i - 1) + "}");
        assertThat(run.problems("{tenant: 1, _id: 1}").contains("key updates")).isEqualTo(!older);
    }

    @Test
    void aLaterSaveDoesNotHideAKeyUpdate() throws IOException {
        LabRun run = analyze(
                i -> "_id: " + i + ", owner: " + i * 37 % 499 + ", version: 1, title: 'a'",
                i -> i % 4 > 1
                        ? find("owner: " + random.nextInt(499))
                        : "{update: 'c', updates: [{q: {_id: " + i / 4 + "}, u: {$set: {owner: " + i / 4 * 37 % 499
                                + (i % 4 == 0 ? ", version: 0" : ", version: 1, title: 'a'") + "}}}]}",
                "--key={owner: 1, _id: 1}");
        assertThat(run.problems("{owner: 1, _id: 1}")).contains("key updates");
    }

    @Test
    void zonesUnderTheCurrentKeyNeedConfirmationAfterTheLogOfAShard() throws IOException {
        LabRun run = analyze(
                i -> "tenant: " + (i >= 3_600 ? 777 : random.nextInt(500)),
                i -> "{find: 'c', filter: {tenant: " + i + "}, shardVersion: {}}",
                "--key={tenant: 1, _id: 'hashed'}",
                "--current-key={tenant: 1, _id: 'hashed'}");
        assertThat(run.json().getList("commands", String.class))
                .anyMatch(line -> line.contains("updateZoneKeyRange"))
                .allMatch(line -> line.startsWith("//"));
    }

    @Test
    void namesAndSpreadsATenantThatTookOverLately() throws IOException {
        LabRun run = analyze(
                i -> "tenant: " + (i >= 3_600 && i % 5 > 0 ? 777 : random.nextInt(500)),
                _ -> find("tenant: " + random.nextInt(500)));
        assertThat(run.candidate("{tenant: 1, _id: 1}").getDouble("latestInsertShare"))
                .isGreaterThan(0.8);
        assertThat(run.bestKey()).isEqualTo("{tenant: 1, _id: 'hashed'}");
        assertThat(run.best().getList("zones", Document.class)).hasSize(4);
        assertThat(run.out()).contains("{tenant: 777} has 8% of the documents and 80% of the latest inserts");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ostraka", "mongodb"})
    void offersWaysAroundTwoUniqueIndexes(String target) throws IOException {
        LabRun run = analyze(
                i -> "email: '" + i + "@example.com', name: 'n" + i + "'",
                i -> find("email: '" + i + "@example.com'"),
                "--unique",
                "{email: 1}",
                "--unique",
                "{name: 1}",
                "--target",
                target);
        assertThat(run.out()).contains("Without the local uniqueness of {name: 1}, the best key is {email:");
        assertThat(run.out().contains("globalUniqueIndexes")).isEqualTo(target.equals("ostraka"));
    }

    @Test
    void hashesUniqueNumbersEvenIfAClockShowsNoRise() throws IOException {
        assertThat(analyze(
                                i -> "createdAt: {$date: " + i + "}, no: " + i * 1_237 % DOCUMENTS,
                                i -> find("no: " + i * 10))
                        .bestKey())
                .isEqualTo("{no: 'hashed'}");
    }

    @Test
    void aPeriodWithFewSampledDocumentsIsStillHot() throws IOException {
        LabRun run = analyze(
                i -> "hour: {$date: " + i / 3 * 3_600_000L + "}, day: '" + (1 + i / 6 % 28) + "/" + (1 + i / 168 % 12)
                        + "/" + (2024 + i / 2_016) + "'",
                _ -> find(""),
                "--key",
                "{hour: 'hashed'}",
                "--key",
                "{day: 1}");
        assertThat(run.problems("{hour: 'hashed'}")).contains("hot shard");
        assertThat(run.problems("{day: 1}")).contains("hot shard");
    }
}
