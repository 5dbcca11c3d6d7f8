package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.LocalMembers.copy;
import static io.ostraka.acceptance.recovery.LocalMembers.documents;
import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.MongoException;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.recovery.LocalMembers.Node;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.acceptance.support.InProcess;
import io.ostraka.command.transaction.CommitRequests;
import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import io.ostraka.server.process.MemberProcess.Kind;
import io.ostraka.server.process.RouterProcess;
import io.ostraka.server.process.StartParameters;
import io.ostraka.wire.auth.ClusterKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster follows a stale, recovered, copied or emptied member only at an operator's command. */
class ClusterIdentityTest {
    @TempDir
    Path root;

    private final LocalMembers members = new LocalMembers();
    private RouterProcess router;
    private MongoClient client;
    private List<Node> config;
    private List<Node> shard;

    private void start(int configServers, int shardMembers) {
        config = members.replicaSet(Kind.CONFIG, root.resolve("config"), configServers);
        shard = members.replicaSet(Kind.SHARD, root.resolve("shard"), shardMembers);
        startRouter(config.getFirst());
        addShard(shard.getFirst(), "");
        data(client).withWriteConcern(new WriteConcern(shardMembers)).insertMany(documents(0, 100, 1));
    }

    private void startRouter(Node configServer) {
        if (router != null) {
            client.close();
            router.close();
        }
        router = RouterProcess.start(InProcess.settings(0, Optional.empty()), "config/" + configServer.address());
        client = MongoClients.create("mongodb://" + router.address());
    }

    @AfterEach
    void close() {
        client.close();
        router.close();
        members.close();
    }

    private void addShard(Node node, String options) {
        new Admin(client).run("{addShard: 'rs/" + node.address() + "'" + options + "}");
    }

    private String shardHosts() {
        return new Admin(client).config("shards").find().first().getString("host");
    }

    @Test
    void aStaleMemberWithoutItsLogNeverReplacesTheMajority() throws IOException {
        start(1, 3);
        Node stale = shard.getLast();
        stale.close();
        data(client).insertMany(documents(100, 1_000, 1));
        Directories.delete(stale.directory().resolve("raft"));
        assertThatThrownBy(() -> members.restart(stale)).hasMessageContaining("raft is missing");

        Files.createDirectory(stale.directory().resolve("raft.recover"));
        Node recovered = members.restart(stale);
        assertThat(data(recovered.client()).countDocuments()).isEqualTo(100);
        assertThatThrownBy(() -> addShard(recovered, ", existingOnly: true")).hasMessageContaining("detached");
        assertThatThrownBy(() -> addShard(recovered, "")).hasMessageContaining("still has a primary");
        assertThat(data(client).countDocuments()).isEqualTo(1_000);

        shard.forEach(Node::close);
        addShard(recovered, "");
        assertThat(data(client).countDocuments()).isEqualTo(100);

        Node returned = members.restart(shard.get(0));
        members.restart(shard.get(1));
        ReplicaSets.awaitPrimary(returned.client());
        assertThatThrownBy(() -> addShard(returned, ", existingOnly: true"))
                .hasMessageContaining("another replica set ID");
        assertThat(shardHosts()).isEqualTo("rs/" + recovered.address());
    }

    @Test
    @Tag("long")
    void aRecoveredCopyOfTheOnlyMemberIsDetachedAtTheOriginalAddress() throws IOException {
        start(1, 1);
        Node original = shard.getFirst();
        Path image = LocalMembers.crashImage(original.process(), root.resolve("copy"));
        data(client).insertMany(documents(100, 200, 1));
        original.close();
        Files.createDirectory(image.resolve("raft.recover"));
        Node recovered = members.start(Kind.SHARD, image, original.process().port());
        assertThatThrownBy(() -> data(client).countDocuments()).hasMessageContaining("detached");

        addShard(recovered, "");
        assertThat(data(client).countDocuments()).isEqualTo(100);
    }

    @Test
    void aCopyIsNotFollowedButAMovedMemberIs() throws IOException {
        start(1, 1);
        Node original = shard.getFirst();
        Node copy = members.start(Kind.SHARD, LocalMembers.crashImage(original.process(), root.resolve("copy")));
        ReplicaSets.reconfigure(copy.client(), 2, copy.address());
        assertThatThrownBy(() -> addShard(copy, "")).hasMessageContaining("still has a primary");
        original.close();
        assertThatThrownBy(() -> addShard(copy, ", existingOnly: true")).hasMessageContaining("detached");

        Node moved = members.start(Kind.SHARD, original.directory());
        ReplicaSets.reconfigure(moved.client(), 2, moved.address());
        Awaiting.await(() -> shardHosts().equals("rs/" + moved.address()));
    }

