package io.ostraka.acceptance.hosts;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.Closing;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.acceptance.support.MarkedFiles;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.Directories;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.server.host.Host;
import io.ostraka.server.host.HostDirectory;
import io.ostraka.server.host.HostFile;
import io.ostraka.server.host.HostSettings;
import io.ostraka.server.host.InitClient;
import io.ostraka.server.process.MemberProcess;
import io.ostraka.server.process.ProcessSettings;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.storage.StorageFailure;
import io.ostraka.storage.StorageLimits;
import io.ostraka.storage.StorageResources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.bson.Document;
import org.bson.types.ObjectId;

/** Does to real hosts, by number, what an operator can do, and observes them as a client can. */
final class Operator implements AutoCloseable {
    static final String MARKER = "written-";
    static final int HOSTS = 4;

    private static final Duration PATIENCE = Duration.ofSeconds(Integer.getInteger("mistakes.patience", 180));

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final Path directory;
    private final HostGroup group;
    private final Map<Integer, Host> running = new ConcurrentHashMap<>();
    private final Map<Integer, MongoClient> clients = new ConcurrentHashMap<>();
    private final Map<String, String> refusals = new ConcurrentHashMap<>();
    private final AtomicInteger numbers = new AtomicInteger();

    /** Whether the first host starts without --join, so that an early copy of it knows no other. */
    private final boolean firstHasNoHints;

    Operator(Path directory, boolean firstHasNoHints) {
        this.directory = directory;
        this.firstHasNoHints = firstHasNoHints;
        group = new HostGroup(directory.resolve("hosts"), HOSTS);
    }

    String address(int host) {
        return group.address(host);
    }

    Path directory(int host) {
        return group.directory(host);
    }

    Set<Integer> running() {
        return new TreeSet<>(running.keySet());
    }

    /** Starts a host without the options that it must remember. */
    void start(int host) {
        start(host, HostProfile.OMITTED);
    }

    void start(int host, HostProfile profile) {
        boolean hints = host != 0 || !firstHasNoHints;
        running.put(host, Host.start(settings(host, directory(host), profile, hints, "127.0.0.1")));
    }

    void startEmpty(int host) {
        startEmpty(host, HostProfile.OMITTED);
    }

    /** Starts a host with --join, which an emptied one needs. */
    void startEmpty(int host, HostProfile profile) {
        running.put(host, Host.start(settings(host, directory(host), profile, true, "127.0.0.1")));
    }

    /** Starts a copy of a host's directory as on another machine, to which the host's address does not lead. */
    Host startClone(int host, Path copy) {
        return Host.start(settings(host, copy, HostProfile.OMITTED, true, "127.0.0.2"));
    }

    private HostSettings settings(int host, Path data, HostProfile profile, boolean hints, String bindIp) {
        HostSettings usual = group.settings(host, data, profile);
        ProcessSettings process = usual.process();
        return new HostSettings(
                data,
                usual.address(),
                hints ? IntStream.range(0, HOSTS).mapToObj(this::address).toList() : List.of(),
                profile,
                new ProcessSettings(
                        List.of(bindIp),
                        0,
                        process.key(),
                        process.network(),
                        process.limits(),
                        process.slow(),
                        process.log(),
                        process.hooks(),
                        process.arguments(),
                        process.shown(),
                        process.parameters(),
                        process.clock(),
                        process.ids(),
                        process.security(),
                        Optional.empty()),
                usual.storage(),
                usual.oplog(),
                usual.orphanDelayMillis());
    }

    void stop(Collection<Integer> hosts) {
        Closing.inParallel(hosts.stream().map(running::remove).toList(), Host::close);
    }

    /** Runs init. With {@code override}, it names the hosts that are not running as absent. */
    void init(int host, boolean override) {
        List<String> absent = IntStream.range(0, HOSTS)
                .filter(other -> override && !running.containsKey(other))
                .mapToObj(this::address)
                .toList();
        var _ = group.initClient(host, absent, override ? InitClient.DEFAULT_PATIENCE : Duration.ofMillis(500))
                .run();
    }

