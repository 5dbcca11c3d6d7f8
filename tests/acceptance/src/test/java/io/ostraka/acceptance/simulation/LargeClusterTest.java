package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.TestSize;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves data in large simulated clusters, under {@link CheckedWriters checked writes}. */
@Tag("long")
class LargeClusterTest {
    private static final int DOCUMENTS = 2_000;
    private static final int MIGRATIONS = 10;
    private static final double LOSS_RATE = 0.0005;
    private static final Duration ELECTION = Duration.ofSeconds(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private final long seed = TestSize.seed(1);

    @Test
    void aHundredShardsMigrateDrainAndFailOverTheirConfigServers() {
        System.out.println("Seed " + seed);
        int shards = 100;
        int chunks = 20_000;
        World.run(seed, shards, LOSS_RATE, (world, network) -> {
            while (world.routers().size() < 30) {
                var _ = world.addRouter();
            }
            Client client = world.client();
            CheckedWriters writers = createCollection(world, chunks);
            // The entries of the ID index have chunks too.
            int allChunks = countChunks(client, "{}");
            assertThat(allChunks).isEqualTo(chunks + shards);
            network.begin();
            writers.during(() -> {
                for (int key = 0; key < MIGRATIONS; key++) {
                    migrate(client, key, 1 + key % 3);
                }
                client.admin("{startShardDraining: 'shard1'}");
                awaitChunksAtMost(world, "shard1", chunks / shards / 2);
                world.stepDownConfigServer(ELECTION);
                awaitChunksAtMost(world, "shard1", 0);
                world.stepDownConfigServer(ELECTION);
                migrate(client, 0, shards - 1);
            });
            network.heal();
            world.settle();
            System.out.println(writers.check() + " checked writes, " + network.summary());
            assertThat(countChunks(client, "{}")).isEqualTo(allChunks);
            assertThat(client.all("admin", BsonDocument.parse("{checkMetadataConsistency: 1}")))
                    .isEmpty();
            client.admin("{commitShardRemoval: 'shard1'}");
            var _ = writers.check();
        });
    }

    @Test
    void aReshardingOf64ShardsEnds() {
        System.out.println("Seed " + seed);
        int shards = 64;
        World.run(seed, shards, 0, (world, _) -> {
            Client client = world.client();
            CheckedWriters writers = createCollection(world, shards);
            writers.during(() -> {
                var _ = client.once(
                        "admin",
                        BsonDocument.parse("{reshardCollection: 'd.c', key: {_id: 'hashed'}}"),
                        TIMEOUT.toMillis());
                world.clock().pause(POLL_INTERVAL.toNanos());
            });
            world.settle();
            System.out.println(writers.check() + " checked writes");
            List<BsonDocument> stored =
                    client.all("config", BsonDocument.parse("{find: 'collections', filter: {_id: 'd.c'}}"));
            assertThat(stored.getFirst().getDocument("key")).containsOnlyKeys("_id");
            assertThat(IntStream.range(0, shards).map(shard -> countChunks(client, "{shard: 'shard" + shard + "'}")))
                    .as("the chunks of each shard")
                    .containsOnly(countChunks(client, "{}") / shards);
        });
    }

    private CheckedWriters createCollection(World world, int chunks) {
        Client client = world.client();
        client.admin("{enableSharding: 'd', primaryShard: 'shard0'}");
        client.admin("{shardCollection: 'd.c', key: {k: 'hashed'}, numInitialChunks: " + chunks + "}");
        client.admin("{configureCollectionBalancing: 'd.c', enableAutoMerger: false}");
        CheckedWriters writers = new CheckedWriters(world, seed, DOCUMENTS);
        IntStream.range(0, 20 * MIGRATIONS).forEach(writers::incrementAndRetryLater);
        return writers;
    }

    private static void migrate(Client client, int key, int shard) {
        client.admin("{moveChunk: 'd.c', find: {k: " + key + "}, to: 'shard" + shard + "'}");
    }

    private static void awaitChunksAtMost(World world, String shard, int chunks) {
        Client client = world.client();
        long end = world.clock().nanos() + TIMEOUT.toNanos();
        while (countChunks(client, "{shard: '" + shard + "'}") > chunks) {
            assertThat(world.clock().nanos()).as("the drain of %s", shard).isLessThan(end);
            world.clock().pause(POLL_INTERVAL.toNanos());
        }
    }

    private static int countChunks(Client client, String filter) {
        return client.untilKnown("config", BsonDocument.parse("{count: 'chunks', query: " + filter + "}"))
                .getNumber("n")
                .intValue();
    }
}
