package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.LocalMembers.documents;
import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.CuttingProxy;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.file.Directories;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.replicaset.MemberRequests;
import io.ostraka.replicaset.MemberRequests.ForceRequest;
import io.ostraka.replicaset.MemberRequests.MemberStatusRequest;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.RaftFolder;
import io.ostraka.server.process.MemberProcess.Kind;
import io.ostraka.server.process.RouterProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members lose their disks, their addresses or their majority. */
@Timeout(180)
class MemberReplacementTest {
    @TempDir
    Path root;

    private final LocalMembers members = new LocalMembers();

    @AfterEach
    void close() {
        members.close();
    }

    private List<Node> start(int size) {
        List<Node> nodes = members.replicaSet(Kind.ALONE, root, size);
        data(nodes.getFirst().client()).withWriteConcern(new WriteConcern(size)).insertMany(documents(0, 100, 10));
        return nodes;
    }

    static Document force(Node on, List<Node> wanted) {
        Document config =
                ReplicaSets.config(1, wanted.stream().map(Node::address).toArray(String[]::new));
        return on.admin()
                .run(new Document(
                                "replSetReconfig",
                                config.append("_id", on.process().settings().setName()))
                        .append("force", true));
    }

    private static void awaitCopy(Node primary, Node secondary) {
        Awaiting.await(() -> ReplicaSets.hasHash(secondary.client(), ReplicaSets.hash(primary.client())));
    }

    @Test
    void anEmptiedMemberAndADamagedOneAreResynced() throws IOException {
        List<Node> nodes = start(3);
        Node primary = nodes.getFirst();
        nodes.get(1).close();
        Directories.delete(nodes.get(1).directory());
        Node emptied = members.restart(nodes.get(1));
        awaitCopy(primary, emptied);
        var group = primary.process().member().set().raft().orElseThrow();
        Awaiting.await(() -> group.membership().isSettled()
                && group.membership().members().stream()
                        .noneMatch(member -> member.id()
                                .equals(nodes.get(1).process().member().stamp().memberId())));

        Node damaged = nodes.getLast();
        Awaiting.await(() -> Files.exists(damaged.directory().resolve("ostraka.hosts")));
        damaged.close();
        data(primary.client()).insertMany(documents(100, 110, 10));
        Files.writeString(damaged.directory().resolve("db/CURRENT"), "damaged");
        awaitCopy(primary, members.restart(damaged));
        Awaiting.await(() -> !Files.exists(damaged.directory().resolve("ostraka.damaged")));
        assertThat(data(primary.client()).countDocuments()).isEqualTo(110);
    }

