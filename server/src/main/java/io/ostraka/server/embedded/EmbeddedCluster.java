package io.ostraka.server.embedded;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;

import io.ostraka.command.admin.MonitoredProcess;
import io.ostraka.command.dispatch.SlowSettings;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.FormatRaise;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.RoleOptions;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.server.process.ServerGroup;
import io.ostraka.server.process.SpareCarriers;
import io.ostraka.server.process.StartParameters;
import io.ostraka.server.process.StartRefused;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.sharding.shard.DirectAccessGate;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.InMemoryNetwork;
import io.ostraka.wire.transport.PartitionedNetwork;
import io.ostraka.wire.transport.Sockets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * A sharded cluster inside this JVM: config servers, shards, routers, each as it would run apart.
 *
 * <pre>{@code
 * try (var cluster = EmbeddedCluster.start();
 *         var client = MongoClients.create(cluster.connectionString())) {
 *     client.getDatabase("test").getCollection("things").insertOne(new Document("x", 1));
 * }
 * }</pre>
 *
 * Several may run in one JVM. Needs Java 25; logs through SLF4J to whatever back end there is.
 */
public final class EmbeddedCluster implements AutoCloseable {
    /** The time limit for each step of a start. */
    private static final long START_MILLIS = 60_000;

    private final ClusterSettings settings;
    private final ClusterFolder folder;
    private final Clock clock = Clock.SYSTEM;
    private final Ids ids = Ids.system();
    private final ServerGroup servers;
    private final Optional<PartitionedNetwork> network;
    private final ClusterFaults faults;
    private final ClusterKey key;
    private final EmbeddedSecurity security;
    private final RecentLog log;
    private final ProcessHooks hooks;

    private EmbeddedSet config;
    private final List<EmbeddedSet> shards = new ArrayList<>();
    private final List<RouterProcess> routers;
    private boolean closed;

    private EmbeddedCluster(ClusterSettings settings, RecentLog log, ProcessHooks hooks) {
        this.settings = Objects.requireNonNull(settings, "settings");
        settings.checkAddresses();
        this.log = log;
        this.hooks = hooks;
        folder = settings.folder().isPresent()
                ? ClusterFolder.open(settings.folder().get(), settings.shards(), settings.members(), ids)
                : ClusterFolder.temporary(settings.shards(), settings.members(), ids);
        key = ClusterKey.of(folder.key());
        security = new EmbeddedSecurity(settings.authentication(), folder.path());
        network = settings.inMemory()
                ? Optional.of(new PartitionedNetwork(new InMemoryNetwork(new Sockets(FrameBounds.DEFAULT, clock))))
                : Optional.empty();
        faults = new ClusterFaults(network, clock, this::reopen);
        servers = new ServerGroup(
                folder.temporary() && settings.members() == 1
                        ? StorageResources.openUnsynced(StorageLimits.forCache(settings.memoryBytes()))
                        : StorageResources.open(StorageLimits.forCache(settings.memoryBytes())));
        routers = servers.routers();
        SpareCarriers.acquire();
    }

    /** Starts the smallest cluster that spreads data: {@link ClusterSettings#DEFAULT}. */
    public static EmbeddedCluster start() {
        return start(ClusterSettings.DEFAULT);
    }

    /**
     * Starts a cluster; a write through a router has succeeded when this returns.
     *
     * @throws StartRefused if a port or the folder cannot be used
     * @throws io.ostraka.storage.directory.FolderRefused if a member's folder cannot be used
     */
    public static EmbeddedCluster start(ClusterSettings settings) {
        return start(settings, RecentLog.NONE, new ProcessHooks() {
            @Override
            public void rotateLog() {
                // The log belongs to whoever embeds.
            }

            @Override
            public void shutdown(boolean force) {
                throw ILLEGAL_OPERATION.because(
                        "Cannot shut down an embedded cluster by command. Call EmbeddedCluster.close().");
            }
        });
    }

    /** Starts a cluster for the command line, which owns the log and the process. */
    public static EmbeddedCluster start(ClusterSettings settings, RecentLog log, ProcessHooks hooks) {
        EmbeddedCluster cluster = new EmbeddedCluster(settings, log, hooks);
        try {
            cluster.open();
            return cluster;
        } catch (RuntimeException e) {
            try (cluster) { // A failure to close must not hide the cause.
                throw e;
            }
        }
    }

