package io.ostraka.acceptance.reference;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.testing.Seeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Moves a sharded MongoDB into Ostraka and on into another MongoDB with the real mongodump and mongorestore. */
@Tag("reference")
@Timeout(900)
class DumpExchangeTest {
    private static final String DATABASE = "cross_restore";
    private static final int SERIES = Integer.getInteger("reference.series", 100);
    private static final String PRIMARY_SHARD = "{enableSharding: '@db', primaryShard: '@shard0', $db: 'admin'}";
    private static final List<String> SHARDING = List.of(
            "{shardCollection: '@db.users', key: {e: 'hashed'}, $db: 'admin'}",
            "{shardCollection: '@db.spread', key: {'m.s': 1, t: 1}, timeseries: {timeField: 't', metaField: 'm'}, $db: 'admin'}",
            "{split: '@db.system.buckets.spread', middle: {'meta.s': 10, 'control.min.t': MinKey}, $db: 'admin'}",
            "{moveChunk: '@db.system.buckets.spread', find: {'meta.s': 11, 'control.min.t': MinKey}, to: '@shard1', $db: 'admin'}");
    private static final String CONTENTS = """
        {create: 'series', timeseries: {timeField: 't', metaField: 'm'}}
        {createIndexes: 'series', indexes: [{key: {'m.s': 1, t: -1}, name: 'recent'}]}
        {create: 'old', timeseries: {timeField: 't', bucketMaxSpanSeconds: 100, bucketRoundingSeconds: 100}}
        {insert: 'old', documents: [{_id: 1, t: {$date: -1234567}}, {_id: 2, t: {$date: 5000000012345}}]}
        {create: 'names', collation: {locale: 'de', strength: 2}}
        {insert: 'names', documents: [{_id: 'Äpfel', n: 'a'}, {_id: 'birne', n: 'B'}]}
        {createIndexes: 'names', indexes: [{key: {n: 1}, name: 'de'}, {key: {n: -1}, name: 'simple', collation: {locale: 'simple'}}]}
        {create: 'view', viewOn: 'users', pipeline: [{$match: {e: 'A'}}], collation: {locale: 'fr', strength: 1}}
        {create: 'capped', capped: true, size: 8192, max: 5}
        {create: 'clustered', clusteredIndex: {key: {_id: 1}, unique: true}}
        {create: 'checked', validator: {a: {$gt: 0}}, changeStreamPreAndPostImages: {enabled: true}}
        {insert: 'users', documents: [{_id: 1, e: 'a', p: [1, 2]}, {_id: 2, e: 'b', s: 'green tea'}, {_id: 3, e: 'c'}]}
        {createIndexes: 'users', indexes: [{key: {e: 1}, name: 'e', unique: true, background: true}, {key: {s: 'text'}, name: 's'}]}
        {createIndexes: 'users', indexes: [{key: {p: '2dsphere'}, name: 'p'}, {key: {p: '2d'}, name: 'flat'}, {key: {'$**': 1}, name: 'w'}]}
        {createIndexes: 'users', indexes: [{key: {d: 1}, name: 'ttl', expireAfterSeconds: 5, partialFilterExpression: {x: 1}}]}
        """;

    @TempDir
    Path directory;

