package io.ostraka.acceptance.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.FullPool;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.junit.jupiter.api.Test;

/** The router, the shards and the config servers of one JVM cannot take the memory that those behind them need. */
class SharedPoolTest {
    private static final int TEXT_BYTES = 2 << 20;

    @Test
    void membersReplyWhileThoseWhoWaitForThemFillThePool() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(1));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            MongoCollection<Document> onShard = withLargeDocument(client, "test");
            MongoCollection<Document> onConfig = withLargeDocument(client, "admin");

            try (FullPool _ = new FullPool(Ceiling.CLIENT_URGENT);
                    MemoryAccount _ = largestAccount(Ceiling.CLIENT)) {
                assertThat(lengthOnMember(onShard)).isEqualTo(TEXT_BYTES);
            }
            try (FullPool _ = new FullPool(Ceiling.CLUSTER)) {
                assertThat(lengthOnMember(onConfig)).isEqualTo(TEXT_BYTES);
            }
        }
    }

    private static MongoCollection<Document> withLargeDocument(MongoClient client, String database) {
        MongoCollection<Document> collection = client.getDatabase(database).getCollection("large");
        collection.insertOne(new Document("text", "x".repeat(TEXT_BYTES)));
        return collection;
    }

    /** The request and the reply are small, so only the member needs memory. */
    private static int lengthOnMember(MongoCollection<Document> collection) {
        return collection
                .aggregate(List.of(Document.parse("{$project: {length: {$strLenBytes: '$text'}}}")))
                .maxTime(20, TimeUnit.SECONDS)
                .first()
                .getInteger("length");
    }

    private static MemoryAccount largestAccount(Ceiling ceiling) {
        MemoryAccount account = new MemoryAccount(MemoryPool.HEAP, ceiling);
        for (long step = MemoryPool.HEAP.capacity(); step >= MemoryAccount.STEP_BYTES; ) {
            try {
                account.add(MemoryUse.DOCUMENTS, step);
            } catch (CommandException full) {
                step /= 2;
            }
        }
        return account;
    }
}