    private void open() {
        try (ExecutorService threads = Executors.newThreadPerTaskExecutor(
                Thread.ofPlatform().name("ostraka-start-", 0).factory())) {
            int first = settings.routers();
            int each = settings.members();
            CompletableFuture<EmbeddedSet> opening = CompletableFuture.supplyAsync(
                    () -> set(MemberProcess.Kind.CONFIG, "config", first, threads), threads);
            List<CompletableFuture<EmbeddedSet>> others = new ArrayList<>();
            for (int i = 0; i < settings.shards(); i++) {
                int number = i;
                others.add(CompletableFuture.supplyAsync(
                        () -> set(MemberProcess.Kind.SHARD, "shard" + number, first + (1 + number) * each, threads),
                        threads));
            }
            Optional<RuntimeException> failure = Optional.empty();
            try {
                config = opening.join();
            } catch (CompletionException e) {
                failure = Optional.of(cause(e));
            }
            for (CompletableFuture<EmbeddedSet> other : others) {
                try {
                    shards.add(other.join());
                } catch (CompletionException e) {
                    failure = Optional.of(cause(e));
                }
            }
            if (failure.isPresent()) {
                throw failure.get();
            }
            // A client that waits only for the port must find all shards.
            joinAll(threads);
            for (int i = 0; i < settings.routers(); i++) {
                var _ = servers.add(RouterProcess.start(
                        process(port(i), RoleOptions.router(config.connectionString())), config.connectionString()));
            }
        }
        faults.add(config);
        shards.forEach(faults::add);
        settings.chunkMegabytes().ifPresent(this::setChunkSize);
        writeOnce();
        security.setUpRoot(
                command -> client().run(
                                routers.getFirst().address(),
                                "admin",
                                RawDocument.of(command),
                                operation(command, "admin")),
                shards.stream().map(this::primaryOf).toList());
    }

    private static RuntimeException cause(CompletionException e) {
        return e.getCause() instanceof RuntimeException known ? known : new IllegalStateException(e.getCause());
    }

    /**
     * Retries failed shards as long as others succeed. Shards join one at a time, which is slow for many shards that have
     * resumed a resharding.
     */
    private void joinAll(ExecutorService threads) {
        List<EmbeddedSet> pending = shards;
        while (!pending.isEmpty()) {
            List<CompletableFuture<Void>> attempts = pending.stream()
                    .map(shard -> CompletableFuture.runAsync(() -> join(shard), threads))
                    .toList();
            List<EmbeddedSet> failed = new ArrayList<>();
            for (int i = 0; i < pending.size(); i++) {
                try {
                    attempts.get(i).join();
                } catch (CompletionException e) {
                    failed.add(pending.get(i));
                    if (failed.size() == pending.size()) {
                        throw cause(e);
                    }
                }
            }
            pending = failed;
        }
    }

    private int port(int place) {
        return settings.port() == 0 ? 0 : settings.port() + place;
    }

    private MemberProcess start(int port, MemberProcess.Settings member) {
        return servers.start(process(port, RoleOptions.member(member)), member);
    }

    private ProcessSettings process(int port, RoleOptions role) {
        RoleOptions options = role.listening(settings.bindIps(), port, security.keyFile());
        return new ProcessSettings(
                settings.bindIps(),
                port,
                key,
                network.map(PartitionedNetwork::newEndpoint),
                ProcessSettings.Limits.ofConnections(65_536),
                SlowSettings.over(settings.slowMillis()),
                log,
                hooks,
                options.arguments(),
                options.parsed(),
                parameters(options),
                clock,
                ids,
                security.settings(),
                Optional.empty());
    }

    private StartParameters parameters(RoleOptions options) {
        StartParameters common = security.parameters();
        Map<String, String> all = new HashMap<>(common.others());
        if (!options.isMember() && FormatRaise.keepsScriptsOff(folder.path().resolve("config"))) {
            all.put("javascriptEnabled", "false");
        }
        return new StartParameters(common.sessionTimeout(), common.testCommands(), all);
    }

    private EmbeddedSet set(MemberProcess.Kind kind, String name, int place, ExecutorService threads) {
        List<CompletableFuture<MemberProcess>> opening = new ArrayList<>();
        for (int i = 0; i < settings.members(); i++) {
            int number = i;
            opening.add(CompletableFuture.supplyAsync(() -> member(kind, name, number, port(place + number)), threads));
        }
        Optional<RuntimeException> failure = Optional.empty();
        List<MemberProcess> members = new ArrayList<>();
        for (CompletableFuture<MemberProcess> each : opening) {
            try {
                members.add(each.join());
            } catch (CompletionException e) {
                failure = Optional.of(cause(e));
            }
        }
        if (failure.isPresent()) {
            throw failure.get();
        }
        return EmbeddedSet.of(name, members, clock, START_MILLIS);
    }

    private MemberProcess member(MemberProcess.Kind kind, String set, int number, int port) {
        String name = number == 0 ? set : set + "-" + number;
        return start(
                port,
                new MemberProcess.Settings(
                                kind,
                                folder.path().resolve(name),
                                set,
                                settings.members() > 1,
                                servers.resources(),
                                OplogTruncator.Limits.DEFAULT,
                                settings.orphanDelayMillis(),
                                new Balancer.Limits(
                                        Duration.ofMillis(100),
                                        settings.balancerIdle(),
                                        Balancer.Limits.DEFAULT.merges(),
                                        Balancer.Limits.DEFAULT.settled(),
                                        Balancer.Limits.DEFAULT.indexLooks()))
                        .withConsent(FormatRaise.Consent.SOLE_PROCESS));
    }

    private MemberProcess reopen(MemberProcess stopped) {
        return start(stopped.port(), stopped.settings());
    }

