package io.ostraka.bench.cluster;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import io.ostraka.core.check.Check;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * Three hosts on this machine, with access control. Each has a router, a config server and a member of three shards: one
 * process of Ostraka, or five of MongoDB. Each host is the preferred primary of one shard. Not thread-safe.
 */
@NullMarked
public final class ThreeHosts implements AutoCloseable {
    private static final int HOSTS = 3;
    private static final int PORTS_PER_HOST = 20;
    private static final int FIRST_PORT = Integer.getInteger("ostraka.firstPort", 28_700);
    private static final List<String> REPLICA_SETS = List.of("config", "shard0", "shard1", "shard2");

    private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

    private final Installation installation;
    private final ProcessCluster processes;
    private final double cacheGigabytes;
    private final String password = UUID.randomUUID().toString();
    private final Map<String, MongoClient> members = new HashMap<>();
    private final MongoClient client;

    /** Starts the cluster with the balancer stopped. A host has 1 GB of cache, which gives MongoDB's four members their minimum. */
    public ThreeHosts(Installation installation) throws IOException {
        this(installation, 1, List.of());
    }

    /** Starts the cluster with another cache size for each host, and with TLS if its options are given. */
    public ThreeHosts(Installation installation, double cacheGigabytes, List<String> tls) throws IOException {
        this.cacheGigabytes = cacheGigabytes;
        this.installation = installation;
        processes = new ProcessCluster(installation);
        try {
            List<String> security = new ArrayList<>(tls);
            security.addAll(List.of(
                    "--keyFile", secret("key", UUID.randomUUID().toString().replace("-", ""))));
            processes.secure(security, password);
            if (installation.isMongodb()) {
                startProcesses();
            } else {
                startHosts(security);
            }
            client = connect("");
            ProcessCluster.admin(client, "{balancerStop: 1}");
            awaitSettled();
        } catch (IOException | RuntimeException e) {
            processes.close();
            throw e;
        }
    }

