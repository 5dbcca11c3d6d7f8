package io.ostraka.acceptance.reference;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the type of every number that both servers have in their diagnostic replies, because typed clients cast them. */
@Tag("reference")
class DiagnosticTypesTest {
    private static final List<String> WORK = List.of(
            "{insert: 'c', documents: [{_id: 1, a: 1}, {_id: 2, a: 2}, {_id: 3, a: 3}]}",
            "{createIndexes: 'c', indexes: [{key: {a: 1}, name: 'a'}, {key: {a: 1, b: 1}, name: 'ab'}]}",
            "{find: 'c', filter: {a: {$gt: 0}}, sort: {c: 1}, batchSize: 1}",
            "{update: 'c', updates: [{q: {a: 1}, u: {$set: {b: 1}}}]}",
            "{findAndModify: 'c', query: {a: 2}, update: {$set: {b: 1}}}",
            "{delete: 'c', deletes: [{q: {a: 3}, limit: 1}]}",
            "{insert: 'c', documents: [{_id: 9}], lsid: {id: BinData(4, 'AAAAAAAAQACAAAAAAAAAAQ==')}, txnNumber: NumberLong(@number), startTransaction: true, autocommit: false}");

    private static final List<String> ON_DATABASE = List.of(
            "{collStats: 'c'}",
            "{dbStats: 1, freeStorage: 1}",
            "{dataSize: '@db.c'}",
            "{validate: 'c', background: true}",
            "{profile: -1}",
            "{explain: {find: 'c', filter: {a: 1}}, verbosity: 'allPlansExecution'}",
            "{aggregate: 'c', pipeline: [{$collStats: {latencyStats: {histograms: true}, storageStats: {}, count: {}, queryExecStats: {}}}], cursor: {}}",
            "{aggregate: 'c', pipeline: [{$indexStats: {}}], cursor: {}}",
            "{aggregate: 'c', pipeline: [{$planCacheStats: {}}], cursor: {}}",
            "{find: 'system.profile'}");

    private static final List<String> ON_ADMIN = List.of(
            "hostInfo: 1",
            "buildInfo: 1",
            "hello: 1",
            "top: 1",
            "currentOp: 1",
            "connPoolStats: 1",
            "listDatabases: 1",
            "getLog: 'global'",
            "replSetGetStatus: 1",
            "replSetGetConfig: 1",
            "balancerStatus: 1",
            "listShards: 1",
            "lockInfo: 1");

    @Test
    void numbersHaveTheTypesOfMongoDb(@TempDir Path directory) throws IOException {
        List<String> differences = new ArrayList<>();
        try (ReferenceServers servers = new ReferenceServers(directory);
                EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1))) {
            compare(
                    "router ",
                    types(servers.mongodb(true), "routed"),
                    types(cluster.connectionString(), "routed"),
                    differences);
            try (Server router = new Server(cluster.connectionString(), "admin")) {
                assertThat(router.run("{setClusterParameter: {directShardAccess: {reject: false}}}"))
                        .doesNotContainKey("errmsg");
            }
            compare(
                    "member ",
                    types(servers.mongodb(false), "direct"),
                    types(cluster.shardConnectionString(0), "direct"),
                    differences);
        }
        assertThat(differences).isEmpty();
    }

    private static void compare(
            String server,
            Map<String, Set<BsonType>> theirs,
            Map<String, Set<BsonType>> ours,
            List<String> differences) {
        assertThat(ours.keySet().stream().filter(theirs::containsKey)).hasSizeGreaterThan(100);
        ours.forEach((path, types) -> {
            if (!theirs.getOrDefault(path, types).containsAll(types)) {
                differences.add(server + path + ": " + types + " instead of " + theirs.get(path));
            }
        });
    }

    private static Map<String, Set<BsonType>> types(String uri, String database) throws IOException {
        Map<String, Set<BsonType>> types = new TreeMap<>();
        try (Server server = new Server(uri, database)) {
            server.run("{profile: 2}");
            WORK.forEach(command -> assertThat(
                            server.run(command.replace("@number", database.equals("routed") ? "1" : "2")))
                    .as(command)
                    .doesNotContainKey("errmsg"));
            Stream.concat(ON_DATABASE.stream(), ON_ADMIN.stream().map(fields -> "{" + fields + ", $db: 'admin'}"))
                    .forEach(command -> collect(
                            command.replaceAll("\\{aggregate.*?(\\$\\w+).*|\\{(\\w+).*", "$1$2"),
                            server.run(server.expand(command)),
                            types));
        }
        return types;
    }

    private static void collect(String path, BsonValue value, Map<String, Set<BsonType>> types) {
        if (value instanceof BsonDocument document) {
            // The name of a shard, with or without its hosts, differs between the deployments.
            document.forEach(
                    (name, field) -> collect(path + "." + name.replaceAll("^shard\\d.*", "shard"), field, types));
        } else if (value instanceof BsonArray array) {
            array.forEach(element -> collect(path, element, types));
        } else if (value.isNumber()) {
            types.computeIfAbsent(path, _ -> EnumSet.noneOf(BsonType.class)).add(value.getBsonType());
        }
    }
}