    @Test
    void anEmptiedShardOrOneWithoutItsRoleIsAnError() throws IOException {
        start(1, 1);
        Node original = shard.getFirst();
        original.close();
        try (Node _ = members.start(
                Kind.ALONE, original.directory(), original.process().port())) {
            assertThatThrownBy(() -> data(client).countDocuments()).hasMessageContaining("without --shardsvr");
        }
        Directories.delete(original.directory());
        Node empty = members.restart(original);
        ReplicaSets.initiate(empty.client(), empty.address());
        assertThatThrownBy(() -> data(client).countDocuments()).hasMessageContaining("does not have a shard's data");
        for (String command : List.of(
                "{listDatabases: 1}",
                "{backupLease: BinData(4, 'AAAAAAAAQACAAAAAAAAAAQ=='), shard: 'rs', seconds: 60, maxBytes: 100000000}")) {
            assertThatThrownBy(() -> client.getDatabase("admin").runCommand(BsonDocument.parse(command)))
                    .hasMessageContaining("does not have a shard's data");
        }
        assertThatThrownBy(() -> addShard(empty, "")).hasMessageContaining("docs/runbooks/rejoin.md");

        addShard(empty, ", force: true");
        assertThat(data(client).countDocuments()).isZero();
    }

    @Test
    @Tag("long")
    void globalIndexEntriesLostWithAShardHideNoDocumentsOfOtherShards() throws IOException {
        start(1, 1);
        var _ = addShard("a");
        var _ = addShard("b");
        Admin admin = new Admin(client);
        admin.run("{enableSharding: 'g', primaryShard: 'a'}");
        admin.run("{shardCollection: 'g.c', key: {_id: 1}}");
        admin.run("{moveRange: 'g.c', min: {_id: 15}, toShard: 'b'}");
        var collection = client.getDatabase("g").getCollection("c");
        collection.insertMany(IntStream.range(0, 30)
                .mapToObj(i -> new Document("_id", i).append("v", i))
                .toList());
        client.getDatabase("g")
                .runCommand(Document.parse("{createIndexes: 'c', indexes: [{key: {v: 1}, name: 'v', global: true}]}"));
        shard.getFirst().close();
        Directories.delete(shard.getFirst().directory());
        Node empty = members.restart(shard.getFirst());
        ReplicaSets.initiate(empty.client(), empty.address());
        addShard(empty, ", force: true");

        for (int i = 0; i < 30; i++) {
            assertThat(collection.countDocuments(new Document("v", i))).isOne();
        }
    }

    @Test
    @Tag("long")
    void configServersRecoverWhileTheFirstMemberOfAShardIsSilent() throws IOException {
        start(2, 3);
        Document electable =
                ReplicaSets.config(2, shard.stream().map(Node::address).toArray(String[]::new));
        electable.getList("members", Document.class).get(1).put("priority", 2);
        shard.getFirst().admin().run(new Document("replSetReconfig", electable));
        ReplicaSets.awaitPrimary(shard.get(1).client());
        int port = shard.getFirst().process().port();
        shard.getFirst().close();
        config.getLast().close();
        try (var _ = new ServerSocket(port, 0, InetAddress.getLoopbackAddress())) {
            Admin survivor = config.getFirst().admin();
            Document forced = survivor.run("{replSetGetConfig: 1}").get("config", Document.class);
            forced.getList("members", Document.class).removeLast();
            assertThat(survivor.run(new Document("replSetReconfig", forced).append("force", true)))
                    .containsKey("lostMembers");
        }
    }

    @Test
    void aRecoveredConfigServerActsOnlyAfterRejoinCluster() throws IOException {
        start(2, 1);
        Path directory = LocalMembers.crashImage(config.getLast().process(), root.resolve("copy"));
        Files.move(directory.resolve("raft"), directory.resolve("raft.recover"));
        Node recovered = members.start(Kind.CONFIG, directory);
        assertThatThrownBy(() -> recovered.admin().run("{rejoinCluster: 1}"))
                .hasMessageContaining("still has a primary");
        Supplier<String> followed =
                () -> shard.getFirst().admin().run("{shardingState: 1}").getString("configServer");
        assertThat(followed.get()).doesNotContain(recovered.address());

        config.forEach(Node::close);
        recovered.admin().run("{rejoinCluster: 1}");
        Awaiting.await(() -> followed.get().equals("config/" + recovered.address()));
        startRouter(recovered);
        new Admin(client).run("{shardCollection: 'd.c', key: {_id: 1}}");
        assertThat(data(client).countDocuments()).isEqualTo(100);
    }

