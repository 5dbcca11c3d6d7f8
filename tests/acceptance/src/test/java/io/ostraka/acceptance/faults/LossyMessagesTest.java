package io.ostraka.acceptance.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.histories.Bank;
import io.ostraka.acceptance.histories.Changes;
import io.ostraka.acceptance.histories.Chunks;
import io.ostraka.acceptance.histories.Increments;
import io.ostraka.acceptance.histories.Inserts;
import io.ostraka.acceptance.histories.Reshardings;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.histories.WholeCollection;
import io.ostraka.acceptance.histories.Workload;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.core.time.Clock;
import io.ostraka.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Messages between router, shards and config server are lost, late and heard twice, and whoever leads begins anew in the middle,
 * while chunks are split, merged and moved: writes are there once, counts are exact at all times, and nothing is left of any
 * move. A failure names its seed, which draws the faults; threads run as they like.
 */
class LossyMessagesTest {
    private static final List<String> SHARDED = List.of("d.all", "d.things");
    /** At most; how bad the network is, the seed says. */
    private static final double LOSES = 0.008;

    private static final double DELAYS = 0.02;

    /** A busy machine may need longer until something is shown. */
    private static final long LONGER_NANOS = 180_000_000_000L;

    @TempDir
    Path folder;

    @Test
    @Tag("scaled")
    void nothingIsLostOrDoneTwice() throws IOException {
        run(TestSize.of(6, 40, 600), seed -> new Chunks(SHARDED, seed));
    }

    @Test
    @Tag("long")
    void nothingIsLostOrDoneTwiceDuringReshardings() throws IOException {
        run(TestSize.ofLong(40, 600), _ -> new Reshardings(SHARDED));
    }

    private void run(int seconds, LongFunction<Changes> made) throws IOException {
        long seed = Seeds.fresh();
        Random random = new Random(seed);
        Changes changes = made.apply(seed);
        LossyNetwork network =
                new LossyNetwork(Clock.SYSTEM, seed, random.nextDouble(LOSES), random.nextDouble(DELAYS));
        List<String> restarted = new ArrayList<>();
        WholeCollection whole = new WholeCollection(TestSize.of(1_000, 10_000), TestSize.of(3, 5));
        List<Workload> work = List.of(new Inserts(), new Increments(), whole, new Bank(seed));
        BooleanSupplier enough = () -> changes.isEnough() && work.stream().allMatch(Workload::isEnough);
        try (LossyCluster cluster = new LossyCluster(folder, network);
                MongoClient client = MongoClients.create(cluster.uri())) {
            for (String shard : cluster.shards()) {
                Awaiting.await(() -> isDone(client, new Document("addShard", shard)));
            }
            UnderFaults.run(
                    () -> MongoClients.create(cluster.uri()),
                    work,
                    () -> {
                        network.begin();
                        for (String each : SHARDED) {
                            Document shard =
                                    new Document("shardCollection", each).append("key", new Document("_id", 1));
                            Awaiting.await(() -> isDone(client, shard));
                        }
                        fail(cluster, changes, random, seconds, enough, restarted);
                        network.heal();
                    },
                    "seed " + seed);
            System.out.println(changes.summary() + ", restarted " + restarted + ", " + network.summary());
            changes.check(client);
            assertThat(changes.isEnough()).as(changes.summary()).isTrue();
            nothingIsLeft(cluster, client);
        } catch (AssertionError e) {
            throw new AssertionError(
                    "seed " + seed + ", restarted " + restarted + ", " + changes.summary() + ", " + network.summary(),
                    e);
        }
    }

    /** What is asked for again until it is done, as every change of the cluster can be. */
    private static boolean isDone(MongoClient client, Document command) {
        try {
            return client.getDatabase("admin").runCommand(command).getDouble("ok") == 1;
        } catch (com.mongodb.MongoException notNow) {
            return false;
        }
    }

    private static void fail(
            LossyCluster cluster,
            Changes changes,
            Random random,
            int seconds,
            BooleanSupplier enough,
            List<String> restarted) {
        long end = System.nanoTime() + seconds * 1_000_000_000L;
        long atLast = end + LONGER_NANOS;
        BooleanSupplier goOn =
                () -> System.nanoTime() - end < 0 || !enough.getAsBoolean() && System.nanoTime() - atLast < 0;
        CompletableFuture<Void> moving = CompletableFuture.runAsync(
                () -> {
                    try (MongoClient client = MongoClients.create(cluster.uri())) {
                        changes.work(client, goOn);
                    }
                },
                task -> Thread.ofPlatform().start(task));
        while (goOn.getAsBoolean()) {
            pass(1_000 + random.nextInt(4_000));
            // On a busy machine, operations outlast this interval, so it grows once the planned time is over.
            long next = System.nanoTime() + Math.max(0, System.nanoTime() - end) / 2;
            Awaiting.await(Duration.ofNanos(LONGER_NANOS), () -> System.nanoTime() - next >= 0 || !goOn.getAsBoolean());
            restarted.add(cluster.restart(random.nextInt(cluster.size())));
        }
        moving.join();
    }

    /** A move that has ended leaves no state, on no side. */
    private static void nothingIsLeft(LossyCluster cluster, MongoClient client) {
        Awaiting.await(
                Duration.ofSeconds(60),
                () -> client.getDatabase("config").getCollection("movePlans").countDocuments() == 0);
        Awaiting.await(
                Duration.ofSeconds(60),
                () -> client.getDatabase("config").getCollection("coordinators").countDocuments() == 0);
        for (int shard = 0; shard < cluster.shards().size(); shard++) {
            try (MongoClient direct = MongoClients.create(cluster.uri(shard))) {
                for (String kind : List.of("donations", "receipts", "rangeDeletions")) {
                    Awaiting.await(
                            Duration.ofSeconds(60),
                            () -> direct.getDatabase("config")
                                            .getCollection(kind)
                                            .countDocuments()
                                    == 0);
                }
                for (String name : direct.getDatabase("d").listCollectionNames()) {
                    assertThat(direct.getDatabase("d").runCommand(new Document("validate", name)))
                            .containsEntry("valid", true);
                }
            }
        }
    }

    /** Failures keep their distance by the clock: it is what they are about. */
    private static void pass(int millis) {
        long end = System.nanoTime() + millis * 1_000_000L;
        while (System.nanoTime() - end < 0) {
            LockSupport.parkNanos(end - System.nanoTime());
        }
    }
}
