package io.ostraka.acceptance.transactions;

import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.inc;
import static com.mongodb.client.model.Updates.set;
import static io.ostraka.acceptance.transactions.ThreeShards.document;
import static io.ostraka.acceptance.transactions.ThreeShards.failsWith;
import static org.assertj.core.api.Assertions.assertThat;
import static org.bson.Document.parse;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.bulk.ClientNamespacedWriteModel;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Transactions on three shards, through the Java driver. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CrossShardTransactionsTest {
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

    @Test
    void eachKindOfCommitUsesItsOwnPath() {
        Map<String, Runnable> kinds = Map.of(
                "singleShard",
                () -> data.increment(session, 1, 2),
                "readOnly",
                () -> things.find(session, eq("_id", 23)).first(),
                "singleWriteShard",
                () -> things.updateOne(session, eq("_id", 23), inc("n", 1)),
                "twoPhaseCommit",
                () -> data.increment(session, 5, 15, 25));
        kinds.forEach((kind, statements) -> {
            long before = commits(kind);
            session.startTransaction();
            statements.run();
            session.commitTransaction();
            session.commitTransaction();
            assertThat(commits(kind)).as(kind).isEqualTo(before + 1);
        });
        assertThat(data.incremented()).containsExactly(1, 2, 5, 15, 23, 25);
    }

    private long commits(String kind) {
        return data.admin("{serverStatus: 1}")
                .getEmbedded(List.of("transactions", "commitTypes", kind, "successful"), Long.class);
    }

    @Test
    void aShardThatJoinsLateReadsTheSameSnapshot() {
        session.startTransaction();
        data.increment(session, 1);
        things.updateOne(eq("k", 25), inc("n", 1));
        assertThat(things.find(session, eq("k", 25)).first()).containsEntry("n", 0);
        failsWith(112, true, () -> data.increment(session, 25));
        failsWith(251, true, session::commitTransaction);
        assertThat(data.incremented()).containsExactly(25);
    }

    @Test
    void aWriteErrorAbortsAndUnlocksAllShards() {
        session.startTransaction();
        data.increment(session, 1, 11);
        failsWith(11000, false, () -> things.insertOne(session, document(25, 25)));
        try (ClientSession other = data.client().startSession()) {
            other.startTransaction();
            data.increment(other, 11);
            other.commitTransaction();
        }
        failsWith(251, true, session::commitTransaction);
        assertThat(data.incremented()).containsExactly(11);
    }

    @Test
    void anUnorderedBatchReportsItsFirstFailingStatement() {
        session.startTransaction();
        Document reply = data.database().runCommand(session, parse("""
                {update: 'things', ordered: false, updates: [
                  {q: {k: 1}, u: {$set: {_id: 99}}},
                  {q: {}, u: {$push: {n: 1}}, multi: true}]}
                """));
        assertThat(reply.getList("writeErrors", Document.class))
                .singleElement()
                .satisfies(error -> assertThat(error).containsEntry("index", 0).containsEntry("code", 66));
    }

    @Test
    void viewsJoinsCursorsAndBulkWritesSeeTheTransactionsWrites() {
        data.database().createView("changed", "things", List.of(parse("{$match: {n: 1}}")));
        session.startTransaction();
        data.increment(session, 25);
        data.client()
                .bulkWrite(
                        session,
                        List.of(
                                ClientNamespacedWriteModel.updateOne(things.getNamespace(), eq("_id", 15), inc("n", 1)),
                                ClientNamespacedWriteModel.insertOne(things.getNamespace(), document(40, 4))));
        assertThat(data.database().getCollection("changed").distinct(session, "k", Integer.class))
                .containsExactly(15, 25);
        assertThat(things.countDocuments(session)).isEqualTo(31);
        assertThat(things.aggregate(session, List.of(parse("{$lookup: {from: 'changed', pipeline: [], as: 'r'}}")))
                        .batchSize(4)
                        .into(new ArrayList<>()))
                .hasSize(31)
                .allSatisfy(joined ->
                        assertThat(joined.getList("r", Document.class)).hasSize(2));
        assertThat(things.find(session).sort(parse("{k: -1}")).batchSize(2).into(new ArrayList<>()))
                .hasSize(31);
        session.abortTransaction();
        assertThat(data.incremented()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "things | {moveChunk: '@db.things', find: {k: 15}, to: 'shard2'}",
                "things | {reshardCollection: '@db.things', key: {_id: 'hashed'}}",
                "things | {renameCollection: '@db.things', to: '@db.renamed'}",
                "renamed | {renameCollection: '@db.things', to: '@db.renamed'}",
                "plain | {movePrimary: '@db', to: 'shard1'}",
                "plain | {moveCollection: '@db.plain', toShard: 'shard2'}"
            })
    void aPlacementChangeAfterTheSnapshotIsATransientError(String collection, String command) {
        data.database().getCollection("plain").insertOne(document(1, 1));
        session.startTransaction();
        assertThat(things.find(session, eq("k", 1)).first()).isNotNull();
        data.admin(command);
        failsWith(272, true, () -> data.database().getCollection(collection).countDocuments(session));
    }

    @Test
    void ddlThatChangesNothingDoesNotWaitForAnOpenTransaction() {
        session.startTransaction();
        data.increment(session, 15, 25);
        things.createIndex(new Document("k", 1));
        data.admin("{moveRange: '@db.things', min: {k: 0}, max: {k: 10}, toShard: 'shard1'}");
        session.commitTransaction();
        assertThat(data.incremented()).containsExactly(15, 25);
    }

    @Test
    void aLargePreparedTransactionCommits() {
        session.startTransaction();
        data.increment(session, 1);
        things.updateOne(session, eq("k", 15), set("text", "x".repeat(9 << 20)));
        session.commitTransaction();
        assertThat(things.find(eq("k", 15)).first().getString("text").length()).isEqualTo(9 << 20);
    }

    @Test
    void aChangeStreamResumesInsideATransaction() {
        List<ChangeStreamDocument<Document>> events;
        try (var stream = things.watch().cursor()) {
            session.startTransaction();
            data.increment(session, 25, 5, 15, 26, 6, 16);
            session.commitTransaction();
            events = Stream.generate(stream::next).limit(6).toList();
        }
        assertThat(events)
                .extracting(event -> event.getLsid().get("id"))
                .containsOnly(session.getServerSession().getIdentifier().get("id"));
        for (int i = 0; i < 5; i++) {
            try (var resumed =
                    things.watch().resumeAfter(events.get(i).getResumeToken()).cursor()) {
                assertThat(Stream.generate(resumed::next).limit(5 - i).toList()).isEqualTo(events.subList(i + 1, 6));
            }
        }
    }

    @Test
    void aFutureReadTimeIsRejectedBeforeItReachesAShard() {
        failsWith(
                72,
                false,
                () -> data.database()
                        .runCommand(
                                parse(
                                        "{find: 'things', readConcern: {level: 'snapshot', atClusterTime: Timestamp(2100000000, 1)}}")));
    }
}
