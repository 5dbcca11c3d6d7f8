package io.ostraka.wire.server;

import io.ostraka.core.operation.Connection;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.Timeouts;
import io.ostraka.wire.transport.Acceptor;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** The connections of a router's load balancer port, and their draining at shutdown. Thread-safe. */
@NullMarked
public final class LoadBalancedConnections {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final WireServer server;
    private final PinnedResources pinned;
    private final List<Acceptor> acceptors = new CopyOnWriteArrayList<>();
    private volatile boolean draining;

    public LoadBalancedConnections(WireServer server, PinnedResources pinned) {
        this.server = server;
        this.pinned = pinned;
    }

    /** Serves connections that start with a PROXY protocol header. Takes ownership of the acceptor. */
    public void serve(Acceptor acceptor) {
        acceptors.add(acceptor);
        server.serve(acceptor, Optional.of(this));
    }

    /** Stops accepting, and waits a limited time for running requests, open transactions and cursors. */
    public void drain() {
        if (acceptors.isEmpty()) {
            return;
        }
        acceptors.forEach(Acceptor::close);
        draining = true;
        Deadline deadline = Deadline.in(server.clock(), Timeouts.ROUTER_DRAIN.millis());
        while (!deadline.hasPassed() && server.connections().stream().anyMatch(this::isBusy)) {
            server.clock().pause(POLL_NANOS);
        }
    }

    /** A request can open or close a resource during the check, so requests are checked before and after it. */
    private boolean isBusy(ServerConnection connection) {
        Connection state = connection.client().connection();
        return state.isLoadBalanced()
                && (connection.isAnswering() || pinned.areInUse(state) || connection.isAnswering());
    }

    /** Ends a connection that starts new work while draining. Its driver then discards its other idle ones to this router. */
    void admitRequest(Connection connection) throws IOException {
        if (draining && connection.isLoadBalanced() && !pinned.areInUse(connection)) {
            throw new IOException("the router is shutting down");
        }
    }

    void closed(Connection connection) {
        if (connection.isLoadBalanced()) {
            pinned.release(connection);
        }
    }
}
