package io.ostraka.acceptance.simulation;

import io.ostraka.acceptance.faults.LossyNetwork;
import io.ostraka.command.dispatch.SlowSettings;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.FormatRaise;
import io.ostraka.node.member.Member;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import io.ostraka.wire.server.ServerLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * A config server, shards and routers as they are, on threads, a clock, a network and replica sets that a seed rules. Made
 * and used by threads of its {@link Scheduler}.
 */
final class World implements AutoCloseable {

    static final String DATABASE = "d";
    private static final int ROUTERS = 2;
    private static final int BETWEEN_NANOS = 30_000_000;
    private static final long SETTLE_NANOS = 100_000_000;
    private static final int SETTLES = 3_000;
    /** As the programs have them, but that all threads are virtual: the others would run as they like. */
    private static final ServerLimits SERVER = new ServerLimits(
            1000,
            0,
            20_000,
            Duration.ofMinutes(2),
            Duration.ofMinutes(5),
            Duration.ofSeconds(1),
            Duration.ofSeconds(8));

    private static final ClientLimits CLIENT =
            new ClientLimits(2, 0, 0, Duration.ofSeconds(5), Duration.ofSeconds(2), Duration.ofSeconds(3));

    private final Scheduler scheduler;
    private final Random random;
    private final Path folder;
    private final StorageResources resources;
    private final Balancer.Limits balancer;
    private final OplogTruncator.Limits oplog;
    private final Story story;
    private final LossyNetwork network;
    private final Failures failures;
    private final Mutations mutations;
    private final ClusterClient client;
    private final Ids ids;
    private final List<SimulatedGroup> groups = new ArrayList<>();
    private final List<MemberProcess> members = new ArrayList<>();
    /** The second one learns of what went through the first when it is told that it is late. */
    private final List<RouterProcess> routers = new ArrayList<>();

    private MemberProcess.Kind firstShardKind;
    private int clients;
    private final AtomicInteger ports = new AtomicInteger();
    private final Map<Integer, Long> clockOffsets = new HashMap<>();

    World(
            Scheduler scheduler,
            Random random,
            LossyNetwork network,
            Path folder,
            StorageResources resources,
            Mutant mutant,
            int shards) {
        this(
                scheduler,
                random,
                network,
                folder,
                resources,
                mutant,
                shards,
                MemberProcess.Kind.SHARD,
                Balancer.Limits.DEFAULT);
    }

    /** If the first shard starts as a plain replica set, no shard is added to the cluster. */
    World(
            Scheduler scheduler,
            Random random,
            LossyNetwork network,
            Path folder,
            StorageResources resources,
            Mutant mutant,
            int shards,
            MemberProcess.Kind firstShardKind,
            Balancer.Limits balancer) {
        this(
                scheduler,
                random,
                network,
                folder,
                resources,
                mutant,
                shards,
                firstShardKind,
                balancer,
                OplogTruncator.Limits.DEFAULT);
    }

    World(
            Scheduler scheduler,
            Random random,
            LossyNetwork network,
            Path folder,
            StorageResources resources,
            Mutant mutant,
            int shards,
            MemberProcess.Kind firstShardKind,
            Balancer.Limits balancer,
            OplogTruncator.Limits oplog) {
        this.oplog = oplog;
        this.balancer = balancer;
        this.firstShardKind = firstShardKind;
        this.scheduler = scheduler;
        story = new Story(scheduler);
        this.network = network;
        this.random = random;
        this.folder = folder;
        this.resources = resources;
        ids = new Ids(scheduler, new Random(random.nextLong()));
        for (int i = 0; i <= shards; i++) {
            members.add(startMember(i, ports.incrementAndGet()));
        }
        // Every other shard receives even the smallest range as a table file.
        for (int i = 1; i < shards; i += 2) {
            members.get(1 + i).member().engine().files().setMinTableBytes(0);
        }
        mutations = new Mutations(
                mutant,
                scheduler,
                network,
                () -> members.subList(1, members.size()).stream()
                        .map(MemberProcess::member)
                        .toList());
        failures = new Failures(scheduler, network, groups, mutations);
        for (int i = 0; i < ROUTERS; i++) {
            routers.add(RouterProcess.start(settings(), members.getFirst().connectionString()));
        }
        client = new ClusterClient(new ClusterClient.Parts(
                network, ProcessSettings.OPEN_KEY, new HybridClock(scheduler), scheduler, ids, CLIENT));
        for (MemberProcess shard : members.subList(1, members.size())) {
            if (firstShardKind == MemberProcess.Kind.SHARD) {
                var _ = client().untilKnown(
                                "admin", new BsonDocument("addShard", new BsonString(shard.connectionString())));
            }
            // The default depends on the machine, so a seed would not replay on another one.
            var _ = new Client(client, shard.address(), scheduler, ids)
                    .untilKnown("admin", BsonDocument.parse("{setParameter: 1, maxConcurrentMigrations: 4}"));
        }
        // Key samples are not seeded, so moves by load would not replay. LoadSimulationTest covers that policy.
        var _ = client().untilKnown(
                        "config",
                        BsonDocument.parse(
                                "{update: 'settings', updates: [{q: {_id: 'balanceByLoad'}, u: {$set: {enabled: false}}}]}"));
    }

