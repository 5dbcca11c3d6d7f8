package io.ostraka.sync.cli;

import com.mongodb.connection.ServerId;
import com.mongodb.event.ConnectionCheckedInEvent;
import com.mongodb.event.ConnectionCheckedOutEvent;
import com.mongodb.event.ConnectionPoolListener;
import com.mongodb.event.ServerHeartbeatFailedEvent;
import com.mongodb.event.ServerMonitorListener;
import io.ostraka.sync.client.Output;
import java.net.SocketTimeoutException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Reports requests that wait for a server whose heartbeats time out. They have no timeout of their own, because an abandoned
 * write could still apply after later ones. Thread-safe.
 */
@NullMarked
final class SilentServerWarning implements ServerMonitorListener, ConnectionPoolListener {
    private final Map<ServerId, Integer> requests = new ConcurrentHashMap<>();
    private final String role;
    private final Output output;

    SilentServerWarning(String role, Output output) {
        this.role = role;
        this.output = output;
    }

    @Override
    public void connectionCheckedOut(ConnectionCheckedOutEvent event) {
        requests.merge(event.getConnectionId().getServerId(), 1, Integer::sum);
    }

    @Override
    public void connectionCheckedIn(ConnectionCheckedInEvent event) {
        requests.merge(event.getConnectionId().getServerId(), -1, Integer::sum);
    }

    @Override
    public void serverHeartbeatFailed(ServerHeartbeatFailedEvent event) {
        ServerId server = event.getConnectionId().getServerId();
        if (event.getThrowable().getCause() instanceof SocketTimeoutException && requests.getOrDefault(server, 0) > 0) {
            output.warn("Waiting for " + server.getAddress() + " of the " + role
                    + ", which does not reply. If that host is down, kill this process and repeat the command.");
        }
    }
}
