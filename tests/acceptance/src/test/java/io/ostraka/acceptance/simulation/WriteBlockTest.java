package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.testing.Seeds;
import io.ostraka.wire.message.FrameDecoder;
import io.ostraka.wire.message.FrameEncoder;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.message.Message;
import io.ostraka.wire.transport.Link;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.junit.jupiter.api.Test;

/**
 * {@code setUserWriteBlockMode} is answered when all routers obey, and because they say so: no time-out passes meanwhile, which the
 * clock of a simulated world tells exactly.
 */
class WriteBlockTest {
    /** The least time after which a router that is told nothing asks by itself. */
    private static final long ASKS_BY_ITSELF_NANOS = 10_000_000_000L;

    @Test
    void allRoutersObeyWhenItIsAnswered() throws Exception {
        long seed = Seeds.fresh();
        Scheduler scheduler = new Scheduler(seed);
        LossyNetwork network = new LossyNetwork(scheduler, seed, 0, 0);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World world =
                        new World(scheduler, new Random(seed), network, folder.path(), resources, Mutant.NONE, 2)) {
                    check(world, network, seed);
                    checkDelayedWrites(world, network, seed);
                    checkShardThatMissesUnblocking(world, network, seed);
                    checkUnnotifiedRouter(world, network, seed);
                    checkRouterWithoutConfigServers(world, network, seed);
                }
            });
        }
    }

    private static void check(World world, LossyNetwork network, long seed) {
        BsonDocument insert = BsonDocument.parse("{insert: 'things', documents: [{}], $db: 'd'}");
        for (String router : world.routers()) {
            assertThat(ask(network, router, insert)).as("seed %d", seed).containsEntry("ok", new BsonDouble(1));
        }
        long before = world.clock().nanos();
        BsonDocument blocked = BsonDocument.parse("{setUserWriteBlockMode: 1, global: true, $db: 'admin'}");
        assertThat(ask(network, world.routers().getFirst(), blocked)).containsEntry("ok", new BsonDouble(1));
        assertThat(world.clock().nanos() - before).as("seed %d", seed).isLessThan(ASKS_BY_ITSELF_NANOS / 2);
        for (String router : world.routers()) {
            assertThat(ask(network, router, insert))
                    .as("seed %d", seed)
                    .containsEntry("code", new BsonInt32(ErrorCode.USER_WRITES_BLOCKED.number()));
        }
        BsonDocument free = BsonDocument.parse("{setUserWriteBlockMode: 1, global: false, $db: 'admin'}");
        assertThat(ask(network, world.routers().getFirst(), free)).containsEntry("ok", new BsonDouble(1));
        for (String router : world.routers()) {
            assertThat(ask(network, router, insert)).as("seed %d", seed).containsEntry("ok", new BsonDouble(1));
        }
    }

    /** Holds a router's request to a shard or config server until the block is confirmed. */
    private static void checkDelayedWrites(World world, LossyNetwork network, long seed) {
        Map.of(
                        "{insert: 'things', documents: [{late: 1}], $db: 'd'}", "late",
                        "{update: 'things', updates: [{q: {}, u: {$set: {late: 1}}, multi: true}], $db: 'd'}", "late",
                        "{bulkWrite: 1, ops: [{insert: 0, document: {late: 1}}], nsInfo: [{ns: 'd.things'}], $db: 'admin'}",
                                "late",
                        "{aggregate: 'things', pipeline: [{$set: {late: 1}}, {$merge: 'things'}], cursor: {}, $db: 'd'}",
                                "late",
                        "{drop: 'things', $db: 'd'}", "things")
                .entrySet()
                .stream()
                .sorted(Map.Entry.comparingByKey())
                .forEach(write -> {
                    AtomicBoolean delayed = new AtomicBoolean();
                    network.observe(request -> {
                        String text = new String(request, StandardCharsets.ISO_8859_1);
                        if (text.contains("$ostraka") && text.contains(write.getValue()) && !delayed.getAndSet(true)) {
                            setBlocked(world, network, true);
                        }
                    });
                    assertThat(ask(network, world.routers().getLast(), BsonDocument.parse(write.getKey()))
                                    .toJson())
                            .as("seed %d, %s", seed, write.getKey())
                            .contains("User writes blocked");
                    setBlocked(world, network, false);
                });
        assertThat(ask(
                                network,
                                world.routers().getLast(),
                                BsonDocument.parse("{find: 'things', projection: {_id: 0}, $db: 'd'}"))
                        .getDocument("cursor")
                        .getArray("firstBatch"))
                .containsOnly(new BsonDocument());
    }

    private static void checkShardThatMissesUnblocking(World world, LossyNetwork network, long seed) {
        setBlocked(world, network, true);
        loseRequests(network, "writeBlock");
        setBlocked(world, network, false);
        for (String router : world.routers()) {
            assertThat(ask(network, router, BsonDocument.parse("{insert: 'things', documents: [{}], $db: 'd'}")))
                    .as("seed %d", seed)
                    .containsEntry("n", new BsonInt32(1));
        }
    }

    private static void setBlocked(World world, LossyNetwork network, boolean blocked) {
        assertThat(ask(
                        network,
                        world.routers().getFirst(),
                        BsonDocument.parse("{setUserWriteBlockMode: 1, global: " + blocked + ", $db: 'admin'}")))
                .containsEntry("ok", new BsonDouble(1));
    }

    private static void checkUnnotifiedRouter(World world, LossyNetwork network, long seed) {
        loseRequests(network, "getClusterParameter");
        BsonDocument block = BsonDocument.parse("{setUserWriteBlockMode: 1, global: true, $db: 'admin'}");
        assertThat(ask(network, world.routers().getFirst(), block)).containsEntry("ok", new BsonDouble(1));
        assertThat(ask(
                        network,
                        world.routers().getLast(),
                        BsonDocument.parse("{insert: 'things', documents: [{}], $db: 'd'}")))
                .as("seed %d", seed)
                .containsEntry("code", new BsonInt32(ErrorCode.USER_WRITES_BLOCKED.number()));
    }

    private static void checkRouterWithoutConfigServers(World world, LossyNetwork network, long seed) {
        BsonDocument insert = BsonDocument.parse("{insert: 'things', documents: [{}], $db: 'd'}");
        for (boolean blocked : List.of(false, true, false)) {
            loseRequests(network, "getClusterParameter");
            setBlocked(world, network, blocked);
            loseRequests(network, "ClusterRules");
            world.clock().pause(2 * ASKS_BY_ITSELF_NANOS);
            assertThat(ask(network, world.routers().getLast(), insert))
                    .as("seed %d", seed)
                    .containsEntry(
                            blocked ? "code" : "n",
                            new BsonInt32(blocked ? ErrorCode.USER_WRITES_BLOCKED.number() : 1));
        }
        loseRequests(network, "settings");
        world.clock().pause(2 * ASKS_BY_ITSELF_NANOS);
        assertThat(ask(network, world.routers().getLast(), insert))
                .as("seed %d, without any reply", seed)
                .containsEntry("code", new BsonInt32(ErrorCode.CONFIG_SERVER_UNREACHABLE.number()));
    }

    private static void loseRequests(LossyNetwork network, String text) {
        network.observe(request -> {
            if (new String(request, StandardCharsets.ISO_8859_1).contains(text)) {
                throw ErrorCode.HOST_UNREACHABLE.because("The request is lost");
            }
        });
    }

    /** As a client asks that is no process of the cluster: the others are not ruled. */
    private static BsonDocument ask(LossyNetwork network, String router, BsonDocument command) {
        try {
            Link link = network.connect(router, Duration.ofSeconds(1));
            try {
                link.send(FrameEncoder.encode(new Message(1, 0, 0, RawDocument.of(command), Map.of())));
                Incoming answer = FrameDecoder.decode(link.receive());
                return ((Incoming.Msg) answer).message().body().toBson();
            } finally {
                link.close();
            }
        } catch (IOException lost) {
            throw new AssertionError(lost);
        }
    }
}
