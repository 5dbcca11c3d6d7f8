package io.ostraka.acceptance.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoCommandException;
import com.mongodb.client.ChangeStreamIterable;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Routers resume the change streams of the replica set that became the first shard. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StreamsFromReplicaSetTest {
    private static final int LAST = 9;

    private static MongoCollection<Document> data(MongoClient client) {
        return client.getDatabase("d").getCollection("c");
    }

    private static void insert(MongoClient client, int... ids) {
        data(client)
                .insertMany(IntStream.of(ids)
                        .mapToObj(id -> new Document("_id", id))
                        .toList());
    }

    private static List<ChangeStreamDocument<Document>> through(int id, ChangeStreamIterable<Document> stream) {
        List<ChangeStreamDocument<Document>> events = new ArrayList<>();
        try (var cursor = stream.cursor()) {
            while (events.isEmpty() || id(events.getLast()) != id) {
                events.add(cursor.next());
            }
        }
        return events;
    }

    private static int id(ChangeStreamDocument<Document> event) {
        return event.getDocumentKey().getInt32("_id").getValue();
    }

    private static void assertFrom(int first, ChangeStreamIterable<Document> stream) {
        assertThat(through(LAST, stream))
                .extracting(StreamsFromReplicaSetTest::id)
                .isEqualTo(IntStream.rangeClosed(first, LAST).boxed().toList());
    }

    private static void assertFails(ChangeStreamIterable<Document> stream, String codeName) {
        assertThatThrownBy(() -> through(LAST, stream))
                .isInstanceOfSatisfying(
                        MongoCommandException.class,
                        e -> assertThat(e.getErrorCodeName()).isEqualTo(codeName));
    }

    @Test
    void eachEventArrivesOnceFromBeforeTheConfigServersExisted(@TempDir Path folder) {
        int port = ChildProcess.freePorts(1);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT)) {
            List<ChangeStreamDocument<Document>> old;
            try (MemberProcess member =
                            InProcess.start(MemberProcess.Kind.ALONE, folder.resolve("rs"), "rs", port, resources, 0);
                    MongoClient direct = ClusterByHand.direct(member.address())) {
                new Admin(direct).run("{replSetInitiate: {}}");
                Awaiting.await(() -> new Admin(direct).run("{hello: 1}").getBoolean("isWritablePrimary"));
                var start = new Admin(direct).run("{ping: 1}").get("operationTime", BsonTimestamp.class);
                insert(direct, 1, 2, 3);
                old = through(3, data(direct).watch().startAtOperationTime(start));
            }
            try (MemberProcess member =
                            InProcess.start(MemberProcess.Kind.SHARD, folder.resolve("rs"), "rs", port, resources, 0);
                    MongoClient direct = ClusterByHand.direct(member.address());
                    ClusterByHand cluster = new ClusterByHand(folder, 1);
                    MongoClient client = cluster.client()) {
                insert(direct, 4);
                var beforeAddition = new Admin(direct).run("{ping: 1}").get("operationTime", BsonTimestamp.class);
                assertFails(data(client).watch().resumeAfter(old.getFirst().getResumeToken()), "ShardNotFound");
                new Admin(client).run(new Document("addShard", "rs/" + member.address()).append("name", "first"));
                assertNoSnapshotAt(beforeAddition, client);
                insert(direct, 5, 6);
                var late = through(
                        5, data(direct).watch().resumeAfter(old.getLast().getResumeToken()));
                BsonDocument foreign = addSecondShardAndWrite(cluster, client);
                assertFails(data(client).watch().resumeAfter(foreign), "ChangeStreamHistoryLost");

                assertFrom(2, data(client).watch().resumeAfter(old.getFirst().getResumeToken()));
                assertFrom(
                        1,
                        data(client).watch().startAtOperationTime(old.getFirst().getClusterTime()));
                var withoutFirst = List.of(Document.parse("{$match: {'documentKey._id': {$gt: 1}}}"));
                assertFrom(
                        2,
                        data(client)
                                .watch(withoutFirst)
                                .resumeAfter(old.getFirst().getResumeToken()));
                assertFrom(3, client.watch().startAfter(old.get(1).getResumeToken()));
                assertFrom(6, data(client).watch().resumeAfter(late.getLast().getResumeToken()));
                var routed = through(
                        2, data(client).watch().resumeAfter(old.getFirst().getResumeToken()));
                assertFrom(
                        3,
                        client.getDatabase("d")
                                .watch()
                                .resumeAfter(routed.getLast().getResumeToken()));

                // These put the removal beyond the first batch of the catalog's events.
                for (int size = 1; size <= 110; size++) {
                    new Admin(client)
                            .run(new Document("configureCollectionBalancing", "d.c").append("chunkSize", size));
                }
                new Admin(client).run("{balancerStart: 1}");
                Awaiting.await(() -> new Admin(client)
                        .run("{removeShard: 'first'}")
                        .getString("state")
                        .equals("completed"));
                assertFails(
                        data(client).watch().resumeAfter(old.getFirst().getResumeToken()), "ChangeStreamHistoryLost");
                for (var event : List.of(old.getFirst(), late.getLast())) {
                    assertThatThrownBy(() -> data(client)
                                    .watch()
                                    .startAtOperationTime(event.getClusterTime())
                                    .first())
                            .hasMessageContaining("ChangeStreamHistoryLost");
                }
            }
        }
    }

    @Test
    void aStreamDoesNotSkipTheEventsOfDataThatALaterShardBrought(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1);
                MongoClient client = cluster.client()) {
            Admin admin = new Admin(client);
            admin.run("{transitionFromDedicatedConfigServer: 1}");
            String host = cluster.set(MemberProcess.Kind.SHARD, "rs", 1).getFirst();
            List<ChangeStreamDocument<Document>> old;
            try (MongoClient direct = ClusterByHand.direct(host)) {
                var start = new Admin(direct).run("{ping: 1}").get("operationTime", BsonTimestamp.class);
                insert(direct, 1);
                old = through(1, data(direct).watch().startAtOperationTime(start));
            }
            BsonTimestamp lastWrite = addShardDuringWrites(client, host);
            insert(client, LAST);
            assertFails(client.getDatabase("d").watch().startAtOperationTime(lastWrite), "ChangeStreamHistoryLost");

            BsonTimestamp time = old.getFirst().getClusterTime();
            for (var stream :
                    List.of(data(client).watch(), client.getDatabase("d").watch(), client.watch())) {
                assertFails(stream.startAtOperationTime(time), "ChangeStreamHistoryLost");
            }
            assertFails(data(client).watch().resumeAfter(old.getFirst().getResumeToken()), "ChangeStreamHistoryLost");
            assertFrom(LAST, data(client).watch().startAtOperationTime(new BsonTimestamp(time.getValue() + 1)));
        }
    }

    /** Returns the time of the replica set's last insert before it became a shard. */
    private static BsonTimestamp addShardDuringWrites(MongoClient client, String host) {
        try (MongoClient direct = ClusterByHand.direct(host);
                var executor = Executors.newSingleThreadExecutor()) {
            var adding = executor.submit(() -> new Admin(client).run(new Document("addShard", "rs/" + host)));
            for (int id = 0; !adding.isDone(); id++) {
                direct.getDatabase("d").getCollection("busy").insertOne(new Document("_id", -id));
            }
            Object added = client.getDatabase("config")
                    .getCollection("shards")
                    .find(new Document("_id", "rs"))
                    .first()
                    .get("topologyTime");
            return direct.getDatabase("local")
                    .getCollection("oplog.rs")
                    .find(new Document("op", "i")
                            .append("ns", new Document("$in", List.of("d.c", "d.busy")))
                            .append("ts", new Document("$lt", added)))
                    .sort(new Document("$natural", -1))
                    .first()
                    .get("ts", BsonTimestamp.class);
        }
    }

    /** The catalog of that time has no database, which must not pass for an empty one. */
    private static void assertNoSnapshotAt(BsonTimestamp time, MongoClient client) {
        for (Document command : List.of(new Document("find", "c"), new Document("snapshotCatalog", 1))) {
            command.append("readConcern", new Document("level", "snapshot").append("atClusterTime", time));
            assertThatThrownBy(() -> client.getDatabase("d").runCommand(command))
                    .hasMessageContainingAll("SnapshotTooOld", "before the cluster's first shard");
        }
    }

    /** The second shard has an earlier life with the same collection, which no stream may replay. Returns a token of that life. */
    private static BsonDocument addSecondShardAndWrite(ClusterByHand cluster, MongoClient client) {
        String host = cluster.set(MemberProcess.Kind.SHARD, "second", 1).getFirst();
        BsonDocument token;
        try (MongoClient second = ClusterByHand.direct(host);
                var stream = data(second).watch().cursor()) {
            insert(second, -1);
            token = stream.next().getResumeToken();
            second.getDatabase("d").drop();
        }
        Admin admin = new Admin(client);
        admin.run("{balancerStop: 1}");
        admin.run(new Document("addShard", "second/" + host));
        admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
        insert(client, 7);
        admin.run("{moveRange: 'd.c', min: {_id: 5}, toShard: 'second'}");
        insert(client, 8, LAST);
        return token;
    }
}
