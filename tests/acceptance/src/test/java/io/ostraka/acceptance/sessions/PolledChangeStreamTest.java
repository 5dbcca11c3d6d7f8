package io.ostraka.acceptance.sessions;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.error.ErrorCode;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A change stream whose {@code getMore} leaves the router no time to wait for the shards. */
class PolledChangeStreamTest {
    @Test
    void itStallsNeitherOnAnIdleShardNorOnARemovedOne(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("busy", 1);
            cluster.shard("idle", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'd', primaryShard: 'busy'}");
                MongoCollection<Document> collection = client.getDatabase("d").getCollection("c");
                try (var events = collection
                        .watch()
                        .maxAwaitTime(1, TimeUnit.MILLISECONDS)
                        .cursor()) {
                    collection.insertOne(new Document());
                    Awaiting.await(() -> events.tryNext() != null);

                    Awaiting.await(() -> admin.run("{removeShard: 'idle'}")
                            .getString("state")
                            .equals("completed"));
                    cluster.stop("idle");
                    collection.insertOne(new Document());
                    try {
                        Awaiting.await(() -> events.tryNext() != null);
                    } catch (MongoException error) {
                        // Unless the router had read the shard up to its removal, the stream cannot continue.
                        assertThat(error.getCode()).isEqualTo(ErrorCode.CHANGE_STREAM_HISTORY_LOST.number());
                    }
                }
            }
        }
    }
}
