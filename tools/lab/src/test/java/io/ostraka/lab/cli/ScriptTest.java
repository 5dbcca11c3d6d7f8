package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that a plan's script respects the restrictions and costs of its target. */
class ScriptTest {
    @TempDir
    Path directory;

    private String script(String metadata, String query, String option) throws IOException {
        return String.join("\n", plan(metadata, query, "mongodb", option).json().getList("script", String.class));
    }

    private LabRun plan(String metadata, String query, String target, String option) throws IOException {
        try (OutputStream out = Files.newOutputStream(directory.resolve("c.bson"))) {
            for (int i = 0; i < 1_000; i++) {
                UUID id = UUID.nameUUIDFromBytes(new byte[] {(byte) i, (byte) (i >> 8)});
                out.write(RawDocument.of(BsonDocument.parse(
                                "{_id: '" + id + "', t: {$date: " + i + "}, m: {region: 'r" + i % 2 + "'}}"))
                        .toByteArray());
            }
        }
        Files.writeString(directory.resolve("c.metadata.json"), metadata);
        Path log = Files.writeString(directory.resolve("app.log"), query);
        LabRun run = LabRun.of(
                "--database=shop", "--dump", directory, "--queries", log, "--target=" + target, "--json", option);
        assertThat(run.err()).doesNotContain("skipped");
        return run;
    }

    @Test
    void warnsWhenGlobalIndexesCostMoreThanShardingSaves() throws IOException {
        assertThat(plan(
                                "{indexes: [{key: {a: 1}, unique: true}, {key: {t: 1}, unique: true}]}",
                                "{insert: 'c'}",
                                "ostraka",
                                "--shards=2")
                        .out())
                .contains("more requests than without sharding");
    }

    @Test
    void existingGlobalIndexesTargetLookupsInTheRanking() throws IOException {
        var _ = plan(
                "{indexes: [{v: 2, name: 't', key: {t: 1}, global: true}]}",
                "{find: 'c', filter: {t: {$date: 5}}}",
                "ostraka",
                "--shards=8");
        for (String target : List.of("ostraka", "mongodb")) {
            assertThat(LabRun.of(
                                    "--collection=shop.c",
                                    "--dump",
                                    directory.resolve("c.bson"),
                                    "--queries",
                                    directory.resolve("app.log"),
                                    "--shards=8",
                                    "--key={_id: 'hashed'}",
                                    "--target=" + target,
                                    "--json")
                            .out())
                    .contains("a query reaches " + (target.equals("ostraka") ? "2.0" : "8.0") + " shards");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "unique: true | {} | false",
                "unique: true, partialFilterExpression: {open: true} | {} | true",
                "partialFilterExpression: {open: true} | {} | true",
                "unique: true, collation: {locale: 'en', version: '57.1'} | {} | true",
                "unique: true, collation: {locale: 'en', version: '57.1'} | {locale: 'en'} | false",
                "global: true, collation: {locale: 'en', version: '57.1'} | {locale: 'en'} | false"
            })
    void creditsAnIndexOnlyWithLookupsThatCanUseIt(String options, String collation, boolean broadcast)
            throws IOException {
        String log = "{find: 'c', filter: {email: 'a'}, collation: " + collation + "}";
        LabRun run = plan("{indexes: [{key: {email: 1}, " + options + "}]}", log, "ostraka", "--shards=8");
        assertThat(run.out().contains("find {email: ?}")).as(run.out()).isEqualTo(broadcast);
    }

    @Test
    void plansAClusteredCollection() throws IOException {
        String metadata =
                "{indexes: [{name: '_id_', key: {_id: 1}, unique: true, clustered: true}, {key: {t: 1}, unique: true}]}";
        String log =
                "{insert: 'c'}\n" + "{find: 'c', filter: {t: {$date: 5}}}\n{find: 'c', filter: {_id: 5}}\n".repeat(20);
        assertThat(plan(metadata, log, "ostraka", "--shards=8").json().getList("script", String.class))
                .asString()
                .contains("shardCollection")
                .doesNotContain("clustered");
    }

