package io.ostraka.acceptance.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.SharedCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * What mongodump and mongorestore send, sent by the Java driver: a database comes back with its collections, views, indexes
 * and options.
 */
@Timeout(120)
@ExtendWith(SharedCluster.class)
class DumpAndRestoreTest {
    private static final String BUCKETS = "system.buckets.";

    /** One collection of a dump. */
    private record Dumped(BsonDocument info, List<BsonValue> indexes, List<BsonValue> documents) {}

    @TempDir
    Path folder;

    @Test
    void aDatabaseOfAMemberComesBack() {
        try (OneNode node = new OneNode(folder);
                MongoClient client = node.client()) {
            comesBack(client);
        }
    }

    @Test
    void aDatabaseOfAClusterComesBack(SharedCluster shared) {
        comesBack(shared.client());
    }

    private static void comesBack(MongoClient client) {
        MongoDatabase source = client.getDatabase("dumped");
        MongoDatabase target = client.getDatabase("restored");
        source.drop();
        target.drop();
        fill(source);
        Map<String, Dumped> dump = dump(source);
        assertThat(dump).hasSize(9);
        restore(dump, target);
        Map<String, Dumped> again = dump(target);
        assertThat(again.keySet()).isEqualTo(dump.keySet());
        dump.forEach((name, before) -> {
            Dumped after = again.get(name);
            assertThat(after.info().get("options"))
                    .as(name)
                    .isEqualTo(before.info().get("options"));
            assertThat(after.indexes()).as(name).containsExactlyInAnyOrderElementsOf(before.indexes());
            assertThat(after.documents()).as(name).isEqualTo(before.documents());
        });
        source.drop();
        target.drop();
    }

    private static void fill(MongoDatabase database) {
        for (String command : List.of(
                "{create: 'plain'}",
                "{create: 'capped', capped: true, size: 100000, max: 50}",
                "{create: 'series', timeseries: {timeField: 't', metaField: 'm', granularity: 'minutes'}, expireAfterSeconds: 2000000000}",
                "{create: 'clustered', clusteredIndex: {key: {_id: 1}, unique: true, name: 'own'}}",
                "{create: 'checked', validator: {$jsonSchema: {required: ['x']}}, validationLevel: 'moderate', validationAction: 'warn'}",
                "{create: 'german', collation: {locale: 'de', strength: 1}}",
                "{create: 'images', changeStreamPreAndPostImages: {enabled: true}}",
                "{create: 'view', viewOn: 'plain', pipeline: [{$match: {a: 1}}], collation: {locale: 'fr'}}",
                "{create: 'empty'}",
                "{insert: 'plain', documents: [{_id: 1, a: 1, s: 'x', t: {$timestamp: {t: 0, i: 0}}, d: {$numberDecimal: '1.10'}},"
                        + " {_id: 2, a: 2, s: 'y', place: [1, 2], text: 'running dogs'}], bypassEmptyTsReplacement: true}",
                "{insert: 'capped', documents: [{_id: 2}, {_id: 1}]}",
                "{insert: 'series', documents: [{_id: 1, t: {$date: '2026-01-01T00:00:00Z'}, m: {host: 'a'}, v: 1.5},"
                        + " {_id: 2, t: {$date: '2026-01-01T00:00:01Z'}, m: {host: 'b'}, v: {in: [1]}}]}",
                "{insert: 'clustered', documents: [{_id: 2}, {_id: 1}]}",
                "{insert: 'german', documents: [{_id: 'a'}, {_id: 'b'}]}",
                "{createIndexes: 'german', indexes: [{key: {n: 1}, name: 'n_1'}]}",
                """
                {createIndexes: 'plain', indexes: [
                    {key: {a: 1, s: -1}, name: 'as'},
                    {key: {s: 1}, name: 's_1', unique: true, partialFilterExpression: {a: {$gt: 1}}},
                    {key: {text: 'text'}, name: 'words', weights: {text: 3}},
                    {key: {place: '2d'}, name: 'place_2d', min: -90, max: 90, bits: 20},
                    {key: {'$**': 1}, name: 'any', wildcardProjection: {o: 1}},
                    {key: {a: 'hashed'}, name: 'a_hashed'},
                    {key: {when: 1}, name: 'ttl', expireAfterSeconds: 100},
                    {key: {n: 1}, name: 'n_1', collation: {locale: 'fr', strength: 2}, sparse: true, hidden: true}]}
                """)) {
            run(database, command);
        }
    }

    private static BsonDocument run(MongoDatabase database, String command) {
        return run(database, BsonDocument.parse(command));
    }

    private static BsonDocument run(MongoDatabase database, BsonDocument command) {
        BsonDocument reply = database.runCommand(command, BsonDocument.class);
        assertThat(reply.containsKey("writeErrors")).as("%s", reply).isFalse();
        return reply;
    }

    private static Map<String, Dumped> dump(MongoDatabase database) {
        Map<String, Dumped> dumped = new TreeMap<>();
        for (BsonValue each : all(database, "{listCollections: 1, filter: {}, cursor: {}}")) {
            BsonDocument info = each.asDocument();
            String name = info.getString("name").getValue();
            String type = info.getString("type").getValue();
            String data = (type.equals("timeseries") ? BUCKETS : "") + name;
            boolean view = type.equals("view");
            dumped.put(
                    name,
                    new Dumped(
                            info,
                            view ? List.of() : all(database, "{listIndexes: '" + name + "', cursor: {}}"),
                            view ? List.of() : all(database, "{find: '" + data + "', filter: {}}")));
            if (!view) {
                assertThat(run(database, "{count: '" + data + "'}")
                                .getNumber("n")
                                .intValue())
                        .isEqualTo(dumped.get(name).documents().size());
            }
        }
        return dumped;
    }

    private static List<BsonValue> all(MongoDatabase database, String command) {
        BsonDocument cursor = run(database, command).getDocument("cursor");
        assertThat(cursor.getInt64("id")).isEqualTo(new BsonInt64(0));
        return cursor.getArray("firstBatch");
    }

    private static void restore(Map<String, Dumped> dump, MongoDatabase database) {
        dump.forEach((name, dumped) -> {
            BsonDocument create = new BsonDocument("create", new BsonString(name));
            create.putAll(dumped.info().getDocument("options"));
            if (dumped.info().containsKey("idIndex")) {
                BsonDocument index = dumped.info().getDocument("idIndex").clone();
                index.remove("v");
                create.append("idIndex", index.append("ns", new BsonString(database.getName() + "." + name)));
            }
            run(database, create);
            boolean series = dumped.info().getString("type").getValue().equals("timeseries");
            if (!dumped.documents().isEmpty()) {
                run(
                        database,
                        new BsonDocument("insert", new BsonString(series ? BUCKETS + name : name))
                                .append("ordered", BsonBoolean.FALSE)
                                .append("bypassEmptyTsReplacement", BsonBoolean.TRUE)
                                .append("documents", new BsonArray(dumped.documents())));
            }
        });
        dump.forEach((name, dumped) -> {
            List<BsonValue> indexes = new ArrayList<>(dumped.indexes());
            indexes.removeIf(
                    index -> index.asDocument().getDocument("key").equals(new BsonDocument("_id", new BsonInt32(1))));
            if (!indexes.isEmpty()) {
                run(
                        database,
                        new BsonDocument("createIndexes", new BsonString(name))
                                .append("indexes", new BsonArray(indexes))
                                .append("ignoreUnknownIndexOptions", BsonBoolean.TRUE));
            }
        });
    }
}
