package io.ostraka.acceptance.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ClientSessionOptions;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Aggregates;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(SharedCluster.class)
class JoinSnapshotTest {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void laterBatchesJoinTheStateOfTheFirst(boolean snapshot, SharedCluster shared) {
        MongoDatabase database = shared.client().getDatabase("joinSnapshot" + snapshot);
        shared.client()
                .getDatabase("admin")
                .runCommand(new Document("shardCollection", database.getName() + ".right")
                        .append("key", new Document("_id", "hashed")));
        List<Document> documents =
                IntStream.range(0, 30).mapToObj(id -> new Document("_id", id)).toList();
        List.of("left", "right").forEach(name -> database.getCollection(name).insertMany(documents));
        try (ClientSession session = shared.client()
                .startSession(ClientSessionOptions.builder().snapshot(snapshot).build())) {
            assertThat(database.getCollection("left").countDocuments(session)).isEqualTo(30);
            try (MongoCursor<Document> cursor = database.getCollection("left")
                    .aggregate(session, List.of(Aggregates.lookup("right", "_id", "_id", "joined")))
                    .batchSize(2)
                    .cursor()) {
                database.getCollection("right").deleteMany(new Document());
                assertThat(cursor)
                        .toIterable()
                        .hasSize(30)
                        .allSatisfy(each -> assertThat(each.getList("joined", Document.class))
                                .hasSize(1));
            }
        }
    }
}
