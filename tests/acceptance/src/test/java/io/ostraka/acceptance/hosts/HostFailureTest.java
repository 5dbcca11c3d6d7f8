package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.model.Filters;
import io.ostraka.acceptance.histories.Bank;
import io.ostraka.acceptance.histories.Changes;
import io.ostraka.acceptance.histories.Chunks;
import io.ostraka.acceptance.histories.Increments;
import io.ostraka.acceptance.histories.Inserts;
import io.ostraka.acceptance.histories.ListAppend;
import io.ostraka.acceptance.histories.Reshardings;
import io.ostraka.acceptance.histories.UnderFaults;
import io.ostraka.acceptance.histories.WholeCollection;
import io.ostraka.acceptance.histories.Workload;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.TestSize;
import io.ostraka.testing.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Hosts fail one after the other while chunks are split, merged and moved without pause and a collection is resharded: writes are there once, counts are exact
 * at all times, and money in transactions of one shard stays the same. A failure names its seed.
 */
class HostFailureTest {
    private static final String OPTIONS = "serverSelectionTimeoutMS=20000&connectTimeoutMS=2000&socketTimeoutMS=20000";
    private static final List<String> SHARDED = List.of("d.all", "d.things");

    /** Writers of all documents make it wait, the more the busier the machine is. */
    private static final Duration SHARDS_WITHIN = Duration.ofMinutes(3);

    /** Longer than asked for only on a machine too busy to show enough by then. */
    private static final Duration ENOUGH_WITHIN = Duration.ofMinutes(3);

    @TempDir
    Path folder;

    @Test
    @Tag("long")
    void everythingIsThereOnceWhileHostsFailAndChunksMove() {
        run(TestSize.ofLong(90, 600));
    }

    private void run(int seconds) {
        long seed = Seeds.fresh();
        Random random = new Random(seed);
        Chunks chunks = new Chunks(List.of("d.all"), seed);
        Reshardings reshardings = new Reshardings(List.of("d.things"));
        List<String> killed = new ArrayList<>();
        List<Workload> work = List.of(
                new Inserts(),
                new Increments(),
                new WholeCollection(10_000, TestSize.ofLong(8, 20)),
                new Bank(seed),
                new ListAppend(seed));
        try (Hosts hosts = new Hosts(folder)) {
            String uri = hosts.uri(OPTIONS);
            // What an administrator asks for may take as long as writers make it wait.
            try (MongoClient client = MongoClients.create(hosts.uri("serverSelectionTimeoutMS=20000"))) {
                UnderFaults.run(
                        () -> MongoClients.create(uri),
                        work,
                        () -> {
                            SHARDED.forEach(each -> Awaiting.await(
                                    SHARDS_WITHIN,
                                    () -> isDone(
                                            client,
                                            new Document("shardCollection", each)
                                                    .append("key", new Document("_id", 1)))));
                            fail(hosts, List.of(chunks, reshardings), work, random, seconds, killed);
                        },
                        "seed " + seed);
                System.out.println(chunks.summary() + ", " + reshardings.summary() + ", killed " + killed);
                chunks.check(client);
                reshardings.check(client);
                assertThat(chunks.isEnough()).as(chunks.summary()).isTrue();
                assertThat(reshardings.isEnough()).as(reshardings.summary()).isTrue();
            } catch (AssertionError e) {
                throw new AssertionError(
                        "seed " + seed + ", killed " + killed + ", " + chunks.summary() + ", " + reshardings.summary()
                                + "\n" + hosts.logs(),
                        e);
            }
        }
    }

    /** What is asked for again where the primary was another one by the time of the answer. */
    private static boolean isDone(MongoClient client, Document command) {
        try {
            return client.getDatabase("admin").runCommand(command).getDouble("ok") == 1;
        } catch (MongoException notNow) {
            return false;
        }
    }

    /** Kills a host after some seconds, and has it back after some more, until the time is over. */
    private static void fail(
            Hosts hosts, List<Changes> changes, List<Workload> work, Random random, int seconds, List<String> killed) {
        long end = System.nanoTime() + seconds * 1_000_000_000L;
        long last = end + ENOUGH_WITHIN.toNanos();
        BooleanSupplier goOn = () -> System.nanoTime() - end < 0
                || System.nanoTime() - last < 0
                        && !(changes.stream().allMatch(Changes::isEnough)
                                && work.stream().allMatch(Workload::isEnough));
        List<CompletableFuture<Void>> changing = changes.stream()
                .map(each -> start(() -> {
                    try (MongoClient client = MongoClients.create(hosts.uri(OPTIONS))) {
                        each.work(client, goOn);
                    }
                }))
                .toList();
        CompletableFuture<Void> draining = start(() -> drain(hosts));
        while (goOn.getAsBoolean() || !draining.isDone()) {
            pass(4_000 + random.nextInt(4_000));
            int host = random.nextInt(hosts.count());
            killed.add("host" + host);
            hosts.kill(host);
            pass(random.nextInt(4_000));
            hosts.restart(host);
        }
        changing.forEach(CompletableFuture::join);
        draining.join();
    }

    private static CompletableFuture<Void> start(Runnable work) {
        return CompletableFuture.runAsync(work, task -> Thread.ofPlatform().start(task));
    }

    /** Everything leaves the shard that is not the home of what is not sharded, and may come back. */
    private static void drain(Hosts hosts) {
        try (MongoClient client = MongoClients.create(hosts.uri(OPTIONS))) {
            String home = client.getDatabase("config")
                    .getCollection("databases")
                    .find(Filters.eq("_id", "d"))
                    .first()
                    .getString("primary");
            hosts.drain(client, home.equals("shard0") ? "shard1" : "shard0");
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
