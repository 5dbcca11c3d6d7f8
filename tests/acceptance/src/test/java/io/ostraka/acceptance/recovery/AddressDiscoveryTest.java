package io.ostraka.acceptance.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.acceptance.support.ClusterByHand;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.server.process.MemberProcess.Kind;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Sockets;
import io.ostraka.wire.transport.Transport;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients reach a member that is distant, or whose own name for itself is unreachable. */
@Tag("long")
class AddressDiscoveryTest {
    @Test
    void helloReportsOnlyTheConfiguredHostDuringInitiation(@TempDir Path root) {
        try (ClusterByHand cluster = new ClusterByHand(root, 1)) {
            String host = cluster.waiting(Kind.SHARD, "rs", 1).getFirst().replace("127.0.0.1", "localhost");
            try (MongoClient member = ClusterByHand.direct(host)) {
                var initiated = CompletableFuture.runAsync(() -> ReplicaSets.initiate(member, host));
                while (!initiated.isDone()) {
                    assertThat(new Admin(member).run("{hello: 1}").getList("hosts", String.class, List.of()))
                            .isSubsetOf(host);
                }
                initiated.join();
            }
        }
    }

    @Test
    void requestsWithDeadlinesShorterThanAHandshakeConnect(@TempDir Path root) {
        Sockets sockets = new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM);
        Transport distant = (address, within) -> {
            if (within.toSeconds() < 1) {
                Deadline timeout = Deadline.in(Clock.SYSTEM, within.toMillis());
                Awaiting.await(timeout::hasPassed);
                throw new SocketTimeoutException(address);
            }
            return sockets.connect(address, within);
        };
        try (ClusterByHand cluster = new ClusterByHand(root, 1);
                ClusterClient client = client(distant)) {
            Awaiting.await(() -> {
                Operation operation = Operation.ofProcess("ping", "admin", Deadline.in(Clock.SYSTEM, 200));
                try {
                    return !client.run(
                                    cluster.configServer(),
                                    "admin",
                                    new RawBuilder().put("ping", 1).build(),
                                    operation)
                            .isEmpty();
                } catch (CommandException timedOut) {
                    return false;
                }
            });
        }
    }

    private static ClusterClient client(Transport transport) {
        return new ClusterClient(new ClusterClient.Parts(
                transport,
                ClusterKey.OPEN,
                new HybridClock(Clock.SYSTEM),
                Clock.SYSTEM,
                Ids.system(),
                ClientLimits.DEFAULT));
    }

    @Test
    void aClientFollowsTheCorrectionOfAnUnreachableHost(@TempDir Path root) {
        Sockets sockets = new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM);
        Transport onlyByName = (address, within) -> {
            if (!address.startsWith("localhost")) {
                throw new UnknownHostException(address);
            }
            return sockets.connect(address, within);
        };
        try (ClusterByHand cluster = new ClusterByHand(root, 1);
                ClusterClient client = client(onlyByName)) {
            String unreachable = cluster.set(Kind.SHARD, "rs", 1).getFirst();
            String seed = unreachable.replace("127.0.0.1", "localhost");
            ReplicaSetClient set = new ReplicaSetClient(client, "rs/" + seed);
            Operation operation = Operation.ofProcess("hello", "admin", Deadline.never(Clock.SYSTEM));
            set.discover(operation);
            assertThat(set.hosts()).containsExactly(unreachable);
            try (MongoClient member = ClusterByHand.direct(seed)) {
                ReplicaSets.reconfigure(member, 2, seed);
            }
            set.discover(operation);
            assertThat(set.hosts()).containsExactly(seed);
        }
    }
}
