package io.ostraka.acceptance.sessions;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ClientSessionOptions;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedCluster.class)
class PastCatalogTest {
    @Test
    void aSnapshotCursorReservesTheDefinitionsOfDroppedCollections(SharedCluster shared) {
        MongoDatabase database = shared.client().getDatabase("past_catalog");
        MongoCollection<Document> kept = database.getCollection("kept");
        database.runCommand(
                new Document("create", "dropped").append("validator", new Document("a", "x".repeat(100_000))));
        kept.insertMany(Stream.generate(Document::new).limit(10).toList());
        try (var session = shared.client()
                .startSession(ClientSessionOptions.builder().snapshot(true).build())) {
            assertThat(kept.find(session).first()).isNotNull();
            database.getCollection("dropped").drop();
            try (var _ = kept.find(session).batchSize(1).cursor()) {
                assertThat(reserved()).isGreaterThan(100_000);
            }
            Awaiting.await(() -> reserved() < 100_000);
        } finally {
            database.drop();
        }
    }

    private static long reserved() {
        return MemoryPool.HEAP.reserved(MemoryUse.PAST_CATALOGS);
    }
}
