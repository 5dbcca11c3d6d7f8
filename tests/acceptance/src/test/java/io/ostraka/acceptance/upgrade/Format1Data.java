package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;

/**
 * The data in the format 1 fixtures. To write a fixture, run {@link #main} with the URI of a two-shard cluster of commit
 * 88e548c, end the cluster, and zip its data directory. The one-member cluster was killed; the other was shut down.
 */
public final class Format1Data {
    static final int DOCUMENTS = 40;
    static final String LONG_KEY = "x".repeat(600);

    private Format1Data() {}

    public static void main(String[] arguments) {
        try (MongoClient client = MongoClients.create(arguments[0])) {
            write(client);
        }
    }

    static void write(MongoClient client) {
        MongoDatabase database = client.getDatabase("old");
        new Admin(client).run("{shardCollection: 'old.sharded', key: {k: 'hashed'}}");
        database.getCollection("indexed").createIndex(new Document("k", "hashed"));
        insertDocumentKeys(database.getCollection("sharded"));
        insertDocumentKeys(database.getCollection("indexed"));
        for (String command : List.of(
                "{create: 'names', collation: {locale: 'de', strength: 1}, validator: {n: {$gte: 0}}}",
                "{createIndexes: 'names', indexes: [{key: {city: 1}, name: 'city', unique: true}]}",
                "{insert: 'names', documents: [{_id: 'Müller', city: 'Köln', n: 1}, {_id: 'Meier', city: 'Ulm', n: 2}]}",
                "{createIndexes: 'texts', indexes: [{key: {t: 'text'}, name: 'text'}, {key: {p: '2dsphere'}, name: 'geo'}, {key: {'$**': 1}, name: 'all'}, {key: {'a.0.b': 1}, name: 'position'}, {key: {'a.0': 1}, name: 'element'}]}",
                "{insert: 'texts', documents: [{_id: 1, t: \"green teas, o'clock_shop café 3.5\", p: [7, 50], a: [[1, 2]]}, {_id: 2, t: 'coffee', p: [9, 48], a: [1, {b: 2}]}]}",
                "{create: 'view', viewOn: 'texts', pipeline: [{$match: {t: {$regex: '^c'}}}]}",
                "{create: 'series', timeseries: {timeField: 't', metaField: 'm'}}",
                "{insert: 'series', documents: [{t: {$date: 1000}, m: {b: 1, a: 2}}]}")) {
            database.runCommand(Document.parse(command));
        }
        database.getCollection("duplicates").insertOne(new Document("_id", LONG_KEY).append("n", 1));
        database.getCollection("duplicates").insertOne(new Document("_id", LONG_KEY).append("n", 2));
    }

    static Document key(int number) {
        return new Document("k", new Document("a", number));
    }

    static void insertDocumentKeys(MongoCollection<Document> collection) {
        collection.insertMany(
                IntStream.range(0, DOCUMENTS).mapToObj(Format1Data::key).toList());
    }

    static void assertDocumentKeys(MongoCollection<Document> collection) {
        assertThat(collection.countDocuments()).isEqualTo(DOCUMENTS);
        for (int i = 0; i < DOCUMENTS; i++) {
            assertThat(collection.countDocuments(key(i)))
                    .as("%s %d", collection.getNamespace(), i)
                    .isOne();
        }
    }

    static void verify(MongoClient client) {
        MongoDatabase database = client.getDatabase("old");
        assertDocumentKeys(database.getCollection("sharded"));
        assertDocumentKeys(database.getCollection("indexed"));
        for (String query : List.of(
                "names {_id: 'muller'}",
                "names {city: 'KOLN'}",
                "texts {$text: {$search: 'tea'}}",
                "texts {p: {$geoWithin: {$centerSphere: [[7, 50], 0.001]}}}",
                "view {}",
                "series {m: {b: 1, a: 2}}")) {
            String[] parts = query.split(" ", 2);
            assertThat(database.getCollection(parts[0]).countDocuments(Document.parse(parts[1])))
                    .as(query)
                    .isOne();
        }
        for (String name : List.of("sharded", "indexed", "names", "texts")) {
            assertThat(database.runCommand(new Document("validate", name))).containsEntry("valid", true);
        }
        assertThat(database.getCollection("duplicates").countDocuments()).isEqualTo(2);
        Document validation = database.runCommand(new Document("validate", "duplicates"));
        assertThat(validation).containsEntry("valid", false);
        assertThat(validation.toJson()).contains("duplicate key", LONG_KEY);
    }
}
