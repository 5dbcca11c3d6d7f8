package io.ostraka.bench.cluster;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** A replica set or a sharded cluster of {@link Server}s, which start one after another. Not thread-safe while it starts. */
@NullMarked
public final class ProcessCluster implements AutoCloseable {
    /** With {@code ostraka.firstPort}, processes get consecutive ports instead of arbitrary free ones. */
    private static final AtomicInteger NEXT_PORT = new AtomicInteger(Integer.getInteger("ostraka.firstPort", 0));

    private final Installation installation;
    private final Path directory = Files.createTempDirectory(
            Files.createDirectories(Path.of("target", "bench").toAbsolutePath()), "cluster");
    private final List<Server> servers = new ArrayList<>();
    private final List<MongoClient> clients = new ArrayList<>();

    private List<String> securityOptions = List.of();
    private String password = "";
    private int consolePort;
    private String uri = "";

    public ProcessCluster(Installation installation) throws IOException {
        this.installation = installation;
    }

    /** Makes a later router serve the console, unless it is MongoDB's. */
    public void serveConsole() throws IOException {
        consolePort = runsMongodb() ? 0 : freePort();
    }

    public URI console() {
        return URI.create("http://127.0.0.1:" + consolePort);
    }

    /** Returns the connection string of the router, or of the unsharded replica set. */
    public String uri() {
        return uri;
    }

    /** Gives later processes these options, and a user {@code root} with this password. */
    public void secure(List<String> options, String rootPassword) {
        securityOptions = options;
        password = rootPassword;
    }

    /** Starts a sharded cluster with the balancer stopped, and returns a client of its router. */
    public MongoClient start(int shards, int members, String... shardOptions) throws IOException {
        return start(Collections.nCopies(shards, members), shardOptions);
    }

    /** Starts a cluster whose shards have these numbers of members. */
    public MongoClient start(List<Integer> members, String... shardOptions) throws IOException {
        Server router = startRouter();
        for (int i = 0; i < members.size(); i++) {
            router.admin("{addShard: '" + startShard(i, members.get(i), List.of(shardOptions)) + "'}");
        }
        return router.client();
    }

    /** Starts a config server and a router, and stops the balancer. */
    public Server startRouter() throws IOException {
        List<String> options =
                new ArrayList<>(List.of("--configdb", "cfg/" + startReplicaSet("cfg", 1, List.of("--configsvr"))));
        if (consolePort != 0) {
            options.addAll(List.of("--http-port", Integer.toString(consolePort)));
        }
        Server router = spawn("router", options);
        uri = routerUri("");
        if (!password.isEmpty()) {
            router.logIn(credentials());
        }
        router.admin("{balancerStop: 1}");
        return router;
    }

    /** Starts a shard's replica set, and returns the argument for {@code addShard}. */
    public String startShard(int number, int members, List<String> options) throws IOException {
        String name = "shard" + number;
        return name + "/"
                + startReplicaSet(
                        name,
                        members,
                        Stream.concat(Stream.of("--shardsvr"), options.stream()).toList());
    }

    /** Starts an unsharded replica set, and returns its client. */
    public MongoClient startUnsharded(int members, String... options) throws IOException {
        String hosts = startReplicaSet("rs", members, List.of(options));
        uri = servers.getLast().uri(credentials(), hosts, "replicaSet=rs");
        return connect(uri);
    }

    /** Returns the members' addresses, separated by commas. */
    private String startReplicaSet(String name, int size, List<String> options) throws IOException {
        List<Server> members = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            members.add(spawn(
                    name + "-" + i,
                    Stream.of(List.of("--replSet", name, "--oplogSize", "990"), options)
                            .flatMap(List::stream)
                            .toList()));
        }
        initiate(members, 1);
        return members.stream().map(member -> member.host).collect(Collectors.joining(","));
    }

    /** Forms a replica set, with the user {@code root} if the cluster is secure. */
    void initiate(List<Server> members, int firstPriority) {
        Server primary = Server.initiate(members, firstPriority);
        if (!password.isEmpty()) {
            primary.admin("{createUser: 'root', pwd: '" + password + "', roles: ['root']}");
            members.forEach(member -> member.logIn(credentials()));
        }
    }

    private Server spawn(String name, List<String> options) throws IOException {
        return spawn(name, freePort(), options);
    }

    private static int freePort() throws IOException {
        try (ServerSocket free = new ServerSocket(
                NEXT_PORT.getAndUpdate(next -> next == 0 ? 0 : next + 1), 1, InetAddress.getLoopbackAddress())) {
            return free.getLocalPort();
        }
    }

    Server spawn(String name, int port, List<String> options) throws IOException {
        servers.add(new Server(
                installation,
                directory.resolve(name),
                port,
                Stream.concat(options.stream(), securityOptions.stream()).toList()));
        return servers.getLast();
    }

    private String credentials() {
        return password.isEmpty() ? "" : "root:" + password;
    }

    /** Returns all processes in the order of their starts. */
    public List<Server> servers() {
        return Collections.unmodifiableList(servers);
    }

    public Server configServer() {
        return named("cfg").getFirst();
    }

    public Server router() {
        return named("router").getFirst();
    }

    /** Returns the members of all shards, or of the unsharded replica set. */
    public List<Server> members() {
        return named("shard", "rs");
    }

    private List<Server> named(String... prefixes) {
        return servers.stream()
                .filter(server -> Stream.of(prefixes)
                        .anyMatch(server.directory.getFileName().toString()::startsWith))
                .toList();
    }

    /** Returns the router's connection string, with further options such as {@code maxPoolSize=0}. */
    public String routerUri(String query) {
        return router().uri(credentials(), router().host, query);
    }

    /** Returns a client that closes with the cluster. */
    public MongoClient connect(String uri) {
        clients.add(MongoClients.create(uri));
        return clients.getLast();
    }

    public static Document admin(MongoClient client, String command) {
        return client.getDatabase("admin").runCommand(Document.parse(command));
    }

    /** Returns the sum of the processes' peak resident memory. */
    public long peakResidentMegabytes() throws IOException {
        long sum = 0;
        for (Server server : servers) {
            sum += server.peakResidentMegabytes();
        }
        return sum;
    }

    public long cpuNanos() {
        return servers.stream().mapToLong(Server::cpuMillis).sum() * 1_000_000;
    }

    /** Returns the servers' CPU time without that of their JIT compilers. */
    public long requestCpuNanos() {
        return servers.stream().mapToLong(Server::requestCpuNanos).sum();
    }

    public Installation installation() {
        return installation;
    }

    public boolean runsMongodb() {
        return installation.isMongodb();
    }

    public Path directory() {
        return directory;
    }

    /** Waits up to two minutes for background work, such as compaction, to end. */
    public void awaitIdle() {
        for (int round = 0; round < 60; round++) {
            long before = cpuNanos();
            Clock.SYSTEM.pause(2_000_000_000);
            if (cpuNanos() - before < 500_000_000) {
                return;
            }
        }
    }

    /** Kills the processes, and deletes all but their logs. */
    @Override
    public void close() throws IOException {
        clients.forEach(MongoClient::close);
        // A client ends its sessions as it closes, for which it would wait minutes once its server is gone.
        for (Server server : servers) {
            if (server.isRunning()) {
                server.client().close();
            }
        }
        for (Server server : servers) {
            server.kill();
            server.close();
        }
        for (Path file : Directories.list(directory, ".*(?<!\\.log)")) {
            Directories.delete(file);
        }
    }
}
