package io.ostraka.acceptance.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** A simulated cluster without faults or balancing, in which a test can hold a migration or resharding at one of its steps. */
@NullMarked
record CopyWorld(World world, Scheduler scheduler, LossyNetwork network, Client client, int shards) {
    static void simulate(int shards, Mutant mutant, Consumer<CopyWorld> scenario) {
        simulate(shards, mutant, Balancer.Limits.DEFAULT, scenario);
    }

    static void simulate(int shards, Mutant mutant, Balancer.Limits balancer, Consumer<CopyWorld> scenario) {
        long seed = TestSize.seed(1);
        Scheduler scheduler = new Scheduler(seed);
        LossyNetwork network = new LossyNetwork(scheduler, seed, 0, 0);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World world = new World(
                        scheduler,
                        new Random(seed),
                        network,
                        folder.path(),
                        resources,
                        mutant,
                        shards,
                        MemberProcess.Kind.SHARD,
                        balancer)) {
                    CopyWorld cluster = new CopyWorld(world, scheduler, network, world.client(), shards);
                    cluster.admin("{balancerStop: 1}");
                    cluster.admin("{enableSharding: 'd', primaryShard: 'shard0'}");
                    scenario.accept(cluster);
                }
            });
        }
    }

    @SuppressWarnings("AnnotateFormatMethod") // Some templates are not constants.
    static String json(String template, Object... values) {
        return String.format(Locale.ROOT, template, values);
    }

    static boolean mentions(byte[] frame, String text) {
        return new String(frame, StandardCharsets.ISO_8859_1).contains(text);
    }

    void admin(String command) {
        var _ = client.untilKnown("admin", BsonDocument.parse(command));
    }

    /** Runs a retryable write that must succeed. */
    void write(String command) {
        assertThat(client.write(World.DATABASE, BsonDocument.parse(command))).doesNotContainKey("writeErrors");
    }

    void pause(Duration duration) {
        scheduler.pause(duration.toNanos());
    }

    /** Runs a command, and loses its requests of one name until {@code meanwhile} has run. */
    void holding(String request, String command, Runnable meanwhile) {
        CompletableFuture<Boolean> reached = new CompletableFuture<>();
        network.drop(frame -> {
            boolean held = mentions(frame, request);
            if (held) {
                reached.complete(true);
            }
            return held;
        });
        World.together(List.of(
                () -> {
                    try {
                        admin(command);
                    } finally {
                        reached.complete(false);
                    }
                },
                () -> {
                    try {
                        assertThat(reached.join()).as("%s was sent", request).isTrue();
                        meanwhile.run();
                    } finally {
                        network.drop(_ -> false);
                    }
                }));
    }
}
