package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import java.nio.file.Path;
import java.util.List;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves collections off their database's primary shard. */
@NullMarked
class MovedCollectionTest {
    private static final Document FIRST = new Document("_id", 1);

    @Test
    void secondariesAndNewPrimariesRedirectAStaleRouter(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 2);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client();
                    MongoClient other = MongoClients.create("mongodb://" + cluster.startRouter());
                    MongoClient primary =
                            ClusterByHand.direct(cluster.members("a").getFirst());
                    MongoClient secondary =
                            ClusterByHand.direct(cluster.members("a").getLast())) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                MongoDatabase stale = other.getDatabase("d");
                MongoCollection<Document> read = stale.getCollection("read");
                assertThat(read.withReadPreference(ReadPreference.secondary()).find())
                        .isEmpty();
                for (String name : List.of("read", "updated")) {
                    stale.getCollection(name).withWriteConcern(WriteConcern.W2).insertOne(FIRST);
                    admin.run(new Document("moveCollection", "d." + name).append("toShard", "b"));
                }
                Awaiting.await(
                        () -> secondary.getDatabase("d").listCollectionNames().first() == null);
                assertThat(read.withReadPreference(ReadPreference.secondaryPreferred())
                                .find())
                        .containsExactly(FIRST);

                new Admin(primary).run("{replSetStepDown: 60}");
                assertThat(stale.getCollection("updated")
                                .updateOne(FIRST, Updates.set("x", 1))
                                .getMatchedCount())
                        .isEqualTo(1);
            }
        }
    }

    @Test
    @Tag("long")
    void aRepeatedAbortWaitsForTheCleanup(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'a'}");
                client.getDatabase("d").getCollection("c").insertOne(FIRST);
                admin.run("{moveCollection: 'd.c', toShard: 'b'}");
                cluster.shard("down", 1);
                cluster.stop("down");
                assertTimesOut(admin, "{moveCollection: 'd.c', toShard: 'a', maxTimeMS: 2000}");
                awaitState(admin, "DONATE");
                String abort = "{abortMoveCollection: 'd.c', maxTimeMS: 2000}";
                assertTimesOut(admin, abort);
                awaitState(admin, "ABORT");
                assertTimesOut(admin, abort);
            }
        }
    }

    private static void assertTimesOut(Admin admin, String command) {
        assertThatThrownBy(() -> admin.run(command)).isInstanceOf(MongoExecutionTimeoutException.class);
    }

    private static void awaitState(Admin admin, String state) {
        Awaiting.await(() -> admin.config("coordinators").countDocuments(new Document("state", state)) == 1);
    }
}