    @Test
    void aReplacedShardCannotReturnBesideItsSuccessor() {
        start(1, 1);
        Node original = shard.getFirst();
        Path image = LocalMembers.crashImage(original.process(), root.resolve("copy"));
        original.close();
        Node successor = members.start(Kind.SHARD, image);
        addShard(successor, "");
        Node returned = members.restart(original);
        data(client).insertMany(documents(100, 101, 1));
        assertThat(data(successor.client()).countDocuments()).isEqualTo(101);
        assertThatThrownBy(() -> addShard(returned, "")).hasMessageContaining("still has a primary");
    }

    @Test
    void aShardThatMissedAPlacementChangeRejoinsOnlyByForce() {
        start(1, 1);
        Node original = shard.getFirst();
        Path image = LocalMembers.crashImage(original.process(), root.resolve("copy"));
        new Admin(client).run("{shardCollection: 'd.c', key: {_id: 1}}");
        new Admin(client).run("{split: 'd.c', middle: {_id: 50}}");
        original.close();
        try (Node current = members.start(Kind.SHARD, original.directory())) {
            addShard(current, "");
        }
        Node stale = members.start(Kind.SHARD, image);
        assertThatThrownBy(() -> addShard(stale, "")).hasMessageContaining("placement change of d.c");
        addShard(stale, ", force: true");
        assertThat(data(client).countDocuments()).isEqualTo(100);
    }

    private static void forceAlone(Node survivor) {
        MemberReplacementTest.force(survivor, List.of(survivor));
    }

    @Test
    @Tag("long")
    void aClusterFollowsSurvivorsThatHadPriorityZero() {
        start(2, 2);
        new Admin(client).run("{shardCollection: 'd.c', key: {_id: 1}}");
        config.getFirst().close();
        shard.getFirst().close();
        forceAlone(shard.getLast());
        forceAlone(config.getLast());
        assertThat(data(client).countDocuments()).isEqualTo(100);
        Awaiting.await(() -> shardHosts().equals("rs/" + shard.getLast().address()));
    }

    @Test
    @Tag("long")
    void aSurvivorThatMissedAPlacementChangeCannotForceItsConfiguration() {
        start(1, 3);
        shard.getLast().close();
        new Admin(client).run("{shardCollection: 'd.c', key: {_id: 1}}");
        shard.forEach(Node::close);
        try (Node stale = members.restart(shard.getLast())) {
            assertThatThrownBy(() -> forceAlone(stale)).hasMessageContaining("placement change of d.c");
        }
        forceAlone(members.restart(shard.get(1)));
        assertThat(data(client).countDocuments()).isEqualTo(100);
    }

    @Test
    @Tag("long")
    void aShardIgnoresEmptiedConfigServers() throws IOException {
        start(1, 1);
        new Admin(client).run("{shardCollection: 'd.c', key: {_id: 1}}");
        config.getFirst().close();
        Directories.delete(config.getFirst().directory());
        Node empty = members.restart(config.getFirst());
        empty.admin().run("{replSetInitiate: {}}");
        startRouter(empty);
        new Admin(client).run("{listShards: 1}");
        assertThatThrownBy(() ->
                        members.restart(shard.getFirst()).admin().run("{getShardVersion: 'd.c', fullMetadata: true}"))
                .hasMessageContaining("belong to another cluster");
    }

    @Test
    @Tag("long")
    void aConfigServerThatMissedAPlacementChangeRejoinsOnlyByForce() {
        start(1, 1);
        Path image = LocalMembers.crashImage(config.getFirst().process(), root.resolve("copy"));
        new Admin(client).run("{shardCollection: 'd.c', key: {_id: 1}}");
        config.forEach(Node::close);
        Node stale = members.start(Kind.CONFIG, image);
        assertThatThrownBy(() -> stale.admin().run("{rejoinCluster: 1}"))
                .hasMessageContaining("newer placement of d.c");
        startRouter(stale);
        assertThatThrownBy(() -> new Admin(client).run("{listShards: 1}")).hasMessageContaining("rejoinCluster");
        stale.admin().run("{rejoinCluster: 1, force: true}");
        new Admin(client).run("{listShards: 1}");
    }

