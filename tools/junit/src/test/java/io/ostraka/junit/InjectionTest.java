package io.ostraka.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.mongodb.ConnectionString;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Indexes;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@OstrakaTest
@Tag("cluster")
class InjectionTest {
    @RepeatedTest(2)
    void eachTestGetsANewDatabase(
            MongoDatabase database, MongoClient client, @OstrakaUri String uri, ConnectionString parsed) {
        assertThat(client.listDatabaseNames()).noneMatch(name -> name.startsWith("ostraka_test_"));
        database.getCollection("orders").insertOne(new Document("_id", 1));
        assertThat(uri).isEqualTo(TestCluster.uriFor(InjectionTest.class) + database.getName());
        assertThat(client.getDatabase(parsed.getDatabase())
                        .getCollection("orders")
                        .countDocuments())
                .isOne();
        client.close();
    }

    @Nested
    @OstrakaTest(database = "shop")
    class FixedDatabase {
        @RepeatedTest(2)
        void losesDocumentsAndKeepsIndexes(MongoDatabase database, RepetitionInfo repetition) {
            MongoCollection<Document> orders = database.getCollection("orders");
            if (repetition.getCurrentRepetition() == 1) {
                orders.createIndex(Indexes.ascending("total"));
                database.createView("recent", "orders", List.of());
                database.runCommand(Document.parse("{create: 'readings', timeseries: {timeField: 't'}}"));
            }
            assertThat(orders.find()).isEmpty();
            assertThat(orders.listIndexes()).hasSize(2);
            assertThat(database.getCollection("readings").find()).isEmpty();
            orders.insertOne(new Document("_id", 1));
            database.getCollection("readings").insertOne(Document.parse("{t: {$date: 0}}"));
        }
    }

    @OstrakaTest(shards = 0)
    interface NoShards {}

    @OstrakaTest(database = "config")
    interface SystemDatabase {}

    @Test
    void badArgumentsAreExplained(TestCluster cluster) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TestCluster.uriFor(NoShards.class))
                .withMessage("shards must be from 1 to 100, not 0.");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TestCluster.uriFor(SystemDatabase.class))
                .withMessageContaining("'config'");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TestCluster.uriFor(String.class))
                .withMessageContaining("not annotated");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> cluster.stop("shard3"))
                .withMessageContaining("[config, shard0, shard1, shard2]");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> cluster.primary("shard0/0"))
                .withMessageContaining("is a member");
        assertThatIllegalArgumentException().isThrownBy(cluster::partition).withMessageContaining("at least one");
        assertThatIllegalStateException()
                .isThrownBy(() -> cluster.stepDown("shard0"))
                .withMessageContaining("3 members");
        assertThatIllegalStateException()
                .isThrownBy(() -> cluster.assertNoBroadcast(() -> {}))
                .withMessageContaining("no sharded collection");
    }
}