    private String secret(String name, String content) throws IOException {
        Path file = Files.createFile(
                processes.directory().resolve(name),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        return Files.writeString(file, content).toString();
    }

    private void startHosts(List<String> security) throws IOException {
        for (int host = 0; host < HOSTS; host++) {
            addHost();
        }
        List<String> options =
                new ArrayList<>(List.of(address(0, 0), "--rootPasswordFile", secret("secret", password)));
        options.addAll(security);
        Process init = new ProcessBuilder(installation.command("init", options))
                .redirectErrorStream(true)
                .start();
        String output = init.inputReader().readAllAsString();
        if (init.onExit().join().exitValue() != 0) {
            throw new IOException("ostraka init failed: " + output);
        }
    }

    /** Starts a further host of Ostraka. */
    public void addHost() throws IOException {
        int host = processes.servers().size();
        processes.spawn(
                "host" + host,
                port(host, 0),
                List.of("--join", addresses(0), "--wiredTigerCacheSizeGB", Double.toString(cacheGigabytes)));
    }

    private void startProcesses() throws IOException {
        for (int set = 0; set < REPLICA_SETS.size(); set++) {
            String name = REPLICA_SETS.get(set);
            List<Server> servers = new ArrayList<>();
            for (int i = 0; i < HOSTS; i++) {
                int host = (set + i) % HOSTS;
                List<String> options = List.of(
                        set == 0 ? "--configsvr" : "--shardsvr",
                        "--replSet",
                        name,
                        "--wiredTigerCacheSizeGB",
                        Double.toString(cacheGigabytes / REPLICA_SETS.size()));
                servers.add(processes.spawn(name + "-" + host, port(host, 1 + set), options));
            }
            processes.initiate(servers, 2);
        }
        for (int host = 0; host < HOSTS; host++) {
            processes.spawn("router" + host, port(host, 0), List.of("--configdb", "config/" + addresses(1)));
        }
        MongoClient router = connect("");
        for (int set = 1; set < REPLICA_SETS.size(); set++) {
            ProcessCluster.admin(router, "{addShard: '" + REPLICA_SETS.get(set) + "/" + addresses(1 + set) + "'}");
        }
    }

    private static int port(int host, int offset) {
        return FIRST_PORT + host * PORTS_PER_HOST + offset;
    }

    private static String address(int host, int offset) {
        return "127.0.0.1:" + port(host, offset);
    }

    private static String addresses(int offset) {
        return IntStream.range(0, HOSTS).mapToObj(host -> address(host, offset)).collect(Collectors.joining(","));
    }

    private static int hostOf(String address) {
        return (Integer.parseInt(address.substring(address.lastIndexOf(':') + 1)) - FIRST_PORT) / PORTS_PER_HOST;
    }

    /** Returns a client of all routers, whose writes wait for the journals of a majority. */
    public MongoClient client() {
        return client;
    }

    /** Returns another such client, with further options such as {@code maxPoolSize=0}. */
    public MongoClient connect(String query) {
        return processes.connect(uri(query));
    }

    /** Returns the connection string of such a client. */
    public String uri(String query) {
        return uri(addresses(0), query.isEmpty() ? "journal=true" : "journal=true&" + query);
    }

    private String uri(String hosts, String query) {
        return processes.servers().getFirst().uri("root:" + password, hosts, query);
    }

    public ProcessCluster processes() {
        return processes;
    }

    /** Returns a direct client of a shard's primary. */
    public MongoClient primary(String shard) {
        return findPrimary(shard).orElseThrow();
    }

    /** Returns empty during an election. */
    public Optional<MongoClient> findPrimary(String shard) {
        List<Integer> running = processes.servers().stream()
                .filter(Server::isRunning)
                .map(server -> hostOf(server.host))
                .toList();
        return shards().filter(entry -> entry.getString("_id").equals(shard))
                .flatMap(entry -> Stream.of(
                        entry.getString("host").replaceFirst(".*/", "").split(",", -1)))
                .filter(address -> running.contains(hostOf(address)))
                .map(this::member)
                .filter(member -> ProcessCluster.admin(member, "{hello: 1}").getBoolean("isWritablePrimary"))
                .findFirst();
    }

    /** Returns a direct client of a member or a router. */
    public MongoClient member(String address) {
        return members.computeIfAbsent(
                address, _ -> processes.connect(uri(address, "directConnection=true&appName=directShardOperations")));
    }

    public Stream<Document> shards() {
        return ProcessCluster.admin(client, "{listShards: 1}").getList("shards", Document.class).stream();
    }

    /** Returns an empty string unless all members of the shard are primary or secondary, and one is primary. */
    private String primaryAddress(Document shard) {
        String primary = "";
        for (String address : shard.getString("host").replaceFirst(".*/", "").split(",", -1)) {
            Document hello = ProcessCluster.admin(member(address), "{hello: 1}");
            if (hello.getBoolean("isWritablePrimary")) {
                primary = address;
            } else if (!hello.getBoolean("secondary", false)) {
                return "";
            }
        }
        return primary;
    }

    /** Waits until every shard member is up, and each host has the primary of one shard. */
    private void awaitSettled() {
        long start = System.nanoTime();
        while (!isSettled()) {
            Check.that(System.nanoTime() - start < RECOVERY_TIMEOUT.toNanos(), "each host has a primary");
            Clock.SYSTEM.pause(200_000_000);
        }
    }

    private boolean isSettled() {
        try {
            return shards().map(this::primaryAddress)
                            .filter(address -> !address.isEmpty())
                            .map(ThreeHosts::hostOf)
                            .distinct()
                            .count()
                    == HOSTS;
        } catch (MongoException _) {
            return false;
        }
    }

    private List<Server> firstHost() {
        return processes.servers().stream()
                .filter(server -> hostOf(server.host) == 0)
                .toList();
    }

    /** Sends SIGKILL to all processes of the first host. */
    public void killHost() {
        firstHost().parallelStream().forEach(Server::kill);
    }

    /** Starts the first host again, and waits until its primary has returned. */
    public void restartHost() throws IOException {
        for (Server server : firstHost()) {
            server.killAndRestart();
        }
        awaitSettled();
    }

    /** Returns the current resident memory of all processes. */
    public long residentMegabytes() throws IOException {
        long sum = 0;
        for (Server server : processes.servers()) {
            sum += server.residentMegabytes();
        }
        return sum;
    }

    @Override
    public void close() throws IOException {
        processes.close();
    }
}
