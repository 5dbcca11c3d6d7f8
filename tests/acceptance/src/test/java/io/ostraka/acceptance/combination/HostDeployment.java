package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;

import io.ostraka.acceptance.simulation.Deployment;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Closing;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Clock;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.server.host.Host;
import io.ostraka.server.host.HostSettings;
import io.ostraka.server.host.InitClient;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.storage.StorageLimits;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Sockets;
import io.ostraka.wire.transport.Transport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.bson.BsonDocument;

/**
 * Three hosts with two shards in this JVM, and one without votes. Clients use the routers of the first two, so that the third can
 * be replaced.
 */
final class HostDeployment implements Deployment, AutoCloseable {
    private static final int HOSTS = 3;
    private static final int ROUTERS = 2;
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final Path directory;
    private final List<HostSettings> settings = new ArrayList<>();
    private final List<Host> hosts = new ArrayList<>();
    private final List<Host> reportHosts = new ArrayList<>();
    private final Transport network = new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM);

    private HostDeployment(Path directory) {
        this.directory = directory;
    }

    /** Runs a workload on a new cluster. */
    static void run(Consumer<Deployment> workload) {
        RealDeployment.inTemporaryDirectory(directory -> {
            try (HostDeployment deployment = new HostDeployment(directory)) {
                IntStream.range(0, HOSTS).forEach(host -> deployment.add(HostProfile.ofShards(host < ROUTERS ? 1 : 0)));
                HostSettings first = deployment.settings.getFirst();
                var _ = new InitClient(first.address(), first.process().security(), Optional.empty()).run();
                deployment.reportHosts.add(Host.start(deployment.newSettings(HostProfile.ofVotes(0))));
                deployment.await(
                        json("{listHosts: 1}"), reply -> reply.getArray("hosts").size() > HOSTS);
                deployment.awaitSettled();
                workload.accept(deployment);
            }
        });
    }

    private void add(HostProfile profile) {
        settings.add(newSettings(profile));
        hosts.add(Host.start(settings.getLast()));
    }

    private HostSettings newSettings(HostProfile profile) {
        int port = ChildProcess.freePorts(HostRow.MAX_MEMBERS + 1);
        return new HostSettings(
                directory.resolve("host" + port),
                "127.0.0.1:" + port,
                routers(),
                profile,
                InProcess.settings(port, Optional.empty()),
                StorageLimits.forCache(64 << 20),
                OplogTruncator.Limits.DEFAULT,
                0);
    }

    /** Moves the members of the last host to a new one. */
    void replaceLastHost() {
        BsonDocument remove = json("{removeHost: '%s'}", settings.getLast().address());
        add(HostProfile.OMITTED.replacing(settings.getLast().address()));
        await(remove, reply -> reply.getString("state").getValue().equals("completed"));
        settings.remove(HOSTS - 1);
        hosts.remove(HOSTS - 1).close();
        awaitSettled();
    }

    private void awaitSettled() {
        Awaiting.await(
                PATIENCE,
                () -> hosts.stream()
                        .allMatch(host -> host.probes().whyNotRestartable().isEmpty()));
        await(
                json("{listHosts: 1}"),
                reply -> InitClient.isSettled(reply)
                        && replicaSets().stream().allMatch(name -> members(name).size() == HOSTS));
    }

    private void await(BsonDocument command, Predicate<BsonDocument> expected) {
        try (Connections connections = new Connections(this)) {
            Awaiting.await(PATIENCE, () -> {
                try {
                    return expected.test(connections.send(routers().getFirst(), "admin", command));
                } catch (CommandException error) {
                    if (error.code().kind() != ErrorCode.Kind.FAILOVER) {
                        throw error;
                    }
                    return false;
                }
            });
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
        return settings.stream().limit(ROUTERS).map(HostSettings::address).toList();
    }

    @Override
    public List<String> replicaSets() {
        return List.of(CONFIG, FIRST_SHARD, "shard1");
    }

    @Override
    public List<MemberProcess> members(String replicaSet) {
        return hosts.stream()
                .flatMap(host -> host.memberOf(replicaSet).stream())
                .toList();
    }

    /** Restarts the member's whole host. */
    @Override
    public void restart(String replicaSet, int member) {
        restartHost(member);
    }

    /** Restarts the router's whole host. */
    @Override
    public void restartRouter(int router) {
        restartHost(router);
    }

    void restartHost(int host) {
        hosts.get(host).close();
        hosts.set(host, Host.start(settings.get(host)));
        awaitSettled();
    }

    @Override
    public void startCluster() {
        throw new UnsupportedOperationException("Hosts always run a cluster");
    }

    /** Restarts the primary's host, which hands over first. */
    @Override
    public void stepDown(String replicaSet) {
        List<MemberProcess> members = members(replicaSet);
        IntStream.range(0, HOSTS)
                .filter(host -> members.get(host).member().isLeader())
                .findFirst()
                .ifPresent(this::restartHost);
    }

    @Override
    public void close() {
        reportHosts.forEach(Host::close);
        Closing.inParallel(hosts, Host::close);
    }
}
