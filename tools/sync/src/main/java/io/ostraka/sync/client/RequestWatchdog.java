package io.ostraka.sync.client;

import com.mongodb.MongoSocketException;
import com.mongodb.ServerAddress;
import com.mongodb.connection.ServerDescription;
import com.mongodb.connection.ServerType;
import com.mongodb.event.ClusterDescriptionChangedEvent;
import com.mongodb.event.ClusterListener;
import com.mongodb.event.CommandFailedEvent;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import com.mongodb.event.CommandSucceededEvent;
import com.mongodb.event.ConnectionCheckOutFailedEvent;
import com.mongodb.event.ConnectionCheckOutStartedEvent;
import com.mongodb.event.ConnectionCheckedOutEvent;
import com.mongodb.event.ConnectionPoolListener;
import com.mongodb.event.ServerHeartbeatFailedEvent;
import com.mongodb.event.ServerHeartbeatSucceededEvent;
import com.mongodb.event.ServerMonitorListener;
import io.ostraka.core.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Abandons the requests to a server that has stopped answering heartbeats. A socket timeout would also end slow requests
 * to a healthy server, such as index builds.
 *
 * <p>Requests must run on virtual threads, where an interrupt closes the socket. The driver reports the start and the end
 * of a request on its thread. Thread-safe.
 */
@NullMarked
public final class RequestWatchdog
        implements ClusterListener, ServerMonitorListener, ConnectionPoolListener, CommandListener {
    /** Commands that do no harm if they run late. The tool's aggregations never write. */
    private static final Set<String> HARMLESS_COMMANDS = Set.of(
            "aggregate",
            "appendOplogNote",
            "buildInfo",
            "collStats",
            "connectionStatus",
            "dbStats",
            "endSessions",
            "find",
            "getMore",
            "hello",
            "killCursors",
            "listCollections",
            "listDatabases",
            "listIndexes",
            "listShards",
            "ping",
            "replSetGetConfig");

    /**
     * Linux retransmits a closed socket's data until it is about 100 seconds old. A replaced primary that is elected again
     * by then would apply an abandoned write after later ones.
     */
    private static final Duration RETRANSMISSION_PERIOD = Duration.ofMinutes(2);

    private static final ScopedValue<Boolean> HARMLESS = ScopedValue.newInstance();

    private static final class Request {
        final ServerAddress server;
        final String name;
        final boolean harmless;
        OptionalLong silentSinceNanos = OptionalLong.empty();
        boolean abandoned;

        Request(ServerAddress server, String name, boolean harmless) {
            this.server = server;
            this.name = name;
            this.harmless = harmless;
        }
    }

    private final Map<Thread, Request> requests = new HashMap<>();

    /** Servers that have left the replica set or the DNS seed list. The driver no longer sends them heartbeats. */
    private final Set<ServerAddress> removed = new HashSet<>();

    private final String role;
    private final Workers workers;
    private final Output output;
    private Optional<ServerAddress> primary = Optional.empty();

    public RequestWatchdog(String role, Workers workers, Output output) {
        this.role = role;
        this.workers = workers;
        this.output = output;
    }

    /** Runs writes that can be abandoned like reads, because they do no harm if they apply after later ones. */
    public static void runHarmless(Runnable writes) {
        ScopedValue.where(HARMLESS, true).run(writes);
    }

    @Override
    public void connectionCheckOutStarted(ConnectionCheckOutStartedEvent event) {
        begin(new Request(event.getServerId().getAddress(), "hello", true));
    }

    @Override
    public void connectionCheckedOut(ConnectionCheckedOutEvent event) {
        end();
    }

    @Override
    public void connectionCheckOutFailed(ConnectionCheckOutFailedEvent event) {
        end();
    }

    @Override
    public void commandStarted(CommandStartedEvent event) {
        begin(new Request(
                event.getConnectionDescription().getServerAddress(),
                event.getCommandName(),
                HARMLESS.isBound() || HARMLESS_COMMANDS.contains(event.getCommandName())));
    }

    @Override
    public void commandSucceeded(CommandSucceededEvent event) {
        end();
    }

    @Override
    public void commandFailed(CommandFailedEvent event) {
        end();
    }

    @Override
    public synchronized void clusterDescriptionChanged(ClusterDescriptionChangedEvent event) {
        event.getPreviousDescription().getServerDescriptions().forEach(server -> removed.add(server.getAddress()));
        event.getNewDescription().getServerDescriptions().forEach(server -> removed.remove(server.getAddress()));
        primary = event.getNewDescription().getServerDescriptions().stream()
                .filter(server -> server.getType() == ServerType.REPLICA_SET_PRIMARY)
                .map(ServerDescription::getAddress)
                .findFirst();
    }

    @Override
    public synchronized void serverHeartbeatSucceeded(ServerHeartbeatSucceededEvent event) {
        removed.forEach(server -> forEachWaitingOn(server, this::missedHeartbeat));
        forEachWaitingOn(
                event.getConnectionId().getServerId().getAddress(),
                (_, request) -> request.silentSinceNanos = OptionalLong.empty());
    }

    @Override
    public void serverHeartbeatFailed(ServerHeartbeatFailedEvent event) {
        if (event.getThrowable() instanceof MongoSocketException) {
            forEachWaitingOn(event.getConnectionId().getServerId().getAddress(), this::missedHeartbeat);
        }
    }

    private synchronized void begin(Request request) {
        end();
        requests.put(Thread.currentThread(), request);
    }

    private synchronized void end() {
        Request request = requests.remove(Thread.currentThread());
        if (request != null && request.abandoned) {
            // The interrupt must not reach the thread's next request.
            Thread.interrupted();
        }
    }

    private synchronized void forEachWaitingOn(ServerAddress server, BiConsumer<Thread, Request> action) {
        requests.forEach((thread, request) -> {
            if (request.server.equals(server) && !request.abandoned) {
                action.accept(thread, request);
            }
        });
    }

    private void missedHeartbeat(Thread thread, Request request) {
        if (request.silentSinceNanos.isEmpty()) {
            request.silentSinceNanos = OptionalLong.of(Clock.SYSTEM.nanos());
            return;
        }
        String problem = request.server + " of the " + role + " does not reply to '" + request.name + "'.";
        long silentNanos = Clock.SYSTEM.nanos() - request.silentSinceNanos.getAsLong();
        boolean replaced = !primary.orElse(request.server).equals(request.server);
        if (request.harmless || (replaced && silentNanos >= RETRANSMISSION_PERIOD.toNanos())) {
            output.warn(problem);
        } else if (silentNanos < workers.silentWriteTimeout().toNanos()) {
            output.status(() -> problem
                    + (replaced
                            ? " Waiting up to two minutes, until that write can no longer arrive."
                            : " If that host is down, kill this process and repeat the command."));
            return;
        } else {
            output.warn(problem
                    + " That write can still apply. Stop the server or wait until it recovers before you continue.");
            workers.fail("The outcome of a write is unknown.");
        }
        request.abandoned = true;
        thread.interrupt();
    }
}