    @Test
    @Tag("long")
    void aShardAtAnothersAddressDoesNotAnswerForIt() {
        start(1, 1);
        Node other = members.start(Kind.SHARD, root.resolve("other"), ChildProcess.freePorts(1), "other");
        other.admin().run("{replSetInitiate: {}}");
        new Admin(client).run("{addShard: 'other/" + other.address() + "'}");
        List.of(config.getFirst(), shard.getFirst(), other).forEach(Node::close);
        Node moved = members.start(
                Kind.SHARD, other.directory(), shard.getFirst().process().port(), "other");
        moved.admin()
                .run("{replSetReconfig: {_id: 'other', version: 2, members: [{_id: 0, host: '" + moved.address()
                        + "'}]}, force: true}");
        assertThatThrownBy(() -> client.getDatabase("d")
                        .runCommand(
                                new Document("find", data(client).getNamespace().getCollectionName())))
                .hasMessageContaining("reached a member of 'other'");
    }

    private Node addShard(String name) {
        Node added = members.start(Kind.SHARD, root.resolve(name), ChildProcess.freePorts(1), name);
        added.admin().run("{replSetInitiate: {}}");
        new Admin(client).run("{addShard: '" + name + "/" + added.address() + "'}");
        return added;
    }

    @Test
    @Tag("long")
    void aShardAtAnothersAddressTakesNoPartInItsMigrationsOrDdl() {
        start(1, 1);
        Node absent = addShard("absent");
        Node other = addShard("other");
        Admin admin = new Admin(client);
        admin.run("{shardCollection: 'd.c', key: {_id: 1}}");
        admin.run("{enableSharding: 'e', primaryShard: 'absent'}");
        var unsharded = client.getDatabase("e").getCollection("c");
        unsharded.insertMany(documents(0, 20, 1));
        List.of(absent, other).forEach(Node::close);
        Node moved =
                members.start(Kind.SHARD, other.directory(), absent.process().port(), "other");
        moved.admin()
                .run("{replSetReconfig: {_id: 'other', version: 2, members: [{_id: 0, host: '" + moved.address()
                        + "'}]}, force: true}");
        for (String command : List.of("moveChunk: 'd.c', find: {_id: 1}, to: 'absent'", "movePrimary: 'e', to: 'rs'")) {
            assertThatThrownBy(() -> admin.run("{" + command + ", maxTimeMS: 3000}"))
                    .as(command)
                    .isInstanceOf(MongoException.class);
        }
        assertThat(data(moved.client()).countDocuments()).isZero();

        moved.close();
        members.start(Kind.SHARD, absent.directory(), absent.process().port(), "absent");
        assertThat(data(client).countDocuments()).isEqualTo(100);
        assertThat(unsharded.countDocuments()).isEqualTo(20);
    }

    @Test
    @Tag("long")
    void aConfigShardServesARouterWithAnyNameInConfigdb() {
        start(1, 1);
        new Admin(client).run("{transitionFromDedicatedConfigServer: 1}");
        new Admin(client).run("{movePrimary: 'd', to: 'config'}");
        try (RouterProcess misnamed = RouterProcess.start(
                        InProcess.settings(0, Optional.empty()),
                        "any/" + config.getFirst().address());
                MongoClient other = MongoClients.create("mongodb://" + misnamed.address())) {
            assertThat(data(other).countDocuments()).isEqualTo(100);
        }
    }

    @Test
    @Tag("long")
    void aPreparedTransactionFindsAMovedCoordinatorWhoseOldAddressIsSilent() throws Exception {
        moveCoordinator(
                () -> new ServerSocket(shard.getFirst().process().port(), 50, InetAddress.getLoopbackAddress()));
    }

    @Test
    @Tag("long")
    void aPreparedTransactionFindsAMovedCoordinatorWhoseOldAddressHasAnotherKey() throws Exception {
        moveCoordinator(() -> startWithAnotherKey(shard.getFirst().process().port()));
    }

