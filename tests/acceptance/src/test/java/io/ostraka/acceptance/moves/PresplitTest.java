package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Where the chunks of a collection lie when it begins, and ranges that are moved with one bound. */
@ExtendWith(SharedCluster.class)
class PresplitTest {
    private final Admin admin;

    PresplitTest(SharedCluster shared) {
        admin = new Admin(shared.client());
    }

    @BeforeEach
    void makeZones() {
        admin.run("{addShardToZone: 'shard1', zone: 'presplit-one'}");
        admin.run("{addShardToZone: 'shard1', zone: 'presplit-two'}");
        admin.run("{addShardToZone: 'shard2', zone: 'presplit-two'}");
    }

    @AfterEach
    void removeZones() {
        admin.client().getDatabase("presplit").drop();
        admin.config("tags").deleteMany(Filters.regex("ns", "^presplit\\."));
        admin.run("{removeShardFromZone: 'shard1', zone: 'presplit-one'}");
        admin.run("{removeShardFromZone: 'shard1', zone: 'presplit-two'}");
        admin.run("{removeShardFromZone: 'shard2', zone: 'presplit-two'}");
    }

    private void zone(String collection, String min, String max, String zone) {
        admin.run("{updateZoneKeyRange: 'presplit.%s', min: %s, max: %s, zone: '%s'}"
                .formatted(collection, min, max, zone));
    }

    private String ownerOf(String collection, Document min) {
        return admin.chunks("presplit." + collection).stream()
                .filter(chunk -> chunk.get("min").equals(min))
                .map(chunk -> chunk.getString("shard"))
                .findFirst()
                .orElse("no chunk begins there");
    }

    @Test
    void aCollectionBeginsWithChunksInItsZones() {
        zone("ranges", "{a: 1}", "{a: 5}", "presplit-one");
        zone("ranges", "{a: 5}", "{a: 9}", "presplit-two");
        zone("ranges", "{a: 20}", "{a: 30}", "presplit-two");
        admin.run("{shardCollection: 'presplit.ranges', key: {a: 1}}");
        assertThat(admin.chunks("presplit.ranges")).hasSize(6);
        assertThat(ownerOf("ranges", new Document("a", 1))).isEqualTo("shard1");
        assertThat(List.of(ownerOf("ranges", new Document("a", 5)), ownerOf("ranges", new Document("a", 20))))
                .containsExactlyInAnyOrder("shard1", "shard2");
        assertThat(admin.refusal("{shardCollection: 'presplit.other', key: {b: 1}, presplitHashedZones: true}"))
                .isEqualTo(72);
    }

    @Test
    void aCollectionWithDocumentsStaysWhereItIs() {
        zone("full", "{a: 1}", "{a: 5}", "presplit-one");
        MongoCollection<Document> full = admin.client().getDatabase("presplit").getCollection("full");
        full.insertOne(new Document("a", 2));
        full.createIndex(new Document("a", 1));
        full.createIndex(new Document("a", 1).append("h", "hashed"));
        assertThat(admin.refusal(
                        "{shardCollection: 'presplit.full', key: {a: 1, h: 'hashed'}, presplitHashedZones: true}"))
                .isEqualTo(72);
        assertThat(admin.row("presplit.full")).isNull();
        admin.run("{shardCollection: 'presplit.full', key: {a: 1}}");
        assertThat(full.countDocuments()).isEqualTo(1);
    }

    @Test
    void aHashedFieldCutsEachZoneForItsShards() {
        String key = "{country: 1, id: 'hashed'}";
        assertThat(admin.refusal("{shardCollection: 'presplit.users', key: " + key + ", presplitHashedZones: true}"))
                .isEqualTo(72);
        zone("users", "{country: 'DE', id: {$minKey: 1}}", "{country: 'DF', id: {$minKey: 1}}", "presplit-two");
        zone("users", "{country: 'FR', id: {$minKey: 1}}", "{country: 'FS', id: {$minKey: 1}}", "presplit-one");
        admin.run("{shardCollection: 'presplit.users', key: " + key + ", presplitHashedZones: true}");
        assertThat(ownersFrom("DE")).containsExactlyInAnyOrder("shard1", "shard2");
        assertThat(ownersFrom("FR")).containsExactly("shard1");
        MongoCollection<Document> users = admin.client().getDatabase("presplit").getCollection("users");
        for (int i = 0; i < 100; i++) {
            users.insertOne(new Document("country", "DE").append("id", i));
        }
        assertThat(users.countDocuments(Filters.eq("country", "DE"))).isEqualTo(100);
    }

    @Test
    void zonesThatCannotBeCutAreNamed() {
        zone("narrow", "{a: 1, h: {$numberLong: '5'}}", "{a: 2, h: {$minKey: 1}}", "presplit-one");
        assertThat(admin.refusal(
                        "{shardCollection: 'presplit.narrow', key: {a: 1, h: 'hashed'}, presplitHashedZones: true}"))
                .isEqualTo(72);
        admin.run("{shardCollection: 'presplit.hashed', key: {h: 'hashed'}}");
        assertThat(admin.refusal(
                        "{updateZoneKeyRange: 'presplit.hashed', min: {h: 1}, max: {h: 2}, zone: 'presplit-one'}"))
                .isEqualTo(72);
        zone("foreign", "{z: 1}", "{z: 2}", "presplit-one");
        assertThat(admin.refusal("{shardCollection: 'presplit.foreign', key: {a: 1}}"))
                .isEqualTo(72);
        assertThat(admin.row("presplit.foreign")).isNull();
    }