    /** Runs a workload on a thread of a new world. The network loses messages only once failures have begun. */
    static void run(long seed, int shards, double lossRate, BiConsumer<World, LossyNetwork> workload) {
        Scheduler scheduler = new Scheduler(seed);
        LossyNetwork network = new LossyNetwork(scheduler, seed, lossRate, 0);
        try (StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
                WorldFolder folder = new WorldFolder()) {
            scheduler.run(() -> {
                try (World world = new World(
                        scheduler, new Random(seed), network, folder.path(), resources, Mutant.NONE, shards)) {
                    workload.accept(world, network);
                }
            });
        }
    }

    /** Starts the config server for index 0, and otherwise a shard. */
    private MemberProcess startMember(int index, int port) {
        String name = index == 0 ? "config" : "shard" + (index - 1);
        return MemberProcess.start(
                settings(port),
                new MemberProcess.Settings(
                        index == 0 ? MemberProcess.Kind.CONFIG : index == 1 ? firstShardKind : MemberProcess.Kind.SHARD,
                        folder.resolve(name),
                        name,
                        false,
                        resources,
                        oplog,
                        0,
                        balancer,
                        (_, state, noOp, _) -> {
                            SimulatedGroup group = new SimulatedGroup(state, noOp, scheduler, random);
                            if (index < groups.size()) {
                                groups.set(index, group);
                            } else {
                                groups.add(group);
                            }
                            return group;
                        },
                        FormatRaise.Consent.NONE));
    }

    /** Returns the config server for index 0, and otherwise a shard. */
    MemberProcess member(int index) {
        return members.get(index);
    }

    /** Replaces a {@link #member} by a new process with the same address and data, and default parameters. */
    void restartMember(int index) {
        members.get(index).close();
        members.set(index, startMember(index, index + 1));
    }

    /** Makes the first replica set's next restart one with {@code --shardsvr}. */
    void configureFirstShard() {
        firstShardKind = MemberProcess.Kind.SHARD;
    }

    /** Starts another router and returns a client of it. */
    Client addRouter() {
        routers.add(RouterProcess.start(settings(), members.getFirst().connectionString()));
        return new Client(client, routers.getLast().address(), scheduler, ids);
    }

    Client clientOfRouter(int router) {
        return new Client(client, routers.get(router).address(), scheduler, ids);
    }

    /** Returns the number of log entries that all replica sets have committed. */
    long loggedEntries() {
        return groups.stream().mapToLong(SimulatedGroup::loggedEntries).sum();
    }

    long loggedBytes() {
        return groups.stream().mapToLong(SimulatedGroup::loggedBytes).sum();
    }

    Client clientOfConfigServer() {
        return new Client(client, configAddress(), scheduler, ids);
    }

    Client clientOfShard(int shard) {
        return new Client(client, members.get(1 + shard).address(), scheduler, ids);
    }

    String configAddress() {
        return members.getFirst().address();
    }

    /** Sets the wall clock of each process wrong by up to a limit, in either direction. */
    void skewClocks(Random draw, Duration limit) {
        for (int port = 1; port <= ports.get(); port++) {
            clockOffsets.put(port, draw.nextLong(-limit.toMillis(), limit.toMillis() + 1));
        }
    }

    /** Stalls the commits of a shard that begin within a period, each for as long as that period. */
    void stallCommits(int shard, Duration period) {
        groups.get(1 + shard).slowWrites(period);
        scheduler.pause(period.toNanos());
        groups.get(1 + shard).slowWrites(Duration.ZERO);
    }

    /** Delays every commit on the config servers. */
    void slowConfigWrites(Duration delay) {
        groups.getFirst().slowWrites(delay);
    }

    /** Replaces a router by a new process at the same address. */
    void restartRouter(int index) {
        routers.get(index).close();
        routers.set(
                index,
                RouterProcess.start(
                        settings(members.size() + 1 + index), members.getFirst().connectionString()));
    }

