package io.ostraka.bench.soak;

import com.mongodb.MongoException;
import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.CountOptions;
import io.ostraka.bench.cluster.Installation;
import io.ostraka.bench.cluster.LoopbackCertificate;
import io.ostraka.bench.cluster.ProcessCluster;
import io.ostraka.bench.cluster.Server;
import io.ostraka.bench.cluster.ThreeHosts;
import io.ostraka.core.check.Check;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Runs checked clients on three hosts with a key file and TLS, and with more data than their caches hold. It adds a continuous
 * backup, migrations, kills, bursts of overload, an undo and a fourth host. Only the first host is killed, in the end for good,
 * so that leaks show in the others. Linux only.
 */
@NullMarked
public final class SoakBench {
    private static final Installation INSTALLATION = Installation.THIS_BUILD.withMemory("3g");
    private static final int SHARDS = 3;
    private static final double CACHE_GIGABYTES = 0.25;
    private static final int BURST_CLIENTS = 200;
    private static final Duration BURST = Duration.ofSeconds(5);
    private static final Duration ROUND = Duration.ofSeconds(30);
    private static final int ROUNDS_PER_CYCLE = 9;

    /** A shorter run takes the following steps earlier, in proportion. */
    private static final Duration FULL_LENGTH = Duration.ofMinutes(90);

    private static final int MISTAKE_MINUTE = 10;
    private static final int NEW_HOST_MINUTE = 20;
    private static final int LOST_HOST_MINUTE = 40;
    private static final int UNDO_MINUTE = 55;

    /** The default window of one hour, and the time that a member may take to notice its end. */
    private static final int MAX_HISTORY_MINUTES = 65;

    private final ThreeHosts cluster;
    private final Path directory;
    private final MongoClient client;
    private final TenantLoad tenants;
    private final LoopbackCertificate certificate;
    private final MongoClient crowd;
    private final AccountLoad accounts;
    private final EventLoad events;
    private final SearchLoad search;
    private final Mistake mistake;
    private final List<EventWatcher> watchers;
    private int failedRounds;

    private interface Step {
        void run() throws IOException;
    }

    private SoakBench(ThreeHosts cluster, LoopbackCertificate certificate) {
        this.cluster = cluster;
        this.certificate = certificate;
        directory = cluster.processes().directory();
        client = cluster.client();
        ProcessCluster.admin(client, "{balancerStart: 1}");
        ProcessCluster.admin(client, "{enableSharding: 'soak', primaryShard: 'shard0'}");
        crowd = cluster.connect("appName=burst&maxPoolSize=0&maxConnecting=50&maxIdleTimeMS=60000");
        tenants = new TenantLoad(client);
        accounts = new AccountLoad(client);
        events = new EventLoad(client);
        search = new SearchLoad(client);
        mistake = new Mistake(client);
        MongoDatabase database = client.getDatabase("soak");
        List<Document> inserts = List.of(Document.parse("{$match: {operationType: 'insert', 'ns.coll': 'events'}}"));
        watchers = List.of(
                new EventWatcher(database.getCollection("events").watch(inserts)),
                new EventWatcher(database.watch(inserts)));
    }

    public static void run(List<String> arguments) throws IOException {
        Path output = Files.createDirectories(
                Path.of(arguments.size() < 2 ? "target/soak" : arguments.get(1)).toAbsolutePath());
        Duration length = arguments.isEmpty() ? FULL_LENGTH : Duration.ofMinutes(Long.parseLong(arguments.getFirst()));
        LoopbackCertificate certificate = LoopbackCertificate.createAndTrust(output);
        ThreeHosts cluster = new ThreeHosts(INSTALLATION, CACHE_GIGABYTES, certificate.serverOptions());
        System.out.println("The servers' logs are in " + cluster.processes().directory());
        new SoakBench(cluster, certificate).soak(length, output);
        // A failed run keeps its data for diagnosis. Its servers end with this JVM.
        cluster.close();
        System.out.println("All checks passed. The charts are in " + output.resolve("soak.html"));
    }

    private void soak(Duration length, Path output) throws IOException {
        String backups = directory.resolve("backup").toString();
        Process backup = startTool(
                "backup",
                List.of("--to", backups, "--follow", "--uri", cluster.uri(""), "--tlsCAFile", certificate.authority()));
        SoakReport report = new SoakReport();
        String end;
        try (Workers workers = new Workers()) {
            workers.start("transfers", accounts::transfer);
            workers.start("reinserts", accounts::reinsert);
            workers.start("visits", accounts::visit);
            workers.start("reads", accounts::read);
            workers.start("tenants", tenants::operate);
            workers.start("events", events::insert);
            workers.start("search", search::operate);
            watchers.forEach(watcher -> workers.start("stream " + watchers.indexOf(watcher), _ -> watcher.poll()));
            runRounds(length, workers, report, output);
            end = Mistake.clusterTime(client);
            // The backup archives that time within a few polls.
            Clock.SYSTEM.pause(TimeUnit.SECONDS.toNanos(10));
            Check.that(backup.isAlive(), "the continuous backup keeps running");
        } finally {
            System.out.print(report.summary());
            backup.destroy();
            backup.onExit().join();
        }
        accounts.check();
        events.check();
        for (int poll = 0; !watchersHaveReceived(events.acknowledged()); poll++) {
            Check.that(poll < 1_000, "the streams deliver the last events");
            watchers.forEach(EventWatcher::poll);
        }
        restore(backups, end);
        tenants.checkAll();
        cluster.shards()
                .forEach(shard -> Check.that(
                        ResourceSampler.historyMinutes(cluster.primary(shard.getString("_id"))) <= MAX_HISTORY_MINUTES,
                        "the history turns over"));
        Check.that(
                ProcessCluster.admin(client, "{listHosts: 1}").getBoolean("survivesHostLoss"),
                "the members of the lost host are rebuilt");
        Check.that(mistake.isIntact(), "the undo has restored every order");
        Check.that(failedRounds == 0, "every round succeeds");
    }

