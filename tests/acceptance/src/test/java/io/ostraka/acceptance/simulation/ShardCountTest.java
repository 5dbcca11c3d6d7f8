package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.time.Duration;
import java.util.Random;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the requests that a cluster sends as it grows, in simulated time. */
@Tag("long")
class ShardCountTest {
    @ParameterizedTest
    @ValueSource(ints = {4, 100})
    void targetedWorkIsConstantAndIdleWorkLinear(int shards) throws Exception {
        Scheduler scheduler = new Scheduler(1);
        LossyNetwork network = new LossyNetwork(scheduler, 1, 0, 0);
        ToLongFunction<Runnable> requests = work -> {
            long before = network.framesSent();
            work.run();
            return network.framesSent() - before;
        };
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World world =
                        new World(scheduler, new Random(1), network, folder.path(), resources, Mutant.NONE, shards)) {
                    Client client = world.client();
                    long ddl = requests.applyAsLong(() ->
                            client.once("admin", BsonDocument.parse("{shardCollection: 'd.c', key: {k: 'hashed'}}")));
                    client.once("d", BsonDocument.parse("{count: 'c'}"));
                    long finds = requests.applyAsLong(() -> IntStream.range(0, 100)
                            .forEach(key ->
                                    client.once("d", BsonDocument.parse("{find: 'c', filter: {k: " + key + "}}"))));
                    long idle = requests.applyAsLong(
                            () -> scheduler.pause(Duration.ofMinutes(1).toNanos()));
                    System.out.println(shards + " shards: " + ddl + " requests to shard a collection, " + finds
                            + " for 100 finds, " + idle + " in an idle minute");
                    assertThat(ddl).isLessThan(20 + 8L * shards);
                    assertThat(finds).isBetween(200L, 220L);
                    assertThat(idle).isLessThan(100 + 40L * shards);
                }
            });
        }
    }
}