    /** Delays the commit of each large write on a shard. */
    void slowLargeWrites(int shard, Duration delay) {
        groups.get(1 + shard).slowLargeWrites(delay);
    }

    /** Replaces a router by a new process at another address. */
    void replaceRouter(int index) {
        routers.get(index).close();
        routers.set(index, RouterProcess.start(settings(), members.getFirst().connectionString()));
    }

    void stepDown(int shard, Duration election) {
        groups.get(1 + shard).depose(election.toNanos());
    }

    void stepDownConfigServer(Duration election) {
        groups.getFirst().depose(election.toNanos());
    }

    Member shard(int index) {
        return members.get(1 + index).member();
    }

    int preparedTransactions() {
        return members.stream()
                .mapToInt(process -> process.member().snapshots().prepared().size())
                .sum();
    }

    private ProcessSettings settings() {
        return settings(ports.incrementAndGet());
    }

    private ProcessSettings settings(int port) {
        return new ProcessSettings(
                List.of(),
                port,
                ProcessSettings.OPEN_KEY,
                Optional.of(network),
                new ProcessSettings.Limits(SERVER, CLIENT),
                SlowSettings.over(1_000_000),
                RecentLog.NONE,
                ProcessHooks.NONE,
                List.of(),
                new BsonDocument(),
                StartParameters.DEFAULT,
                new SkewedClock(scheduler, () -> clockOffsets.getOrDefault(port, 0L)),
                ids);
    }

    /** A new client of one of the routers. */
    Client client() {
        RouterProcess router = routers.get(Math.floorMod(clients++, routers.size()));
        return new Client(client, router.address(), scheduler, ids);
    }

    /** The addresses of the routers, for clients that are no process of the cluster. */
    List<String> routers() {
        return routers.stream().map(RouterProcess::address).toList();
    }

    /** What a client does between two requests. */
    void pause(Random random) {
        scheduler.pause(random.nextInt(BETWEEN_NANOS));
    }

    Scheduler clock() {
        return scheduler;
    }

    Mutations mutations() {
        return mutations;
    }

    Failures failures() {
        return failures;
    }

    /** Runs several things at the same time, until all have ended. */
    static void together(List<Runnable> work) {
        List<CompletableFuture<Void>> running = new ArrayList<>();
        for (Runnable each : work) {
            CompletableFuture<Void> ended = new CompletableFuture<>();
            running.add(ended);
            Thread unused = Thread.ofVirtual().start(() -> {
                try {
                    each.run();
                    ended.complete(null);
                } catch (RuntimeException | Error e) {
                    ended.completeExceptionally(e);
                }
            });
        }
        running.forEach(CompletableFuture::join);
    }

    /** Waits until nothing is under way any more; a move that has ended leaves no state, on no side. */
    void settle() {
        await("config", members.getFirst(), List.of("movePlans", "coordinators"));
        for (MemberProcess shard : members.subList(1, members.size())) {
            await(
                    "config",
                    shard,
                    List.of(
                            "donations",
                            "receipts",
                            "rangeDeletions",
                            "transaction_coordinators",
                            "localReshardingOperations.donor",
                            "localReshardingOperations.recipient"));
        }
    }

    Story story() {
        return story;
    }

    /** Prints all that is known of what has happened. */
    void tellStory() {
        story.print(
                new Client(client, members.getFirst().address(), scheduler, ids),
                members.subList(1, members.size()).stream()
                        .map(MemberProcess::member)
                        .toList());
    }

    /** What the shards say they own, for whoever looks for the reason of a failure. */
    String owned() {
        return members.subList(1, members.size()).stream()
                .map(shard -> shard.connectionString() + " "
                        + shard.member().snapshots().catalog().all().stream()
                                .filter(entry -> entry.ownership().isPresent())
                                .map(entry -> entry.namespace() + " "
                                        + entry.ownership().get())
                                .toList())
                .toList()
                .toString();
    }

    private void await(String database, MemberProcess member, List<String> collections) {
        Client direct = new Client(client, member.address(), scheduler, ids);
        for (String each : collections) {
            List<BsonDocument> left = List.of();
            for (int i = 0; i < SETTLES; i++) {
                left = direct.all(database, new BsonDocument("find", new BsonString(each)));
                if (left.isEmpty()) {
                    break;
                }
                scheduler.pause(SETTLE_NANOS);
            }
            if (!left.isEmpty()) {
                throw new AssertionError(member.connectionString() + " still has " + each + " " + left);
            }
        }
    }

    @Override
    public void close() {
        mutations.close();
        client.close();
        routers.forEach(RouterProcess::close);
        members.forEach(MemberProcess::close);
    }
}
