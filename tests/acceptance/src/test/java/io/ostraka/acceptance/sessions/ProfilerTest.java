package io.ostraka.acceptance.sessions;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;
import static com.mongodb.client.model.Updates.set;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.CreateCollectionOptions;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.Clients;
import io.ostraka.acceptance.support.SharedCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What {@code system.profile} tells of operations, and which. */
@ExtendWith(SharedCluster.class)
class ProfilerTest {
    @TempDir
    Path folder;

    private OneNode node;
    private MongoClient client;
    private MongoDatabase database;
    private MongoCollection<Document> things;

    @BeforeEach
    void start() {
        node = new OneNode(folder.resolve("data"));
        client = node.client();
        database = client.getDatabase("d");
        things = database.getCollection("things");
    }

    @AfterEach
    void stop() {
        client.close();
        node.close();
    }

    private Document profile(String options) {
        return database.runCommand(Document.parse(options));
    }

    @Test
    void aLookupThatFindsNothingExaminesNothing() {
        things.insertOne(new Document("_id", 1));
        profile("{profile: 2}");
        Document missing = Document.parse("{_id: 2, a: 1}");
        assertThat(things.find(missing).first()).isNull();
        things.deleteOne(missing);
        profile("{profile: 0}");
        assertThat(entries())
                .filteredOn(entry -> entry.containsKey("planSummary"))
                .hasSize(2)
                .allSatisfy(entry ->
                        assertThat(entry).containsEntry("keysExamined", 0).containsEntry("docsExamined", 0));
    }

    private List<Document> entries() {
        return database.getCollection("system.profile")
                .find(Filters.ne("ns", "d.system.profile"))
                .into(new ArrayList<>());
    }

    private void fill() {
        things.insertMany(IntStream.range(0, 250)
                .mapToObj(i -> new Document("_id", i).append("a", i % 10).append("b", i))
                .toList());
        things.createIndex(new Document("a", 1));
    }

