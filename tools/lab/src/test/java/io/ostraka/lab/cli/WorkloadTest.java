package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks how logged operations count for one key. */
class WorkloadTest {
    private static final String KEY = "{owner: 1}";
    private static final String SHARD_FIND = "{find: 'c', filter: FILTER, shardVersion: {}}";
    private static final String[] SHARDED = {"--current-key={code: 'hashed'}", "--size=2GB", "--time=_id"};

    @TempDir
    Path directory;

    private LabRun analyze(String index, String log) throws IOException {
        return analyze(index, log, "ostraka");
    }

    private LabRun analyze(String index, String log, String target, String... options) throws IOException {
        Path documents = Files.write(
                directory.resolve("c.json"),
                IntStream.range(0, 300)
                        .mapToObj(i -> "{_id: " + i + ", owner: " + i * 37 % 101 + ", code: " + i + ", version: 9}")
                        .toList());
        Files.writeString(
                directory.resolve("c.metadata.json"), "{indexes: [{name: 'i', key: {code: 1}, " + index + "}]}");
        Stream<Object> arguments = Stream.of(
                "--json",
                "--target=" + target,
                "--collection=shop.c",
                "--key",
                KEY,
                "--dump",
                documents,
                "--queries",
                Files.writeString(directory.resolve("app.log"), log));
        LabRun run = LabRun.of(Stream.concat(arguments, Stream.of(options)).toArray());
        assertThat(run.err()).doesNotContain("skipped");
        return run;
    }