    @Test
    @Tag("long")
    void aDamagedMemberIsResyncedWhileTheFirstMembersAreSilent() throws IOException {
        List<Node> nodes = start(6);
        Node primary = nodes.getFirst();
        Node damaged = nodes.get(1);
        Document config =
                ReplicaSets.config(2, nodes.stream().map(Node::address).toArray(String[]::new));
        List<Document> reordered = config.getList("members", Document.class).reversed();
        primary.admin().run(new Document("replSetReconfig", config.append("members", reordered)));
        Path hosts = damaged.directory().resolve("ostraka.hosts");
        Awaiting.await(() -> {
            try {
                return Files.exists(hosts) && CheckedFile.read(hosts).orElse("").endsWith(primary.address());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        damaged.close();
        for (Node silent : nodes.subList(3, 6)) {
            silent.admin()
                    .run("{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['"
                            + MemberStatusRequest.NAME
                            + "'], failInternalCommands: true, blockConnection: true, blockTimeMS: 6000}}");
        }
        Files.writeString(damaged.directory().resolve("db/CURRENT"), "damaged");
        awaitCopy(primary, members.restart(damaged));
    }

    @Test
    @Tag("long")
    void theOnlyElectableMemberIsResyncedWhenEmptiedOrDamaged() throws IOException {
        List<Node> nodes = start(3);
        nodes.getFirst().close();
        List<Node> passives = nodes.subList(1, 3);
        var _ = awaitInterimLeader(passives);
        passives.forEach(node -> assertThat(node.admin().run("{hello: 1}")).doesNotContainKey("primary"));

        Directories.delete(nodes.getFirst().directory());
        Node emptied = members.restart(nodes.getFirst());
        awaitReplacedPrimary(emptied);
        data(emptied.client()).withWriteConcern(WriteConcern.W3).insertMany(documents(100, 110, 10));

        Awaiting.await(() -> Files.exists(emptied.directory().resolve("ostraka.hosts")));
        emptied.close();
        Files.writeString(emptied.directory().resolve("db/CURRENT"), "damaged");
        Node damaged = members.restart(emptied);
        awaitReplacedPrimary(damaged);
        assertThat(data(damaged.client()).countDocuments()).isEqualTo(110);
    }

    @Test
    @Tag("long")
    void anInterimLeaderResumesTheSyncOfAMemberThatIsNotInItsOwnConfiguration() {
        List<Node> nodes = start(4);
        Node primary = nodes.getFirst();
        Node removed = nodes.getLast();
        String[] kept = nodes.stream().limit(3).map(Node::address).toArray(String[]::new);
        // A removal leaves the same state as a restart during initial sync, which a test cannot time.
        nodes.get(1).close(); // The commit now needs the removed member, so that it learns of its removal.
        primary.admin()
                .run(new Document("replSetReconfig", ReplicaSets.config(2, kept).append("_id", "rs")));
        Awaiting.await(() -> removed.process().member().set().state() == MemberState.REMOVED);
        assertThatThrownBy(() -> data(removed.client()).insertOne(new Document()))
                .hasMessageContaining("this member is not in the configuration of replica set rs");
        removed.close();
        members.restart(nodes.get(1));
        data(primary.client()).withWriteConcern(WriteConcern.W3).insertMany(documents(100, 110, 10));
        primary.close();

        Node replacement =
                members.start(Kind.ALONE, removed.directory(), primary.process().port());
        awaitReplacedPrimary(replacement);
        assertThat(data(replacement.client()).countDocuments()).isEqualTo(110);
    }

    @Test
    @Tag("long")
    void anEmptiedMemberThatIsPartitionedFromTheInterimLeaderBecomesPrimary() throws IOException {
        List<Node> nodes = start(3);
        nodes.getFirst().close();
        Node interim = awaitInterimLeader(nodes.subList(1, 3));
        try (CuttingProxy partition = new CuttingProxy()) {
            partition.cut();
            redirect(interim, nodes.getFirst(), partition.address());
            Directories.delete(nodes.getFirst().directory());
            Node emptied = members.restart(nodes.getFirst());
            redirect(emptied, interim, partition.address());
            awaitReplacedPrimary(emptied);
            assertThat(data(emptied.client()).countDocuments()).isEqualTo(100);
        }
    }

    @Test
    @Tag("long")
    void frozenMembersResyncAnEmptiedOne() throws IOException {
        List<Node> nodes = start(3);
        nodes.subList(1, 3).forEach(node -> node.admin().run("{replSetFreeze: 600}"));
        nodes.getFirst().close();
        Directories.delete(nodes.getFirst().directory());
        Node emptied = members.restart(nodes.getFirst());
        awaitReplacedPrimary(emptied);
        assertThat(data(emptied.client()).countDocuments()).isEqualTo(100);
    }

    @Test
    @Tag("long")
    void aCopyThatWasElectedStepsDownWhenItsOriginalStarts() throws IOException {
        List<Node> nodes = start(3);
        nodes.reversed().forEach(Node::close);
        Node copy = members.start(LocalMembers.copy(nodes.getFirst().directory(), root.resolve("copy")));
        // Together, the other two could elect an interim leader first, which cannot reach the copy.
        members.restart(nodes.get(1));
        ReplicaSets.awaitPrimary(copy.client());
        members.restart(nodes.get(2));
        data(copy.client()).insertMany(documents(100, 110, 10));

        Node original = members.restart(nodes.getFirst());
        ReplicaSets.awaitPrimary(original.client());
        assertThat(data(original.client()).countDocuments()).isEqualTo(110);
    }

    @Test
    @Tag("long")
    void aCopyAtAnotherMembersAddressIsNotASecondary() throws IOException {
        List<Node> nodes = start(3);
        nodes.subList(1, 3).forEach(Node::close);
        var _ = LocalMembers.copy(nodes.get(2).directory(), nodes.get(1).directory());
        Node copy = members.restart(nodes.get(1));
        Node original = members.restart(nodes.get(2));
        Awaiting.await(() -> copy.process().member().set().state() == MemberState.RECOVERING);
        assertThat(original.admin().run("{replSetGetStatus: 1}").toJson()).contains("A copy of another member");
    }

    private static void redirect(Node from, Node to, String address) {
        from.process().member().set().moved(Map.of(to.process().member().stamp().memberId(), address));
    }

    private static Node awaitInterimLeader(List<Node> nodes) {
        List<Node> leaders = new ArrayList<>();
        Awaiting.await(() -> leaders.addAll(nodes.stream()
                .filter(node -> node.process()
                        .member()
                        .set()
                        .raft()
                        .orElseThrow()
                        .elections()
                        .isInterimLeader())
                .toList()));
        return leaders.getFirst();
    }

    private static void awaitReplacedPrimary(Node node) {
        ReplicaSets.awaitPrimary(node.client());
        var group = node.process().member().set().raft().orElseThrow();
        Awaiting.await(() ->
                group.membership().isSettled() && group.membership().members().size() == 3);
    }

    @Test
    @Tag("long")
    void aMemberWhoseStoreIsOlderThanItsLogIsResynced() throws IOException {
        List<Node> nodes = start(3);
        Node damaged = nodes.getLast();
        Awaiting.await(() -> Files.exists(damaged.directory().resolve("ostraka.hosts")));
        Path older = LocalMembers.crashImage(damaged.process(), root.resolve("older"));
        data(nodes.getFirst().client()).insertMany(documents(100, 110, 10));
        // A truncation can precede the last visible write.
        data(nodes.getFirst().client()).insertMany(documents(110, 120, 10));
        awaitCopy(nodes.getFirst(), damaged);
        var group = damaged.process().member().set().raft().orElseThrow();
        group.log().truncate();
        damaged.close();
        LocalMembers.copy(older.resolve("db"), damaged.directory().resolve("db"));
        awaitCopy(nodes.getFirst(), members.restart(damaged));
    }

    @Test
    @Tag("long")
    void aDamagedMemberIsResyncedAfterItsHostNameChangedButACopyIsNot() throws IOException {
        List<Node> nodes = start(3);
        Node damaged = nodes.getLast();
        Path hosts = damaged.directory().resolve("ostraka.hosts");
        Awaiting.await(() -> Files.exists(hosts));
        damaged.close();
        CheckedFile.replace(hosts, CheckedFile.read(hosts).orElseThrow().replaceFirst("[^:]+", "former-name"));
        Files.writeString(damaged.directory().resolve("db/CURRENT"), "damaged");
        assertThatThrownBy(() -> members.start(damaged.directory())).hasMessageContaining("CURRENT");
        awaitCopy(nodes.getFirst(), members.restart(damaged));
    }

    @Test
    @Tag("long")
    void theNewestSurvivorContinuesAndTheLostMembersStayOut() {
        List<Node> nodes = start(5);
        nodes.get(4).close();
        data(nodes.getFirst().client()).withWriteConcern(new WriteConcern(4)).insertMany(documents(100, 110, 10));
        List<Node> lost = nodes.subList(0, 3);
        // If it kept running, it could win an election while the others stop, and then send its log to the last member.
        nodes.get(3).close();
        lost.forEach(Node::close);
        Node newest = members.restart(nodes.get(3));
        Node behind = members.restart(nodes.get(4));
        assertThatThrownBy(() -> force(behind, List.of(behind))).hasMessageContaining("is still running");
        assertThatThrownBy(() -> force(behind, List.of(behind, newest))).hasMessageContaining("has the latest writes");

        assertThat(force(behind, List.of(newest, behind)).getList("lostMembers", String.class))
                .containsExactlyInAnyOrderElementsOf(
                        lost.stream().map(Node::address).toList());
        data(newest.client()).insertMany(documents(110, 120, 10));
        awaitCopy(newest, members.restart(behind));
        assertThat(data(newest.client()).countDocuments()).isEqualTo(120);

        Node returned = members.restart(lost.getFirst());
        Awaiting.await(() -> Files.exists(returned.directory().resolve("raft/superseded")));
        newest.close();
        assertThatThrownBy(() -> data(members.restart(returned).client()).countDocuments())
                .isInstanceOf(MongoException.class);
    }

    @Test
    @Tag("long")
    void aSurvivorThatStoppedBeforeCreatingItsLogStillStopsLostMembers() throws IOException {
        List<Node> nodes = start(2);
        Node survivor = nodes.getLast();
        nodes.getFirst().close();
        force(survivor, List.of(survivor));
        survivor.close();
        Directories.delete(survivor.directory().resolve("raft"));
        assertThat(data(members.restart(survivor).client()).countDocuments()).isEqualTo(100);
        Node returned = members.restart(nodes.getFirst());
        Awaiting.await(() -> Files.exists(returned.directory().resolve("raft/superseded")));
    }

    @Test
    @Tag("long")
    void aMajorityWithPriorityZeroCanForceAConfiguration() {
        List<Node> nodes = start(3);
        Document config =
                ReplicaSets.config(1, nodes.get(1).address(), nodes.get(2).address());
        config.getList("members", Document.class).getLast().put("priority", 1);
        Document force = new Document("replSetReconfig", config).append("force", true);
        assertThatThrownBy(() -> nodes.get(1).admin().run(force))
                .hasMessageContaining("omits the primary, " + nodes.getFirst().address());
        nodes.getFirst().close();
        nodes.get(1).admin().run(force);
        try (MongoClient client =
                MongoClients.create("mongodb://" + nodes.get(1).address() + "/?replicaSet=rs")) {
            data(client).withWriteConcern(new WriteConcern(2)).insertMany(documents(100, 110, 10));
            assertThat(data(client).countDocuments()).isEqualTo(110);
        }
    }

    @Test
    @Tag("long")
    void aForcedConfigurationEndsMaintenanceOnlyOnTheNewPrimary() {
        List<Node> nodes = start(3);
        List<Node> survivors = nodes.subList(1, 3);
        survivors.forEach(node -> node.admin().run("{replSetMaintenance: true}"));
        nodes.getFirst().close();
        Document config =
                ReplicaSets.config(1, nodes.get(1).address(), nodes.get(2).address());
        config.getList("members", Document.class).getLast().put("priority", 1);
        nodes.get(1).admin().run(new Document("replSetReconfig", config).append("force", true));
        Awaiting.await(() ->
                survivors.stream().anyMatch(node -> node.process().member().isLeader()));
        assertThat(survivors).allSatisfy(node -> {
            var member = node.process().member();
            assertThat(member.set().maintained()).isEqualTo(member.isLeader() ? 0 : 1);
            assertThat(member.set().raft().orElseThrow().elections().isFrozen()).isEqualTo(!member.isLeader());
        });
    }

    @Test
    @Tag("long")
    void aWholeClusterMovesToNewAddresses() {
        List<Node> config = members.replicaSet(Kind.CONFIG, root.resolve("config"), 2);
        List<Node> shard = members.replicaSet(Kind.SHARD, root.resolve("shard"), 3);
        throughRouter(config, shard, client -> data(client).insertMany(documents(0, 100, 10)));
        config.forEach(Node::close);
        shard.forEach(Node::close);
        throughRouter(move(config), move(shard), client -> {
            new Admin(client).run("{shardCollection: 'd.c', key: {_id: 1}}");
            assertThat(data(client).countDocuments()).isEqualTo(100);
        });
    }

    @Test
    @Tag("long")
    void addShardRejectsAnotherReplicaSetAtAMembersAddress() {
        List<Node> config = members.replicaSet(Kind.CONFIG, root.resolve("config"), 1);
        List<Node> shard = members.replicaSet(Kind.SHARD, root.resolve("shard"), 2);
        awaitCopy(shard.getFirst(), shard.getLast());
        shard.getFirst().close();
        Node other = members.start(
                Kind.SHARD, root.resolve("other"), shard.getFirst().process().port(), "other");
        other.admin().run("{replSetInitiate: 1}");
        assertThatThrownBy(() -> throughRouter(config, shard.reversed(), _ -> {}))
                .hasMessageContaining("reach another server");
    }

    @Test
    @Tag("long")
    void aNewPrimaryDoesNotRestoreAnOutdatedAddress() {
        List<Node> nodes = start(3);
        Node successor = nodes.get(1);
        Node moved = nodes.getLast();
        Document config =
                ReplicaSets.config(2, nodes.stream().map(Node::address).toArray(String[]::new));
        config.getList("members", Document.class).forEach(member -> member.put("priority", 1));
        nodes.getFirst().admin().run(new Document("replSetReconfig", config));
        data(nodes.getFirst().client()).withWriteConcern(WriteConcern.W3).insertOne(new Document());
        // A secondary has this state after it applies a forced move and a later move at once.
        var set = successor.process().member().set();
        set.force(new ForceRequest(
                set.raft().orElseThrow().incarnation(),
                Map.of(moved.process().member().stamp().memberId(), "127.0.0.1:" + ChildProcess.freePorts(1)),
                false));

        successor.admin().run("{replSetStepUp: 1}");
        ReplicaSets.awaitPrimary(successor.client());
        data(successor.client()).insertOne(new Document());
        awaitCopy(successor, moved);
        assertThat(set.config().orElseThrow().member(moved.address())).isPresent();
    }

    @Test
    @Tag("long")
    void statusAndAForcedReconfigurationReportWhyAMemberIsUnreachable() {
        List<Node> nodes = start(2);
        nodes.getLast()
                .admin()
                .run("{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['"
                        + MemberStatusRequest.NAME + "'], failInternalCommands: true, errorCode: 18}}");
        assertThat(nodes.getFirst().admin().run("{replSetGetStatus: 1}").toJson())
                .contains("failCommand");
        nodes.forEach(node -> assertThatThrownBy(() -> force(node, nodes)).hasMessageContaining("failCommand"));
    }

    @Test
    @Tag("long")
    void aRejectedForcedReconfigurationMovesNoMember() {
        List<Node> nodes = start(3);
        String primary = nodes.getFirst().address();
        Node secondary = nodes.get(1);
        Node other = members.replicaSet(Kind.ALONE, root.resolve("other"), 1).getFirst();
        nodes.getLast().close();
        Node moved = members.start(Kind.ALONE, nodes.getLast().directory(), ChildProcess.freePorts(1));
        String unused = "127.0.0.1:" + ChildProcess.freePorts(1);
        String alias = (primary.startsWith("localhost") ? "127.0.0.1:" : "localhost:")
                + moved.process().port();
        var set = nodes.getFirst().process().member().set();
        var before = set.config().orElseThrow();

        for (var rejected : List.of(
                Map.entry("omits the primary", ReplicaSets.config(2, moved.address(), secondary.address())),
                Map.entry("quorum check", ReplicaSets.config(2, primary, unused, moved.address())),
                Map.entry("quorum check", ReplicaSets.config(2, primary, secondary.address(), moved.address(), unused)),
                Map.entry("has data", ReplicaSets.config(2, primary, other.address(), moved.address())),
                Map.entry("same member", ReplicaSets.config(2, primary, alias, moved.address())))) {
            assertThatThrownBy(() -> moved.admin()
                            .run(new Document("replSetReconfig", rejected.getValue()).append("force", true)))
                    .hasMessageContaining(rejected.getKey());
            set.changes().followAgain(Operation.ofProcess("maintenance", "admin", Deadline.never(Clock.SYSTEM)));
            assertThat(set.config()).contains(before);
        }
    }

    @Test
    void aMemberMovesToTheAddressOfOneThatStartsLater() {
        List<Node> nodes = start(3);
        Node primary = nodes.getFirst();
        nodes.subList(1, 3).forEach(Node::close);
        Node moved = members.start(
                Kind.ALONE, nodes.get(1).directory(), nodes.getLast().process().port());
        int port = ChildProcess.freePorts(1);
        moved.admin()
                .run(new Document(
                                "replSetReconfig",
                                ReplicaSets.config(2, primary.address(), moved.address(), "127.0.0.1:" + port))
                        .append("force", true));
        data(primary.client()).insertMany(documents(100, 110, 10));
        awaitCopy(primary, members.start(Kind.ALONE, nodes.getLast().directory(), port));
    }

    @Test
    @Tag("long")
    void anotherServerAtAMembersAddressDoesNotSatisfyAWriteConcern() {
        List<Node> nodes = start(3);
        Node primary = nodes.getFirst();
        nodes.getLast().close();
        Node elsewhere =
                members.replicaSet(Kind.ALONE, root.resolve("other"), 1).getFirst();
        elsewhere.close();
        Node other = members.start(
                Kind.ALONE, elsewhere.directory(), nodes.getLast().process().port());
        var write = CompletableFuture.runAsync(() -> data(primary.client())
                .withWriteConcern(WriteConcern.W3.withWTimeout(2, TimeUnit.SECONDS))
                .insertOne(new Document()));
        Awaiting.await(() -> {
            other.admin().run("{appendOplogNote: 1, data: {}}");
            return write.isDone();
        });
        assertThatThrownBy(write::join).hasMessageContaining("waiting for replication timed out");
        assertThat(primary.admin().run("{replSetGetStatus: 1}").getList("members", Document.class))
                .extracting(member -> member.get("state"))
                .containsExactly(1, 2, 8);
    }

    @Test
    @Tag("long")
    void aLostMemberWithoutAVoteBlocksNoRemovalAndStopsWhenItReturns() {
        List<Node> nodes = start(2);
        Node survivor = nodes.getFirst();
        Node reader = members.start(root.resolve("reader"));
        forceWithNonVoter(survivor, reader, nodes.getLast());
        awaitCopy(survivor, reader);
        reader.close();
        nodes.getLast().close();
        Node added = members.start(root.resolve("added"));
        forceWithNonVoter(survivor, reader, added);
        forceWithNonVoter(survivor, reader);
        added.close();
        data(survivor.client()).insertOne(new Document());

        Node returned = members.restart(reader);
        Awaiting.await(() -> Files.exists(returned.directory().resolve("raft/superseded")));
    }

    /** The second member has no vote. */
    private static void forceWithNonVoter(Node... nodes) {
        Document config =
                ReplicaSets.config(1, Arrays.stream(nodes).map(Node::address).toArray(String[]::new));
        config.getList("members", Document.class).get(1).put("votes", 0);
        nodes[0].admin().run(new Document("replSetReconfig", config).append("force", true));
    }

    @Test
    @Tag("long")
    void aCrashedMemberStartsWithoutItsReplicaSet() throws IOException {
        Node member = start(2).getLast();
        Path image = LocalMembers.crashImage(member.process(), root.resolve("image"));
        try (Mongod alone = new Mongod(image).start()) {
            assertThat(new Admin(alone.client()).run("{hello: 1}")).doesNotContainKey("setName");
            assertThatThrownBy(() -> data(alone.client()).insertOne(new Document()))
                    .hasMessageContaining("read-only");
        }
    }

    @Test
    @Tag("long")
    void aSilentMemberDelaysNeitherAWriteConcernNorItsTimeout() throws IOException {
        List<Node> nodes = start(5);
        int port = nodes.get(1).process().port();
        nodes.get(1).close();
        var database = nodes.getFirst().client().getDatabase("d");
        // A request to the silent member outlasts maxTimeMS.
        String insert = "{insert: 'c', documents: [{}], maxTimeMS: 4900, writeConcern: ";
        try (var _ = new ServerSocket(port, 50, InetAddress.getLoopbackAddress())) {
            assertThat(database.runCommand(Document.parse(insert + "{w: 4}}"))).doesNotContainKey("writeConcernError");
            assertThat(database.runCommand(Document.parse(insert + "{w: 5, wtimeout: 100}}"))
                            .toJson())
                    .contains("waiting for replication timed out");
        }
    }

    @Test
    @Tag("long")
    void aCrashCannotLeaveTheNewGroupWithALowTerm() throws IOException {
        List<Node> nodes = start(2);
        Node survivor = nodes.getLast();
        nodes.getFirst().close();
        String former = RaftFolder.group(survivor.directory()).orElseThrow().toString();
        var forced = CompletableFuture.runAsync(() -> force(survivor, List.of(survivor)));
        Path log = RaftFolder.of(survivor.directory());
        String[] created;
        do {
            created = log.toFile().list((_, name) -> name.length() == former.length() && !name.equals(former));
        } while ((created == null || created.length == 0) && !forced.isCompletedExceptionally());
        assertThat(created).hasSize(1);
        assertThat(Files.readString(log.resolve(created[0]).resolve("current/raft-meta")))
                .containsPattern("term=\\d{5}");
        forced.join();
    }

    @Test
    @Tag("long")
    void aSurvivorIsNoSecondaryDuringItsResyncAndRestartsWithoutAPrimary() {
        List<Node> nodes = start(2);
        Node primary = nodes.getFirst();
        nodes.getLast().close();
        force(primary, List.of(primary));
        Node joining = members.restart(nodes.getLast());
        Awaiting.await(() -> Files.exists(joining.directory().resolve("raft/superseded")));
        data(primary.client()).insertOne(new Document());
        UUID group = RaftFolder.group(primary.directory()).orElseThrow();
        UUID leader = primary.process().member().stamp().memberId();
        primary.close();
        joining.process()
                .member()
                .set()
                .changes()
                .join(
                        new MemberRequests.JoinSetRequest("rs", group, leader, Optional.empty(), false),
                        Operation.ofProcess("join", "admin", Deadline.never(Clock.SYSTEM)));
        assertThat(joining.admin().run("{hello: 1}")).containsEntry("secondary", false);

        Node restarted = members.restart(joining);
        Node returned = members.restart(primary);
        force(returned, List.of(returned, restarted));
        awaitCopy(returned, restarted);
        assertThat(data(restarted.client()).countDocuments()).isEqualTo(101);
    }

    private List<Node> move(List<Node> stopped) {
        List<Node> moved = stopped.stream()
                .map(node -> members.start(node.process().settings().kind(), node.directory()))
                .toList();
        assertThat(force(moved.getLast(), moved)).doesNotContainKey("lostMembers");
        return moved;
    }

    private static void throughRouter(List<Node> config, List<Node> shard, Consumer<MongoClient> work) {
        try (RouterProcess router = RouterProcess.start(
                        InProcess.settings(0, Optional.empty()),
                        "config/" + config.getFirst().address());
                MongoClient client = MongoClients.create("mongodb://" + router.address())) {
            new Admin(client).run("{addShard: 'rs/" + shard.getFirst().address() + "'}");
            work.accept(client);
        }
    }

    @Test
    void onlyAnExplicitElectionTimeoutIsFixed() {
        Node node = start(1).getFirst();
        List<Long> inEffect = new ArrayList<>();
        for (Integer given : Arrays.asList(10_000, 20_000, 10_000, 10_000, null)) {
            Document config = node.admin().run("{replSetGetConfig: 1}").get("config", Document.class);
            config.get("settings", Document.class).compute("electionTimeoutMillis", (_, _) -> given);
            node.admin().run(new Document("replSetReconfig", config).append("force", true));
            inEffect.add(node.admin().run("{replSetGetStatus: 1}").getLong("electionTimeoutMillis"));
        }
        assertThat(inEffect).containsExactly(600L, 20_000L, 10_000L, 10_000L, 600L);

        Document config = node.admin().run("{replSetGetConfig: 1}").get("config", Document.class);
        config.get("settings", Document.class).put("fixElectionTimeout", true);
        node.admin().run(new Document("replSetReconfig", config).append("force", true));
        assertThat(node.admin().run("{replSetGetStatus: 1}")).containsEntry("electionTimeoutMillis", 10_000L);
        assertThat(node.admin().run("{replSetGetConfig: 1}").toJson()).doesNotContain("fixElectionTimeout");
    }
}
