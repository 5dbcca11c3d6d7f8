package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.bson.BsonDocument;

/** The balancer drains two of three shards with concurrent migrations, under writes, elections and lost messages. */
final class DrainScenario {
    private static final List<String> DRAINED = List.of("shard1", "shard2");
    private static final int MAX_POLLS = 3_000;

    private final World world;
    private final Random random;
    private final String namespace;
    private final Documents documents;
    private final Client client;

    DrainScenario(World world, long seed, String collection) {
        this.world = world;
        random = new Random(seed);
        namespace = World.DATABASE + "." + collection;
        documents = new Documents(world, random, collection);
        client = world.client();
    }

    private void admin(String command) {
        var _ = client.untilKnown("admin", BsonDocument.parse(command));
    }

    /** Returns the most migrations that one shard was seen to receive at once. */
    long run() {
        admin("{enableSharding: '" + World.DATABASE + "', primaryShard: 'shard0'}");
        admin("{shardCollection: '" + namespace + "', key: {k: 1, _id: 1}}");
        documents.insertFirst(client);
        for (int k = 0; k < 5; k++) {
            admin("{moveRange: '" + namespace + "', min: {k: " + k + ", _id: 0}, max: {k: " + (k + 1)
                    + ", _id: 0}, toShard: '" + DRAINED.get(random.nextInt(2)) + "'}");
            admin("{split: '" + namespace + "', middle: {k: " + k + ", _id: 8}}");
        }
        List<Runnable> retries = documents.incrementEarly();
        world.failures().begin();
        World.together(List.of(
                () -> documents.write(1),
                () -> documents.write(2),
                documents::writeAll,
                this::drain,
                () -> world.failures().work(random)));
        world.failures().stop();
        world.settle();
        DRAINED.forEach(shard -> admin("{stopShardDraining: '" + shard + "'}"));
        retries.forEach(Runnable::run);
        documents.check(client);
        return peakIncoming();
    }

    private void drain() {
        for (String shard : DRAINED) {
            world.pause(random);
            admin("{startShardDraining: '" + shard + "'}");
        }
        BsonDocument remaining = BsonDocument.parse("{find: 'chunks', filter: {shard: {$ne: 'shard0'}}}");
        for (int polls = 0; !client.all("config", remaining.clone()).isEmpty(); polls++) {
            assertThat(polls).as("polls until the drain ends").isLessThan(MAX_POLLS);
            documents.look(client);
            world.clock().pause(polls * 10_000_000L);
        }
    }

    private long peakIncoming() {
        long running = 0;
        long peak = 0;
        for (BsonDocument entry : client.all(
                "config",
                BsonDocument.parse("{find: 'changelog', batchSize: 1000, filter: {ns: '" + namespace
                        + "', 'details.to': 'shard0', what: {$in: ['moveChunk.start', 'moveChunk.to']}}}"))) {
            running += entry.getString("what").getValue().equals("moveChunk.start") ? 1 : -1;
            peak = Math.max(peak, running);
        }
        return peak;
    }
}
