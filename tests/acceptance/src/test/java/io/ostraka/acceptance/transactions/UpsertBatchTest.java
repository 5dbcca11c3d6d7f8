package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.mongodb.MongoBulkWriteException;
import com.mongodb.bulk.BulkWriteError;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.BulkWriteOptions;
import com.mongodb.client.model.FindOneAndReplaceOptions;
import com.mongodb.client.model.ReplaceOneModel;
import com.mongodb.client.model.ReplaceOptions;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.WriteModel;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.Document;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Upserts that name their {@code _id}. Shard 0 owns the values of {@code k} below 10, and shard 1 the others. */
@ExtendWith(SharedCluster.class)
class UpsertBatchTest {
    private static final AtomicInteger DATABASES = new AtomicInteger();
    private static final ReplaceOptions UPSERT = new ReplaceOptions().upsert(true);
    private static final ObjectId ID = new ObjectId("0123456789abcdef01234567");

    private final MongoClient client;
    private final MongoDatabase database;
    private final MongoCollection<Document> things;

    UpsertBatchTest(SharedCluster cluster) {
        client = cluster.client();
        database = client.getDatabase("upsertBatch" + DATABASES.incrementAndGet());
        things = database.getCollection("things");
        Admin admin = new Admin(client);
        for (String command : List.of(
                "{enableSharding: '@', primaryShard: 'shard0'}",
                "{shardCollection: '@.things', key: {k: 1}}",
                "{moveRange: '@.things', min: {k: 10}, max: {k: MaxKey}, toShard: 'shard1'}")) {
            admin.run(command.replace("@", database.getName()));
        }
    }

    @AfterEach
    void drop() {
        database.drop();
    }

    static Stream<Object> generatedIds() {
        return Stream.of(ID, new BsonBinary(new UUID(1, 2)));
    }