    private void runRounds(Duration length, Workers workers, SoakReport report, Path output) throws IOException {
        ResourceSampler sampler = new ResourceSampler(cluster, report);
        double scale = Math.min(1, (double) length.toSeconds() / FULL_LENGTH.toSeconds());
        List<String> undoOptions = new ArrayList<>();
        NavigableMap<Double, Step> steps = new TreeMap<>(Map.of(
                scale * MISTAKE_MINUTE,
                () -> undoOptions.addAll(mistake.make()),
                scale * NEW_HOST_MINUTE,
                cluster::addHost,
                scale * LOST_HOST_MINUTE,
                cluster::killHost,
                scale * UNDO_MINUTE,
                () -> undo(undoOptions)));
        long start = System.nanoTime();
        for (int round = 0; System.nanoTime() - start < length.toNanos(); round++) {
            double minute = (System.nanoTime() - start) / 60e9;
            try {
                if (!steps.isEmpty() && steps.firstKey() <= minute) {
                    steps.pollFirstEntry().getValue().run();
                }
                disturb(round);
                int inserted = events.acknowledged();
                Clock.SYSTEM.pause(ROUND.toNanos());
                accounts.check();
                events.check();
                if (!watchersHaveReceived(inserted)) {
                    System.out.println("In round " + round + ", a stream is more than a round behind");
                }
                long second = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start);
                sampler.sample(second, workers.takeLatencies());
                workers.check();
            } catch (MongoException | IOException e) {
                failedRounds++;
                System.out.println("Round " + round + " failed: " + e.getMessage());
            }
            report.write(output);
        }
    }

    private boolean watchersHaveReceived(int count) {
        return watchers.stream().allMatch(watcher -> watcher.hasReceived(count));
    }

    private void disturb(int round) throws IOException {
        int cycle = round / ROUNDS_PER_CYCLE;
        switch (round % ROUNDS_PER_CYCLE) {
            case 1 ->
                ProcessCluster.admin(
                        client, "{moveChunk: 'soak.accounts', find: {_id: 0}, to: 'shard" + cycle % SHARDS + "'}");
            case 4 -> {
                Server first = cluster.processes().servers().getFirst();
                if (first.isRunning()) {
                    first.killAndRestart();
                }
            }
            case 7 -> overload();
            default -> {}
        }
    }

    /** Sends more scans than the cluster can finish, and repeats those that miss their time limit. */
    private void overload() throws IOException {
        awaitTimelyScan();
        AtomicInteger timeouts = new AtomicInteger();
        long start = System.nanoTime();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < BURST_CLIENTS; i++) {
                threads.execute(() -> {
                    while (System.nanoTime() - start < BURST.toNanos()) {
                        try {
                            scan();
                        } catch (MongoExecutionTimeoutException _) {
                            timeouts.incrementAndGet();
                        } catch (MongoException e) {
                            System.out.println("A scan of the burst failed: " + e.getMessage());
                        }
                    }
                });
            }
        }
        if (timeouts.get() == 0) {
            throw new IOException("The burst did not overload the cluster");
        }
    }

    /** Waits until one scan alone meets its time limit, so that later timeouts are due to the burst. A new host can delay that. */
    private void awaitTimelyScan() {
        long start = System.nanoTime();
        while (true) {
            try {
                scan();
                return;
            } catch (MongoExecutionTimeoutException e) {
                if (System.nanoTime() - start > ROUND.toNanos()) {
                    throw e;
                }
            }
        }
    }

    private void scan() {
        crowd.getDatabase("soak")
                .getCollection("accounts")
                .countDocuments(
                        Document.parse("{note: {$regex: 'x.y'}}"), new CountOptions().maxTime(2, TimeUnit.SECONDS));
    }

    private void undo(List<String> selection) throws IOException {
        // The undo command takes its TLS files in the connection string.
        String uri = cluster.uri("tlsCAFile=" + certificate.authority());
        runTool(
                "undo",
                Stream.concat(
                                selection.stream(),
                                Stream.of(
                                        "--uri",
                                        uri,
                                        "--dir",
                                        directory.resolve("undo").toString(),
                                        "--apply"))
                        .toList());
        Check.that(mistake.isIntact(), "the undo restores every order");
    }

    /** Verifies the backup, and restores it to a cluster time without starting the result. */
    private void restore(String backups, String time) throws IOException {
        Process verify = new ProcessBuilder(INSTALLATION.command("backup", List.of("--verify", backups)))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        List<String> results = verify.inputReader().lines().toList();
        results.forEach(System.out::println);
        Check.that(verify.onExit().join().exitValue() == 0, "the backup is intact");
        // The tool starts another backup after a gap, and for the new host's shard.
        Check.that(
                results.stream().filter(line -> line.endsWith("is intact")).count() == 2,
                "the backup has no other gap");
        String target = directory.resolve("restored").toString();
        runTool(
                "restore",
                List.of(
                        "--from",
                        backups,
                        "--to",
                        target,
                        "--time",
                        time,
                        "--start-on",
                        "a.invalid,b.invalid,c.invalid"));
    }

    private static Process startTool(String name, List<String> options) throws IOException {
        return new ProcessBuilder(INSTALLATION.command(name, options))
                .inheritIO()
                .start();
    }

    private static void runTool(String name, List<String> options) throws IOException {
        int status = startTool(name, options).onExit().join().exitValue();
        if (status != 0) {
            throw new IOException("ostraka " + name + " exited with status " + status);
        }
    }
}
