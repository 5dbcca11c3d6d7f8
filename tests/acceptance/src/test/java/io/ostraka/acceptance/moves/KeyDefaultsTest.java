package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.CountOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.bson.types.MinKey;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code setShardKey} with defaults: where documents without the field are, and that nothing else is different. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KeyDefaultsTest {
    private static final String DATABASE = "key_defaults";
    private static final Document KEY = new Document("country", 1).append("_id", 1);

    private final SharedCluster shared;

    KeyDefaultsTest(SharedCluster shared) {
        this.shared = shared;
    }

    private Document admin(Document command) {
        return shared.client().getDatabase("admin").runCommand(command);
    }

    private int errorOf(Document command) {
        return Assertions.assertThrows(MongoCommandException.class, () -> admin(command))
                .getErrorCode();
    }

    private MongoCollection<Document> collection(String name) {
        return shared.client().getDatabase(DATABASE).getCollection(name);
    }

    private static Document setShardKey(String name, Document key, Document defaults) {
        return new Document("setShardKey", DATABASE + "." + name)
                .append("key", key)
                .append("default", defaults);
    }

    /** Below M on the first shard, from there on the second one. */
    private void divided(String name) {
        admin(setShardKey(name, KEY, new Document("country", "ZZ")));
        Document middle = new Document("country", "M").append("_id", new MinKey());
        admin(new Document("split", DATABASE + "." + name).append("middle", middle));
        move(name, new Document("country", "A").append("_id", 0), "shard0");
        move(name, new Document("country", "X").append("_id", 0), "shard1");
    }

    private void move(String name, Document find, String to) {
        admin(new Document("moveChunk", DATABASE + "." + name)
                .append("find", find)
                .append("to", to)
                .append("_waitForDelete", true));
    }

    private List<Integer> on(int shard, String name, Bson filter) {
        try (MongoClient direct = MongoClients.create(shared.cluster().shardConnectionString(shard))) {
            return ids(direct.getDatabase(DATABASE).getCollection(name), filter);
        }
    }

    private static List<Integer> ids(MongoCollection<Document> collection, Bson filter) {
        List<Integer> ids = new ArrayList<>();
        collection.find(filter).forEach(document -> ids.add(document.getInteger("_id")));
        ids.sort(null);
        return ids;
    }

    private List<String> shardsAsked(String name, Bson filter) {
        Document explained = collection(name).find(filter).explain();
        Document plan = explained.get("queryPlanner", Document.class).get("winningPlan", Document.class);
        return plan.getList("shards", Document.class).stream()
                .map(shard -> shard.getString("shardName"))
                .sorted()
                .toList();
    }

    @Test
    void whoLacksTheFieldIsWhereTheDefaultIs() {
        divided("placed");
        MongoCollection<Document> placed = collection("placed");
        placed.insertMany(List.of(
                new Document("_id", 1).append("country", "DE"),
                new Document("_id", 2).append("country", "ZZ"),
                new Document("_id", 3),
                new Document("_id", 4).append("country", null),
                new Document("_id", 5).append("country", "US")));
        assertThat(on(0, "placed", new Document())).containsExactly(1, 4);
        assertThat(on(1, "placed", new Document())).containsExactly(2, 3, 5);

        assertThat(ids(placed, Filters.eq("country", "ZZ"))).containsExactly(2);
        assertThat(shardsAsked("placed", Filters.eq("country", "ZZ"))).containsExactly("shard1");
        assertThat(ids(placed, Filters.eq("country", null))).containsExactly(3, 4);
        assertThat(shardsAsked("placed", Filters.eq("country", null))).containsExactly("shard0", "shard1");
        assertThat(ids(placed, Filters.exists("country", false))).containsExactly(3);
        assertThat(ids(placed, Filters.in("country", "DE", null))).containsExactly(1, 3, 4);
        assertThat(ids(placed, Filters.ne("country", "US"))).containsExactly(1, 2, 3, 4);
        assertThat(ids(placed, Filters.lt("country", "F"))).containsExactly(1);
        assertThat(shardsAsked("placed", Filters.lt("country", "F"))).containsExactly("shard0");
        assertThat(placed.countDocuments(Filters.eq("country", null))).isEqualTo(2);
        assertThat(placed.find(new Document("_id", 3)).first()).isEqualTo(new Document("_id", 3));
        assertThat(shared.client()
                        .getDatabase("config")
                        .getCollection("collections")
                        .find(Filters.eq("_id", DATABASE + ".placed"))
                        .first()
                        .get("keyDefaults"))
                .isEqualTo(new Document("country", "ZZ"));
    }

    @Test
    void anIndexThatHasTheKeyDoesNotHideThem() {
        divided("covered");
        MongoCollection<Document> covered = collection("covered");
        covered.insertMany(List.of(
                new Document("_id", 1).append("country", "DE"),
                new Document("_id", 2).append("country", "ZZ"),
                new Document("_id", 3),
                new Document("_id", 4).append("country", null)));
        covered.createIndex(Indexes.ascending("country", "_id"));
        Bson order = Sorts.ascending("country", "_id");
        List<Integer> sorted = new ArrayList<>();
        covered.find()
                .sort(order)
                .projection(Projections.include("country", "_id"))
                .forEach(document -> sorted.add(document.getInteger("_id")));
        assertThat(sorted).containsExactly(3, 4, 1, 2);
        Bson some = Filters.in("_id", 1, 2, 3, 4);
        assertThat(covered.countDocuments(some, new CountOptions().hint(Indexes.ascending("country", "_id"))))
                .isEqualTo(4);
    }

    @Test
    void theyAreUpdatedDeletedAndUpserted() {
        divided("written");
        MongoCollection<Document> written = collection("written");
        for (int i = 0; i < 10; i++) {
            written.insertOne(new Document("_id", i));
        }
        assertThat(written.updateOne(
                                Filters.and(Filters.eq("country", null), Filters.eq("_id", 3)), Updates.inc("n", 1))
                        .getModifiedCount())
                .isOne();
        assertThat(written.updateMany(Filters.eq("country", null), Updates.inc("n", 1))
                        .getModifiedCount())
                .isEqualTo(10);
        assertThat(written.findOneAndUpdate(
                                Filters.and(Filters.eq("country", null), Filters.eq("_id", 4)), Updates.inc("n", 1))
                        .getInteger("n"))
                .isOne();
        assertThat(written.deleteOne(Filters.and(Filters.eq("country", null), Filters.eq("_id", 5)))
                        .getDeletedCount())
                .isOne();
        written.updateOne(Filters.eq("_id", 20), Updates.set("n", 7), new UpdateOptions().upsert(true));
        assertThat(on(1, "written", new Document())).containsExactly(0, 1, 2, 3, 4, 6, 7, 8, 9, 20);
        assertThat(on(0, "written", new Document())).isEmpty();
        // The default written down is the same place.
        assertThat(written.updateMany(Filters.exists("country", false), Updates.set("country", "ZZ"))
                        .getModifiedCount())
                .isEqualTo(10);
        assertThat(on(1, "written", Filters.eq("country", "ZZ"))).hasSize(10);
    }

    @Test
    void theyMoveAndAreSplitWithTheDefault() {
        divided("moved");
        MongoCollection<Document> moved = collection("moved");
        List<Document> batch = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            batch.add(i % 5 == 0 ? new Document("_id", i).append("country", "ZZ") : new Document("_id", i));
        }
        moved.insertMany(batch);
        Document middle = new Document("country", "ZZ").append("_id", 250);
        admin(new Document("split", DATABASE + ".moved").append("middle", middle));
        move("moved", new Document("country", "ZZ").append("_id", 250), "shard0");
        assertThat(on(0, "moved", new Document())).hasSize(250).allMatch(id -> id >= 250);
        assertThat(on(1, "moved", new Document())).hasSize(250).allMatch(id -> id < 250);
        assertThat(moved.countDocuments()).isEqualTo(500);
        assertThat(moved.countDocuments(Filters.eq("country", null))).isEqualTo(400);
        moved.createIndex(Indexes.ascending("country"));
        assertThat(moved.countDocuments(Filters.eq("country", null))).isEqualTo(400);
        assertThat(moved.countDocuments(Filters.gte("country", "M"))).isEqualTo(100);
        Document sizes = shared.client()
                .getDatabase(DATABASE)
                .runCommand(new Document("dataSize", DATABASE + ".moved")
                        .append("keyPattern", KEY)
                        .append("min", new Document("country", "ZZ").append("_id", 100))
                        .append("max", new Document("country", "ZZ").append("_id", 300)));
        assertThat(((Number) sizes.get("numObjects")).longValue()).isEqualTo(200);
        move("moved", new Document("country", "ZZ").append("_id", 250), "shard1");
        assertThat(on(0, "moved", new Document())).isEmpty();
        assertThat(ids(moved, new Document())).hasSize(500);
    }

    @Test
    void whatIsThereAlreadyIsPlacedTheSameWay() {
        MongoCollection<Document> before = collection("before");
        before.insertMany(List.of(
                new Document("_id", 1), new Document("_id", 2).append("country", "DE"), new Document("_id", 3)));
        divided("before");
        assertThat(on(0, "before", new Document())).containsExactly(2);
        assertThat(on(1, "before", new Document())).containsExactly(1, 3);
        admin(new Document("refineCollectionShardKey", DATABASE + ".before")
                .append("key", new Document(KEY).append("city", 1)));
        before.insertOne(new Document("_id", 4).append("city", "Bonn"));
        assertThat(on(1, "before", new Document())).containsExactly(1, 3, 4);
        assertThat(before.countDocuments(Filters.eq("country", null))).isEqualTo(3);
    }

    @Test
    void aDefaultIsAddedToACollectionThatIsSharded() {
        admin(new Document("shardCollection", DATABASE + ".later").append("key", KEY));
        MongoCollection<Document> later = collection("later");
        List<Document> batch = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            batch.add(
                    i % 3 == 0
                            ? new Document("_id", i)
                            : new Document("_id", i).append("country", i % 3 == 1 ? "DE" : "ZZ"));
        }
        later.insertMany(batch);
        Document added =
                new Document("setShardKey", DATABASE + ".later").append("default", new Document("country", "ZZ"));
        admin(added);
        admin(added);
        assertThat(later.countDocuments()).isEqualTo(300);
        assertThat(later.countDocuments(Filters.eq("country", null))).isEqualTo(100);
        Document middle = new Document("country", "M").append("_id", new MinKey());
        boolean there = chunkBounds("later").contains(middle);
        if (!there) {
            admin(new Document("split", DATABASE + ".later").append("middle", middle));
        }
        for (Document chunk : chunkBounds("later")) {
            String to = chunk.get("country") instanceof MinKey || "M".compareTo(chunk.getString("country")) > 0
                    ? "shard0"
                    : "shard1";
            admin(new Document("moveChunk", DATABASE + ".later")
                    .append("find", found(chunk))
                    .append("to", to));
        }
        assertThat(on(0, "later", new Document())).hasSize(100).allMatch(id -> id % 3 == 1);
        assertThat(on(1, "later", new Document())).hasSize(200).allMatch(id -> id % 3 != 1);
        assertThat(errorOf(new Document("setShardKey", DATABASE + ".later")
                        .append("default", new Document("country", "AA"))))
                .isEqualTo(72);
        assertThat(errorOf(setShardKey(
                        "later", new Document("_id", 1).append("country", 1), new Document("country", "ZZ"))))
                .isEqualTo(23);
    }

    /** The lower bounds. */
    private List<Document> chunkBounds(String name) {
        var config = shared.client().getDatabase("config");
        Object uuid = config.getCollection("collections")
                .find(Filters.eq("_id", DATABASE + "." + name))
                .first()
                .get("uuid");
        List<Document> bounds = new ArrayList<>();
        config.getCollection("chunks")
                .find(Filters.eq("uuid", uuid))
                .forEach(chunk -> bounds.add(chunk.get("min", Document.class)));
        return bounds;
    }

    /** A key in the chunk that begins there. */
    private static Document found(Document min) {
        return new Document("country", min.get("country")).append("_id", min.get("_id"));
    }

    @Test
    void onlyWhatIsShardedTakesADefaultWithoutAKey() {
        Document nowhere = new Document("setShardKey", "key_defaults_none.things")
                .append("default", new Document("country", "ZZ"));
        assertThat(errorOf(nowhere)).isEqualTo(26);
        collection("plain").insertOne(new Document());
        assertThat(errorOf(new Document("setShardKey", DATABASE + ".plain")
                        .append("default", new Document("country", "ZZ"))))
                .isEqualTo(118);
    }

    @Test
    void aHashedDefaultLiesAtItsHash() {
        admin(setShardKey("hashed", new Document("country", "hashed"), new Document("country", "ZZ")));
        MongoCollection<Document> hashed = collection("hashed");
        hashed.insertMany(List.of(new Document("_id", 1), new Document("_id", 2).append("country", "ZZ")));
        List<Integer> where = new ArrayList<>();
        for (int shard = 0; shard < 3; shard++) {
            if (!on(shard, "hashed", new Document()).isEmpty()) {
                where.add(shard);
                assertThat(on(shard, "hashed", new Document())).containsExactly(1, 2);
            }
        }
        assertThat(where).hasSize(1);
        assertThat(ids(hashed, Filters.eq("country", null))).containsExactly(1);
    }

    @Test
    void whatMakesNoSenseIsRefused() {
        Document country = new Document("country", "ZZ");
        assertThat(errorOf(setShardKey("refused", KEY, new Document("city", "Bonn"))))
                .isEqualTo(72);
        assertThat(errorOf(setShardKey("refused", KEY, new Document("country", List.of(1)))))
                .isEqualTo(72);
        assertThat(errorOf(setShardKey("refused", KEY, new Document("_id", 1)))).isEqualTo(72);
        assertThat(errorOf(setShardKey("refused", KEY, new Document()))).isEqualTo(72);
        assertThat(shared.client().getDatabase(DATABASE).listCollectionNames().into(new ArrayList<>()))
                .doesNotContain("refused");
        admin(setShardKey("refused", KEY, country));
        admin(setShardKey("refused", KEY, country));
        assertThat(errorOf(setShardKey("refused", KEY, new Document("country", "AA"))))
                .isEqualTo(72);
        MongoCollection<Document> refused = collection("refused");
        assertThat(Assertions.assertThrows(
                                MongoCommandException.class,
                                () -> refused.createIndex(
                                        Indexes.ascending("country", "_id"),
                                        new IndexOptions().name("only").unique(true)))
                        .getErrorCode())
                .isEqualTo(67);
        assertThat(Assertions.assertThrows(
                                MongoCommandException.class, () -> refused.dropIndex("placement_country_1__id_1"))
                        .getErrorCode())
                .isEqualTo(370);
    }
}