    @Test
    void unhidesAUniqueIndexThatMustBecomeGlobal() throws IOException {
        String metadata = "{indexes: [{name: 'e', key: {email: 1}, unique: true, hidden: true}]}";
        assertThat(plan(metadata, "{insert: 'c'}", "ostraka", "--shards=8")
                        .json()
                        .getList("script", String.class))
                .asString()
                .containsSubsequence("unhideIndex(\"e\")", "globalUniqueIndexes: true");
    }

    @Test
    void keepsTheSimpleCollationOfAnIndexThatBecomesGlobal() throws IOException {
        String metadata =
                "{options: {collation: {locale: 'en'}}, indexes: [{name: 't', key: {t: 1}}, {name: 'i', key: {_id: 1}}]}";
        String log =
                "{insert: 'c'}\n" + "{find: 'c', filter: {t: {$date: 5}}}\n{find: 'c', filter: {_id: 5}}\n".repeat(20);
        assertThat(plan(metadata, log, "ostraka", "--shards=8").json().getList("script", String.class))
                .filteredOn(line -> line.contains("global: true"))
                .isNotEmpty()
                .allMatch(line -> line.contains("collation: {locale: \"simple\"}"));
    }

    @Test
    void omitsAGlobalIndexThatWouldUndoColocation() throws IOException {
        StringBuilder orders = new StringBuilder();
        StringBuilder payments = new StringBuilder();
        StringBuilder log = new StringBuilder("{insert: 'payments'}\n");
        for (int i = 0; i < 1_000; i++) {
            String payment = "{orderId: " + i + ", ref: 'p" + i * 7_919 % 10_007 + "'}";
            String transaction = ", lsid: {id: 1}, autocommit: false, txnNumber: " + i + "}\n";
            orders.append("{_id: " + i + "}\n");
            payments.append(payment + "\n");
            log.append("{find: 'orders', filter: {_id: " + i + "}" + transaction);
            log.append("{update: 'payments', updates: [{q: " + payment + ", u: {$inc: {n: 1}}}]" + transaction);
            if (i % 3 == 0) {
                log.append("{find: 'payments', filter: {ref: 'p" + i * 7_919 % 10_007 + "'}}\n");
            }
        }
        Path dump = Files.createDirectory(directory.resolve("shop"));
        Files.writeString(dump.resolve("orders.json"), orders);
        Files.writeString(dump.resolve("payments.json"), payments);
        Path queries = Files.writeString(directory.resolve("app.log"), log);
        assertThat(LabRun.of("--database=shop", "--dump", dump, "--queries", queries, "--shards=6")
                        .out())
                .contains("colocateWith")
                .doesNotContain("global: true");
    }

    @Test
    void convertsTheFullIndexRatherThanAPartialOne() throws IOException {
        String metadata =
                "{indexes: [{name: 'some', key: {t: 1}, partialFilterExpression: {open: true}}, {name: 'all', key: {t: 1}}]}";
        StringBuilder log = new StringBuilder("{insert: 'c'}\n");
        for (int i = 0; i < 200; i++) {
            UUID id = UUID.nameUUIDFromBytes(new byte[] {(byte) i, 0});
            log.append(
                    "{find: 'c', filter: " + (i % 3 == 0 ? "{t: {$date: " + i + "}}" : "{_id: '" + id + "'}") + "}\n");
        }
        assertThat(plan(metadata, log.toString(), "ostraka", "--shards=8").out())
                .contains("\"name\": \"all\"")
                .doesNotContain("partialFilterExpression");
    }

    @Test
    void leavesTheTargetOfOutUnsharded() throws IOException {
        assertThat(script("{}", "{aggregate: 'other', pipeline: [{$out: 'c'}]}", "--shards=2"))
                .doesNotContain("shardCollection");
    }

