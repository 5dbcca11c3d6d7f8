package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The balancer continues with the other shards while one has no primary, or a slow migration. */
class AbsentShardTest {
    private static final Duration OUTAGE = Duration.ofSeconds(50);

    private World world;
    private Client client;

    private void simulate(Consumer<LossyNetwork> scenario) throws Exception {
        Scheduler scheduler = new Scheduler(1);
        LossyNetwork network = new LossyNetwork(scheduler, 1, 0, 0);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World opened =
                        new World(scheduler, new Random(1), network, folder.path(), resources, Mutant.NONE, 4)) {
                    world = opened;
                    client = world.client();
                    admin("{balancerStop: 1}");
                    scenario.accept(network);
                }
            });
        }
    }

    private BsonDocument admin(String command) {
        return client.untilKnown("admin", BsonDocument.parse(command));
    }

    private void shard(String database, String primary, int chunks) {
        admin(String.format(Locale.ROOT, "{enableSharding: '%s', primaryShard: '%s'}", database, primary));
        admin(String.format(Locale.ROOT, "{shardCollection: '%s.c', key: {k: 1}}", database));
        for (int k = 1; k < chunks; k++) {
            admin(String.format(Locale.ROOT, "{split: '%s.c', middle: {k: %d}}", database, k));
        }
    }

    private void assign(String database, String shard) {
        admin(String.format(Locale.ROOT, "{addShardToZone: '%s', zone: '%s'}", shard, shard));
        admin(String.format(
                Locale.ROOT,
                "{updateZoneKeyRange: '%s.c', min: {k: {$minKey: 1}}, max: {k: {$maxKey: 1}}, zone: '%s'}",
                database,
                shard));
    }

    private int chunksOn(String shard) {
        return client.all(
                        "config",
                        BsonDocument.parse(
                                String.format(Locale.ROOT, "{find: 'chunks', filter: {shard: '%s'}}", shard)))
                .size();
    }

    private void await(int seconds, BooleanSupplier condition) {
        for (int second = 0; !condition.getAsBoolean(); second += 2) {
            assertThat(second).as("seconds waited").isLessThan(seconds);
            world.clock().pause(Duration.ofSeconds(2).toNanos());
        }
    }

    private void losePrimary(int shard) {
        Thread.ofVirtual().start(() -> world.stepDown(shard, OUTAGE));
        world.clock().pause(1_000_000);
    }

    private static List<String> blockers(BsonDocument reply) {
        return reply.getArray("blockers").stream()
                .map(blocker -> blocker.asDocument().toJson())
                .toList();
    }

    @Test
    void othersDrainWhileTheAbsentShardNeitherGivesNorReceives() throws Exception {
        simulate(_ -> {
            shard("drained", "shard0", 6);
            shard("zoned", "shard1", 1);
            shard("even", "shard2", 1);
            assign("zoned", "shard3");
            losePrimary(3);
            admin("{removeShard: 'shard0'}");
            admin("{balancerStart: 1}");

            await(
                    40,
                    () -> admin("{removeShard: 'shard0'}")
                            .getString("state")
                            .getValue()
                            .equals("completed"));
            assertThat(chunksOn("shard3")).isZero();
            for (String namespace : List.of("zoned.c", "even.c")) {
                BsonDocument status = admin(String.format(Locale.ROOT, "{balancerCollectionStatus: '%s'}", namespace));
                assertThat(status.getBoolean("balancerCompliant").getValue()).isFalse();
                assertThat(status.getString("firstComplianceViolation").getValue())
                        .isEqualTo("shardUnavailable");
                assertThat(blockers(status)).singleElement().asString().contains("shardUnavailable", "Shard shard3");
            }

            await(100, () -> chunksOn("shard3") == 1);
            assertThat(admin("{balancerCollectionStatus: 'zoned.c'}")
                            .getBoolean("balancerCompliant")
                            .getValue())
                    .isTrue();
        });
    }

    @Test
    void aMigrationThatLosesItsDonorDoesNotStopOthersToItsRecipient() throws Exception {
        simulate(_ -> {
            shard("stalled", "shard0", 2);
            shard("later", "shard1", 6);
            assign("stalled", "shard2");
            world.slowConfigWrites(Duration.ofMillis(50));
            admin("{balancerStart: 1}");
            while (client.all("config", BsonDocument.parse("{find: 'movePlans'}"))
                    .isEmpty()) {
                world.clock().pause(1_000_000);
            }
            losePrimary(0);
            assign("later", "shard2");

            await(40, () -> chunksOn("shard1") == 0);
            assertThat(chunksOn("shard0")).isEqualTo(2);
            assertThat(admin("{balancerStatus: 1}")
                            .getBoolean("inBalancerRound")
                            .getValue())
                    .isTrue();
            admin("{removeShard: 'shard0'}");
            BsonDocument drain = admin("{removeShard: 'shard0'}");
            assertThat(drain.getString("state").getValue()).isEqualTo("ongoing");
            assertThat(blockers(drain)).anyMatch(blocker -> blocker.contains("shardUnavailable"));

            await(100, () -> chunksOn("shard2") == 8);
        });
    }

    @Test
    void aDatabaseWhoseDropWaitsForTheAbsentShardDoesNotStopMigrations() throws Exception {
        simulate(_ -> {
            admin("{enableSharding: 'dropped', primaryShard: 'shard0'}");
            shard("later", "shard1", 1);
            losePrimary(3);
            Thread.ofVirtual()
                    .start(() -> world.client().untilKnown("dropped", BsonDocument.parse("{dropDatabase: 1}")));
            admin("{removeShard: 'shard0'}");
            admin("{balancerStart: 1}");
            world.clock().pause(Duration.ofSeconds(8).toNanos());

            assign("later", "shard2");

            await(20, () -> chunksOn("shard2") == 1);
        });
    }

    @Test
    @Tag("long")
    void aSlowMigrationDoesNotDelayThoseOfOtherShards() throws Exception {
        simulate(_ -> {
            shard("slow", "shard0", 1);
            shard("fast", "shard1", 12);
            client.write(
                    "slow",
                    BsonDocument.parse(String.format(
                            Locale.ROOT, "{insert: 'c', documents: [{k: 0, pad: '%s'}]}", "x".repeat(50_000))));
            world.slowLargeWrites(2, Duration.ofSeconds(25));
            assign("slow", "shard2");
            assign("fast", "shard3");
            admin("{balancerStart: 1}");

            await(20, () -> chunksOn("shard3") == 12);
            assertThat(chunksOn("shard2")).isZero();
            admin("{balancerStop: 1}");
            assertThat(chunksOn("shard2")).isOne();
            assertThat(admin("{balancerStatus: 1}").getArray("recentDecisions").toString())
                    .contains("slow.c");
        });
    }
}