    /** Tells the cluster of a shard, or where a shard it knows is now. */
    private void join(EmbeddedSet shard) {
        BsonDocument command = new BsonDocument("addShard", new BsonString(shard.connectionString()));
        RawDocument unused = primaryOf(config).run(command);
    }

    private EmbeddedSecurity.AdminCommands primaryOf(EmbeddedSet set) {
        return command -> new ReplicaSetClient(client(), set.connectionString())
                .run("admin", RawDocument.of(command), Map.of(), true, operation(command, "admin"));
    }

    private ClusterClient client() {
        return config.members().getFirst().client();
    }

    private Operation operation(BsonDocument command, String database) {
        return Operation.ofProcess(command.getFirstKey(), database, Deadline.in(clock, START_MILLIS));
    }

    private void callRouter(String database, BsonDocument command) {
        RawDocument unused = client().run(
                        routers.getFirst().address(), database, RawDocument.of(command), operation(command, database));
    }

    private void setChunkSize(int megabytes) {
        BsonDocument update = new BsonDocument("q", new BsonDocument("_id", new BsonString("chunksize")))
                .append("u", new BsonDocument("$set", new BsonDocument("value", new BsonInt32(megabytes))))
                .append("upsert", BsonBoolean.TRUE);
        callRouter(
                "config",
                new BsonDocument("update", new BsonString("settings"))
                        .append("updates", new BsonArray(List.of(update))));
    }

    /** One write through a router: then every layer works. */
    private void writeOnce() {
        BsonDocument update = new BsonDocument("q", new BsonDocument("_id", new BsonString("started")))
                .append(
                        "u",
                        new BsonDocument(
                                "$set",
                                new BsonDocument(
                                        "ports",
                                        new BsonInt32(routers.getFirst().port()))))
                .append("upsert", BsonBoolean.TRUE);
        callRouter(
                "admin",
                new BsonDocument("update", new BsonString("ostraka"))
                        .append("updates", new BsonArray(List.of(update))));
        // Left in place, it would be dumped with the user's data and collide in a restore into another cluster.
        callRouter("admin", new BsonDocument("drop", new BsonString("ostraka")));
    }

    /** Where clients connect: all routers. */
    public String connectionString() {
        List<String> hosts = routers.stream().map(RouterProcess::address).toList();
        return security.uriPrefix() + String.join(",", hosts) + "/";
    }

    /** One router alone. */
    public String connectionString(int router) {
        return security.uriPrefix() + element(routers, router, "router").address() + "/";
    }

    /** The address of a shard's first member, for looking at what it holds. */
    public String shardConnectionString(int shard) {
        return shardConnectionString(shard, 0);
    }

    /** The address of one member of a shard, primary or not. Its application name gives access to the shard's part of a collection. */
    public String shardConnectionString(int shard, int member) {
        return security.uriPrefix()
                + element(element(shards, shard, "shard").members(), member, "member")
                        .address() + "/?directConnection=true&appName=" + DirectAccessGate.DIRECT_APPLICATION;
    }

    /** The address of the first config server. */
    public String configConnectionString() {
        return security.uriPrefix() + config.members().getFirst().address() + "/?directConnection=true";
    }

    /** The port of the first router. */
    public int port() {
        return routers.getFirst().port();
    }

    /** How many shards there are. */
    public int shards() {
        return shards.size();
    }

    /** Returns the fatal errors of members that have stopped, by {@code host:port}. The other members keep running. */
    public Map<String, Throwable> failures() {
        Map<String, Throwable> failures = new LinkedHashMap<>();
        servers.members()
                .forEach(process -> process.failure().ifPresent(cause -> failures.put(process.address(), cause)));
        return failures;
    }

    /** Returns the controls that stop, restart and partition this cluster's members. */
    public ClusterFaults faults() {
        return faults;
    }

    /** Starts recording broadcast queries, on all routers, in the databases whose names the predicate accepts. */
    public BroadcastRecording recordBroadcasts(Predicate<String> databases) {
        return new BroadcastRecording(
                routers.stream().map(process -> process.router().broadcasts()).toList(),
                Objects.requireNonNull(databases, "databases"));
    }

    private static <T> T element(List<T> list, int index, String name) {
        if (index < 0 || index >= list.size()) {
            throw new IndexOutOfBoundsException(
                    name + " must be from 0 to " + (list.size() - 1) + ", not " + index + ".");
        }
        return list.get(index);
    }

    /** Returns the data directory. */
    public Path folder() {
        return folder.path();
    }

    /**
     * Stops everything, routers first; a temporary folder is deleted.
     *
     * @throws IllegalStateException if a member hangs, which can happen after the JVM has run out of heap
     */
    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        try {
            faults.close();
            servers.close();
            folder.close();
        } finally {
            SpareCarriers.release();
        }
    }

    /** Returns the members, which keep running. */
    synchronized List<MemberProcess> stopRouters() {
        servers.stopRouters();
        return servers.members();
    }

    List<MonitoredProcess> monitored() {
        return servers.monitored();
    }
}
