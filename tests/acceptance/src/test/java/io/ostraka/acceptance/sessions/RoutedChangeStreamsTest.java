package io.ostraka.acceptance.sessions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.inc;
import static com.mongodb.client.model.Updates.set;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.MongoNamespace;
import com.mongodb.client.ChangeStreamIterable;
import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import com.mongodb.client.model.changestream.FullDocument;
import com.mongodb.client.model.changestream.OperationType;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Change streams of the Java driver through routers, over shards between which data moves. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RoutedChangeStreamsTest {
    private MongoClient client;
    private MongoDatabase database;
    private MongoCollection<Document> things;

    @BeforeEach
    void split(SharedCluster shared, TestInfo test) {
        client = shared.client();
        prepare("watch_" + test.getTestMethod().orElseThrow().getName());
    }

    private void prepare(String name) {
        database = client.getDatabase(name);
        things = database.getCollection("things");
        admin(new Document("enableSharding", name).append("primaryShard", "shard0"));
        admin(new Document("shardCollection", full(things)).append("key", new Document("k", 1)));
        for (int middle : new int[] {0, 100}) {
            admin(new Document("split", full(things)).append("middle", new Document("k", middle)));
        }
        move(50, "shard1");
        things.insertMany(IntStream.range(0, 20)
                .mapToObj(i -> new Document("_id", i).append("k", i * 10 - 50).append("n", 0))
                .toList());
    }

    private static String full(MongoCollection<?> collection) {
        return collection.getNamespace().getFullName();
    }

    private Document admin(Document command) {
        return client.getDatabase("admin").runCommand(command);
    }

    private void move(int k, String to) {
        admin(new Document("moveChunk", full(things))
                .append("find", new Document("k", k))
                .append("to", to)
                .append("_waitForDelete", true));
    }

    private static List<ChangeStreamDocument<Document>> take(ChangeStreamIterable<Document> stream, int events) {
        try (var cursor = stream.cursor()) {
            return take(cursor, events);
        }
    }

    private static List<ChangeStreamDocument<Document>> take(
            MongoChangeStreamCursor<ChangeStreamDocument<Document>> cursor, int events) {
        List<ChangeStreamDocument<Document>> taken = new ArrayList<>();
        while (taken.size() < events) {
            taken.add(cursor.next());
        }
        return taken;
    }

    private static List<OperationType> types(List<ChangeStreamDocument<Document>> events) {
        return events.stream().map(ChangeStreamDocument::getOperationType).toList();
    }

    private static String text(BsonDocument token) {
        return token.getString("_data").getValue();
    }

    @Test
    void eventsOfAllShardsComeInOneOrderAndCanBeResumedFromEach() {
        MongoCollection<Document> plain = database.getCollection("plain");
        List<ChangeStreamDocument<Document>> events;
        BsonDocument before;
        try (var cursor = database.watch().cursor()) {
            assertThat(cursor.tryNext()).isNull();
            before = cursor.getResumeToken();
            for (int i = 0; i < 20; i++) {
                things.updateOne(eq("k", i * 10 - 50), inc("n", 1));
            }
            plain.insertOne(new Document("_id", 1));
            things.deleteOne(eq("k", 50));
            things.updateMany(Filters.empty(), set("all", true));
            events = take(cursor, 20 + 1 + 1 + 19);
            assertThat(cursor.tryNext()).isNull();
        }
        for (int i = 0; i < 22; i++) {
            ChangeStreamDocument<Document> event = events.get(i);
            assertThat(event.getOperationType())
                    .isEqualTo(i < 20 ? OperationType.UPDATE : i == 20 ? OperationType.INSERT : OperationType.DELETE);
            if (i < 20) {
                assertThat(event.getDocumentKey())
                        .isEqualTo(new BsonDocument("k", new org.bson.BsonInt32(i * 10 - 50))
                                .append("_id", new org.bson.BsonInt32(i)));
            }
        }
        for (int i = 1; i < events.size(); i++) {
            assertThat(text(events.get(i).getResumeToken()))
                    .isGreaterThan(text(events.get(i - 1).getResumeToken()));
            assertThat(events.get(i).getClusterTime())
                    .isGreaterThanOrEqualTo(events.get(i - 1).getClusterTime());
        }
        assertThat(take(database.watch().resumeAfter(before), events.size())).isEqualTo(events);
        for (int i = 0; i < events.size() - 1; i += 3) {
            List<ChangeStreamDocument<Document>> rest = events.subList(i + 1, events.size());
            assertThat(take(database.watch().startAfter(events.get(i).getResumeToken()), rest.size()))
                    .isEqualTo(rest);
        }
        assertThat(take(database.watch().startAtOperationTime(events.get(5).getClusterTime()), 5))
                .isEqualTo(events.subList(5, 10));
        assertThat(types(take(
                        client.watch(List.of(Aggregates.match(eq("ns.db", database.getName()))))
                                .startAfter(events.get(19).getResumeToken()),
                        2)))
                .containsExactly(OperationType.INSERT, OperationType.DELETE);
        assertThat(take(things.watch().startAfter(events.get(19).getResumeToken()), 1)
                        .getFirst()
                        .getOperationType())
                .isEqualTo(OperationType.DELETE);
    }

    @Test
    void movesAreNoEventsAndLoseNone() throws Exception {
        MongoCollection<Document> plain = database.getCollection("plain");
        plain.insertOne(new Document("_id", 0).append("n", 0));
        AtomicBoolean stop = new AtomicBoolean();
        try (var cursor =
                database.watch().fullDocument(FullDocument.WHEN_AVAILABLE).cursor()) {
            CompletableFuture<Integer> writing = CompletableFuture.supplyAsync(() -> {
                int rounds = 0;
                while (!stop.get()) {
                    rounds++;
                    for (int i = 0; i < 20; i++) {
                        things.updateOne(eq("k", i * 10 - 50), inc("n", 1));
                    }
                    plain.updateOne(eq("_id", 0), inc("n", 1));
                    things.insertOne(new Document("_id", "r" + rounds).append("k", rounds % 150 - 20));
                }
                return rounds;
            });
            try {
                for (String to : List.of("shard2", "shard0", "shard1")) {
                    move(50, to);
                    move(-1, to);
                    admin(new Document("movePrimary", database.getName()).append("to", to));
                }
                admin(new Document("moveCollection", full(plain)).append("toShard", "shard0"));
                admin(new Document("reshardCollection", full(things)).append("key", new Document("_id", 1)));
            } finally {
                stop.set(true);
            }
            int rounds = writing.get();
            plain.insertOne(new Document("_id", "last"));
            Map<Object, Integer> seen = new HashMap<>();
            int inserts = 0;
            for (var event = cursor.next();
                    !event.getDocumentKey().containsValue(new org.bson.BsonString("last"));
                    event = cursor.next()) {
                Object key = event.getNamespace().getCollectionName()
                        + event.getDocumentKey().get("_id");
                if (event.getOperationType() == OperationType.INSERT) {
                    inserts++;
                    assertThat(event.getDocumentKey().get("_id").asString().getValue())
                            .isEqualTo("r" + inserts);
                } else {
                    assertThat(event.getOperationType()).isEqualTo(OperationType.UPDATE);
                    int n = event.getFullDocument().getInteger("n");
                    assertThat(n).as("%s after %s", key, seen.get(key)).isEqualTo(seen.getOrDefault(key, 0) + 1);
                    seen.put(key, n);
                }
            }
            assertThat(inserts).isEqualTo(rounds);
            assertThat(seen).hasSize(21);
            assertThat(seen.values()).containsOnly(rounds);
        }
    }

    @Test
    void changesOfWholeCollectionsAreToldOnceAndEndTheStream() {
        MongoCollection<Document> plain = database.getCollection("plain");
        plain.insertOne(new Document("_id", 1));
        MongoCollection<Document> renamed = database.getCollection("renamed");
        try (var ofThings = things.watch().cursor();
                var ofRenamed = renamed.watch().cursor();
                var ofDatabase = database.watch().cursor()) {
            things.updateMany(Filters.empty(), set("x", 1));
            things.renameCollection(renamed.getNamespace());
            renamed.updateMany(Filters.empty(), set("x", 2));
            renamed.drop();
            database.drop();
            List<ChangeStreamDocument<Document>> events = take(ofThings, 22);
            assertThat(types(events.subList(20, 22))).containsExactly(OperationType.RENAME, OperationType.INVALIDATE);
            assertThat(events.get(20).getDestinationNamespace()).isEqualTo(renamed.getNamespace());
            assertThat(ofThings.tryNext()).isNull();
            assertThatThrownBy(
                            () -> take(things.watch().resumeAfter(events.get(21).getResumeToken()), 1))
                    .isInstanceOfSatisfying(
                            MongoException.class, e -> assertThat(e.getCode()).isEqualTo(260));
            assertThat(types(take(ofRenamed, 2))).containsExactly(OperationType.RENAME, OperationType.INVALIDATE);
            List<ChangeStreamDocument<Document>> all = take(ofDatabase, 45);
            assertThat(all.stream()
                            .filter(event -> event.getOperationType() != OperationType.UPDATE)
                            .map(event -> event.getOperationType().getValue() + event.getNamespaceDocument())
                            .toList())
                    .containsExactly(
                            "rename" + ns("things"),
                            "drop" + ns("renamed"),
                            "drop" + ns("plain"),
                            "dropDatabase" + new BsonDocument("db", new org.bson.BsonString(database.getName())),
                            "invalidatenull");
            assertThat(types(take(renamed.watch().startAfter(events.get(21).getResumeToken()), 21)))
                    .endsWith(OperationType.UPDATE, OperationType.DROP);
        }
    }

    private BsonDocument ns(String collection) {
        MongoNamespace of = new MongoNamespace(database.getName(), collection);
        return BsonDocument.parse("{db: '%s', coll: '%s'}".formatted(of.getDatabaseName(), of.getCollectionName()));
    }

    @Test
    void documentsAreLookedUpWhereTheyAreNow() {
        try (var cursor = things.watch(List.of(Aggregates.match(Filters.gt("fullDocument.n", 0))))
                .fullDocument(FullDocument.UPDATE_LOOKUP)
                .cursor()) {
            things.updateOne(eq("k", 50), set("other", 1)); // left out
            things.updateOne(eq("k", 60), set("n", 7));
            move(50, "shard2");
            things.updateOne(eq("k", 60), set("n", 8));
            assertThat(cursor.next().getFullDocument().getInteger("n")).isEqualTo(8);
            assertThat(cursor.next().getFullDocument().getInteger("n")).isEqualTo(8);
        }
    }

    @Test
    void theTokenGoesOnWhereOneShardWritesAndTheOthersDoNot() {
        MongoCollection<Document> elsewhere =
                client.getDatabase(database.getName() + "2").getCollection("elsewhere");
        try (var cursor = things.watch()
                .maxAwaitTime(50, java.util.concurrent.TimeUnit.MILLISECONDS)
                .cursor()) {
            assertThat(cursor.tryNext()).isNull();
            String first = text(cursor.getResumeToken());
            String now = first;
            while (now.equals(first)) {
                elsewhere.insertOne(new Document());
                assertThat(cursor.tryNext()).isNull();
                now = text(cursor.getResumeToken());
            }
            assertThat(now).isGreaterThan(first);
        }
    }

    @Test
    void aShardThatIsAddedIsWatchedAndOneThatIsRemovedIsNot() {
        try (EmbeddedCluster own = EmbeddedCluster.start(ClusterSettings.DEFAULT.withOrphanDelay(Duration.ZERO));
                MongoClient ofOwn = MongoClients.create(own.connectionString())) {
            client = ofOwn;
            prepare("grows");
            String host = ofOwn.getDatabase("config")
                    .getCollection("shards")
                    .find(eq("_id", "shard2"))
                    .first()
                    .getString("host");
            try (var cursor = things.watch().cursor()) {
                things.updateOne(eq("k", 50), inc("n", 1));
                BsonDocument before = cursor.next().getResumeToken();
                while (!"completed"
                        .equals(admin(new Document("removeShard", "shard2")).getString("state"))) {
                    things.updateOne(eq("k", -10), inc("drains", 1));
                }
                things.updateOne(eq("k", 50), inc("n", 1));
                admin(new Document("addShard", host).append("name", "shard2"));
                move(50, "shard2");
                things.updateOne(eq("k", 50), inc("n", 1));
                things.updateOne(eq("k", -10), inc("end", 1));
                assertThat(inOrder(cursor)).containsExactly("n2", "n3");
                try (var resumed = things.watch().startAfter(before).cursor()) {
                    assertThat(inOrder(resumed)).containsExactly("n2", "n3");
                }
            }
        }
    }

    private static List<String> inOrder(MongoChangeStreamCursor<ChangeStreamDocument<Document>> cursor) {
        List<String> seen = new ArrayList<>();
        while (true) {
            BsonDocument updated = cursor.next().getUpdateDescription().getUpdatedFields();
            if (updated.containsKey("end")) {
                return seen;
            }
            if (updated.containsKey("n")) {
                seen.add("n" + updated.getInt32("n").getValue());
            }
        }
    }
}
