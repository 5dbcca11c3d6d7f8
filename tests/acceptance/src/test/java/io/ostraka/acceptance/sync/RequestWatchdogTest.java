package io.ostraka.acceptance.sync;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.MongoSocketException;
import com.mongodb.ServerAddress;
import com.mongodb.connection.ClusterConnectionMode;
import com.mongodb.connection.ClusterDescription;
import com.mongodb.connection.ClusterId;
import com.mongodb.connection.ClusterType;
import com.mongodb.connection.ConnectionDescription;
import com.mongodb.connection.ConnectionId;
import com.mongodb.connection.ServerConnectionState;
import com.mongodb.connection.ServerDescription;
import com.mongodb.connection.ServerId;
import com.mongodb.connection.ServerType;
import com.mongodb.event.ClusterDescriptionChangedEvent;
import com.mongodb.event.CommandStartedEvent;
import com.mongodb.event.ServerHeartbeatFailedEvent;
import com.mongodb.event.ServerHeartbeatSucceededEvent;
import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.RequestWatchdog;
import io.ostraka.sync.client.Workers;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

/** Replays the driver's events for a request to a primary that is then replaced. */
class RequestWatchdogTest {
    private final ClusterId cluster = new ClusterId();
    private final ServerId former = new ServerId(cluster, new ServerAddress("former.test"));
    private final ServerId next = new ServerId(cluster, new ServerAddress("next.test"));
    private final PrintWriter discard = new PrintWriter(Writer.nullWriter());
    private final Output output = new Output(discard, discard);
    private final RequestWatchdog watchdog =
            new RequestWatchdog("target", new Workers(1, 1, new CompletableFuture<>(), output), output);

    @Test
    void aWriteThatCanStillArriveIsNotAbandoned() {
        Runnable missed = () -> watchdog.serverHeartbeatFailed(new ServerHeartbeatFailedEvent(
                new ConnectionId(former), 1, false, new MongoSocketException("silent", former.getAddress())));
        assertThat(abandons("find", replicaSet(next, former), missed)).isTrue();
        assertThat(abandons("insert", replicaSet(next, former), missed)).isFalse();
    }

    @Test
    void aReadFromARemovedMemberIsAbandoned() {
        Runnable other = () -> watchdog.serverHeartbeatSucceeded(
                new ServerHeartbeatSucceededEvent(new ConnectionId(next), new BsonDocument(), 1, false));
        assertThat(abandons("getMore", replicaSet(next), other)).isTrue();
        assertThat(abandons("getMore", replicaSet(next, former), other)).isFalse();
    }

    private boolean abandons(String command, ClusterDescription after, Runnable heartbeat) {
        watchdog.commandStarted(new CommandStartedEvent(
                null, 1, 1, new ConnectionDescription(former), "shop", command, new BsonDocument()));
        watchdog.clusterDescriptionChanged(
                new ClusterDescriptionChangedEvent(cluster, after, replicaSet(former, next)));
        heartbeat.run();
        heartbeat.run();
        return Thread.interrupted();
    }

    /** Describes a replica set whose first member is primary. */
    private static ClusterDescription replicaSet(ServerId... members) {
        List<ServerDescription> servers = Stream.of(members)
                .map(member -> ServerDescription.builder()
                        .address(member.getAddress())
                        .state(ServerConnectionState.CONNECTED)
                        .type(member.equals(members[0]) ? ServerType.REPLICA_SET_PRIMARY : ServerType.UNKNOWN)
                        .build())
                .toList();
        return new ClusterDescription(ClusterConnectionMode.MULTIPLE, ClusterType.REPLICA_SET, servers);
    }
}