    Path snapshot(int host) {
        return Snapshots.take(directory(host), directory.resolve("snapshot" + numbers.incrementAndGet()));
    }

    void wipe(int host) {
        try {
            Directories.delete(directory(host));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private MongoClient client(int host) {
        return clients.computeIfAbsent(
                host,
                _ -> MongoClients.create(group.uri(host) + "&serverSelectionTimeoutMS=2000&socketTimeoutMS=20000"));
    }

    /** Repeats a request until the cluster accepts it. */
    <T> T ask(int host, Function<MongoClient, T> request) {
        AtomicReference<Object> last = new AtomicReference<>();
        AtomicReference<T> result = new AtomicReference<>();
        await("a reply of host " + host, last, () -> {
            try {
                result.set(request.apply(client(host)));
                return true;
            } catch (MongoException e) {
                last.set(e);
                return false;
            }
        });
        return result.get();
    }

    Document run(int host, String command) {
        return ask(host, client -> new Admin(client).run(command));
    }

    private static MongoCollection<Document> things(MongoClient client) {
        return client.getDatabase("d").getCollection("things");
    }

    /** Tries one insert, and returns its value if it was acknowledged. */
    Optional<String> tryInsert(int host) {
        String value = MARKER + (1_000_000 + numbers.incrementAndGet());
        try {
            client(host)
                    .getDatabase("d")
                    .runCommand(new Document("insert", "things")
                            .append("documents", List.of(new Document("_id", new ObjectId()).append("value", value)))
                            .append("maxTimeMS", 2_000))
                    .getList("writeErrors", Document.class, List.of())
                    .forEach(error -> {
                        throw new MongoException(error.toJson());
                    });
            return Optional.of(value);
        } catch (MongoException | IllegalStateException failedOrClosed) {
            return Optional.empty();
        }
    }

    List<String> insert(int host, int count) {
        List<String> values = new ArrayList<>();
        await("inserts through host " + host, new AtomicReference<>(), () -> {
            tryInsert(host).ifPresent(values::add);
            return values.size() == count;
        });
        return values;
    }

    Set<String> read(int host) {
        return ask(
                host,
                client -> things(client)
                        .find()
                        .map(found -> found.getString("value"))
                        .into(new TreeSet<>()));
    }

    boolean canRead(int host) {
        try {
            var _ = client(host)
                    .getDatabase("d")
                    .runCommand(new Document("count", "things").append("maxTimeMS", 1_000));
            return true;
        } catch (MongoException e) {
            return false;
        }
    }

    /** Returns the reply of listHosts, if there is one at once. */
    Optional<Document> tryList(int host) {
        try {
            return Optional.of(new Admin(client(host)).run("{listHosts: 1, maxTimeMS: 2000}"));
        } catch (MongoException e) {
            return Optional.empty();
        }
    }

    /** Whether all running hosts are up, and every replica set has so many caught-up voters, which are all open. */
    boolean isSettled(int voters) {
        Document listed = tryList(running().iterator().next()).orElse(new Document());
        if (!listed.getBoolean("settled", false)) {
            return false;
        }
        List<Document> up = listed.getList("hosts", Document.class).stream()
                .filter(host -> host.get("state").equals("up"))
                .toList();
        return up.size() == running.size()
                && listed.getList("replicaSets", Document.class).stream()
                        .allMatch(set -> set.getInteger("caughtUpVoters") == voters)
                && running.keySet().stream().allMatch(this::serves)
                && haveCaughtUp(listed);
    }

    /** Whether every member that a host has stored is open, undisputed, and a primary or secondary. */
    private boolean serves(int host) {
        for (HostFile.Member stored : storedMembers(host)) {
            if (member(host, stored.set())
                    .filter(found -> found.member().set().catchUp().obstacle().isEmpty()
                            && found.member().set().mayServeCluster())
                    .isEmpty()) {
                return false;
            }
        }
        return true;
    }

    /** A report can be a second old, so this asks the members themselves whether they are in one group with a primary. */
    private boolean haveCaughtUp(Document listed) {
        for (Document set : listed.getList("replicaSets", Document.class)) {
            List<MemberProcess> members = new ArrayList<>();
            running.keySet().forEach(host -> member(host, set.getString("name")).ifPresent(members::add));
            List<MemberProcess> primaries =
                    members.stream().filter(found -> found.member().isLeader()).toList();
            if (primaries.size() != 1 || members.size() != set.getInteger("caughtUpVoters")) {
                return false;
            }
            var primary = primaries.getFirst().member().set().history().current();
            if (primary.isEmpty()
                    || !members.stream()
                            .allMatch(found ->
                                    found.member().set().history().current().contains(primary))) {
                return false;
            }
        }
        return true;
    }

    List<HostFile.Member> storedMembers(int host) {
        return HostDirectory.read(directory(host)).map(HostFile::members).orElse(List.of());
    }

    /** Whether a replica set has a primary that serves the cluster. */
    boolean hasServingPrimary(String set) {
        for (int host : running()) {
            ReplicaSet member =
                    member(host, set).map(found -> found.member().set()).orElse(null);
            if (member != null
                    && member.state() == MemberState.PRIMARY
                    && member.mayServeCluster()
                    && canCommit(member)) {
                return true;
            }
        }
        return false;
    }

    /** A primary can stay in office without a majority that stores its entries. */
    private static boolean canCommit(ReplicaSet primary) {
        try {
            primary.askForNoop(Operation.ofProcess("noop", "admin", Deadline.in(Clock.SYSTEM, 10_000)));
            return true;
        } catch (CommandException e) {
            return false;
        }
    }

    /** Waits until root can log in to a host's members, which get their copy of the users after they were added. */
    void awaitUsers(int host, List<String> sets) {
        for (String set : sets) {
            await(
                    "the users of " + set,
                    () -> member(host, set)
                            .filter(found -> found.monitored()
                                    .inspect(new Document("usersInfo", 1))
                                    .toJson()
                                    .contains("root"))
                            .isPresent());
        }
    }

    void awaitSettled(int voters) {
        await("the cluster to settle", () -> isSettled(voters));
    }

    Optional<MemberProcess> member(int host, String set) {
        return running.get(host).memberOf(set);
    }

    /** Returns the codes of the problems in the health of the running hosts' routers. */
    Set<String> healthProblems() {
        Set<String> codes = new TreeSet<>();
        running.values()
                .forEach(host ->
                        host.monitored().getFirst().health().problems().forEach(problem -> codes.add(problem.code())));
        return codes;
    }

    /** Waits until listHosts has a problem whose code matches. */
    void awaitListed(Predicate<String> code) {
        await(
                "a problem in listHosts",
                () -> tryList(running().iterator().next()).stream()
                        .flatMap(listed -> listed.getList("problems", Document.class).stream())
                        .anyMatch(problem -> code.test(problem.getString("code"))));
    }

    /** Whether a value is in a file under kept/ of any host. */
    boolean isKept(String value) {
        return IntStream.range(0, HOSTS)
                .anyMatch(host -> !MarkedFiles.with(directory(host).resolve("kept"), value)
                        .isEmpty());
    }

    /** Reads the values in the data that a host keeps of the first shard, as the runbook says. */
    Set<String> exportKept(int host) throws IOException {
        Path kept =
                Directories.list(directory(host).resolve("kept/shard0"), ".*").getFirst();
        Path copy = Snapshots.take(kept, directory.resolve("export"));
        Files.move(Files.createDirectories(copy.resolve("raft")), copy.resolve("raft.recover"));
        try (StorageResources resources = StorageResources.open(StorageLimits.forCache(16 << 20));
                MemberProcess member = InProcess.start(MemberProcess.Kind.SHARD, copy, "shard0", 0, resources, 0);
                MongoClient client = MongoClients.create(
                        "mongodb://" + member.address() + "/?directConnection=true&appName=directShardOperations")) {
            return things(client).find().map(found -> found.getString("value")).into(new TreeSet<>());
        }
    }

    void remove(int host, int through) {
        await(
                "the removal of host " + host,
                () -> run(through, "{removeHost: '" + address(host) + "'}")
                        .get("state")
                        .equals("completed"));
    }

    /** Forces a configuration of one host's member alone, as the runbook says. */
    void force(int host, String set) {
        await("the forced configuration of " + set, () -> tryForce(host, set));
    }

    /** Forces all replica sets of a lost majority. The shards wait long for config servers, so those are tried first. */
    void forceAll(int host, List<String> sets) {
        boolean forcedConfig = tryForce(host, "config");
        for (String set : sets.reversed()) {
            if (!forcedConfig || !set.equals("config")) {
                force(host, set);
            }
        }
    }

    /** Waits until the config servers know three members of each shard, which they learn shortly after a growth. */
    void awaitShardAddresses(int host) {
        await(
                "the addresses of the shards",
                () -> run(host, "{listShards: 1}").getList("shards", Document.class).stream()
                        .allMatch(shard -> shard.getString("host").split(",", -1).length == 3));
    }

    boolean tryForce(int host, String set) {
        String address = member(host, set).map(MemberProcess::address).orElse(null);
        if (address == null) {
            return false;
        }
        try (MongoClient direct = MongoClients.create(HostGroup.direct(address))) {
            Document config = new Admin(direct).run("{replSetGetConfig: 1}").get("config", Document.class);
            config.put(
                    "members",
                    config.getList("members", Document.class).stream()
                            .filter(each -> each.get("host").equals(address))
                            .toList());
            var _ = new Admin(direct).run(new Document("replSetReconfig", config).append("force", true));
            return true;
        } catch (MongoException e) {
            refusals.put(address, e.getMessage());
            return false;
        }
    }

    void await(String what, BooleanSupplier condition) {
        await(what, new AtomicReference<>(), condition);
    }

    private void await(String what, AtomicReference<Object> last, BooleanSupplier condition) {
        try {
            Awaiting.await(PATIENCE, () -> {
                try {
                    return condition.getAsBoolean() || pause();
                } catch (CommandException | StorageFailure memberIsClosing) {
                    last.set(memberIsClosing);
                    return false;
                }
            });
        } catch (AssertionError e) {
            throw new AssertionError(
                    "Waited in vain for " + what + ". Last error: " + last.get() + "\n" + describe(), e);
        }
    }

    /** Most conditions here send requests, and many runs wait at once. */
    private static boolean pause() {
        Clock.SYSTEM.pause(POLL_INTERVAL.toNanos());
        return false;
    }

    String describe() {
        StringBuilder text = new StringBuilder("Refused forced configurations: " + refusals + "\n");
        new TreeMap<>(running).forEach((number, host) -> {
            text.append("host ")
                    .append(number)
                    .append(' ')
                    .append(address(number))
                    .append(host.monitored().getFirst().health().problems())
                    .append('\n');
            for (HostFile.Member stored : storedMembers(number)) {
                text.append("  ")
                        .append(stored.set())
                        .append(' ')
                        .append(stored.address())
                        .append(": ");
                text.append(host.memberOf(stored.set())
                                .map(found -> found.member().set())
                                .map(set -> set.state()
                                        + (set.history().isDisputed() ? " disputed " : " ")
                                        + set.history().current())
                                .orElse("not open"))
                        .append('\n');
            }
        });
        return text
                + running().stream()
                        .findFirst()
                        .flatMap(this::tryList)
                        .map(Document::toJson)
                        .orElse("no listHosts");
    }

    @Override
    public void close() {
        clients.values().forEach(MongoClient::close);
        stop(running());
    }
}