    private RouterProcess startWithAnotherKey(int port) {
        return RouterProcess.start(
                InProcess.settings(
                        port,
                        Optional.empty(),
                        StartParameters.DEFAULT,
                        Clock.SYSTEM,
                        ClusterKey.of("another cluster")),
                "config/" + config.getLast().address());
    }

    private void moveCoordinator(Callable<AutoCloseable> occupyOldAddress) throws Exception {
        start(1, 1);
        Node coordinator = shard.getFirst();
        Node participant = addShard("other");
        new Admin(client).run("{enableSharding: 'e', primaryShard: 'other'}");
        client.getDatabase("e").createCollection("c");
        // The participant coordinates this transaction, and so caches the other shard's address.
        insertInTransaction("e", "d");
        failCommand(participant, CommitRequests.DecisionRequest.NAME);
        failCommand(coordinator, CommitRequests.OutcomeRequest.NAME);
        assertThatThrownBy(() -> insertInTransaction("d", "e")).isInstanceOf(MongoException.class);
        Supplier<Long> prepared = () -> participant
                .admin()
                .run("{serverStatus: 1}")
                .getEmbedded(List.of("transactions", "currentPrepared"), Long.class);
        assertThat(prepared.get()).isOne();

        coordinator.close();
        try (AutoCloseable _ = occupyOldAddress.call()) {
            Node moved = members.start(Kind.SHARD, coordinator.directory());
            addShard(moved, "");
            Awaiting.await(() -> prepared.get() == 0);
        }
        assertThat(client.getDatabase("e").getCollection("c").countDocuments()).isEqualTo(2);
    }

    @Test
    @Tag("long")
    void aShardFindsTheConfigPrimaryWhenAnotherServerTakesAMembersAddress() {
        start(3, 1);
        Node other = members.start(Kind.SHARD, root.resolve("other"), ChildProcess.freePorts(1), "other");
        other.admin().run("{replSetInitiate: {}}");
        other.close();
        Node first = config.getFirst();
        Document settings = first.admin().run("{replSetGetConfig: 1}").get("config", Document.class);
        settings.getList("members", Document.class).get(1).put("priority", 1);
        first.admin().run(new Document("replSetReconfig", settings.append("version", 10)));
        first.close();
        members.start(Kind.SHARD, other.directory(), first.process().port(), "other");
        ReplicaSets.awaitPrimary(config.get(1).client());
        Awaiting.await(() -> {
            try {
                var collection = client.getDatabase("e").getCollection("c");
                return collection.insertOne(new Document()).wasAcknowledged();
            } catch (MongoException wrongServer) {
                return false;
            }
        });
    }

    @Test
    @Tag("long")
    void aRouterKeepsTheAddressOfAnUnreachableShardWhileTheConfigServersAreDown() {
        start(1, 1);
        config.getFirst().close();
        Admin member = shard.getFirst().admin();
        member.run(
                "{configureFailPoint: 'failCommand', mode: {times: 1}, data: {failCommands: ['insert'], failInternalCommands: true, errorCode: 6}}");
        try (MongoClient once = MongoClients.create("mongodb://" + router.address() + "/?retryWrites=false")) {
            assertThatThrownBy(() -> data(once).insertOne(new Document())).isInstanceOf(MongoException.class);
        }
        assertThat(data(client).countDocuments()).isEqualTo(100);
    }

    @Test
    @Tag("long")
    void requestsSkipAServerWithAnotherKeyAtAMembersAddress() {
        start(3, 1);
        Node first = config.getFirst();
        Document settings = first.admin().run("{replSetGetConfig: 1}").get("config", Document.class);
        settings.getList("members", Document.class).get(1).put("priority", 1);
        first.admin().run(new Document("replSetReconfig", settings.append("version", 10)));
        first.close();
        try (RouterProcess _ = startWithAnotherKey(first.process().port())) {
            var collection = client.getDatabase("e").getCollection("c");
            collection.insertOne(new Document());
            assertThat(collection.countDocuments()).isOne();
        }
    }

    private void insertInTransaction(String... databases) {
        try (ClientSession session = client.startSession()) {
            session.startTransaction();
            for (String database : databases) {
                client.getDatabase(database).getCollection("c").insertOne(session, new Document());
            }
            session.commitTransaction();
        }
    }

    private static void failCommand(Node node, String command) {
        node.admin()
                .run("{configureFailPoint: 'failCommand', mode: 'alwaysOn', data: {failCommands: ['" + command
                        + "'], failInternalCommands: true, errorCode: 96}}");
    }
}