    @Test
    void dumpsTravelInBothDirections() throws Exception {
        try (ReferenceServers servers = new ReferenceServers(directory);
                Server source = new Server(servers.mongodb(true), DATABASE);
                Server ostraka = new Server(servers.ostraka(), DATABASE);
                Server target = new Server(servers.mongodb(false), DATABASE)) {
            List.of(source, ostraka, target).forEach(server -> succeed(server, "{dropDatabase: 1}"));
            succeed(source, PRIMARY_SHARD);
            SHARDING.forEach(command -> succeed(source, command));
            fill(source);
            tool("mongodump", servers.mongodb(true), "--out=first");
            // A restore applies no shard keys, and mongorestore insists on creating time series itself.
            succeed(ostraka, PRIMARY_SHARD);
            succeed(ostraka, SHARDING.getFirst());
            restore(servers.ostraka(), "first");
            SHARDING.forEach(command -> succeed(ostraka, command));
            assertSame(source, ostraka);

            succeed(ostraka, "{moveCollection: '@db.old', toShard: '@shard2', $db: 'admin'}");
            tool("mongodump", servers.ostraka(), "--out=second");
            restore(servers.mongodb(false), "second");
            assertSame(source, target);
            for (String name : List.of("series", "spread", "old")) {
                BsonDocument report = succeed(target, "{validate: '" + name + "', full: true}");
                assertThat(report.getBoolean("valid").getValue())
                        .as("%s", report)
                        .isTrue();
                assertThat(report.getNumber("nNonCompliantDocuments").intValue())
                        .as("%s", report)
                        .isZero();
            }
        }
    }

    private static void fill(Server server) {
        CONTENTS.lines().forEach(command -> succeed(server, command));
        Draw random = new Draw(Seeds.fixed(1));
        for (int number = 0; number < SERIES; number++) {
            BsonDocument insert = Draw.document(
                            "{insert: '%s', writeConcern: {w: 1}}", number < 20 ? "spread" : "series")
                    .append("documents", new BsonArray(Measurements.series(random, number)));
            assertThat(server.run(insert)).doesNotContainKeys("errmsg", "writeErrors");
        }
    }

    private static void assertSame(Server expected, Server actual) {
        String listing = "{listCollections: 1, filter: {name: {$not: /^system/}}}";
        Map<BsonValue, BsonDocument> collections = byField(actual, listing, "name");
        Map<BsonValue, BsonDocument> wanted = byField(expected, listing, "name");
        assertThat(collections.keySet()).isEqualTo(wanted.keySet());
        wanted.forEach((key, info) -> {
            String name = key.asString().getValue();
            assertThat(collections.get(key).get("options")).as(name).isEqualTo(info.get("options"));
            assertSame(expected, actual, "{find: '" + name + "'}", "_id");
            if (!info.getDocument("options").containsKey("viewOn")) {
                assertSame(expected, actual, "{listIndexes: '" + name + "'}", "name");
            }
        });
        long from = Measurements.START_MILLIS + 70_000;
        assertSame(
                expected,
                actual,
                "{find: 'spread', filter: {t: {$gte: {$date: " + from + "}, $lt: {$date: " + (from + 100_000) + "}}}}",
                "_id");
        assertSame(expected, actual, "{find: 'old', filter: {t: {$lt: {$date: 1000}}}}", "_id");
    }

    private static void assertSame(Server expected, Server actual, String command, String key) {
        Map<BsonValue, BsonDocument> found = byField(actual, command, key);
        byField(expected, command, key)
                .forEach((id, document) ->
                        assertThat(found.remove(id)).as(command).isEqualTo(document));
        assertThat(found).as(command).isEmpty();
    }

    private static Map<BsonValue, BsonDocument> byField(Server server, String command, String field) {
        return succeed(server, command).getArray("documents").stream()
                .map(BsonValue::asDocument)
                .collect(Collectors.toMap(document -> document.get(field), document -> document));
    }

    private static BsonDocument succeed(Server server, String command) {
        BsonDocument reply = server.drain(BsonDocument.parse(command));
        assertThat(reply).as(command).doesNotContainKeys("errmsg", "writeErrors");
        return reply;
    }

    private void restore(String uri, String dump) throws Exception {
        assertThat(tool("mongorestore", uri, "--nsExclude=config.*", "--stopOnError", dump))
                .contains(" 0 document(s) failed");
    }

    private String tool(String program, String uri, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("ostraka.reference"), program).toString(), "--uri=" + uri));
        command.addAll(List.of(arguments));
        Path log = directory.resolve(program + ".log");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            int status = process.waitFor();
            assertThat(status).as("%s", Files.readAllLines(log).reversed()).isZero();
            return Files.readString(log);
        } finally {
            process.destroyForcibly();
        }
    }
}