    @Test
    void hashesACollatedIdAndUnhidesItsIndex() throws IOException {
        assertThat(script(
                        "{options: {collation: {locale: 'en'}}, indexes: [{name: 'h', key: {_id: 'hashed'}, hidden: true}]}",
                        "{find: 'c', filter: {_id: 'a'}, collation: {locale: 'simple'}}",
                        "--shards=2"))
                .contains("unhideIndex(\"h\")", "key: {_id: \"hashed\"}");
    }

    @Test
    void reusesAnIndexThatIsExplicitlyNotSparse() throws IOException {
        assertThat(script(
                        "{options: {collation: {locale: 'en'}}, indexes: [{name: 'h', key: {_id: 'hashed'}, sparse: false}]}",
                        "{find: 'c', filter: {_id: 'a'}, collation: {locale: 'simple'}}",
                        "--shards=2"))
                .contains("key: {_id: \"hashed\"}")
                .doesNotContain("createIndex(");
    }

    @Test
    void givesTheKeysIndexAFreeName() throws IOException {
        assertThat(script(
                        "{options: {collation: {locale: 'en'}}, indexes: [{name: 'shardKey', key: {_id: 'hashed'}, sparse: true}]}",
                        "{find: 'c', filter: {_id: 'a'}, collation: {locale: 'simple'}}",
                        "--shards=2"))
                .contains("name: \"shardKey2\"");
    }

    @Test
    void definesTimeSeriesZonesOnBuckets() throws IOException {
        assertThat(script(
                        "{options: {timeseries: {timeField: 't', metaField: 'm'}}}",
                        "{find: 'c', filter: {t: {$date: 5}}}",
                        "--zone-by=m.region"))
                .contains("shop.system.buckets.c", "{\"meta.region\": \"r0\\u0000\", \"control.min.t\": MinKey()}");
    }

    @Test
    void warnsOfDataThatZonesDoNotCover() throws IOException {
        assertThat(plan(
                                "{indexes: [{name: 't', key: {t: 1}, global: {zone: 'r0'}}]}",
                                "{insert: 'c'}",
                                "ostraka",
                                "--zone-by=m.region")
                        .out())
                .contains("the global index {t: 1} keeps", "values that are not in the sample");
    }

    @Test
    void readsABatchThatWasLoggedAsACount() throws IOException {
        assertThat(script(
                        "{}",
                        "{msg: 'Slow query', attr: {ns: 'shop.$cmd', command: {update: 'c', updates: 9}}}",
                        "--shards=2"))
                .contains("shardCollection");
    }

    private String shardedByRegion(String indexes) throws IOException {
        var _ = plan("{indexes: [" + indexes + "]}", "{insert: 'c'}", "ostraka", "--shards=2");
        return LabRun.of("--dump", directory.resolve("c.bson"), "--key={'m.region': 1}")
                .out();
    }

    @Test
    void reusesALongerIndexAndNamesANewOne() throws IOException {
        assertThat(shardedByRegion("{name: 'i', key: {'m.region': 1, t: -1}}"))
                .contains("shardCollection", "or be global")
                .doesNotContain("createIndex", "new index");
        assertThat(shardedByRegion("{name: 'i', key: {'m.region': -1}}"))
                .contains("createIndex({\"m.region\": 1})", "needs the new index {\"m.region\": 1}", "syncIndexes()");
    }

    @Test
    void shardsAFewLargeGridFsChunksByTheUsualKey() throws IOException {
        Files.write(
                directory.resolve("fs.chunks.json"),
                IntStream.range(0, 25)
                        .mapToObj(i -> "{files_id: " + i + ", n: 0, data: '" + "x".repeat(9_000) + "'}")
                        .toList());
        assertThat(script("{}", "{insert: 'c'}", "--shards=2"))
                .contains("shardCollection: \"shop.fs.chunks\", key: {files_id: 1, n: 1}");
    }
}
