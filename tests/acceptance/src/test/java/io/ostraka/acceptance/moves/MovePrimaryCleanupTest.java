package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.error.ErrorCode;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A {@code movePrimary} that fails partway while clients change views. */
@Tag("long")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MovePrimaryCleanupTest {
    @Test
    void discardsViewsThatAFailedAttemptCopied(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("old", 1);
            cluster.shard("new", 1);
            try (MongoClient client = cluster.client();
                    MongoClient old =
                            ClusterByHand.direct(cluster.members("old").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'old'}");
                MongoDatabase database = client.getDatabase("d");
                database.getCollection("c").insertOne(new Document());
                for (String view : List.of("dropped", "narrowed", "replaced")) {
                    database.createView(view, "c", List.of());
                }
                new Admin(old)
                        .run(
                                "{configureFailPoint: 'failCommand', mode: {times: 1}, data: "
                                        + "{failCommands: ['_shardsvrLeaveDatabase'], failInternalCommands: true, errorCode: 96}}");
                assertThat(admin.refusal("{movePrimary: 'd', to: 'new'}")).isEqualTo(96);

                changeViews(database);
                admin.run("{movePrimary: 'd', to: 'new'}");
                assertViewsChanged(database);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MAX_TIME_MS_EXPIRED", "TEMPORARILY_UNAVAILABLE", "INTERRUPTED"})
    void finishesWithoutRestoringDroppedViews(ErrorCode error, @TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("old", 1);
            cluster.shard("new", 1);
            try (MongoClient client = cluster.client();
                    MongoClient old =
                            ClusterByHand.direct(cluster.members("old").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'old'}");
                MongoDatabase database = client.getDatabase("d");
                database.getCollection("c").insertOne(new Document());
                for (String view : List.of("dropped", "kept", "narrowed", "replaced")) {
                    database.createView(view, "c", List.of());
                }
                new Admin(old)
                        .run("{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: "
                                + "{failCommands: ['_shardsvrDropEmptied'], failInternalCommands: true, errorCode: "
                                + error.number() + "}}");
                CompletableFuture<Document> move = CompletableFuture.supplyAsync(
                        () -> admin.run("{movePrimary: 'd', to: 'new'}"), Thread::startVirtualThread);
                Awaiting.await(() -> admin.config("databases").countDocuments(Filters.eq("primary", "new")) == 1);

                changeViews(database);
                new Admin(old).run("{configureFailPoint: 'failCommand', mode: 'off'}");
                Throwable failure = move.handle((_, thrown) -> thrown).join();

                assertViewsChanged(database);
                assertThat(old.getDatabase("d").listCollectionNames()).isSubsetOf("system.views");
                assertThat(failure).isNull();
                database.getCollection("c").insertOne(new Document());
                assertThat(database.getCollection("kept").countDocuments()).isEqualTo(2);
            }
        }
    }

    @Test
    void migrationReplacesLeftoversWithoutDocuments(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("old", 1);
            cluster.shard("new", 1);
            try (MongoClient client = cluster.client();
                    MongoClient recipient =
                            ClusterByHand.direct(cluster.members("new").getFirst())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'old'}");
                MongoDatabase leftovers = recipient.getDatabase("d");
                leftovers.createView("view", "c", List.of());
                leftovers.createCollection("empty");
                leftovers.getCollection("used").insertOne(new Document("_id", 2));
                for (String name : List.of("view", "empty", "used")) {
                    var collection = client.getDatabase("d").getCollection(name);
                    collection.insertOne(new Document("_id", 1));
                    admin.run("{shardCollection: 'd." + name + "', key: {_id: 1}}");
                    String move = "{moveChunk: 'd." + name + "', find: {_id: 1}, to: 'new'}";
                    if (name.equals("used")) {
                        assertThat(admin.refusal(move)).isEqualTo(ErrorCode.OPERATION_FAILED.number());
                    } else {
                        admin.run(move);
                    }
                    assertThat(collection.find()).containsExactly(new Document("_id", 1));
                }
                assertThat(leftovers.getCollection("used").find()).containsExactly(new Document("_id", 2));
            }
        }
    }

    private static void changeViews(MongoDatabase database) {
        database.getCollection("dropped").drop();
        database.runCommand(Document.parse("{collMod: 'narrowed', viewOn: 'c', pipeline: [{$match: {a: 1}}]}"));
        database.getCollection("replaced").drop();
        database.getCollection("replaced").insertOne(new Document("_id", 1));
    }

    private static void assertViewsChanged(MongoDatabase database) {
        assertThat(database.getCollection("replaced").find()).containsExactly(new Document("_id", 1));
        assertThat(database.getCollection("narrowed").countDocuments()).isZero();
        assertThat(database.listCollectionNames()).doesNotContain("dropped");
    }
}
