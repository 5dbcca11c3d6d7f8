package io.ostraka.acceptance.faults;

import static io.ostraka.acceptance.faults.InspectedDeployment.code;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A config server that was frozen or partitioned can deliver a step of a DDL operation long after the operation has ended. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class DelayedDdlRequestTest {
    private static final int BODY_OFFSET = 21;
    private static final String SHARD = "shardCollection: 'DB.c', key: {_id: 'hashed'};";
    private static final String INSERT = "insert: 'c', documents: [{_id: 1, k: 1}, {_id: 2, k: 2}, {_id: 3, k: 3}];";
    private static final String TTL =
            "createIndexes: 'c', indexes: [{key: {at: 1}, name: 'ttl', expireAfterSeconds: 60}];";
    private static final String DROP_TTL = "dropIndexes: 'c', index: 'ttl';";
    private static final String VIEW = "create: 'v', viewOn: 'c', pipeline: [];";
    private static final String MOVE_PRIMARY = "movePrimary: 'DB', to: 'shard1';";

    private record Sent(String address, BsonDocument body) {}

    private final LossyNetwork network = new LossyNetwork(Clock.SYSTEM, 1, 0, 0);
    private final List<MongoClient> shards = new ArrayList<>();
    private LossyCluster cluster;
    private MongoClient client;
    private int databases;
    private String database;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        cluster = new LossyCluster(directory, network);
        client = MongoClients.create(cluster.uri());
        new Admin(client).run("{balancerStop: 1}");
        for (String shard : cluster.shards()) {
            new Admin(client).run(new Document("addShard", shard));
            shards.add(MongoClients.create(cluster.uri(shards.size())));
        }
    }

    @AfterAll
    void stop() {
        shards.forEach(MongoClient::close);
        client.close();
        cluster.close();
    }

    @BeforeEach
    void createDatabase() {
        network.drop(_ -> false);
        database = "d" + ++databases;
        run("enableSharding: 'DB', primaryShard: 'shard0'");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                SHARD + TTL + DROP_TTL,
                SHARD + TTL + DROP_TTL + TTL,
                SHARD + TTL + "collMod: 'c', index: {name: 'ttl', expireAfterSeconds: 1};"
                        + "collMod: 'c', index: {name: 'ttl', expireAfterSeconds: 9999}",
                SHARD + INSERT + "renameCollection: 'DB.c', to: 'DB.b'; renameCollection: 'DB.b', to: 'DB.c';"
                        + "insert: 'b', documents: [{_id: 'new'}]",
                SHARD + "drop: 'c'",
                "shardCollection: 'DB.c', key: {m: 1}, timeseries: {timeField: 't', metaField: 'm'}; drop: 'c'",
                VIEW + MOVE_PRIMARY + "movePrimary: 'DB', to: 'shard0'",
                VIEW + MOVE_PRIMARY + "drop: 'v'",
                INSERT + MOVE_PRIMARY + "movePrimary: 'DB', to: 'shard0'",
                INSERT + "moveCollection: 'DB.c', toShard: 'shard1'; moveCollection: 'DB.c', toShard: 'shard0';"
                        + "untrackUnshardedCollection: 'DB.c'",
                SHARD + INSERT + "reshardCollection: 'DB.c', key: {k: 1}, numInitialChunks: 1, reversible: true;"
                        + "revertReshardCollection: 'DB.c'",
                SHARD + INSERT + "unshardCollection: 'DB.c', toShard: 'shard1'; drop: 'c';" + INSERT,
                "shardCollection: 'DB.c', key: {k: 1};" + INSERT
                        + "moveChunk: 'DB.c', find: {k: 1}, to: 'shard1', _waitForDelete: true;"
                        + "moveChunk: 'DB.c', find: {k: 1}, to: 'shard0', _waitForDelete: true"
            })
    void delayedRequestsChangeNothing(String commands) {
        List<Sent> sent = new CopyOnWriteArrayList<>();
        network.observeWithAddress((address, frame) -> {
            BsonDocument body = body(frame);
            if (body.getFirstKey().matches("_shardsvr.*|collMod|create") && !body.containsKey("databaseVersion")) {
                sent.add(new Sent(address, body));
            }
        });
        run(commands);
        network.observe(_ -> {});
        List<String> before = contents();
        assertThat(sent).isNotEmpty();
        for (Sent request : sent) {
            var _ = catchThrowable(() -> deliver(request));
            assertThat(contents()).as(request.body().getFirstKey()).containsExactlyInAnyOrderElementsOf(before);
        }
    }

    /** A resumed {@code movePrimary} would otherwise move a database that the client has since recreated. */
    @Test
    void retriedMovePrimaryWaitsForTheCleanup() {
        // The old primary shard can drop the emptied collection by itself, but not the view.
        run(INSERT + VIEW);
        network.drop(frame -> body(frame).getFirstKey().equals("_shardsvrDropEmptied"));
        String limited = MOVE_PRIMARY + ", maxTimeMS: 300";
        Awaiting.await(() -> {
            var _ = codeOf(limited);
            return new Admin(client)
                            .config("databases")
                            .countDocuments(new Document("_id", database).append("primary", "shard1"))
                    == 1;
        });
        assertThat(codeOf(limited)).isEqualTo(ErrorCode.MAX_TIME_MS_EXPIRED.number());
        network.drop(_ -> false);
        run(MOVE_PRIMARY);
        assertThat(shards.getFirst().getDatabase(database).listCollectionNames())
                .isEmpty();
    }

    private void run(String commands) {
        for (String command : commands.split(";", 0)) {
            assertThat(codeOf(command)).as(command).isZero();
        }
    }

    private int codeOf(String command) {
        return code(
                client,
                command.contains("'DB") ? "admin" : database,
                "{" + command.replace("DB", database).replace(";", "") + "}");
    }

    static BsonDocument body(byte[] frame) {
        int size = ByteBuffer.wrap(frame).order(ByteOrder.LITTLE_ENDIAN).getInt(BODY_OFFSET);
        return RawDocument.of(Arrays.copyOfRange(frame, BODY_OFFSET, BODY_OFFSET + size))
                .toBson();
    }

    private void deliver(Sent request) {
        BsonDocument body = request.body().clone();
        String target = body.getString("$db").getValue();
        body.keySet()
                .removeIf(name -> (name.startsWith("$") && !name.equals(Fields.DDL_STEP)) || name.equals("maxTimeMS"));
        var _ = cluster.internal()
                .run(
                        request.address(),
                        target,
                        RawDocument.of(body),
                        Operation.ofProcess(body.getFirstKey(), target, Deadline.in(Clock.SYSTEM, 10_000)));
    }

    /** Returns each shard's collections, indexes and documents. */
    private List<String> contents() {
        List<String> lines = new ArrayList<>();
        for (MongoClient shard : shards) {
            MongoDatabase stored = shard.getDatabase(database);
            for (BsonDocument collection : stored.listCollections(BsonDocument.class)) {
                String name = collection.getString("name").getValue();
                String prefix = shards.indexOf(shard) + " " + name + " ";
                lines.add(prefix + collection.get("options"));
                if (collection.getString("type").getValue().equals("collection") && !name.startsWith("system.")) {
                    stored.getCollection(name).listIndexes().forEach(index -> lines.add(prefix + index));
                    stored.getCollection(name).find().forEach(document -> lines.add(prefix + document));
                }
            }
        }
        return lines;
    }
}