    private List<String> problems(String log) throws IOException {
        return analyze("global: true", log).problems(KEY);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{$match: {version: 9}} | 100",
                "{$project: {owner: 1}} | 100",
                "{$set: {owner: {$abs: '$code'}}} | 0"
            })
    void readsAndJoinsOfNestedViewsCountForTheCollection(String stage, int targeted) throws IOException {
        Files.writeString(
                directory.resolve("inner.metadata.json"), "{options: {viewOn: 'c', pipeline: [" + stage + "]}}");
        Files.writeString(directory.resolve("v.metadata.json"), "{options: {viewOn: 'inner', pipeline: []}}");
        String log = """
                {find: 'v', filter: {owner: 5}, sort: {code: 1}}
                {count: 'v', query: {owner: 50}}
                {aggregate: 'o', pipeline: [{$lookup: {from: 'v', localField: 'x', foreignField: 'owner', as: 'y'}}]}
                """;
        assertThat(analyze("v: 2", log).out())
                .contains("It sends " + targeted + "% of the queries")
                .doesNotContain("Queries ignored");
    }

    @Test
    void countsTheReadOfAMapReduce() throws IOException {
        assertThat(analyze("v: 2", "{mapReduce: 'c', query: {owner: 5}, out: {inline: 1}}")
                        .out())
                .contains("It sends 100% of the queries");
    }

    @Test
    void followsTheJoinsInsideAView() throws IOException {
        Files.writeString(
                directory.resolve("v.metadata.json"),
                "{options: {viewOn: 'o', pipeline: [{$lookup: {from: 'c', localField: 'x', foreignField: 'owner', as: 'y'}}]}}");
        assertThat(analyze("v: 2", "{aggregate: 'p', pipeline: [{$unionWith: 'v'}]}")
                        .out())
                .contains("$lookup in o {owner: ?}");
        assertThat(analyze("v: 2", "{cmdName: 'find', ns: 'shop.c', cmd: {filter: {}}}")
                        .out())
                .contains("The collection has views");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{command: {find: 'c'}, errName: 'StaleConfig'}",
                "{command: {find: 'c'}, errName: 'CommandOnShardedViewNotSupportedOnMongod'}",
                "{aggregate: 'c', pipeline: [{$mergeCursors: {}}]}",
                "{aggregate: 'c', pipeline: [{$_internalChangeStreamOplogMatch: {}}]}",
                "{aggregate: 'c', pipeline: [], explain: true}",
                "{cmdName: 'aggregate', ns: 'shop.c', cmd: {filter: {$and: [{fromMigrate: {$ne: true}}]}}}"
            })
    void ignoresEntriesThatReadNoDocuments(String entry) throws IOException {
        assertThat(analyze("v: 2", entry).out()).contains("judged without queries");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[{$match: {owner: 5, $expr: {$lt: ['$t', '$$NOW']}}}], let: {NOW: 1, IS_MR: true}",
                "[{$geoNear: {near: {$near: [0, 0]}, query: {owner: 5}}}]"
            })
    void readsThePipelinesThatMongoDbSendsToShards(String pipeline) throws IOException {
        assertThat(analyze("v: 2", "{aggregate: 'c', pipeline: " + pipeline + "}")
                        .out())
                .contains("It sends 100% of the queries");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{find: 'c', shardVersion: {}} | before you change the key | true",
                "{bulkWrite: 1, ops: [{delete: 0}], nsInfo: [{ns: 'shop.c', shardVersion: {}}]} | a router alone | true",
                "{find: 'c', shardVersion: {}, databaseVersion: {}} | profile of a shard | false",
                "{find: 'o', shardVersion: {}} | profile of a shard | false",
                "{cmdName: 'find', ns: 'shop.c', cmd: {}} | can omit the reads of $lookup | true",
                "{cmdName: 'find', ns: 'shop.c', cmd: {}, weight: 1} | can omit the reads of $lookup | false",
                "{ns: 'shop.o', command: 'aggregate of 5000 bytes'} | without their filters | true"
            })
    void warnsOfBiasedSources(String entry, String warning, boolean warns) throws IOException {
        assertThat(analyze("v: 2", entry).out().contains(warning)).isEqualTo(warns);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{$match: {$and: [{meta: 5}, {'control.max.t': {$_internalExprGte: 1}}]}}, UNPACK | It sends 100% of the queries",
                "{$match: {$or: [{meta: 5}, {'control.max.t': 1}]}}, UNPACK | aggregate {t: {$gte: ?}}",
                "{$match: {$expr: {$eq: ['$meta', {$const: 5}]}}}, UNPACK | It sends 100% of the queries",
                "UNPACK, {$_internalBoundedSort: {sortKey: {t: -1}}} | sort {t: -1}",
                "{$match: {meta: 5}}, {$group: {_id: '$meta'}} | without their filters"
            })
    void translatesOperationsOnTimeSeriesBuckets(String stages, String expected) throws IOException {
        String unpack = "{$_internalUnpackBucket: {metaField: 'owner', eventFilter: {t: {$_internalExprGte: 1}}}}";
        String log = "{insert: 'system.buckets.c', isTimeseriesNamespace: true}\n"
                + "{aggregate: 'system.buckets.c', shardVersion: {}, pipeline: [" + stages.replace("UNPACK", unpack)
                + "]}";
        assertThat(analyze("v: 2", log).out())
                .contains(expected, "profile of a shard")
                .doesNotContain("shows no inserts");
    }

    /** Returns one of four shards' entries: its share of the queries by code, and every query by owner. */
    private static String shardLog(String entry, int byCode, int byOwner) {
        return Stream.concat(
                        Stream.generate(() -> "{code: 7}").limit(byCode / 4),
                        IntStream.range(0, byOwner).mapToObj(i -> "{owner: " + i % 101 + "}"))
                .map(filter -> entry.replace("FILTER", filter))
                .collect(Collectors.joining("\n"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                SHARD_FIND,
                "{op: 'update', ns: 'shop.c', command: {q: FILTER, u: {$inc: {version: 1}}, multi: true}}",
                "{bulkWrite: 1, ops: [{delete: 0, filter: FILTER}], nsInfo: [{ns: 'shop.c', shardVersion: {}}]}"
            })
    void keepsABetterCurrentKeyDespiteTheLogOfAShard(String entry) throws IOException {
        LabRun run = analyze("v: 2", shardLog(entry, 240, 160), "ostraka", SHARDED);
        assertThat(run.bestKey()).isEqualTo("{code: 'hashed'}");
        assertThat(run.out()).contains("It sends 60% of the queries");
        assertThat(run.problems(run.bestKey())).doesNotContain("hot queries");
    }

    private static String shardJoin(String options) {
        return "{aggregate: 'owners', pipeline: [{$lookup: {from: 'c', localField: '_id', foreignField: 'owner', as: 'c'}}], shardVersion: {}, "
                + options + "}\n";
    }

    /** Returns the ways in which one of four shards records four joins. */
    static Stream<String> joinsOnAShard() {
        String request = "{aggregate: 'c', pipeline: [{$match: {owner: 1}}], fromMongos: false, shardVersion: {}}\n";
        String profiled = "{op: 'command', ns: 'shop.owners', cursorExhausted: true, command: "
                + shardJoin("$ostraka: {}").strip();
        return Stream.of(
                (shardJoin("needsMerge: true") + request).repeat(4),
                shardJoin("fromMongos: true") + request.repeat(4),
                request.repeat(4),
                profiled + ", nreturned: 1}\n" + (profiled + ", nreturned: 0}\n").repeat(3));
    }

    @ParameterizedTest
    @MethodSource("joinsOnAShard")
    void countsAJoinOnceInTheLogOfAShard(String entries) throws IOException {
        LabRun run = analyze("v: 2", entries.repeat(30) + shardLog(SHARD_FIND, 280, 0), "ostraka", SHARDED);
        assertThat(run.bestKey()).isEqualTo("{code: 'hashed'}");
        assertThat(run.out()).contains("It sends 70% of the queries");
    }

    @Test
    void aCollectionThatAShardOnlyJoinsNeedsConfirmation() throws IOException {
        assertThat(analyze("v: 2", shardJoin("needsMerge: true"), "ostraka").out())
                .contains("// Confirm this");
    }

    @Test
    void aJoinOnTheMergingShardNeedsNoConfirmation() throws IOException {
        String entry = shardJoin("fromMongos: true").replace("[", "[{$mergeCursors: {}}, ");
        assertThat(analyze("v: 2", entry, "mongodb").out())
                .contains("It sends 100%")
                .doesNotContain("Confirm this");
    }

    @Test
    void ignoresTheInternalTransactionsOfMongoDb() throws IOException {
        String entry = "{find: 'c', filter: {code: 1}, txnNumber: 0, autocommit: false, lsid: {id: 1";
        assertThat(analyze("v: 2", entry + "}}\n" + entry + ", txnUUID: 2}}", "mongodb")
                        .out())
                .contains("of the 1 logged transactions");
    }

    @Test
    void changesAKeyOnlyOnTheEvidenceOfARouter() throws IOException {
        LabRun router = analyze("v: 2", shardLog("{find: 'c', filter: FILTER}", 40, 190), "ostraka", SHARDED);
        assertThat(router.out()).contains("It sends 95% of the queries");
        assertThat(router.json().getList("commands", String.class))
                .anyMatch(line -> line.startsWith("db.adminCommand({reshardCollection"));

        String log = shardLog(SHARD_FIND, 40, 190);
        for (LabRun shard : List.of(analyze("v: 2", log, "ostraka", SHARDED), analyze("v: 2", log))) {
            assertThat(shard.out()).contains("may be " + KEY);
            assertThat(shard.json().getList("commands", String.class))
                    .isNotEmpty()
                    .allMatch(line -> line.startsWith("//"));
        }
    }

    @ParameterizedTest
    @CsvSource({"c, The real share can be much higher", "other, may be on another shard"})
    void aPlanFromTheLogOfAShardNeedsConfirmation(String logged, String warning) throws IOException {
        Files.write(
                directory.resolve("c.json"),
                IntStream.range(0, 1_000).mapToObj(i -> "{_id: " + i + "}").toList());
        Path log = Files.writeString(
                directory.resolve("app.log"),
                "{find: '" + logged + "', shardVersion: {}, lsid: {id: 1}, txnNumber: 1, autocommit: false}");
        assertThat(LabRun.of("--database=shop", "--dump", directory, "--queries", log)
                        .out())
                .containsSubsequence(
                        "keysConfirmed = false", "if (keysConfirmed)", "reshardCollection", "Skipped shop.c")
                .containsIgnoringWhitespaces(warning);
        assertThat(LabRun.of("--json", "--database=shop", "--dump", directory, "--queries", log)
                        .out())
                .contains("\"unconfirmed\": true");
    }

    @Tag("long")
    @Test
    void aTimeRangeDoesNotSelectTheShardWithinAZone() throws IOException {
        Files.write(
                directory.resolve("c.json"),
                IntStream.range(0, 1_000)
                        .mapToObj(i -> "{region: 'r" + i % 2 + "', owner: " + i * 37 % 101 + ", t: {$date: "
                                + i * 60_000L + "}}")
                        .toList());
        Path log = Files.writeString(
                directory.resolve("app.log"),
                "{insert: 'c'}\n" + shardLog("{find: 'c', filter: {$and: [FILTER, {t: {$gt: {$date: 0}}}]}}", 160, 60));
        assertThat(LabRun.of(
                                "--database=shop",
                                "--zone-by=region",
                                "--shards=2",
                                "--size=2GB",
                                "--dump",
                                directory,
                                "--queries",
                                log)
                        .out())
                .contains("key: {region: 1, owner: ");
    }

    @Test
    void ordersAnImportedTimeSeriesByItsTimeField() throws IOException {
        Path documents = Files.write(
                directory.resolve("c.json"),
                IntStream.range(0, 2_000)
                        .mapToObj(i -> {
                            int minute = i * 617 % 2_000;
                            return String.format(
                                    Locale.ROOT,
                                    "{_id: {$oid: '60000000%016x'}, measured: {$date: %d}, m: {device: 'd%03d', site: 's%d'}}",
                                    i,
                                    1_700_000_000_000L + minute * 60_000L,
                                    i / 10,
                                    minute > 1_800 ? 7 : minute % 80);
                        })
                        .toList());
        Files.writeString(
                directory.resolve("c.metadata.json"),
                "{options: {timeseries: {timeField: 'measured', metaField: 'm'}}}");
        String key = "{'m.site': 'hashed'}";
        LabRun run = LabRun.of("--json", "--dump", documents, "--key", key);
        assertThat(run.out()).contains("the order of measured").doesNotContain("unique _id");
        assertThat(run.problems(key)).contains("hot shard");
    }

    @Test
    void ignoresATruncatedBulkWriteAfterItsStatements() throws IOException {
        String log = """
                {msg: 'Slow query', ctx: 'c1', attr: {ns: 'shop.c', command: {insert: 0}, ninserted: 1}}
                {msg: 'Slow query', ctx: 'c1', attr: {ns: 'admin.$cmd', command: {bulkWrite: 1, ops: [{insert: 0}]}}, truncated: {command: {}}}
                """;
        assertThat(analyze("v: 2", log).out()).doesNotContain("incompletely");
    }

    @Test
    void warnsThatSamplesOmitViews() throws IOException {
        Files.writeString(directory.resolve("v.metadata.json"), "{options: {viewOn: 'c'}}");
        assertThat(analyze("v: 2", "{cmdName: 'find', ns: 'shop.c', cmd: {filter: {}}}")
                        .out())
                .contains("The collection has views");
    }

    @Test
    void warnsThatAMergeWillMatchByTheKey() throws IOException {
        assertThat(problems("{aggregate: 'o', pipeline: [{$merge: {into: 'c'}}]}"))
                .contains("changed $merge");
        assertThat(problems("{aggregate: 'o', pipeline: [{$merge: {into: 'c', on: '_id'}}]}"))
                .doesNotContain("changed $merge");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{distinct: 'c', key: 'code', autocommit: false} | failing distinct | true | false",
                "{distinct: 'c', key: 'code'} | failing distinct | false | false",
                "{aggregate: 'o', pipeline: [{$merge: {into: 'c', on: ['_id']}}]} | failing $merge | true | false",
                "{mapReduce: 'o', out: {merge: 'c'}} | failing mapReduce | true | false",
                "{renameCollection: 'shop.o', to: 'shop.c', dropTarget: true} | replaced by rename | true | true"
            })
    void warnsOfCommandsThatShardingBreaks(String log, String problem, boolean mongodb, boolean ostraka)
            throws IOException {
        assertThat(analyze("v: 2", log, "mongodb").problems(KEY).contains(problem))
                .isEqualTo(mongodb);
        assertThat(problems(log).contains(problem)).isEqualTo(ostraka);
    }

    @Test
    @Tag("long")
    void reportsAFailingUpdateThatTheQuerySampleOmits() throws IOException {
        String log = "{update: 'c', updates: [{q: {code: 1}, multi: true, upsert: true, u: {$set: {owner: 2}}}]}"
                + "\n{find: 'c'}".repeat(120_000);
        assertThat(problems(log)).contains("failing updates", "failing upserts").doesNotContain("key updates");
    }

    @Test
    void aMultiUpdateOfTheKeyFails() throws IOException {
        String update = "{update: 'c', updates: [{q: {owner: 1}, multi: true, u: {$set: ";
        assertThat(problems(update + "{owner: 2}}}]}")).contains("failing updates");
        assertThat(problems(update + "{owner: 1, version: 2}}}]}")).doesNotContain("failing updates");
        String wide = "{owner: 37, code: 0, version: 0}}}]}";
        assertThat(problems(update.replace("owner", "version") + wide)).contains("failing updates");
        assertThat(problems(update.replace("owner", "_id") + wide)).doesNotContain("failing updates");
    }

    @ParameterizedTest
    @CsvSource({"94, true", "20, false"})
    void aFewRetriesDoNotHideKeyUpdates(int documents, boolean changes) throws IOException {
        String log = IntStream.range(0, 100)
                .mapToObj(i -> "{update: 'c', updates: [{q: {_id: " + i % documents
                        + "}, u: {$set: {owner: 1, version: " + i + "}}}]}")
                .collect(Collectors.joining("\n"));
        assertThat(problems(log).contains("key updates")).isEqualTo(changes);
    }

    @ParameterizedTest
    @CsvSource({"primaryPreferred, local, 2.0", "nearest, local, 4.0", "secondary, snapshot, 2.0"})
    void aSecondaryReadNeedsASnapshotToUseAGlobalIndex(String mode, String level, String shards) throws IOException {
        String log = "{find: 'c', filter: {code: 5}, $readPreference: {mode: '" + mode + "'}, readConcern: {level: '"
                + level + "'}}";
        assertThat(analyze("global: true", log).out()).contains("a query reaches " + shards + " shards");
    }

    @Test
    void makesAPreparedIndexUniqueBeforeItBecomesGlobal() throws IOException {
        assertThat(analyze("prepareUnique: true", "{insert: 'c'}").out())
                .containsSubsequence("collMod", "unique: true", "globalUniqueIndexes: true");
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 1_000})
    void oneCollectionInTheLogOfAShardMakesTheWholePlanProvisional(int documents) throws IOException {
        Files.write(
                directory.resolve("c.json"),
                IntStream.range(0, documents).mapToObj(i -> "{_id: " + i + "}").toList());
        Files.write(
                directory.resolve("d.json"),
                IntStream.range(0, 1_000)
                        .mapToObj(i -> "{_id: " + i + ", region: 'r" + i % 2 + "'}")
                        .toList());
        Path log = Files.writeString(
                directory.resolve("app.log"),
                "{find: 'c', shardVersion: {}}\n{find: 'd', shardVersion: {}, databaseVersion: {}}");
        LabRun run = LabRun.of("--json", "--database=shop", "--zone-by=region", "--dump", directory, "--queries", log);
        assertThat(run.out()).containsSubsequence("if (keysConfirmed)", "addShardToZone", "Skipped shop.d");
        assertThat(run.json().getList("collections", Document.class))
                .hasSize(2)
                .allMatch(entry -> entry.getBoolean("unconfirmed", false));
    }
}
