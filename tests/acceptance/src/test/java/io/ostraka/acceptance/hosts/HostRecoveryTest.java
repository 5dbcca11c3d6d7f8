package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.replicaset.MemberCopy;
import io.ostraka.replicaset.PlannedRecovery;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.server.host.Host;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.status.RecoverTool;
import io.ostraka.sync.client.Output;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code ostraka recover} on real hosts in two localities. */
@NullMarked
@Timeout(600)
class HostRecoveryTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private record Result(int code, String out, String err) {}

    private final Path directory;
    private final HostGroup hosts;
    private final Map<Integer, MongoClient> clients = new HashMap<>();

    HostRecoveryTest(@TempDir Path directory) {
        this.directory = directory;
        hosts = new HostGroup(directory, 4);
    }

    @AfterEach
    void stop() {
        clients.values().forEach(MongoClient::close);
        hosts.close();
    }

    @Test
    void aRunningHostIsNeverTakenForLost() {
        hosts.start(0, new HostProfile("dc1", null, 1));
        hosts.init(0);

        assertSucceeds(recover(0), "nothing to recover");
        assertRefused(recover(0, "--lost", "dc1"), hosts.address(0) + " is named as lost, but it answers");
        assertRefused(recover(0, "--lost", "dc9"), "'dc9' is no locality, host or member");
    }

    @Test
    @Tag("long")
    void fourVotersLoseNothingAndTheLostHostsAreRebuilt() throws IOException {
        createTwoPlusTwo();
        insert(0, "before");
        hosts.stop(0);
        assertRefused(recover(2, "--lost", hosts.address(0)), "Every replica set has a majority");
        insert(2, "last");
        hosts.stop(1);

        List<ServerSocket> silent = new ArrayList<>();
        try {
            listenSilently(silent, 0, 1);
            Result plan = recover(2);
            assertSucceeds(plan, "--lost dc1");
            assertThat(plan.out().lines().filter(line -> line.endsWith(" none")))
                    .hasSize(3);
            assertRefused(recover(2, "--lost", hosts.address(0)), "No reply came from dc1");

            long start = System.nanoTime();
            CompletableFuture<Result> recovery = Async.supply("recover", () -> recover(2, "--lost", "dc1"));
            insert(2, "after");
            Duration outage = Duration.ofNanos(System.nanoTime() - start);
            assertSucceeds(recovery.join(), "Recovered config, shard0, shard1.", "No acknowledged write was lost");
            System.out.println("A waiting write resumed after " + outage);
        } finally {
            for (ServerSocket socket : silent) {
                socket.close();
            }
        }
        assertSucceeds(recoverWithKey(3, "dc1"), "already recovered");
        assertThat(read(2)).containsExactlyInAnyOrder("before", "last", "after");

        restart(0, 1);
        HostGroup.awaitSettled(admin(2), 4, 4);
        assertThat(read(0)).containsExactlyInAnyOrder("before", "last", "after");
    }

    @Test
    @Tag("long")
    void twoRecoveredSidesStopUntilOneIsChosen() throws IOException {
        createTwoPlusTwo();
        insert(0, "before");
        hosts.stop(0, 1);
        assertSucceeds(recover(2, "--lost", "dc1"), "Recovered config");
        insert(2, "first side");
        HostGroup.awaitSettled(admin(2), 2, 2);
        hosts.stop(2, 3);
        restart(0, 1);
        Awaiting.await(PATIENCE, () -> recover(0, "--lost", "dc2").code() == 0);
        insert(0, "second side");

        restart(2, 3);
        for (int host = 0; host < 4; host++) {
            Host running = hosts.get(host);
            Awaiting.await(
                    PATIENCE,
                    () -> running.monitored()
                            .getFirst()
                            .health()
                            .toBson()
                            .toJson()
                            .contains("historiesDiverged"));
            for (String set : List.of("config", "shard0", "shard1")) {
                Awaiting.await(
                        PATIENCE,
                        () -> running.memberOf(set)
                                .filter(found -> !found.member().set().mayServeCluster())
                                .isPresent());
            }
            assertThat(hosts.directory(host).resolve("kept")).doesNotExist();
        }
        assertRefused(recoverWithKey(2, "dc1"), "is named as lost, but it answers");

        // The earlier recovery is chosen, so the result does not follow from the times of the two.
        hosts.stop(0, 1);
        assertSucceeds(recoverWithKey(2, "dc1"), "those of the other copy", "Recovered config, shard0, shard1.");
        insert(2, "chosen");
        restart(0, 1);
        HostGroup.awaitSettled(admin(2), 4, 4);
        assertThat(read(0)).containsExactlyInAnyOrder("before", "first side", "chosen");
        Awaiting.await(PATIENCE, () -> admin(2).run("{listHosts: 1}").toJson().contains("keptData"));
    }

    @Test
    @Tag("long")
    void whatALaggingSurvivorMissedIsNamed() throws IOException {
        createTwoPlusOne();
        Admin admin = admin(0);
        admin.run("{balancerStop: 1}");
        admin.run("{enableSharding: 'bank', primaryShard: 'shard0'}");
        for (String name : List.of("accounts", "moved", "intact")) {
            admin.run("{shardCollection: 'bank." + name + "', key: {_id: 1}}");
            admin.run("{split: 'bank." + name + "', middle: {_id: 100}}");
        }
        admin.run("{moveChunk: 'bank.accounts', find: {_id: 100}, to: 'shard1'}");
        admin.run("{moveChunk: 'bank.intact', find: {_id: 100}, to: 'shard1'}");
        admin.run("{shardCollection: 'bank.users', key: {team: 'hashed'}}");
        client(0)
                .getDatabase("bank")
                .runCommand(
                        Document.parse(
                                "{createIndexes: 'users', indexes: [{key: {email: 1}, name: 'email', unique: true, global: true}]}"));
        collection(0, "moved").insertOne(new Document("_id", 100));
        admin.run("{createUser: 'manager', pwd: 'secret', roles: ['clusterManager']}");
        transact("intact", 1, 101);
        Path earlier = snapshotSurvivor();
        transact("accounts", 2, 102);
        transact("accounts", 103, 3);
        for (int team = 0; team < 12; team++) {
            collection(0, "users").insertOne(new Document("team", team).append("email", "e" + team));
        }
        admin.run("{moveChunk: 'bank.moved', find: {_id: 100}, to: 'shard1'}");
        loseFirstLocality(earlier, "shard1");

        for (Result result : List.of(recover(2, "--lost", "dc1"), recoverWithKey(2, "dc1"))) {
            assertThat(result.out())
                    .as(result.err())
                    .contains(
                            "Shard shard1 and the config servers disagreed on its ranges of bank.moved",
                            "changed bank.accounts {\"_id\": 2} on shard0. Its other changes, on shard1, are lost.",
                            "changed bank.accounts {\"_id\": 3} on shard0. Its other changes, on shard1, are lost.",
                            "The index email of bank.users does not match")
                    .doesNotContain("bank.intact", "Not checked");
            assertThat(result.code()).isEqualTo(3);
        }
        Result managed = run(hosts.uri(2).replace("root:", "manager:"), "--lost", "dc1");
        assertThat(managed.out())
                .as(managed.err())
                .contains(
                        "changed bank.accounts (key hidden) on shard0", "The index email of bank.users does not match")
                .doesNotContain("{\"_id\": 2}", "Not checked");
    }

    @Test
    @Tag("long")
    void aRestartDuringTheRecoveryDoesNotDetachTheSurvivor() {
        createTwoPlusOne();
        insert(0, "before");
        awaitSurvivor();
        hosts.stop(0, 1);
        ReplicaSet set = hosts.get(2).memberOf("shard0").orElseThrow().member().set();
        PlannedRecovery failing = new PlannedRecovery(
                MemberCopy.of(set).group(), List.of(set.configuredAddress()), List.of(hosts.address(0)), true, () -> {
                    throw new IllegalStateException("crash");
                });
        assertThatThrownBy(
                        () -> failing.run(set, Operation.ofProcess("recover", "admin", Deadline.never(Clock.SYSTEM))))
                .hasMessage("crash");
        hosts.stop(2);
        restart(2);
        Awaiting.await(PATIENCE, () -> recover(2).out().contains("--lost dc1\n"));

        Result result = recover(2, "--lost", "dc1");
        assertThat(result.out())
                .as(result.err())
                .contains("Recovered config, shard1.", "Not checked. The transactions that shard0 had prepared");
        assertThat(result.code()).isEqualTo(3);
        insert(2, "after");
        restart(0, 1);
        HostGroup.awaitSettled(admin(2), 3, 3);
        assertThat(read(0)).containsExactlyInAnyOrder("before", "after");
    }

    @Test
    @Tag("long")
    void whatALaggingConfigServerMissedIsNamed() {
        createTwoPlusOne();
        admin(0).run("{balancerStop: 1}");
        admin(0).run("{enableSharding: 'bank', primaryShard: 'shard0'}");
        admin(0).run("{shardCollection: 'bank.moved', key: {_id: 1}}");
        Path earlier = snapshotSurvivor();
        admin(0).run("{moveChunk: 'bank.moved', find: {_id: 100}, to: 'shard1'}");
        client(0).getDatabase("later").getCollection("things").insertOne(new Document());
        loseFirstLocality(earlier, "config");

        Result result = recover(2, "--lost", "dc1");
        assertThat(result.out())
                .as(result.err())
                .contains("disagreed on its ranges of bank.moved", "later.things")
                .doesNotContain("Not checked");
        assertThat(result.code()).isEqualTo(3);
    }

    @Test
    @Tag("long")
    void aNonVotingMemberWithTheLatestWritesIsTheSource() {
        createTwoPlusOne();
        hosts.start(3, new HostProfile("reports", null, null, 0, null));
        admin(0).run("{enableSharding: 'bank', primaryShard: 'shard0'}");
        Awaiting.await(PATIENCE, () -> appliedTime(3, "shard0") > 0 && appliedTime(3, "shard1") > 0);
        HostGroup.awaitSettled(admin(0), 4, 3);
        hosts.stop(2);
        insert(0, "last");
        long latest = Math.max(appliedTime(0, "shard0"), appliedTime(1, "shard0"));
        Awaiting.await(PATIENCE, () -> appliedTime(3, "shard0") >= latest);
        hosts.stop(0, 1);
        restart(2);
        Awaiting.await(PATIENCE, () -> recover(2).out().contains("--lost dc1\n"));

        assertSucceeds(recover(2, "--lost", "dc1"), "Recovered config, shard0, shard1.", "The copies agree");
        assertThat(read(2)).containsExactly("last");
    }

    @Test
    @Tag("long")
    void lostHostsAreReplacedOrReturnAndTheLossIsStillReported() {
        createTwoPlusOne();
        insert(0, "before");
        awaitSurvivor();
        hosts.stop(0, 1);
        Awaiting.await(PATIENCE, () -> recover(2).out().contains("--lost dc1\n"));
        assertSucceeds(recover(2, "--lost", "dc1"), "Recovered config, shard0, shard1.");

        hosts.start(3, HostProfile.OMITTED.replacing(hosts.address(0)));
        HostGroup.await(() -> admin(2).run("{listHosts: 1}").toJson().contains(hosts.address(3)));
        for (int lost = 0; lost < 2; lost++) {
            Document removal = new Document("removeHost", hosts.address(lost));
            HostGroup.await(() -> admin(2).run(removal).get("state").equals("completed"));
        }
        admin(2).run(new Document("removeHost", hosts.address(1)).append("cancel", true));
        restart(1);
        HostGroup.awaitSettled(admin(2), 3, 3);
        insert(2, "after");

        assertThat(read(1)).containsExactlyInAnyOrder("before", "after");
        hosts.stop(3);
        assertSucceeds(recover(2, "--lost", hosts.address(3)), "shard0 has its writes through", "The copies agree");
    }

    private Path snapshotSurvivor() {
        awaitSurvivor();
        hosts.stop(2);
        Path snapshot = Snapshots.take(hosts.directory(2), directory.resolve("earlier"));
        restart(2);
        return snapshot;
    }

    /** Leaves only the host in dc2, whose member of one replica set has not replicated since a snapshot. */
    private void loseFirstLocality(Path snapshot, String lagging) {
        awaitSurvivor();
        hosts.stop(2);
        hosts.stop(0, 1);
        Snapshots.putBack(
                snapshot.resolve("members/" + lagging), hosts.directory(2).resolve("members/" + lagging));
        restart(2);
        Awaiting.await(
                PATIENCE,
                () -> recover(2)
                                .out()
                                .lines()
                                .filter(line -> line.contains("those after"))
                                .count()
                        == 3);
    }

    private void createTwoPlusOne() {
        hosts.start(0, new HostProfile("dc1", null, 1));
        hosts.start(1, new HostProfile("dc1", null, 1));
        hosts.start(2, new HostProfile("dc2", null, 0));
        hosts.init(0);
    }

    private void createTwoPlusTwo() {
        hosts.start(0, new HostProfile("dc1", null, 1));
        hosts.start(1, new HostProfile("dc1", null, 1));
        hosts.start(2, new HostProfile("dc2", null, 0));
        hosts.start(3, new HostProfile("dc2", null, 0));
        hosts.init(0);
        admin(0).run("{setClusterParameter: {placement: {voters: 4, preferredLocality: 'dc1'}}}");
        HostGroup.awaitSettled(admin(0), 4, 4);
        admin(0).run("{shardCollection: 'bank.notes', key: {_id: 'hashed'}}");
    }

    /** Waits until the host in dc2 has applied all writes so far. */
    private void awaitSurvivor() {
        HostGroup.awaitSettled(admin(0), 3, 3);
        for (String set : List.of("config", "shard0", "shard1")) {
            long latest = Math.max(appliedTime(0, set), appliedTime(1, set));
            Awaiting.await(PATIENCE, () -> appliedTime(2, set) >= latest);
        }
    }

    private long appliedTime(int host, String set) {
        return hosts.get(host)
                .memberOf(set)
                .map(found -> found.member().snapshots().time())
                .orElse(0L);
    }

    /** Makes requests to stopped hosts time out, as over a cut link. */
    private void listenSilently(List<ServerSocket> sockets, int... stopped) throws IOException {
        for (int host : stopped) {
            for (int offset = 0; offset < HostGroup.PORTS; offset++) {
                ServerSocket socket = new ServerSocket(
                        HostRow.port(hosts.address(host)) + offset, 1_000, InetAddress.getLoopbackAddress());
                sockets.add(socket);
            }
        }
    }

    private void restart(int... stopped) {
        for (int host : stopped) {
            hosts.start(host, HostProfile.OMITTED);
        }
    }

    private MongoClient client(int host) {
        return clients.computeIfAbsent(host, _ -> MongoClients.create(hosts.uri(host)));
    }

    private Admin admin(int host) {
        return new Admin(client(host));
    }

    private MongoCollection<Document> collection(int host, String name) {
        return client(host).getDatabase("bank").getCollection(name);
    }

    /** The shard of the first document coordinates. */
    private void transact(String name, int first, int second) {
        try (ClientSession session = client(0).startSession()) {
            session.withTransaction(() -> {
                collection(0, name).insertOne(session, new Document("_id", first));
                return collection(0, name).insertOne(session, new Document("_id", second));
            });
        }
    }

    private void insert(int host, String id) {
        collection(host, "notes").insertOne(new Document("_id", id));
    }

    private List<String> read(int host) {
        return collection(host, "notes")
                .find()
                .map(found -> found.getString("_id"))
                .into(new ArrayList<>());
    }

    private static void assertSucceeds(Result result, String... output) {
        assertThat(result.out()).as(result.err()).contains(output);
        assertThat(result.code()).as(result.toString()).isZero();
    }

    private static void assertRefused(Result result, String reason) {
        assertThat(result.err()).as(result.out()).contains(reason);
        assertThat(result.code()).isEqualTo(1);
    }

    private Result recover(int host, String... options) {
        return run(hosts.uri(host), options);
    }

    private Result recoverWithKey(int host, String lost) throws IOException {
        Path file = directory.resolve("operator.key");
        PrivateFiles.write(file, HostGroup.KEY);
        return run(hosts.address(host), "--keyFile=" + file, "--lost", lost);
    }

    private static Result run(String target, String... options) {
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addFirst(target);
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = RecoverTool.run(
                arguments, new Output(new PrintWriter(out), new PrintWriter(err)), new CompletableFuture<>());
        return new Result(code, out.toString(), err.toString());
    }
}