    @ParameterizedTest
    @MethodSource("generatedIds")
    void savingADocumentUnderAnotherShardKeyDoesNotRepeatItsId(Object id) {
        things.insertOne(document(id, 1));
        Document moved = document(id, 70);
        Document onInsert = new Document("$setOnInsert", new Document("_id", id));
        List<Runnable> saves = List.of(
                () -> things.replaceOne(moved, new Document("k", 70), UPSERT),
                () -> things.replaceOne(new Document("k", 70), moved, UPSERT),
                () -> things.replaceOne(new Document("absent", true), moved, UPSERT),
                () -> things.updateOne(new Document("k", 70), onInsert, new UpdateOptions().upsert(true)),
                () -> things.updateMany(new Document("k", 70), onInsert, new UpdateOptions().upsert(true)),
                () -> things.updateOne(
                        new Document("k", 70),
                        List.of(new Document("$replaceWith", "$$next")),
                        new UpdateOptions().upsert(true).let(new Document("next", moved))),
                () -> things.findOneAndReplace(moved, moved, new FindOneAndReplaceOptions().upsert(true)),
                () -> inTransaction(session -> things.replaceOne(session, moved, moved, UPSERT)),
                () -> inTransaction(session ->
                        things.findOneAndReplace(session, moved, moved, new FindOneAndReplaceOptions().upsert(true))));
        assertThat(saves)
                .allSatisfy(save -> assertThatThrownBy(save::run).hasMessageContaining("Another shard has this _id"));
        assertThat(things.countDocuments()).isOne();

        // An upsert that matches moves the document.
        assertThat(things.replaceOne(document(id, 1), moved, UPSERT).getModifiedCount())
                .isOne();
        assertThat(things.distinct("k", Integer.class)).containsExactly(70);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aBatchInsertsNewIdsAndReportsRepeatedOnes(boolean ordered) {
        things.insertOne(document(ID, 1));
        List<WriteModel<Document>> batch = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            batch.add(save(new ObjectId(i, i), i % 20));
        }
        batch.add(save(new ObjectId(0, 0), 70));
        batch.add(save(ID, 70));
        batch.add(save(new ObjectId(40, 40), 70));

        MongoBulkWriteException error = catchThrowableOfType(
                MongoBulkWriteException.class, () -> things.bulkWrite(batch, new BulkWriteOptions().ordered(ordered)));

        assertThat(error.getWriteErrors())
                .extracting(BulkWriteError::getIndex)
                .isEqualTo(ordered ? List.of(40) : List.of(40, 41));
        assertThat(things.countDocuments()).isEqualTo(ordered ? 41 : 42);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void oneBatchDoesNotInsertAnIdTwice(boolean ordered) {
        ObjectId other = new ObjectId(1, 1);
        List<List<WriteModel<Document>>> batches = List.of(
                List.of(save(ID, 1), save(ID, 70)),
                List.of(
                        save(new ObjectId(2, 2), 1),
                        new ReplaceOneModel<>(new Document("_id", other), new Document("k", 1), UPSERT),
                        save(other, 70)));

        assertThat(batches)
                .allSatisfy(batch -> assertThatThrownBy(
                                () -> things.bulkWrite(batch, new BulkWriteOptions().ordered(ordered)))
                        .isInstanceOfSatisfying(
                                MongoBulkWriteException.class,
                                error -> assertThat(error.getWriteErrors())
                                        .extracting(BulkWriteError::getIndex)
                                        .containsExactly(batch.size() - 1)));
        assertThat(things.countDocuments()).isEqualTo(3);
    }

    @Test
    void aTransactionInsertsADocumentAndMovesItInOneBatch() {
        inTransaction(session -> things.bulkWrite(session, List.of(save(ID, 1), moveToOtherShard(ID))));

        assertThat(things.distinct("k", Integer.class)).containsExactly(70);
    }

    @Test
    void aBatchDoesNotInsertTheIdOfADocumentThatItHasMovedAway() {
        things.insertOne(document(ID, 1));

        assertThatThrownBy(() ->
                        things.bulkWrite(List.of(save(new ObjectId(1, 1), 1), moveToOtherShard(ID), save(ID, 1))))
                .hasMessageContaining("Another shard has this _id");
        assertThat(things.countDocuments(new Document("_id", ID))).isOne();
    }

    private static WriteModel<Document> moveToOtherShard(ObjectId id) {
        return new UpdateOneModel<>(document(id, 1), Document.parse("{$set: {k: 70}}"));
    }

    @Test
    void theStatementsOfAnUnorderedBatchKeepTheirOrderForOneDocument() {
        things.bulkWrite(
                List.of(
                        update("{_id: 'a', k: 1}", "{$setOnInsert: {n: 0}}", true),
                        update("{_id: 'a', k: 1}", "{$inc: {n: 1}}", false),
                        update("{k: 2, name: 'b'}", "{$set: {n: 1}, $setOnInsert: {_id: 'b'}}", true),
                        update("{k: 2, name: 'b'}", "{$set: {n: 2}}", true),
                        update("{k: 3}", "{$set: {name: 'c', n: 0}}", true),
                        update("{name: 'c'}", "{$inc: {n: 3}}", false),
                        update("{k: 3}", "{$set: {k: 70}}", false),
                        update("{k: 3}", "{$inc: {n: 100}}", false)),
                new BulkWriteOptions().ordered(false));

        assertThat(things.find().sort(new Document("k", 1)))
                .extracting(each -> each.get("n"))
                .containsExactly(1, 2, 3);
    }

    private void inTransaction(Consumer<ClientSession> body) {
        try (ClientSession session = client.startSession()) {
            session.withTransaction(() -> {
                body.accept(session);
                return null;
            });
        }
    }

    private static Document document(Object id, int key) {
        return new Document("_id", id).append("k", key);
    }

    private static WriteModel<Document> save(ObjectId id, int key) {
        return new ReplaceOneModel<>(document(id, key), document(id, key), UPSERT);
    }

    private static WriteModel<Document> update(String filter, String update, boolean upsert) {
        return new UpdateOneModel<>(Document.parse(filter), Document.parse(update), new UpdateOptions().upsert(upsert));
    }
}
