package io.ostraka.acceptance.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.core.file.PrivateFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Processes of {@code ostraka start} with access control, by number. Each can run another release. Not thread-safe. */
@NullMarked
final class MixedHosts implements AutoCloseable {
    static final int PORTS_PER_HOST = 20;

    private static final int JOINED = 3;
    private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(3);

    private final Path root;
    private final int firstPort;
    private final Map<Integer, ChildProcess> processes = new TreeMap<>();

    /** Starts nothing. Each host has the first three in {@code --join}. */
    MixedHosts(Path root, int firstPort) throws IOException {
        this.root = root;
        this.firstPort = firstPort;
        PrivateFiles.write(root.resolve("key"), "aKeyThatAllHostsOfATestShare");
        PrivateFiles.write(root.resolve("password"), "secret");
    }

    private int port(int host) {
        return firstPort + host * PORTS_PER_HOST;
    }

    String address(int host) {
        return "127.0.0.1:" + port(host);
    }

    /** Whether a member's address is on a host. */
    boolean holds(int host, String member) {
        int offset = Integer.parseInt(member.substring(member.lastIndexOf(':') + 1)) - port(host);
        return offset > 0 && offset < PORTS_PER_HOST;
    }

    private String joined() {
        List<String> addresses = new ArrayList<>();
        for (int host = 0; host < JOINED; host++) {
            addresses.add(address(host));
        }
        return String.join(",", addresses);
    }

    Path directory(int host) {
        return root.resolve("host" + host);
    }

    private List<String> command(Release release, String... arguments) {
        List<String> command = ChildProcess.command(release.classPath(), "io.ostraka.server.cli.Main", arguments);
        command.add("--keyFile=" + root.resolve("key"));
        return command;
    }

    /** Starts a host, and returns once its router listens. */
    void start(int host, Release release, String... options) {
        List<String> command = command(
                release,
                "start",
                "--data=" + directory(host),
                "--port=" + port(host),
                "--join=" + joined(),
                "--wiredTigerCacheSizeGB=0.125",
                "--setParameter=transactionLifetimeLimitSeconds=10");
        command.addAll(List.of(options));
        processes.put(host, ChildProcess.startCommand(command, line -> line.contains("\"id\": 23016")));
    }

    void init(Release release) throws IOException {
        List<String> command = command(release, "init", address(0), "--rootPasswordFile=" + root.resolve("password"));
        Release.shell("exec \"$@\"", command.toArray(String[]::new)).check();
    }

    void stop(int host) {
        ChildProcess process = processes.get(host);
        assertThat(process.stop()).as("%s", process.output()).isZero();
    }

    String output(int host) {
        return processes.get(host).output();
    }

    void kill(int host) {
        processes.get(host).kill();
    }

    /** Connects to the routers of the first three hosts. */
    MongoClient connect() {
        return connect(joined(), "");
    }

    /** Connects to one router or member. */
    static MongoClient connectTo(String address) {
        return connect(address, "&directConnection=true&appName=directShardOperations");
    }

    private static MongoClient connect(String addresses, String options) {
        return MongoClients.create(
                "mongodb://root:secret@" + addresses + "/?heartbeatFrequencyMS=500&socketTimeoutMS=120000" + options);
    }

    /** Waits until no member moves and each replica set has three caught-up voters. Returns the reply of {@code listHosts}. */
    Document awaitSettled(Admin admin) {
        AtomicReference<Object> last = new AtomicReference<>();
        try {
            Awaiting.await(SETTLE_TIMEOUT, () -> {
                try {
                    Document listed = admin.run("{listHosts: 1}");
                    last.set(listed);
                    return listed.getBoolean("settled", false)
                            && listed.getList("replicaSets", Document.class).stream()
                                    .allMatch(set -> set.getInteger("caughtUpVoters") == 3);
                } catch (MongoException e) {
                    last.set(e);
                    return false;
                }
            });
        } catch (AssertionError e) {
            processes.forEach((host, process) -> System.out.println("Host " + host + ":\n" + process.output()));
            throw new AssertionError("The hosts did not settle: " + last.get(), e);
        }
        return (Document) last.get();
    }

    /** Returns the addresses of all members in a reply of {@code listHosts}, sorted. */
    static List<String> members(Document listed) {
        List<String> members = new ArrayList<>();
        for (Document set : listed.getList("replicaSets", Document.class)) {
            members.addAll(set.getList("members", String.class));
        }
        members.sort(null);
        return members;
    }

    /** Validates each member's copy of a database that is no longer written, and compares the copies. */
    static void checkCopies(Document listed, String databaseName) {
        for (Document set : listed.getList("replicaSets", Document.class)) {
            List<MongoClient> clients = set.getList("members", String.class).stream()
                    .map(MixedHosts::connectTo)
                    .toList();
            try {
                Awaiting.await(() -> clients.stream()
                                .map(client -> client.getDatabase(databaseName)
                                        .runCommand(new Document("dbHash", 1))
                                        .getString("md5"))
                                .distinct()
                                .count()
                        == 1);
                clients.forEach(client -> validate(client.getDatabase(databaseName)));
            } finally {
                clients.forEach(MongoClient::close);
            }
        }
    }

    private static void validate(MongoDatabase database) {
        for (String name : database.listCollectionNames()) {
            if (!name.startsWith("system.")) {
                assertThat(database.runCommand(new Document("validate", name)))
                        .as(name)
                        .containsEntry("valid", true);
            }
        }
    }

    @Override
    public void close() {
        processes.values().forEach(ChildProcess::kill);
    }
}
