package io.ostraka.acceptance.sessions;

import static com.mongodb.client.model.Accumulators.sum;
import static com.mongodb.client.model.Aggregates.group;
import static com.mongodb.client.model.Aggregates.lookup;
import static com.mongodb.client.model.Aggregates.match;
import static com.mongodb.client.model.Aggregates.unionWith;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** What a router must ask besides a transaction's statements does not disturb the transaction. */
@ExtendWith(SharedCluster.class)
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RoutedTransactionsReadTest {
    private MongoClient client;
    private MongoDatabase database;
    private MongoCollection<Document> things;
    private MongoCollection<Document> view;

    @BeforeEach
    void fill(SharedCluster shared, TestInfo test) {
        client = shared.client();
        database =
                client.getDatabase("txr_" + test.getTestMethod().orElseThrow().getName());
        admin(new Document("enableSharding", database.getName()).append("primaryShard", "shard0"));
        things = database.getCollection("things");
        things.insertMany(IntStream.range(0, 10)
                .mapToObj(i -> new Document("_id", i).append("x", i % 2))
                .toList());
        database.createView("odd", "things", List.of(match(eq("x", 1))));
        view = database.getCollection("odd");
    }

    private void admin(Document command) {
        client.getDatabase("admin").runCommand(command);
    }

    private void in(Consumer<ClientSession> body) {
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            body.accept(session);
            session.commitTransaction();
        }
    }

    @Test
    void aViewMayBeReadFirstAndLater() {
        in(session -> {
            assertThat(view.find(session).into(new ArrayList<>())).hasSize(5);
            things.insertOne(session, new Document("_id", 101).append("x", 1));
            assertThat(view.countDocuments(session)).isEqualTo(6);
            assertThat(view.distinct(session, "x", Integer.class)).containsExactly(1);
        });
        assertThat(things.countDocuments()).isEqualTo(11);
    }

    @Test
    void aViewOfWhatIsOnAnotherShardMayBeReadFirst() {
        MongoCollection<Document> away = database.getCollection("away");
        away.insertOne(new Document("_id", 1));
        database.createView("seenAway", "away", List.of(match(gt("_id", 0))));
        admin(new Document("moveCollection", away.getNamespace().getFullName()).append("toShard", "shard1"));
        in(session -> {
            assertThat(database.getCollection("seenAway").countDocuments(session))
                    .isEqualTo(1);
            away.insertOne(session, new Document("_id", 2));
            assertThat(away.countDocuments(session)).isEqualTo(2);
        });
    }

    @Test
    void pipelinesMayReadOtherCollections() {
        in(session -> {
            things.insertOne(session, new Document("_id", 102).append("x", 1));
            assertThat(things.aggregate(session, List.of(match(eq("_id", 102)), lookup("odd", "_id", "_id", "same"))))
                    .allSatisfy(found -> assertThat(found.getList("same", Document.class))
                            .containsExactly(new Document("_id", 102).append("x", 1)))
                    .hasSize(1);
            assertThat(things.aggregate(session, List.of(unionWith("odd", List.of()), group(null, sum("n", 1))))
                            .first())
                    .containsEntry("n", 17);
        });
    }
}
