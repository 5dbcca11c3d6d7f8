package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Closing;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Sockets;
import io.ostraka.wire.transport.Transport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;

/** A config server, two shards and two routers in this JVM, on sockets and the real clock. Each member has its own store and log. */
final class RealDeployment implements Deployment, AutoCloseable {
    static final String SECOND_SHARD = "shard1";
    private static final Balancer.Limits BALANCER = new Balancer.Limits(
            Duration.ofMillis(50),
            Duration.ofMillis(300),
            Balancer.Limits.DEFAULT.merges(),
            Balancer.Limits.DEFAULT.settled(),
            Balancer.Limits.DEFAULT.indexLooks());

    private final Path directory;
    private final StorageResources resources = StorageResources.open(StorageLimits.DEFAULT);
    private final Map<String, List<MemberProcess>> sets = new LinkedHashMap<>();
    private final List<RouterProcess> routers = new ArrayList<>();
    private final Transport network = new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM);

    private String configServers;
    private int configOutages;
    private MemberProcess.Kind shardKind = MemberProcess.Kind.SHARD;

    RealDeployment(Path directory) {
        this.directory = directory;
    }

    /** Runs a workload on a new cluster or replica set. Shards have the given number of members. */
    static void run(int members, boolean asReplicaSet, Consumer<Deployment> workload) {
        inTemporaryDirectory(directory -> {
            try (RealDeployment deployment = new RealDeployment(directory)) {
                if (asReplicaSet) {
                    deployment.shardKind = MemberProcess.Kind.ALONE;
                    deployment.initiate(FIRST_SHARD, members);
                } else {
                    deployment.assemble(members, FIRST_SHARD, SECOND_SHARD);
                }
                workload.accept(deployment);
            }
        });
    }

    void assemble(int members, String... shards) {
        initiate(CONFIG, 1);
        startRouters();
        for (String shard : shards) {
            initiate(shard, members);
            admin(
                    routers().getFirst(),
                    json("{addShard: '%s'}", members(shard).getFirst().connectionString()));
        }
    }

    @Override
    public void startCluster() {
        shardKind = MemberProcess.Kind.SHARD;
        initiate(CONFIG, 1);
        startRouters();
        initiate(SECOND_SHARD, members(FIRST_SHARD).size());
    }

    static void inTemporaryDirectory(Consumer<Path> work) {
        try {
            Path directory = Files.createTempDirectory("ostraka-combination");
            try {
                work.accept(directory);
            } finally {
                Directories.delete(directory);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void initiate(String replicaSet, int count) {
        IntStream.range(0, count).forEach(_ -> add(replicaSet, ChildProcess.freePorts(1)));
        List<MemberProcess> members = members(replicaSet);
        List<BsonDocument> config = IntStream.range(0, count)
                .mapToObj(i -> json("{_id: %d, host: '%s'}", i, members.get(i).address()))
                .toList();
        admin(
                members.getFirst().address(),
                json("{replSetInitiate: {_id: '%s', members: %s}}", replicaSet, Json.array(config)));
        Awaiting.await(
                () -> members.stream().anyMatch(process -> process.member().isLeader()));
    }

    /** Starts a replica set's next member. The first one has the directory that a restore writes. */
    void add(String replicaSet, int port) {
        List<MemberProcess> members = sets.computeIfAbsent(replicaSet, _ -> new ArrayList<>());
        members.add(start(replicaSet, members.size(), port));
    }

    private MemberProcess start(String replicaSet, int member, int port) {
        MemberProcess.Kind kind = replicaSet.equals(CONFIG) ? MemberProcess.Kind.CONFIG : shardKind;
        return InProcess.start(kind, directoryOf(replicaSet, member), replicaSet, port, resources, 0, BALANCER);
    }

    private Path directoryOf(String replicaSet, int member) {
        return directory.resolve(member == 0 ? replicaSet : replicaSet + "-" + member);
    }

    /** Restarts a member with an empty directory. */
    void replace(String replicaSet, int member) {
        MemberProcess stopped = members(replicaSet).get(member);
        stopped.close();
        try {
            Directories.delete(directoryOf(replicaSet, member));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        members(replicaSet).set(member, start(replicaSet, member, stopped.port()));
    }

    /** Runs a step while the config servers are an up-to-date secondary without a primary. */
    void withoutConfigPrimary(Runnable step) {
        MemberProcess primary = members(CONFIG).getFirst();
        try (MemberProcess survivor = start(CONFIG, ++configOutages, ChildProcess.freePorts(1))) {
            configure(
                    primary.address(),
                    List.of(
                            json("{_id: 0, host: '%s'}", primary.address()),
                            json("{_id: 1, host: '%s', priority: 0}", survivor.address())));
            admin(primary.address(), json("{appendOplogNote: 1, data: {}, writeConcern: {w: 2}}"));
            configServers = primary.connectionString();
            primary.close();
            step.run();
            members(CONFIG).set(0, start(CONFIG, 0, primary.port()));
            Awaiting.await(() -> members(CONFIG).getFirst().member().isLeader());
            configure(primary.address(), List.of(json("{_id: 0, host: '%s'}", primary.address())));
        }
    }

    private void configure(String primary, List<BsonDocument> members) {
        try (Connections connections = new Connections(this)) {
            BsonDocument config = connections
                    .send(primary, "admin", json("{replSetGetConfig: 1}"))
                    .getDocument("config");
            config.put("members", new BsonArray(members));
            config.put("version", new BsonInt32(config.getNumber("version").intValue() + 1));
            connections.send(primary, "admin", new BsonDocument("replSetReconfig", config));
        }
    }

    void startRouters() {
        configServers = members(CONFIG).getFirst().connectionString();
        IntStream.range(0, 2).forEach(_ -> routers.add(startRouter(ChildProcess.freePorts(1))));
    }

    private RouterProcess startRouter(int port) {
        return RouterProcess.start(InProcess.settings(port, Optional.empty()), configServers);
    }

    private void admin(String address, BsonDocument command) {
        try (Connections connections = new Connections(this)) {
            connections.send(address, "admin", command);
        }
    }

    @Override
    public boolean isSimulated() {
        return false;
    }

    @Override
    public Clock clock() {
        return Clock.SYSTEM;
    }

    @Override
    public Transport network() {
        return network;
    }

    @Override
    public List<String> routers() {
        return routers.stream().map(RouterProcess::address).toList();
    }

    @Override
    public List<String> replicaSets() {
        return List.copyOf(sets.keySet());
    }

    @Override
    public List<MemberProcess> members(String replicaSet) {
        return sets.get(replicaSet);
    }

    @Override
    public void restart(String replicaSet, int member) {
        MemberProcess stopped = members(replicaSet).get(member);
        stopped.close();
        members(replicaSet).set(member, start(replicaSet, member, stopped.port()));
    }

    @Override
    public void restartRouter(int router) {
        RouterProcess stopped = routers.get(router);
        stopped.close();
        routers.set(router, startRouter(stopped.port()));
    }

    @Override
    public void stepDown(String replicaSet) {
        List<MemberProcess> members = members(replicaSet);
        members.stream()
                .filter(process -> members.size() > 1 && process.member().isLeader())
                .findFirst()
                .ifPresent(primary ->
                        admin(primary.address(), json("{replSetStepDown: 11, secondaryCatchUpPeriodSecs: 10}")));
    }

    @Override
    public void close() {
        routers.forEach(RouterProcess::close);
        Closing.inParallel(sets.values().stream().flatMap(List::stream).toList(), MemberProcess::close);
        resources.close();
    }
}
