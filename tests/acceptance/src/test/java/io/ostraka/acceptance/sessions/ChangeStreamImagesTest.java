package io.ostraka.acceptance.sessions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.set;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.MongoNamespace;
import com.mongodb.client.ChangeStreamIterable;
import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.ChangeStreamPreAndPostImagesOptions;
import com.mongodb.client.model.Collation;
import com.mongodb.client.model.CreateCollectionOptions;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import com.mongodb.client.model.changestream.FullDocument;
import com.mongodb.client.model.changestream.FullDocumentBeforeChange;
import com.mongodb.client.model.changestream.SplitEvent;
import io.ostraka.acceptance.node.OneNode;
import io.ostraka.acceptance.support.SharedCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What change streams show beside the change: documents before and after, changes of collections; on a member and through a router. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ChangeStreamImagesTest {
    enum Through {
        MEMBER,
        ROUTER
    }

    @TempDir
    static Path folder;

    private static OneNode node;
    private static MongoClient ofNode;

    private MongoClient ofRouter;
    private MongoDatabase database;

    @BeforeAll
    static void start() {
        node = new OneNode(folder.resolve("data"));
        ofNode = node.client();
    }

    @AfterAll
    static void stop() {
        ofNode.close();
        node.close();
    }

    @BeforeEach
    void find(SharedCluster shared) {
        ofRouter = shared.client();
    }

    private MongoCollection<Document> things(String test, Through through) {
        database = (through == Through.MEMBER ? ofNode : ofRouter).getDatabase("images_" + test);
        return database.getCollection("things");
    }

    private MongoCollection<Document> withImages(String test, Through through) {
        MongoCollection<Document> things = things(test, through);
        database.createCollection(
                "things",
                new CreateCollectionOptions()
                        .changeStreamPreAndPostImagesOptions(new ChangeStreamPreAndPostImagesOptions(true)));
        return things;
    }

    private void enable(boolean enabled) {
        database.runCommand(new Document("collMod", "things")
                .append("changeStreamPreAndPostImages", new Document("enabled", enabled)));
    }

    private static void fails(int code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        MongoException.class,
                        e -> assertThat(e.getCode()).as(e.getMessage()).isEqualTo(code));
    }

    private static void change(MongoCollection<Document> things) {
        things.insertOne(new Document("_id", 1).append("x", 1));
        things.updateOne(eq("_id", 1), set("x", 2));
        things.replaceOne(eq("_id", 1), new Document("y", 3));
        things.deleteOne(eq("_id", 1));
    }

    @ParameterizedTest
    @EnumSource(Through.class)
    void documentsAreShownAsTheyWere(Through through) {
        MongoCollection<Document> things = withImages("were", through);
        List<Document> before = new ArrayList<>();
        List<Document> after = new ArrayList<>();
        try (var cursor = things.watch()
                .fullDocument(FullDocument.REQUIRED)
                .fullDocumentBeforeChange(FullDocumentBeforeChange.REQUIRED)
                .cursor()) {
            change(things);
            for (int i = 0; i < 4; i++) {
                ChangeStreamDocument<Document> event = cursor.next();
                before.add(event.getFullDocumentBeforeChange());
                after.add(event.getFullDocument());
            }
        }
        assertThat(before)
                .containsExactly(
                        null,
                        new Document("_id", 1).append("x", 1),
                        new Document("_id", 1).append("x", 2),
                        new Document("_id", 1).append("y", 3));
        assertThat(after)
                .containsExactly(
                        new Document("_id", 1).append("x", 1),
                        new Document("_id", 1).append("x", 2),
                        new Document("_id", 1).append("y", 3),
                        null);
    }

    @ParameterizedTest
    @EnumSource(Through.class)
    void aDocumentIsLookedUpByTheRulesOfItsCollection(Through through) {
        MongoCollection<Document> things = things("rules", through);
        database.createCollection(
                "things",
                new CreateCollectionOptions()
                        .collation(Collation.builder().locale("en").build()));
        things.insertOne(new Document("_id", "a").append("x", 1));
        try (var cursor =
                things.watch().fullDocument(FullDocument.UPDATE_LOOKUP).cursor()) {
            things.updateOne(eq("_id", "a"), set("x", 2));
            assertThat(cursor.next().getFullDocument()).isEqualTo(new Document("_id", "a").append("x", 2));
        }
    }

    @ParameterizedTest
    @EnumSource(Through.class)
    void withoutImagesThereIsNoneOrAnError(Through through) {
        MongoCollection<Document> things = withImages("without", through);
        enable(false);
        assertThat(database.listCollections().first().get("options", Document.class))
                .isEmpty();
        try (var available = things.watch()
                        .fullDocumentBeforeChange(FullDocumentBeforeChange.WHEN_AVAILABLE)
                        .cursor();
                var off = things.watch().cursor();
                var required = things.watch()
                        .fullDocumentBeforeChange(FullDocumentBeforeChange.REQUIRED)
                        .cursor()) {
            change(things);
            assertThat(required.next().getFullDocument()).containsEntry("x", 1);
            fails(47, required::next);
            enable(true);
            change(things);
            List<Document> before = new ArrayList<>();
            for (int i = 0; i < 8; i++) {
                before.add(available.next().getFullDocumentBeforeChange());
                assertThat(off.next().getFullDocumentBeforeChange()).isNull();
            }
            assertThat(before.subList(0, 5)).containsOnlyNulls();
            assertThat(before.subList(5, 8)).doesNotContainNull();
        }
        assertThat(database.listCollections().first().get("options", Document.class))
                .isEqualTo(Document.parse("{changeStreamPreAndPostImages: {enabled: true}}"));
        fails(
                40414,
                () -> database.runCommand(Document.parse("{collMod: 'things', changeStreamPreAndPostImages: {}}")));
        fails(
                72,
                () -> ofNode.getDatabase("config")
                        .runCommand(Document.parse("{create: 'x', changeStreamPreAndPostImages: {enabled: true}}")));
    }

    @ParameterizedTest
    @EnumSource(Through.class)
    void whatNoClientTakesIsSplit(Through through) {
        MongoCollection<Document> things = withImages("large", through);
        things.insertOne(new Document("_id", 1).append("text", "x".repeat(9 << 20)));
        List<BsonDocument> split = List.of(BsonDocument.parse("{$changeStreamSplitLargeEvent: {}}"));
        for (FullDocument after : List.of(FullDocument.REQUIRED, FullDocument.UPDATE_LOOKUP)) {
            BsonDocument first;
            ChangeStreamDocument<Document> second;
            try (var whole = things.watch()
                            .fullDocument(after)
                            .fullDocumentBeforeChange(FullDocumentBeforeChange.REQUIRED)
                            .cursor();
                    var cursor = things.watch(split)
                            .fullDocument(after)
                            .fullDocumentBeforeChange(FullDocumentBeforeChange.REQUIRED)
                            .cursor()) {
                things.updateOne(eq("_id", 1), set("n", after.getValue()));
                things.insertOne(new Document("_id", after.getValue()));
                fails(10334, whole::next);
                ChangeStreamDocument<Document> one = cursor.next();
                first = one.getResumeToken();
                second = cursor.next();
                assertThat(one.getSplitEvent()).isEqualTo(new SplitEvent(1, 2));
                assertThat(second.getSplitEvent()).isEqualTo(new SplitEvent(2, 2));
                assertThat(one.getFullDocument()).containsEntry("n", after.getValue());
                assertThat(second.getFullDocumentBeforeChange()).containsKey("text");
                assertThat(cursor.next().getFullDocument()).containsEntry("_id", after.getValue());
            }
            try (var again = things.watch(split)
                    .fullDocument(after)
                    .fullDocumentBeforeChange(FullDocumentBeforeChange.REQUIRED)
                    .resumeAfter(first)
                    .cursor()) {
                assertThat(again.next()).isEqualTo(second);
                assertThat(again.next().getFullDocument()).containsEntry("_id", after.getValue());
            }
        }
        fails(
                20,
                () -> things.watch(List.of(
                                BsonDocument.parse("{$changeStreamSplitLargeEvent: {}}"),
                                BsonDocument.parse("{$match: {}}")))
                        .cursor());
    }

    @ParameterizedTest
    @EnumSource(Through.class)
    @Tag("long")
    void anUpdateOfALargeValueIsSplitOrProjectedAfterTheLookup(Through through) {
        MongoCollection<Document> things = withImages("lookup", through);
        things.insertOne(new Document("_id", 1).append("text", "x".repeat(9 << 20)));
        Function<String, ChangeStreamIterable<Document>> watch =
                stage -> things.watch(List.of(BsonDocument.parse(stage)))
                        .fullDocument(FullDocument.UPDATE_LOOKUP)
                        .fullDocumentBeforeChange(FullDocumentBeforeChange.REQUIRED);
        BsonDocument start;
        try (var small = watch.apply("{$project: {operationType: 1}}").cursor()) {
            things.insertOne(new Document("_id", 2));
            things.updateOne(eq("_id", 1), set("text", "y".repeat(9 << 20)));
            things.deleteOne(eq("_id", 2));
            start = small.next().getResumeToken();
            assertThat(small.next().getOperationTypeString()).isEqualTo("update");
        }
        var split = watch.apply("{$changeStreamSplitLargeEvent: {}}");
        try (var cursor = split.resumeAfter(start).cursor()) {
            assertThat(cursor.next().getSplitEvent()).isEqualTo(new SplitEvent(1, 3));
            assertThat(cursor.next().getSplitEvent()).isEqualTo(new SplitEvent(2, 3));
            start = cursor.getResumeToken();
        }
        try (var cursor = split.resumeAfter(start).cursor()) {
            assertThat(cursor.next().getSplitEvent()).isEqualTo(new SplitEvent(3, 3));
            assertThat(cursor.next().getOperationTypeString()).isEqualTo("delete");
        }
    }

    @ParameterizedTest
    @EnumSource(Through.class)
    void changesOfCollectionsAreShownWhereTheyAreAskedFor(Through through) {
        MongoCollection<Document> things = things("expanded", through);
        try (MongoChangeStreamCursor<ChangeStreamDocument<Document>> cursor =
                        database.watch().showExpandedEvents(true).cursor();
                var usual = database.watch().cursor()) {
            database.createCollection("things");
            things.createIndex(Indexes.ascending("a"));
            database.runCommand(Document.parse("{collMod: 'things', index: {name: 'a_1', hidden: true}}"));
            things.dropIndex("a_1");
            things.insertOne(Document.parse("{_id: 1, a: {'0': 1}}"));
            things.updateOne(eq("_id", 1), set("a.0", 2));
            things.renameCollection(new MongoNamespace(database.getName(), "renamed"));
            List<ChangeStreamDocument<Document>> seen = new ArrayList<>();
            for (int i = 0; i < 7; i++) {
                seen.add(cursor.next());
            }
            assertThat(seen.stream().map(ChangeStreamDocument::getOperationTypeString))
                    .containsExactly("create", "createIndexes", "modify", "dropIndexes", "insert", "update", "rename");
            BsonDocument uuid = seen.getFirst().getExtraElements();
            for (ChangeStreamDocument<Document> event : seen) {
                assertThat(event.getExtraElements().get("collectionUUID"))
                        .isEqualTo(uuid.get("collectionUUID"))
                        .isNotNull();
            }
            String index = "{indexes: [{v: 2, key: {a: 1}, name: 'a_1'}]}";
            assertThat(described(seen.get(0)))
                    .isEqualTo(BsonDocument.parse("{idIndex: {v: 2, key: {_id: 1}, name: '_id_'}}"));
            assertThat(described(seen.get(1))).isEqualTo(BsonDocument.parse(index));
            assertThat(described(seen.get(2))).isEqualTo(BsonDocument.parse("{index: {name: 'a_1', hidden: true}}"));
            assertThat(seen.get(2)
                            .getExtraElements()
                            .getDocument("stateBeforeChange")
                            .getDocument("indexOptions"))
                    .isEqualTo(BsonDocument.parse("{hidden: false}"));
            assertThat(described(seen.get(3)).getArray("indexes")).hasSize(1);
            assertThat(seen.get(5).getUpdateDescription().getDisambiguatedPaths())
                    .isEqualTo(BsonDocument.parse("{'a.0': ['a', '0']}"));
            assertThat(described(seen.get(6)).getDocument("to"))
                    .isEqualTo(BsonDocument.parse("{db: '%s', coll: 'renamed'}".formatted(database.getName())));
            assertThat(usual.next().getOperationTypeString()).isEqualTo("insert");
            assertThat(usual.next().getOperationTypeString()).isEqualTo("update");
            assertThat(usual.next().getOperationTypeString()).isEqualTo("rename");
        }
    }

    private static BsonDocument described(ChangeStreamDocument<Document> event) {
        return event.getExtraElements().getDocument("operationDescription");
    }

    @ParameterizedTest
    @EnumSource(Through.class)
    void aDroppedDatabaseEndsItsStream(Through through) {
        MongoCollection<Document> things = things("dropped", through);
        things.insertOne(new Document());
        try (var cursor = database.watch().cursor()) {
            database.drop();
            List<String> seen = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                seen.add(cursor.next().getOperationTypeString());
            }
            assertThat(seen).containsExactly("drop", "dropDatabase", "invalidate");
        }
    }
}
