package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.SharedCluster;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A collection is about to be made, and waits for a transaction that has taken the name; meanwhile the database is dropped, or
 * gets another primary shard. The collection is where routers look, and nothing is left elsewhere.
 */
@ExtendWith(SharedCluster.class)
class CollectionsMadeMeanwhileTest {
    private final SharedCluster shared;
    private final Admin admin;

    CollectionsMadeMeanwhileTest(SharedCluster shared) {
        this.shared = shared;
        this.admin = new Admin(shared.client());
    }

    @Test
    void noneIsMadeInADroppedDatabase() {
        isThereAfter("dropped_meanwhile", () -> {
            shared.client().getDatabase("dropped_meanwhile").drop();
            return new Document();
        });
    }

    @Test
    void noneIsMadeOnTheFormerPrimary() {
        String to = leastUsed();
        isThereAfter("moved_meanwhile", () -> admin.run("{movePrimary: 'moved_meanwhile', to: '%s'}".formatted(to)));
    }

    @FunctionalInterface
    private interface Change {
        Document run();
    }

    private void isThereAfter(String database, Change change) {
        int before = leastUsed().equals("shard0") ? 1 : 0;
        assertThat(admin.run("{enableSharding: '%s', primaryShard: 'shard%d'}".formatted(database, before)))
                .isNotNull();
        MongoCollection<Document> made = shared.client().getDatabase(database).getCollection("made");
        try (MongoClient primary = MongoClients.create(shared.cluster().shardConnectionString(before));
                ClientSession session = shared.client().startSession();
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            session.startTransaction();
            assertThat(made.insertOne(session, new Document())).isNotNull();
            CompletableFuture<Void> create = CompletableFuture.runAsync(
                    () -> shared.client().getDatabase(database).createCollection("made"), threads);
            Awaiting.await(() -> waiting(primary, made) == 1);
            CompletableFuture<Document> changed = CompletableFuture.supplyAsync(change::run, threads);
            Awaiting.await(() -> changed.isDone() || waiting(primary, made) == 2);
            session.abortTransaction();
            assertThat(create.join()).isNull();
            assertThat(changed.join()).isNotNull();
            assertThat(shared.client().getDatabase(database).listCollectionNames())
                    .containsExactly("made");
            assertThat(primary.getDatabase(database).listCollectionNames()).isEmpty();
        }
        shared.client().getDatabase(database).drop();
    }

    /** Where the next database is made. */
    private String leastUsed() {
        assertThat(admin.run("{enableSharding: 'asked'}")).isNotNull();
        String primary = admin.config("databases")
                .find(Filters.eq("_id", "asked"))
                .first()
                .getString("primary");
        shared.client().getDatabase("asked").drop();
        return primary;
    }

    /** How many wait for the name of a collection. */
    private static int waiting(MongoClient shard, MongoCollection<Document> collection) {
        String name = "{Collection, " + collection.getNamespace().getFullName() + "}";
        return new Admin(shard)
                .run("{lockInfo: 1}").getList("lockInfo", Document.class).stream()
                        .filter(lock -> lock.getString("resourceId").equals(name))
                        .mapToInt(
                                lock -> lock.getList("pending", Document.class).size())
                        .sum();
    }
}