    @Test
    void zoneRangesFollowARename() {
        zone("old", "{a: 1}", "{a: 2}", "presplit-one");
        admin.run("{shardCollection: 'presplit.old', key: {a: 1}}");
        admin.run("{shardCollection: 'presplit.other', key: {b: 1}}");
        admin.run("{renameCollection: 'presplit.old', to: 'presplit.new'}");
        assertThat(zonedNamespaces()).containsExactly("presplit.new");
        admin.run("{renameCollection: 'presplit.other', to: 'presplit.new', dropTarget: true}");
        assertThat(zonedNamespaces()).isEmpty();
        zone("prepared", "{b: 1}", "{b: 2}", "presplit-one");
        admin.run("{renameCollection: 'presplit.new', to: 'presplit.prepared'}");
        assertThat(zonedNamespaces()).containsExactly("presplit.prepared");
    }

    @Test
    void outKeepsTheZoneRangesOfAMovedCollection() {
        admin.run("{shardCollection: 'presplit.moved', key: {a: 1}}");
        admin.run("{unshardCollection: 'presplit.moved', toShard: 'shard1'}");
        zone("moved", "{_id: 1}", "{_id: 2}", "presplit-one");
        admin.client()
                .getDatabase("presplit")
                .getCollection("moved")
                .aggregate(List.of(new Document("$out", "moved")))
                .toCollection();
        assertThat(zonedNamespaces()).containsExactly("presplit.moved");
    }

    @Test
    void rangesOnAnotherKeyDoNotReplaceThoseOfARenamedCollection() {
        zone("old", "{a: 1}", "{a: 2}", "presplit-one");
        zone("new", "{b: 1}", "{b: 2}", "presplit-two");
        admin.run("{shardCollection: 'presplit.old', key: {a: 1}}");
        admin.run("{renameCollection: 'presplit.old', to: 'presplit.new'}");
        assertThat(zonesOf("new")).containsExactly("presplit-one");
        zone("refined", "{a: 1, b: 1}", "{a: 2, b: 1}", "presplit-two");
        admin.run("{renameCollection: 'presplit.new', to: 'presplit.refined'}");
        assertThat(zonesOf("refined")).containsExactly("presplit-two");
    }

    @Test
    void aRenameFreesTheIdOfAnInsertedRange() {
        Document range = Document.parse(
                "{_id: {ns: 'presplit.old', min: {a: 1}}, ns: 'presplit.old', min: {a: 1}, max: {a: 2}, tag: 'presplit-one'}");
        admin.config("tags").insertOne(range);
        admin.run("{shardCollection: 'presplit.old', key: {a: 1}}");
        admin.run("{renameCollection: 'presplit.old', to: 'presplit.new'}");
        admin.config("tags").insertOne(range);
        assertThat(zonedNamespaces()).containsExactlyInAnyOrder("presplit.old", "presplit.new");
    }

    private Iterable<String> zonesOf(String collection) {
        return admin.config("tags").distinct("tag", Filters.eq("ns", "presplit." + collection), String.class);
    }

    private Iterable<String> zonedNamespaces() {
        return admin.config("tags").distinct("ns", Filters.regex("ns", "^presplit\\."), String.class);
    }

    private List<String> ownersFrom(String country) {
        return admin.chunks("presplit.users").stream()
                .filter(chunk -> country.equals(chunk.get("min", Document.class).get("country")))
                .map(chunk -> chunk.getString("shard"))
                .toList();
    }

    @Test
    void aRangeWithOneBoundHoldsAChunkful() {
        admin.run("{balancerStop: 1}");
        // Shards hear of it with the placement of the collection, and leave its one chunk as large as it gets.
        admin.config("settings").insertOne(Document.parse("{_id: 'autosplit', enabled: false}"));
        try {
            admin.run("{enableSharding: 'presplit', primaryShard: 'shard0'}");
            admin.run("{shardCollection: 'presplit.large', key: {_id: 1}}");
            List<Document> documents = new ArrayList<>();
            for (int i = 0; i < 3_000; i++) {
                documents.add(new Document("_id", i).append("filler", "x".repeat(1_000)));
            }
            admin.client().getDatabase("presplit").getCollection("large").insertMany(documents);
            admin.run("{moveRange: 'presplit.large', toShard: 'shard1', min: {_id: 500}}");
            admin.run("{moveRange: 'presplit.large', toShard: 'shard2', max: {_id: 3000}}");
            assertThat(held("shard1")).isBetween(900, 1_200);
            assertThat(held("shard2")).isBetween(900, 1_200);
            assertThat(admin.refusal("{moveRange: 'presplit.large', toShard: 'shard1'}"))
                    .isEqualTo(72);
        } finally {
            admin.config("settings").deleteOne(Filters.eq("_id", "autosplit"));
            admin.run("{balancerStart: 1}");
        }
    }

    private int held(String shard) {
        return admin.chunks("presplit.large").stream()
                .filter(chunk -> chunk.getString("shard").equals(shard))
                .mapToInt(chunk -> chunk.get("max", Document.class).getInteger("_id")
                        - chunk.get("min", Document.class).getInteger("_id"))
                .sum();
    }
}
