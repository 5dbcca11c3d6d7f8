package io.ostraka.acceptance.power;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.function.Executable;

/** A replica set or a sharded cluster on three hosts. The router of a cluster never loses power. Not thread-safe. */
final class Deployment implements AutoCloseable {
    static final int HOSTS = 3;
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private final Topology topology;
    private final List<Host> hosts = new ArrayList<>();
    private final int routerPort = ChildProcess.freePorts(1);
    private Optional<ChildProcess> router = Optional.empty();

    /** Starts nothing, so that the caller can close a deployment whose start fails. */
    Deployment(Topology topology) {
        this.topology = topology;
    }

    /** Creates the disks, starts all processes, and waits until they accept writes. */
    void start(Path directory, FileSystem fileSystem, Consumer<String> history) {
        List<String> replicaSets = topology.replicaSets();
        for (int i = 0; i < HOSTS; i++) {
            Host host = new Host("host" + i, directory, fileSystem, history);
            hosts.add(host);
            replicaSets.forEach(replicaSet -> host.addMember(replicaSet, topology.options(replicaSet)));
            host.start();
        }
        await("all members to listen", () -> runningMembers().stream().allMatch(Member::isListening));
        replicaSets.forEach(this::initiate);
        awaitHealthy();
        if (topology == Topology.SHARDED) {
            startRouter();
        }
    }

    private void initiate(String replicaSet) {
        List<Member> members = members(replicaSet);
        List<Document> entries = IntStream.range(0, HOSTS)
                .mapToObj(i ->
                        new Document("_id", i).append("host", members.get(i).address()))
                .toList();
        members.getFirst()
                .admin()
                .run(new Document("replSetInitiate", new Document("_id", replicaSet).append("members", entries)));
    }

    private void startRouter() {
        List<String> command = ServerCommand.of(List.of(
                "mongos", "--configdb", "config/" + addresses("config"), "--port", Integer.toString(routerPort)));
        router = Optional.of(ChildProcess.startCommand(command, line -> line.contains("\"id\": 23016")));
        hosts.getFirst().disk().killOnClose(router.orElseThrow().pid());
        try (MongoClient client = connect()) {
            for (String shard : List.of("shard0", "shard1")) {
                new Admin(client).run(new Document("addShard", shard + "/" + addresses(shard)));
            }
        }
    }

    MongoClient connect() {
        return Drivers.connect(
                topology == Topology.SHARDED
                        ? "mongodb://127.0.0.1:" + routerPort
                        : "mongodb://" + addresses("rs0") + "/?replicaSet=rs0");
    }

    private String addresses(String replicaSet) {
        return members(replicaSet).stream().map(Member::address).collect(Collectors.joining(","));
    }

    List<Host> hosts() {
        return hosts;
    }

    /** Returns the members of a replica set, in the order of their hosts. */
    List<Member> members(String replicaSet) {
        int index = topology.replicaSets().indexOf(replicaSet);
        return hosts.stream().map(host -> host.members().get(index)).toList();
    }

    private List<Member> runningMembers() {
        return hosts.stream()
                .filter(Host::isRunning)
                .flatMap(host -> host.members().stream())
                .toList();
    }

    /** Waits for a primary of the replica set, and returns all hosts, beginning with the primary's. */
    List<Host> hostsByRole(String replicaSet) {
        List<Member> members = members(replicaSet);
        AtomicReference<Optional<Member>> primary = new AtomicReference<>();
        await("a primary of " + replicaSet, () -> {
            primary.set(members.stream().filter(Member::isPrimary).findFirst());
            return primary.get().isPresent();
        });
        int first = members.indexOf(primary.get().orElseThrow());
        return IntStream.range(first, first + HOSTS)
                .mapToObj(i -> hosts.get(i % HOSTS))
                .toList();
    }

    /** Waits until each replica set has a primary, and all other members on running hosts are secondaries. */
    void awaitHealthy() {
        for (Member member : runningMembers()) {
            await(member + " to be a primary or a secondary", member::isPrimaryOrSecondary);
        }
        topology.replicaSets().forEach(this::hostsByRole);
    }

    /** Waits until the members of each replica set have equal data. Clients must have stopped writing. */
    void awaitEqualData() {
        for (String replicaSet : topology.replicaSets()) {
            List<Member> members = members(replicaSet);
            List<Document> hashes = new ArrayList<>();
            try {
                await("equal data in " + replicaSet, () -> {
                    hashes.clear();
                    members.forEach(member -> hashes.add(hashes(member, replicaSet)));
                    return hashes.stream().distinct().count() == 1;
                });
            } catch (AssertionError e) {
                throw new AssertionError(e.getMessage() + "; the hashes of " + members + " are " + hashes, e);
            }
        }
    }

    private static Document hashes(Member member, String replicaSet) {
        boolean catalog = replicaSet.equals("config");
        List<String> collections = catalog ? List.of("chunks", "collections", "databases", "shards") : List.of();
        return member.admin()
                .client()
                .getDatabase(catalog ? "config" : "d")
                .runCommand(new Document("dbHash", 1).append("collections", collections))
                .get("collections", Document.class);
    }

    /** Waits for a condition, retrying after errors of the driver. Calls {@link Host#supervise} meanwhile. */
    void await(String event, BooleanSupplier condition) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        Awaiting.await(PATIENCE.multipliedBy(2), () -> {
            hosts.forEach(Host::supervise);
            MongoException error = null;
            try {
                if (condition.getAsBoolean()) {
                    return true;
                }
            } catch (MongoException e) {
                error = e;
            }
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("Timed out after " + PATIENCE.toSeconds() + " s waiting for " + event, error);
            }
            return false;
        });
    }

    /** Writes the output of every process to a file in {@code directory}. */
    void saveLogs(Path directory) throws IOException {
        Files.createDirectories(directory);
        for (Host host : hosts) {
            for (Member member : host.members()) {
                member.saveLog(directory);
            }
        }
        if (router.isPresent()) {
            Files.writeString(directory.resolve("router.log"), router.get().output());
        }
    }

    @Override
    public void close() {
        router.ifPresent(ChildProcess::kill);
        Assertions.assertAll(hosts.stream().<Executable>map(host -> host::close));
    }
}
