package io.ostraka.acceptance.recovery;

import static io.ostraka.acceptance.recovery.ReplicaSets.data;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.server.embedded.ClusterSettings;
import io.ostraka.server.embedded.EmbeddedCluster;
import java.util.ArrayList;
import java.util.List;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A router locks the current primaries, and leaves no member locked after a failure. */
@NullMarked
@Tag("long")
class ClusterFsyncLockTest {
    private static final String LOCK = "{fsync: 1, lock: true}";
    private static final String UNLOCK = "{fsyncUnlock: 1}";

    private final List<MongoClient> clients = new ArrayList<>();
    private EmbeddedCluster cluster;
    private Admin router;

    private void start(int shards, int members) {
        cluster = EmbeddedCluster.start(
                ClusterSettings.DEFAULT.withShards(shards).withMembers(members).withRouters(2));
        router = connect(cluster.connectionString(0));
        data(router.client()).insertOne(new Document());
    }

    private Admin connect(String uri) {
        clients.add(MongoClients.create(uri));
        return new Admin(clients.getLast());
    }

    private Admin member(String target) {
        return connect(cluster.shardConnectionString(0, Integer.parseInt(target.substring("shard0/".length()))));
    }

    private static long locks(Admin member) {
        member.run(LOCK);
        return member.run(UNLOCK).getLong("lockCount");
    }

    @AfterEach
    void close() {
        clients.forEach(MongoClient::close);
        cluster.close();
    }

    @Test
    void locksTheNewPrimaryAndLeavesASecondarysOwnLock() {
        start(1, 3);
        Admin former = member(cluster.faults().primary("shard0"));
        Admin primary = member(cluster.faults().stepDown("shard0"));
        router.run(LOCK);
        assertThat(locks(primary)).isEqualTo(1);
        former.run(LOCK);
        connect(cluster.connectionString(1)).run(UNLOCK);
        assertThat(locks(primary)).isZero();
        assertThat(locks(former)).isEqualTo(1);
    }

    @Test
    void unlocksAFormerPrimary() {
        start(1, 3);
        Admin former = member(cluster.faults().primary("shard0"));
        router.run(LOCK);
        cluster.faults().stepDown("shard0");
        router.run("{currentOp: 1}"); // The router finds the new primary.
        router.run(UNLOCK);
        assertThat(locks(former)).isZero();
    }

    @Test
    void unlocksTheRestAfterAShardRestarts() {
        start(2, 1);
        router.run(LOCK);
        cluster.faults().restart("shard0");
        assertThat(router.refusal(UNLOCK)).isEqualTo(ErrorCode.ILLEGAL_OPERATION.number());
        assertThat(locks(connect(cluster.configConnectionString()))).isZero();
        assertThat(locks(connect(cluster.shardConnectionString(1)))).isZero();
    }

    @Test
    void unlocksTheShardsWithoutConfigServers() {
        start(1, 1);
        router.run(LOCK);
        cluster.faults().stop("config");
        assertThat(router.refusal(UNLOCK)).isEqualTo(ErrorCode.HOST_UNREACHABLE.number());
        assertThat(locks(member("shard0/0"))).isZero();
    }

    @Test
    void aLockThatTimesOutIsReleased() {
        start(2, 1);
        cluster.faults().stop("shard1");
        router.refusal("{fsync: 1, lock: true, maxTimeMS: 1000}");
        cluster.faults().heal();
        for (int shard = 0; shard < 2; shard++) {
            Admin primary = connect(cluster.shardConnectionString(shard));
            Awaiting.await(() -> locks(primary) == 0);
        }
    }

    @Test
    void killsSessionsOnTheNewPrimary() {
        start(1, 3);
        cluster.faults().stepDown("shard0");
        MongoClient other = connect(cluster.connectionString(1)).client();
        try (ClientSession session = other.startSession()) {
            session.startTransaction();
            data(other).insertOne(session, new Document());
            router.run("{killAllSessions: []}");
            assertThatThrownBy(session::commitTransaction).hasMessageContaining("NoSuchTransaction");
        }
    }
}
