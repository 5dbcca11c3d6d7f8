package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.Locale;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Refining a shard key and sharding a moved collection, which change the key without blocking writes. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KeyChangeInPlaceTest {
    private static final String REFINE = "refineCollectionShardKey";

    private final Admin admin;
    private final MongoDatabase database;

    KeyChangeInPlaceTest(SharedCluster shared) {
        admin = new Admin(shared.client());
        admin.run("{enableSharding: 'key_in_place', primaryShard: 'shard0'}");
        database = shared.client().getDatabase("key_in_place");
    }

    private void run(String command, MongoCollection<Document> collection, String arguments) {
        admin.run(String.format(Locale.ROOT, "{%s: '%s', %s}", command, collection.getNamespace(), arguments));
    }

    /** Creates a collection to which the command can give the key. */
    private MongoCollection<Document> prepare(String name, String command, String key) {
        MongoCollection<Document> collection = database.getCollection(name);
        collection.createIndex(Document.parse(key));
        if (command.equals(REFINE)) {
            run("shardCollection", collection, "key: {a: 1}");
        } else {
            run("moveCollection", collection, "toShard: 'shard1'");
        }
        return collection;
    }

    @Tag("long")
    @ParameterizedTest
    @ValueSource(strings = {REFINE, "shardCollection"})
    void aMigrationAbortsATransactionThatWroteUnderThePreviousKey(String command) {
        MongoCollection<Document> things = prepare(command, command, "{a: 1, b: 1}");
        try (ClientSession session = admin.client().startSession()) {
            session.startTransaction();
            things.insertOne(session, Document.parse("{_id: 0, a: 1, b: 7}"));
            run(command, things, "key: {a: 1, b: 1}");
            run("moveRange", things, "min: {a: 1, b: 5}, max: {a: 1, b: 9}, toShard: 'shard2'");

            assertThatThrownBy(session::commitTransaction).hasMessageContaining("TransientTransactionError");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"b", "b.0"})
    void arraysWrittenDuringARefinementCanBeReadCorrectedAndDeleted(String field) {
        String key = String.format(Locale.ROOT, "{a: 1, '%s': 1}", field);
        MongoCollection<Document> things = prepare("array_" + field, REFINE, key);
        try (ClientSession session = admin.client().startSession()) {
            session.startTransaction();
            for (int id = 0; id < 3; id++) {
                things.insertOne(session, Document.parse("{a: 1, b: [7, 8]}").append("_id", id));
            }
            run(REFINE, things, "key: " + key);
            session.commitTransaction();
        }
        if (field.equals("b.0")) {
            run("moveRange", things, "min: {a: 1, 'b.0': 5}, max: {a: 1, 'b.0': 9}, toShard: 'shard2'");
        }

        assertThat(things.find()).hasSize(3);
        assertThat(things.find(new Document("a", 1).append(field, 7))).hasSize(3);
        assertThatThrownBy(() -> things.updateOne(Filters.eq(0), Updates.push("b", 9)))
                .hasMessageContaining("cannot contain array values");
        things.updateOne(Filters.eq(0), Updates.set("b", 1));
        things.deleteOne(Filters.eq(1));
        things.deleteMany(Filters.eq("b", 8));
        assertThat(things.find()).containsExactly(Document.parse("{_id: 0, a: 1, b: 1}"));
        things.drop(); // A multikey index would fail the shared cluster's consistency check.
    }

    @Test
    void aShardWithoutChunksRebuildsAMultikeyIndexOnTheRefinedKey() {
        MongoCollection<Document> things = prepare("multikey", REFINE, "{a: 1, b: 1}");
        things.insertOne(Document.parse("{a: 1, b: [1, 2]}"));
        things.updateOne(Filters.eq("a", 1), Updates.set("b", 1));
        run("moveChunk", things, "find: {a: 1}, to: 'shard1'");
        run(REFINE, things, "key: {a: 1, b: 1}");

        run("moveChunk", things, "find: {a: 1, b: 1}, to: 'shard0'");

        assertThat(things.find()).hasSize(1);
    }

    @Test
    void shardingAnEmptyMovedCollectionChecksItsOptionsAndCreatesTheIndex() {
        MongoCollection<Document> things = prepare("empty", "shardCollection", "{other: 1}");
        assertThatThrownBy(() -> run("shardCollection", things, "key: {_id: 1}, timeseries: {timeField: 't'}"))
                .hasMessageContaining("NamespaceExists");
        assertThatThrownBy(() -> run("shardCollection", things, "key: {a: 1}, implicitlyCreateIndex: false"))
                .hasMessageContaining("create an index");

        run("shardCollection", things, "key: {a: 1}");

        assertThat(things.listIndexes()).extracting(index -> index.get("name")).contains("a_1");
    }

    @Test
    void anEmptyMovedCollectionGetsItsInitialChunks() {
        MongoCollection<Document> things = prepare("hashed", "shardCollection", "{other: 1}");

        run("shardCollection", things, "key: {a: 'hashed'}, numInitialChunks: 30");

        assertThat(admin.chunks("key_in_place.hashed")).hasSize(30);
        assertThat(admin.owners("key_in_place.hashed")).contains("shard0", "shard1", "shard2");
    }

    @Test
    void zoneRangesSurviveAMoveAndPlaceTheInitialChunks() {
        MongoCollection<Document> things = database.getCollection("zoned");
        String range = "min: {a: %d, b: {$minKey: 1}}, max: {a: %d, b: {$minKey: 1}}, zone: 'in_place'";
        String presplit = "key: {a: 1, b: 'hashed'}, presplitHashedZones: true";
        admin.run("{addShardToZone: 'shard0', zone: 'in_place'}");
        admin.run("{addShardToZone: 'shard2', zone: 'in_place'}");
        try {
            run("updateZoneKeyRange", things, String.format(Locale.ROOT, range, 0, 1));
            prepare("zoned", "shardCollection", "{a: 1, b: 'hashed'}").insertOne(new Document());
            run("updateZoneKeyRange", things, String.format(Locale.ROOT, range, 1, 2));
            assertThat(database.runCommand(new Document("checkMetadataConsistency", "zoned"))
                            .toJson())
                    .doesNotContain("CorruptedZoneShardKey");
            assertThatThrownBy(() -> run("shardCollection", things, "key: {_id: 1}"))
                    .hasMessageContaining("does not match shard key");
            assertThatThrownBy(() -> run("shardCollection", things, presplit))
                    .hasMessageContaining("requires an empty collection");
            things.deleteMany(new Document());

            run("shardCollection", things, presplit);

            assertThat(admin.config("tags").find(Filters.eq("ns", "key_in_place.zoned")))
                    .hasSize(2);
            assertThat(admin.chunks("key_in_place.zoned").subList(1, 5))
                    .extracting(chunk -> chunk.getString("shard"))
                    .containsExactlyInAnyOrder("shard0", "shard0", "shard2", "shard2");
        } finally {
            things.drop();
            admin.run("{removeShardFromZone: 'shard0', zone: 'in_place'}");
            admin.run("{removeShardFromZone: 'shard2', zone: 'in_place'}");
        }
    }
}
