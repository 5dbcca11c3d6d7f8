package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.Closing;
import io.ostraka.command.dispatch.SlowSettings;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.server.host.Host;
import io.ostraka.server.host.HostSettings;
import io.ostraka.server.host.InitClient;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.server.process.StartParameters;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.storage.StorageLimits;
import io.ostraka.wire.common.ProcessHooks;
import io.ostraka.wire.common.RecentLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.Document;

/** Hosts with access control in this JVM, by number. Each has the first three as its hints. */
final class HostGroup implements AutoCloseable {
    static final String KEY = "aKeyThatAllHostsOfATestShare";
    static final SecuritySettings SECURITY = SecuritySettings.withKey(KEY);
    static final int PORTS = HostRow.MAX_MEMBERS + 1;

    private final Path directory;
    private final int firstPort;
    private final Map<Integer, Host> running = new ConcurrentHashMap<>();

    HostGroup(Path directory, int size) {
        this.directory = directory;
        firstPort = ChildProcess.freePorts(Math.max(3, size) * PORTS);
    }

    String address(int host) {
        return "127.0.0.1:" + (firstPort + host * PORTS);
    }

    Path directory(int host) {
        return directory.resolve(address(host).replace(':', '-'));
    }

    HostSettings settings(int host, Path data, int shards) {
        return settings(host, data, HostProfile.ofShards(shards));
    }

    HostSettings settings(int host, Path data, HostProfile profile, String... parameters) {
        ProcessSettings process = new ProcessSettings(
                        List.of("127.0.0.1"),
                        0,
                        ProcessSettings.OPEN_KEY,
                        Optional.empty(),
                        ProcessSettings.Limits.ofConnections(1_000),
                        SlowSettings.DEFAULT,
                        RecentLog.NONE,
                        ProcessHooks.NONE,
                        List.of(),
                        new BsonDocument(),
                        StartParameters.of(List.of(parameters)),
                        Clock.SYSTEM,
                        Ids.system())
                .withSecurity(SECURITY);
        return new HostSettings(
                data,
                address(host),
                IntStream.range(0, 3).mapToObj(this::address).toList(),
                profile,
                process,
                StorageLimits.forCache(32 << 20),
                OplogTruncator.Limits.DEFAULT,
                MemberProcess.Settings.DEFAULT_ORPHAN_DELAY);
    }

    Host start(int host, int shards, String... parameters) {
        return start(host, HostProfile.ofShards(shards), parameters);
    }

    Host start(int host, HostProfile given, String... parameters) {
        running.put(host, Host.start(settings(host, directory(host), given, parameters)));
        return get(host);
    }

    Host get(int host) {
        return running.get(host);
    }

    /** Creates a cluster, and names the hints that are not running as absent. */
    void init(int host) {
        List<String> absent = IntStream.range(0, 3)
                .filter(hint -> !running.containsKey(hint))
                .mapToObj(this::address)
                .toList();
        assertThat(InitClient.isSettled(
                        initClient(host, absent, InitClient.DEFAULT_PATIENCE).run()))
                .isTrue();
    }

    InitClient initClient(int host, List<String> absent, Duration patience) {
        return new InitClient(address(host), SECURITY, Optional.of("secret"), absent, patience);
    }

    void stop(Integer... hosts) {
        Closing.inParallel(Stream.of(hosts).map(running::remove).toList(), Host::close);
    }

    String uri(int host) {
        return direct(address(host));
    }

    static String direct(String address) {
        return "mongodb://root:secret@" + address + "/?directConnection=true";
    }

    /** Waits until a cluster has so many running hosts, and every replica set so many caught-up voters and no step. */
    static Document awaitSettled(Admin admin, int hosts, int voters) {
        AtomicReference<Object> last = new AtomicReference<>();
        try {
            Awaiting.await(Duration.ofMinutes(2), () -> {
                try {
                    Document listed = admin.run("{listHosts: 1}");
                    last.set(listed);
                    return listed.getBoolean("settled", false)
                            && listed.getList("hosts", Document.class).stream()
                                            .filter(host -> host.get("state").equals("up"))
                                            .count()
                                    == hosts
                            && listed.getList("replicaSets", Document.class).stream()
                                    .allMatch(set -> set.getInteger("caughtUpVoters") == voters);
                } catch (MongoException electing) {
                    last.set(electing);
                    return false;
                }
            });
        } catch (AssertionError e) {
            throw new AssertionError("The cluster did not settle: " + last.get(), e);
        }
        return (Document) last.get();
    }

    /** Waits for a condition whose commands can fail meanwhile, as during an election. */
    static void await(BooleanSupplier condition) {
        Awaiting.await(Duration.ofMinutes(2), () -> {
            try {
                return condition.getAsBoolean();
            } catch (MongoException notYet) {
                return false;
            }
        });
    }

    @Override
    public void close() {
        stop(running.keySet().toArray(Integer[]::new));
    }
}
