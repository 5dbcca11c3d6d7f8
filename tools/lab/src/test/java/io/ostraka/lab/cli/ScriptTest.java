package io.ostraka.lab.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
    void definesTimeSeriesZonesOnBuckets() throws IOException {
        assertThat(script(
                        "{options: {timeseries: {timeField: 't', metaField: 'm'}}}",
                        "{find: 'c', filter: {t: {$date: 5}}}",
                        "--zone-by=m.region"))
                .contains("shop.system.buckets.c", "{\"meta.region\": \"r0\\u0000\", \"control.min.t\": MinKey()}");
    }

    @Test
    void readsABatchThatWasLoggedAsACount() throws IOException {
        assertThat(script(
                        "{}",
                        "{msg: 'Slow query', attr: {ns: 'shop.$cmd', command: {update: 'c', updates: 9}}}",
                        "--shards=2"))
                .contains("shardCollection");
    }
}
