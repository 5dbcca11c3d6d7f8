package io.ostraka.acceptance.transactions;

import static com.mongodb.client.model.Filters.eq;
import static io.ostraka.acceptance.transactions.ThreeShards.document;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.bson.Document.parse;

import com.mongodb.MongoBulkWriteException;
import com.mongodb.bulk.BulkWriteError;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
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

/** Ordered inserts whose documents alternate between shards. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OrderedInsertsTest {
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

    private static List<Document> batch(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> document(100 + i, i % 3 * 10))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3, 50, 98})
    void exactlyTheDocumentsBeforeTheFirstErrorAreInserted(int position) {
        List<Document> batch = batch(100);
        batch.set(position, document(25, 25));
        batch.set(99, document(5, 5));
        assertThatThrownBy(() -> things.insertMany(batch))
                .isInstanceOfSatisfying(MongoBulkWriteException.class, error -> {
                    assertThat(error.getWriteErrors())
                            .extracting(BulkWriteError::getIndex)
                            .containsExactly(position);
                    assertThat(error.getWriteResult().getInsertedCount()).isEqualTo(position);
                });
        assertThat(things.find(parse("{_id: {$gte: 100}}")).sort(parse("{_id: 1}")))
                .containsExactlyElementsOf(batch.subList(0, position));
    }

    @Test
    void eachShardAppliesItsDocumentsInOneWrite() {
        try (var stream = things.watch().cursor()) {
            things.insertMany(batch(90));
            List<ChangeStreamDocument<Document>> events =
                    Stream.generate(stream::next).limit(90).toList();
            assertThat(events.stream().map(ChangeStreamDocument::getClusterTime).distinct())
                    .hasSizeLessThanOrEqualTo(3);
            assertThat(events).extracting(ChangeStreamDocument::getTxnNumber).containsOnlyNulls();
        }
    }

    @Test
    void aRetryAfterAMigrationInsertsNothing() {
        Document insert = new Document("insert", "things")
                .append("documents", batch(600))
                .append("txnNumber", session.getServerSession().advanceTransactionNumber());
        assertThat(data.database().runCommand(session, insert)).containsEntry("n", 600);
        things.deleteOne(eq("_id", 101));
        data.admin("{moveChunk: '@db.things', find: {k: 15}, to: 'shard2'}");
        assertThat(data.database().runCommand(session, insert))
                .containsEntry("n", 600)
                .doesNotContainKey("writeErrors");
        assertThat(things.countDocuments()).isEqualTo(629);
    }

    @Test
    void aBatchOfSeveralTransactionsIsComplete() {
        things.insertMany(batch(10_002));
        assertThat(things.countDocuments()).isEqualTo(10_032);
    }
}