    private static void fails(int code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        MongoException.class, e -> assertThat(e.getCode()).isEqualTo(code));
    }

    @Test
    void aBulkWriteShowsOnlyTheStatementsOfTheProfiledDatabase() {
        profile("{profile: 2}");
        client.getDatabase("admin")
                .runCommand(Document.parse("{bulkWrite: 1, nsInfo: [{ns: 'other.c'}, {ns: 'd.things'}],"
                        + " ops: [{delete: 0, filter: {other: 1}}, {delete: 1, filter: {a: 1}}]}"));
        Document entry = entries().getLast();
        assertThat(entry.toJson()).contains("d.things").doesNotContain("other");
        assertThat(entry.get("command", Document.class))
                .containsEntry("ops", List.of(Document.parse("{delete: 0, filter: {a: 1}}")));
    }

    @Test
    void aSingleDeleteKeepsItsVariables() {
        profile("{profile: 2}");
        database.runCommand(
                Document.parse("{delete: 'things', deletes: [{q: {$expr: '$$v'}, limit: 1}], let: {v: 1}}"));
        assertThat(entries().getLast().get("command", Document.class)).containsKeys("deletes", "let");
    }

    @Test
    void theLogNamesTheCollectionAndErrorOfALongCommand() {
        profile("{profile: 2}");
        Logger logger = (Logger) LoggerFactory.getLogger("COMMAND");
        Level level = logger.getLevel();
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.INFO);
        try {
            fails(2, () -> things.find(new Document("$bad", "x".repeat(60_000))).first());
        } finally {
            logger.setLevel(level);
            logger.detachAppender(log);
        }
        assertThat(log.list)
                .anySatisfy(event ->
                        assertThat(String.valueOf(event.getKeyValuePairs())).contains("d.things", "BadValue"));
    }

    @Test
    void aLongReplacementKeepsItsFilter() {
        profile("{profile: 2}");
        things.replaceOne(new Document("a", 1), new Document("b", "x".repeat(60_000)));
        assertThat(entries().getLast().get("command", Document.class)).containsKey("updates");
    }

    @Test
    void durationOfAGetMoreOmitsItsWaitForEvents() {
        things.insertOne(new Document());
        profile("{profile: 2}");
        try (var stream =
                things.watch().maxAwaitTime(200, TimeUnit.MILLISECONDS).cursor()) {
            Awaiting.await(() -> stream.tryNext() == null
                    && entries().stream()
                            .anyMatch(entry ->
                                    entry.getString("op").equals("getmore") && entry.getInteger("millis") < 100));
        }
    }

    @Test
    void everyOperationIsToldInMongoDbsShape() {
        fill();
        assertThat(profile("{profile: 2}")).containsEntry("was", 0).containsEntry("slowms", 100);
        things.insertMany(List.of(new Document("_id", 1000), new Document("_id", 1001)));
        things.updateMany(eq("a", 3), set("c", 1));
        things.deleteMany(gt("_id", 999));
        assertThat(things.find(and(eq("a", 3), gt("b", 100))).into(new ArrayList<>()))
                .hasSize(15);
        assertThat(things.find().sort(new Document("b", -1)).batchSize(150).into(new ArrayList<>()))
                .hasSize(250);
        assertThat(things.find(eq("_id", 7)).first()).isNotNull();
        fails(2, () -> things.find(new Document("$wrong", 1)).first());
        assertThat(things.aggregate(List.of(new Document("$match", new Document("a", 4))))
                        .into(new ArrayList<>()))
                .hasSize(25);
        assertThat(things.countDocuments(eq("a", 4))).isEqualTo(25);
        profile("{profile: 0}");
        List<Document> entries = entries();
        assertThat(entries.stream().map(entry -> entry.getString("op")).toList())
                .containsExactly(
                        "command", "insert", "update", "remove", "query", "query", "getmore", "query", "query",
                        "command", "command");
        assertThat(entries.get(1)).containsEntry("ns", "d.things").containsEntry("ninserted", 2);
        assertThat(entries.get(2))
                .containsEntry("nMatched", 25)
                .containsEntry("nModified", 25)
                .containsEntry("keysExamined", 25)
                .containsEntry("docsExamined", 25)
                .containsEntry("planSummary", "IXSCAN { a: 1 }");
        assertThat(entries.get(2).get("command", Document.class)).containsKeys("q", "u", "multi");
        assertThat(entries.get(3)).containsEntry("ndeleted", 2);
        assertThat(entries.get(4))
                .containsEntry("nreturned", 15)
                .containsEntry("keysExamined", 25)
                .containsEntry("cursorExhausted", true)
                .containsEntry("client", "127.0.0.1")
                .containsKeys("millis", "ts", "responseLength", "protocol", "allUsers", "user")
                .doesNotContainKey("hasSortStage");
        assertThat(entries.get(4).get("command", Document.class)).containsEntry("find", "things");
        assertThat(entries.get(5))
                .containsEntry("planSummary", "COLLSCAN")
                .containsEntry("hasSortStage", true)
                .containsEntry("docsExamined", 250)
                .containsEntry("nreturned", 150);
        assertThat(entries.get(6))
                .containsEntry("docsExamined", 0)
                .containsEntry("nreturned", 100)
                .containsEntry("ns", "d.things")
                .containsEntry("cursorid", entries.get(5).getLong("cursorid"));
        assertThat(entries.get(7)).containsEntry("planSummary", "IDHACK").containsEntry("docsExamined", 1);
        assertThat(entries.get(8))
                .containsEntry("ok", 0.0)
                .containsEntry("errName", "BadValue")
                .containsEntry("errCode", 2);
        assertThat(entries.get(9))
                .containsEntry("planSummary", "IXSCAN { a: 1 }")
                .containsEntry("nreturned", 25);
    }

    @Test
    void levelsThresholdsSamplesAndFiltersChoose() {
        fill();
        profile("{profile: 1, slowms: 1000000}");
        assertThat(things.find(eq("a", 1)).first()).isNotNull();
        assertThat(entries()).isEmpty();
        profile("{profile: 1, slowms: -1, sampleRate: 0}");
        assertThat(things.find(eq("a", 1)).first()).isNotNull();
        assertThat(entries()).isEmpty();
        assertThat(profile("{profile: 1, slowms: -1, sampleRate: 1}"))
                .containsEntry("was", 1)
                .containsEntry("slowms", -1)
                .containsEntry("sampleRate", 0.0);
        assertThat(things.find(eq("a", 1)).first()).isNotNull();
        assertThat(entries()).hasSize(2); // and the command before
        profile("{profile: 1, filter: {op: 'query', docsExamined: {$gte: 200}}}");
        assertThat(things.find(eq("a", 1)).first()).isNotNull();
        assertThat(things.find(eq("b", 249)).first()).isNotNull();
        List<Document> chosen = entries();
        assertThat(chosen).hasSize(3);
        assertThat(chosen.getLast()).containsEntry("docsExamined", 250);
        Document status = profile("{profile: -1}");
        assertThat(status).containsEntry("was", 1).containsKey("note");
        assertThat(status.get("filter", Document.class)).containsEntry("op", "query");
        profile("{profile: 0, filter: 'unset'}");
        assertThat(profile("{profile: -1}")).containsEntry("was", 0).doesNotContainKey("filter");
        client.getDatabase("other").getCollection("things").insertOne(new Document());
        assertThat(entries()).hasSize(3);
        fails(2, () -> profile("{profile: 3}"));
        fails(2, () -> profile("{profile: 1, sampleRate: 2}"));
        fails(14, () -> profile("{profile: 1, filter: 1}"));
        fails(2, () -> profile("{profile: 1, filter: {a: {$wrong: 1}}}"));
        assertThat(profile("{profile: -1}")).containsEntry("was", 0);
    }

    @Test
    void theCollectionIsCappedAndItsSizeCanBeChosen() {
        profile("{profile: 2}");
        fails(20, () -> database.getCollection("system.profile").drop());
        fails(73, () -> database.getCollection("system.profile").insertOne(new Document()));
        profile("{profile: 0}");
        assertThat(database.listCollectionNames().into(new ArrayList<>())).contains("system.profile");
        database.getCollection("system.profile").drop();
        assertThat(database.listCollectionNames().into(new ArrayList<>())).isEmpty();
        database.createCollection(
                "system.profile", new CreateCollectionOptions().capped(true).sizeInBytes(8192));
        fails(
                48,
                () -> database.createCollection(
                        "system.profile",
                        new CreateCollectionOptions().capped(true).sizeInBytes(8192)));
        profile("{profile: 2}");
        for (int i = 0; i < 100; i++) {
            assertThat(things.find(eq("_id", i)).first()).isNull();
        }
        Document stats = database.runCommand(new Document("collStats", "system.profile"));
        assertThat(stats).containsEntry("capped", true).containsEntry("maxSize", 8192);
        assertThat(((Number) stats.get("size")).intValue()).isLessThanOrEqualTo(8192);
        assertThat(entries().getLast().get("command", Document.class).get("filter"))
                .isEqualTo(new Document("_id", 99));
    }

    @Test
    void routersKeepNothingAndShardsTellWhatRoutersPassOn(SharedCluster shared) {
        MongoDatabase routed = shared.client().getDatabase("profiled");
        routed.getCollection("things").insertOne(new Document("_id", 1));
        fails(20, () -> routed.runCommand(new Document("profile", 1)));
        assertThat(routed.runCommand(new Document("profile", 0).append("slowms", 100)))
                .containsEntry("was", 0);
        String primary = shared.client()
                .getDatabase("config")
                .getCollection("databases")
                .find(eq("_id", "profiled"))
                .first()
                .getString("primary");
        try (MongoClient shard = com.mongodb.client.MongoClients.create(
                shared.cluster().shardConnectionString(Integer.parseInt(primary.substring("shard".length()))))) {
            shard.getDatabase("profiled").runCommand(new Document("profile", 2));
            assertThat(routed.getCollection("things").find(eq("_id", 1)).first())
                    .isNotNull();
            assertThat(shard.getDatabase("profiled")
                            .getCollection("system.profile")
                            .find(eq("command.find", "things"))
                            .first())
                    .containsEntry("op", "query")
                    .containsEntry("nreturned", 1);
            shard.getDatabase("profiled").runCommand(new Document("profile", 0));
        }
    }

    @Test
    @Tag("long")
    void shellsTurnItOnAndShowIt() {
        Clients.assumePresent();
        fill();
        Clients.Ran ran = Clients.mongosh("mongodb://127.0.0.1:" + node.port() + "/d?directConnection=true", """
                db.setProfilingLevel(2, {slowms: 20}).was
                db.things.find({a: 5}).itcount()
                print("level " + db.getProfilingStatus().was + " " + db.getProfilingStatus().slowms)
                print("summary " + db.system.profile.findOne({op: "query", ns: "d.things"}).planSummary)
                db.setProfilingLevel(0).was
                """);
        assertThat(ran.output())
                .contains("level 2 20", "summary IXSCAN { a: 1 }")
                .doesNotContain("Error");
    }
}
