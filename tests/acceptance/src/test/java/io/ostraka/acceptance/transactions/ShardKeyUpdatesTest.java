package io.ostraka.acceptance.transactions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.inc;
import static com.mongodb.client.model.Updates.set;
import static io.ostraka.acceptance.support.Templates.format;
import static io.ostraka.acceptance.transactions.ThreeShards.document;
import static io.ostraka.acceptance.transactions.ThreeShards.failsWith;
import static org.assertj.core.api.Assertions.assertThat;
import static org.bson.Document.parse;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.ReturnDocument;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Updates that move a document to another shard. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ShardKeyUpdatesTest {
    private ThreeShards data;
    private MongoCollection<Document> things;
    private ClientSession session;

    @BeforeEach
    void open(SharedCluster shared) {
        data = ThreeShards.create(shared.client());
        things = data.things();
        session = shared.client().startSession();
    }

    @AfterEach
    void close() {
        session.close();
        data.database().drop();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyKindOfSingleWriteMovesTheDocument(boolean inTransaction) {
        if (inTransaction) {
            session.startTransaction();
        }
        assertThat(things.updateOne(session, eq("k", 1), set("k", 101)).getModifiedCount())
                .isOne();
        assertThat(things.replaceOne(session, eq("_id", 2), document(2, 102)).getModifiedCount())
                .isOne();
        assertThat(things.findOneAndUpdate(session, eq("k", 3), set("k", 103))).isEqualTo(document(3, 3));
        assertThat(things.findOneAndUpdate(
                        session,
                        eq("k", -5),
                        set("k", 104),
                        new FindOneAndUpdateOptions()
                                .upsert(true)
                                .returnDocument(ReturnDocument.AFTER)
                                .projection(parse("{_id: 0}"))))
                .isEqualTo(parse("{k: 104}"));
        assertThat(things.updateOne(session, eq("k", -6), set("k", 105), new UpdateOptions().upsert(true))
                        .getUpsertedId())
                .isNotNull();
        assertThat(things.bulkWrite(
                                session,
                                List.of(
                                        new UpdateOneModel<>(eq("k", 4), inc("n", 1)),
                                        new UpdateOneModel<>(eq("k", 5), set("k", 99)),
                                        new UpdateOneModel<>(eq("k", 6), inc("n", 1)),
                                        new UpdateOneModel<>(eq("k", 99), set("k", 106))))
                        .getModifiedCount())
                .isEqualTo(4);
        if (inTransaction) {
            session.commitTransaction();
        }
        assertThat(things.distinct("k", parse("{k: {$gt: 30}}"), Integer.class))
                .containsExactly(101, 102, 103, 104, 105, 106);
        assertThat(things.countDocuments()).isEqualTo(32);
        assertThat(data.incremented()).containsExactly(4, 6);
    }

    @Test
    void aDuplicateKeyLeavesTheOriginalInPlace() {
        things.createIndex(parse("{k: 1, n: 1}"), new IndexOptions().unique(true));
        failsWith(11000, false, () -> things.updateOne(eq("k", 1), set("k", 21)));
        failsWith(11000, false, () -> things.findOneAndUpdate(eq("_id", 1), set("k", 21)));
        assertThat(things.find(eq("_id", 1))).containsExactly(document(1, 1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"{k: 1}", "{n: 0}", "{k: -5}"})
    void aRetryAfterAMigrationReturnsTheFirstResult(String filter) {
        Document write = parse(format(
                        "{findAndModify: 'things', query: %s, sort: {k: 1}, update: {$set: {k: 50}, $inc: {n: 1}}, upsert: true, new: true}",
                        filter))
                .append("txnNumber", session.getServerSession().advanceTransactionNumber());
        Object first = data.database().runCommand(session, write).get("value");
        data.admin("{moveChunk: '@db.things', find: {k: 1}, to: 'shard1'}");
        assertThat(data.database().runCommand(session, write)).containsEntry("value", first);
        assertThat(data.incremented()).containsExactly(50);
    }

    @Test
    void aChangeStreamShowsTheDeleteBeforeTheInsert() {
        try (var stream = things.watch().cursor()) {
            things.updateOne(eq("k", 25), set("k", 5));
            assertThat(Stream.generate(stream::next).limit(2).map(ChangeStreamDocument::getOperationTypeString))
                    .containsExactly("delete", "insert");
        }
    }

    @Test
    void concurrentUpdatesAlwaysFindAMovingDocument() {
        IntStream.range(0, 4)
                .mapToObj(thread -> CompletableFuture.runAsync(
                        () -> {
                            for (int i = 0; i < 25; i++) {
                                things.updateOne(
                                        eq("_id", 1),
                                        parse(format("{$set: {k: %d}, $inc: {n: 1}}", (thread + i) % 3 * 10)));
                            }
                        },
                        Thread::startVirtualThread))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(things.find(eq("_id", 1)))
                .extracting(found -> found.getInteger("n"))
                .containsExactly(100);
    }
}
