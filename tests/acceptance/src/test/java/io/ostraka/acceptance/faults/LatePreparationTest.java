package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Updates;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardBlockRequest;
import io.ostraka.sharding.protocol.ReshardingRequests.ReshardDecideRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.types.Binary;
import org.bson.types.MaxKey;
import org.bson.types.MinKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A config server that leads no more may still have asked a shard to block the writers of a collection, which waits there for a
 * transaction. Its successor gives the change up and lets writers go on; nobody would do so a second time.
 */
class LatePreparationTest {
    private static final Document FIRST = new Document("_id", 1);

    @Test
    void nobodyIsBlockedAfterTheRelease(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1)) {
            cluster.shard("a", 1);
            String shard = cluster.members("a").getFirst();
            try (MongoClient client = cluster.client();
                    MongoClient direct = ClusterByHand.direct(shard);
                    ClientSession session = client.startSession()) {
                MongoCollection<Document> things = client.getDatabase("late").getCollection("things");
                things.insertOne(FIRST);
                session.startTransaction();
                assertThat(things.updateOne(session, FIRST, Updates.set("x", 1)).getModifiedCount())
                        .isEqualTo(1);
                CompletableFuture<RawDocument> late = CompletableFuture.supplyAsync(
                        () -> ask(cluster, shard, "{_shardsvrPrepareCollection: 'late.things', key: {_id: 1}}"));
                Awaiting.await(() -> isRunning(direct, "_shardsvrPrepareCollection"));
                CompletableFuture<RawDocument> release = CompletableFuture.supplyAsync(
                        () -> ask(cluster, shard, "{_shardsvrRefreshPlacement: 'late.things', release: true}"));
                assertThat(release.join().find("ok")).isNotNull();
                session.commitTransaction();
                Throwable refused = late.handle((_, error) -> error).join();
                assertThat(things.withTimeout(20, TimeUnit.SECONDS)
                                .updateOne(FIRST, Updates.set("x", 2))
                                .getModifiedCount())
                        .isEqualTo(1);
                assertThat(refused).hasMessageContaining("was superseded");
            }
        }
    }

    /** A request may come when the change has ended and its release is past: the shard asks whether anybody wants the block. */
    @Test
    void nobodyStaysBlockedForAChangeThatHasEnded(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1)) {
            cluster.shard("a", 1);
            String shard = cluster.members("a").getFirst();
            try (MongoClient client = cluster.client()) {
                MongoDatabase database = client.getDatabase("late");
                database.getCollection("prepared").insertOne(FIRST);
                RawDocument unused =
                        ask(cluster, shard, "{_shardsvrPrepareCollection: 'late.prepared', key: {_id: 1}}");
                String uuid = "{$uuid: '5d1f2f0c-8d5c-4f0e-9f51-0d8a4f1b7c11'}";
                unused = ask(cluster, shard, """
                        {_shardsvrCreateCollection: 'late.participating', uuid: %s, options: {}, indexes: [],
                         key: {_id: 1}}""".formatted(uuid));
                unused = ask(cluster, shard, """
                        {_shardsvrReserveName: 'late.reserved', uuid: %s, key: {_id: 1}}""".formatted(uuid.replace("c11", "c12")));
                for (String name : List.of("prepared", "participating", "reserved")) {
                    BsonValue id = database.getCollection(name)
                            .withTimeout(30, TimeUnit.SECONDS)
                            .insertOne(new Document("_id", 2))
                            .getInsertedId();
                    assertThat(id).as(name).isEqualTo(new BsonInt32(2));
                }
            }
        }
    }

    /** A move may be planned while its collection is being dropped, and its recipient asked when it has dropped its part. */
    @Test
    void nothingIsReceivedOfWhatWasDropped(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                Document unused = admin.run("{shardCollection: 'late.moved', key: {_id: 1}}");
                Document row = admin.config("collections")
                        .find(new Document("_id", "late.moved"))
                        .first();
                String owner = admin.config("chunks").find().first().getString("shard");
                String other = owner.equals("a") ? "b" : "a";
                client.getDatabase("late").getCollection("moved").drop();
                Document plan = planOfAll(row, owner, other);
                Document receive = new Document("_shardsvrReceive", "late.moved")
                        .append("plan", plan)
                        .append("from", cluster.members(owner).getFirst())
                        .append("t0", 1L)
                        .append("key", FIRST)
                        .append("options", new Document())
                        .append("indexes", List.of());
                String recipient = cluster.members(other).getFirst();
                String command = receive.toJson(client.getCodecRegistry().get(Document.class));
                assertThatThrownBy(() -> ask(cluster, recipient, command))
                        .hasMessageContaining("recreated after the migration was planned");
                try (MongoClient direct = ClusterByHand.direct(recipient)) {
                    assertThat(direct.getDatabase("late").listCollectionNames()).isEmpty();
                }
            }
        }
    }

    @Test
    void aSecondMigrationKeepsTheIndexesOfARunningOne(@TempDir Path directory) throws IOException {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1);
                ServerSocket silentDonor = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"))) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            String recipient = cluster.members("b").getFirst();
            try (MongoClient client = cluster.client();
                    MongoClient direct = ClusterByHand.direct(recipient)) {
                Admin admin = new Admin(client);
                admin.run("{enableSharding: 'late', primaryShard: 'a'}");
                admin.run("{shardCollection: 'late.things', key: {_id: 1}}");
                Document collection = admin.config("collections")
                        .find(new Document("_id", "late.things"))
                        .first();

                for (String bound : List.of("min", "max")) {
                    Document index = new Document("key", new Document(bound, 1)).append("name", bound);
                    Document receive = new Document("_shardsvrReceive", "late.things")
                            .append("plan", planOfAll(collection, "a", "b").append(bound, FIRST))
                            .append("from", "127.0.0.1:" + silentDonor.getLocalPort())
                            .append("t0", 1L)
                            .append("key", FIRST)
                            .append("options", new Document())
                            .append("indexes", List.of(index));
                    ask(
                            cluster,
                            recipient,
                            receive.toJson(client.getCodecRegistry().get(Document.class)));
                }

                assertThat(direct.getDatabase("late").getCollection("things").listIndexes())
                        .extracting(index -> index.getString("name"))
                        .containsExactly("_id_", "min", "max");
            }
        }
    }

    /** A donor may have to begin its job again when its collection is gone: it still takes back what it has stored for it. */
    @Test
    void nothingIsLeftOfAMoveWhoseCollectionWasDropped(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                Document unused = admin.run("{shardCollection: 'late.given', key: {_id: 1}}");
                Document row = admin.config("collections")
                        .find(new Document("_id", "late.given"))
                        .first();
                String owner = admin.config("chunks").find().first().getString("shard");
                String other = owner.equals("a") ? "b" : "a";
                client.getDatabase("late").getCollection("given").drop();
                Document plan = planOfAll(row, owner, other);
                String donor = cluster.members(owner).getFirst();
                try (MongoClient direct = ClusterByHand.direct(donor)) {
                    MongoCollection<Document> donations = new Admin(direct).config("donations");
                    donations.insertOne(new Document("_id", plan.get("_id"))
                            .append("ns", "late.given")
                            .append("uuid", row.get("uuid"))
                            .append("min", new Binary(new byte[] {0}))
                            .append("max", new Binary(new byte[] {-1}))
                            .append("documents", 0L)
                            .append("bytes", 0L)
                            .append("hashes", 0L)
                            .append("state", "COMMITTING")
                            .append("t0", 1L));
                    Document move = new Document("_shardsvrMoveRange", "late.given")
                            .append("plan", plan)
                            .append("toHosts", cluster.members(other));
                    RawDocument reply = ask(
                            cluster,
                            donor,
                            move.toJson(client.getCodecRegistry().get(Document.class)));
                    assertThat(reply.get("decision")).isEqualTo(new BsonString("ABORTED"));
                    assertThat(donations.find()).isEmpty();
                }
            }
        }
    }

    /** The former primary drops what it has given away, and not what was made and sharded there under the same name since. */
    @Test
    void anEmptyCollectionStaysWhereItIsOwned(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1)) {
            cluster.shard("a", 1);
            String shard = cluster.members("a").getFirst();
            try (MongoClient client = cluster.client();
                    MongoClient direct = ClusterByHand.direct(shard)) {
                Admin admin = new Admin(client);
                Document unused = admin.run("{shardCollection: 'late.own', key: {k: 1}}");
                Document row = admin.config("collections")
                        .find(new Document("_id", "late.own"))
                        .first();
                Document drop = new Document("_shardsvrDropEmptied", "late.own").append("uuid", row.get("uuid"));
                RawDocument ignored = ask(
                        cluster, shard, drop.toJson(client.getCodecRegistry().get(Document.class)));
                assertThat(direct.getDatabase("late").listCollectionNames()).containsExactly("own");
            }
        }
    }

    /** A collection may be renamed between the moment its UUID is read and the one in which its old name is prepared. */
    @Test
    void noTwoCollectionsHaveOneUuid(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1)) {
            cluster.shard("a", 1);
            String shard = cluster.members("a").getFirst();
            String uuid = "{$uuid: '5d1f2f0c-8d5c-4f0e-9f51-0d8a4f1b7c11'}";
            String create = "{_shardsvrCreateCollection: 'late.%s', uuid: " + uuid + ", options: {}, indexes: []}";
            assertThat(ask(cluster, shard, create.formatted("one")).find("ok")).isNotNull();
            assertThatThrownBy(() -> ask(cluster, shard, create.formatted("other")))
                    .hasMessageContaining("it belongs to late.one");
        }
    }

    /** A write that ran after the recipients had drained would be missing from the resharded collection. */
    @Test
    void aLateReleaseKeepsTheCriticalSectionOfAResharding(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            String shard = cluster.members("a").getFirst();
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                MongoCollection<Document> things = client.getDatabase("late").getCollection("things");
                UUID revert = reshardReversibly(admin);
                for (BsonDocument step : List.of(
                        new ReshardBlockRequest(revert, 100, 600_000).toBson(),
                        new ReshardDecideRequest(revert, 100).toBson())) {
                    ask(cluster, shard, step.toJson());
                    ask(cluster, shard, "{_shardsvrRefreshPlacement: 'late.things', release: true}");
                    assertThatThrownBy(() -> things.withTimeout(300, TimeUnit.MILLISECONDS)
                                    .insertOne(new Document()))
                            .isInstanceOf(MongoException.class);
                }
                assertThatThrownBy(() ->
                                things.withTimeout(300, TimeUnit.MILLISECONDS).countDocuments())
                        .isInstanceOf(MongoException.class);
                admin.run("{finalizeReshardCollection: 'late.things'}");
                things.insertOne(FIRST);
                assertThat(things.find()).contains(FIRST);
            }
        }
    }

    /** A block request can time out after its retry has succeeded and the coordinator has decided to commit. */
    @Test
    void aTimedOutBlockRequestKeepsACommittingDonorBlocked(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            String shard = cluster.members("a").getFirst();
            try (MongoClient client = cluster.client();
                    ClientSession session = client.startSession()) {
                MongoCollection<Document> things = client.getDatabase("late").getCollection("things");
                UUID revert = reshardReversibly(new Admin(client));
                session.startTransaction();
                things.insertOne(session, FIRST); // Keeps the block request waiting.
                boolean decided = false;
                for (int attempt = 100; attempt < 130 && !decided; attempt++) {
                    String request = new ReshardBlockRequest(revert, attempt, 500)
                            .toBson()
                            .toJson();
                    CompletableFuture<RawDocument> block = CompletableFuture.supplyAsync(
                            () -> ask(cluster, shard, request), Thread::startVirtualThread);
                    while (!decided && !block.isDone()) {
                        String decide = new ReshardDecideRequest(revert, attempt)
                                .toBson()
                                .toJson();
                        decided = catchThrowable(() -> ask(cluster, shard, decide)) == null;
                    }
                    assertThatThrownBy(block::join).hasMessageContaining("timed out");
                }
                assertThat(decided).isTrue();
                assertThatThrownBy(() ->
                                things.withTimeout(300, TimeUnit.MILLISECONDS).insertOne(new Document()))
                        .isInstanceOf(MongoException.class);
            }
        }
    }

    @Test
    void aFormerOwnerReceivesChunksAfterAResharding(@TempDir Path directory) {
        try (ClusterByHand cluster = new ClusterByHand(directory, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                MongoCollection<Document> things = client.getDatabase("late").getCollection("things");
                admin.run("{enableSharding: 'late', primaryShard: 'a'}");
                admin.run("{shardCollection: 'late.things', key: {k: 1}}");
                things.insertOne(FIRST);
                admin.run("{moveChunk: 'late.things', find: {k: 1}, to: 'b'}");
                admin.run(
                        "{reshardCollection: 'late.things', key: {_id: 1}, numInitialChunks: 1, shardDistribution: [{shard: 'b'}]}");
                assertThat(client.getDatabase("late").listCollectionNames()).containsExactly("things");
                admin.run("{moveChunk: 'late.things', find: {_id: 1}, to: 'a'}");
                assertThat(things.find()).containsExactly(FIRST);
            }
        }
    }

    /** Returns the ID of the pending revert. */
    private static UUID reshardReversibly(Admin admin) {
        admin.run("{shardCollection: 'late.things', key: {k: 1}}");
        admin.run("{reshardCollection: 'late.things', key: {_id: 'hashed'}, reversible: true}");
        return admin.config("collections")
                .find(new Document("_id", "late.things"), BsonDocument.class)
                .first()
                .getDocument("reshardingFields")
                .getBinary("reshardingUUID")
                .asUuid();
    }

    private static Document planOfAll(Document row, String from, String to) {
        return new Document("_id", new BsonBinary(UUID.randomUUID()))
                .append("ns", row.get("_id"))
                .append("uuid", row.get("uuid"))
                .append("epoch", row.get("lastmodEpoch"))
                .append("timestamp", row.get("timestamp"))
                .append("min", new Document("_id", new MinKey()))
                .append("max", new Document("_id", new MaxKey()))
                .append("from", from)
                .append("to", to)
                .append("waitForDelete", false)
                .append("decision", "OPEN");
    }

    /** A shard may hold a collection that the cluster does not know, of a name that is taken: tracking it is given up. */
    @Test
    void nobodyIsBlockedWhereTheNameIsTaken(@TempDir Path folder) {
        try (ClusterByHand cluster = new ClusterByHand(folder, 1)) {
            cluster.shard("a", 1);
            cluster.shard("b", 1);
            try (MongoClient client = cluster.client()) {
                Admin admin = new Admin(client);
                Document unused = admin.run("{shardCollection: 'late.taken', key: {k: 1}}");
                String owner = admin.config("chunks").find().first().getString("shard");
                String other = cluster.members(owner.equals("a") ? "b" : "a").getFirst();
                try (MongoClient direct = ClusterByHand.direct(other)) {
                    MongoCollection<Document> stray = direct.getDatabase("late").getCollection("taken");
                    stray.insertOne(FIRST);
                    RawDocument ignored =
                            ask(cluster, other, "{_shardsvrPrepareCollection: 'late.taken', key: {_id: 1}}");
                    ignored = ask(cluster, other, "{_shardsvrRefreshPlacement: 'late.taken', release: true}");
                    assertThatThrownBy(() ->
                                    stray.withTimeout(20, TimeUnit.SECONDS).insertOne(new Document("_id", 2)))
                            .isInstanceOfSatisfying(
                                    MongoException.class,
                                    refused -> assertThat(refused.getCode()).isEqualTo(13388));
                }
            }
        }
    }

    private static RawDocument ask(ClusterByHand cluster, String shard, String command) {
        BsonDocument body = BsonDocument.parse(command);
        return cluster.internal()
                .run(
                        shard,
                        "admin",
                        RawDocument.of(body),
                        Operation.ofProcess(body.getFirstKey(), "admin", Deadline.in(Clock.SYSTEM, 60_000)));
    }

    private static boolean isRunning(MongoClient direct, String command) {
        Document running = new Admin(direct).run("{currentOp: 1, 'command.%s': {$exists: true}}".formatted(command));
        return !running.getList("inprog", Document.class).isEmpty();
    }
}
