package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code movePrimary} moves every unsharded collection, also if a client drops or renames one meanwhile. */
@NullMarked
@Tag("long")
class MovePrimaryDuringDdlTest {
    @Test
    void continuesAfterTheMigratingCollectionIsDropped() {
        moveDuring(client -> client.getDatabase("d").getCollection("a").drop(), "b");
    }

    @Test
    void movesACollectionThatIsRenamedBeforeItsTurn() {
        moveDuring(client -> new Admin(client).run("{renameCollection: 'd.b', to: 'd.c'}"), "c");
    }

    private static void moveDuring(Consumer<MongoClient> ddl, String survivor) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(ClusterSettings.DEFAULT.withShards(2));
                MongoClient client = MongoClients.create(cluster.connectionString())) {
            Admin admin = new Admin(client);
            MongoDatabase database = client.getDatabase("d");
            var tracked = client.getDatabase("config").getCollection("collections");
            admin.run("{enableSharding: 'd', primaryShard: 'shard0'}");
            List<Document> documents =
                    Stream.generate(Document::new).limit(200_000).toList();
            database.getCollection("a").insertMany(documents);
            database.getCollection("b").insertOne(new Document());

            var move = CompletableFuture.runAsync(() -> admin.run("{movePrimary: 'd', to: 'shard1'}"));
            var changelog = client.getDatabase("config").getCollection("changelog");
            Awaiting.await(() -> changelog.countDocuments(Filters.eq("what", "moveChunk.start")) > 0);
            ddl.accept(client);
            move.join();

            assertThat(tracked.countDocuments(Filters.regex("_id", "^d[.]"))).isZero();
            assertThat(database.getCollection(survivor).countDocuments()).isOne();
        }
    }
}
