package io.ostraka.wire.server;

import io.ostraka.core.operation.Client;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import io.ostraka.wire.message.Incoming;
import io.ostraka.wire.transport.Link;
import java.io.IOException;
import java.net.InetAddress;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Limits one connection until it authenticates. There is no deadline for the login itself, because the monitoring
 * connections of drivers never log in.
 */
@NullMarked
final class UnauthenticatedLimits {
    /** Enough for a replica set configuration or a first user under the localhost exception. */
    private static final int MAX_MESSAGE_BYTES = 64 * 1024;

    private final boolean enforced;
    private final Clock clock;
    private volatile long idleSince;
    private volatile long lastActivity;
    private volatile boolean receivedAny;
    private volatile boolean negotiating;

    UnauthenticatedLimits(boolean enforced, Clock clock) {
        this.enforced = enforced;
        this.clock = clock;
        idleSince = clock.nanos() | 1;
        lastActivity = clock.nanos();
    }

    /** Returns when the connection was accepted, or when it last sent a request without being authenticated. */
    long lastActivity() {
        return lastActivity;
    }

    boolean applyTo(Client client) {
        return enforced && !client.ofCluster() && !client.connection().isAuthenticated();
    }

    /** Runs the TLS handshake, if any. A busy server needs long for its own part, which must not count against the first request. */
    Optional<String> negotiate(Link link) throws IOException {
        negotiating = true;
        Optional<String> subject = link.negotiate();
        idleSince = clock.nanos() | 1;
        negotiating = false;
        return subject;
    }

    /** Reads the client's next request, or returns empty when it has closed. */
    Optional<Incoming> read(IncomingRequest request, Link link, Client client) throws IOException {
        if (!applyTo(client)) {
            return request.read(link, Integer.MAX_VALUE);
        }
        if (receivedAny) {
            idleSince = clock.nanos() | 1;
        }
        Optional<Incoming> incoming = request.read(link, MAX_MESSAGE_BYTES);
        idleSince = 0;
        lastActivity = clock.nanos();
        receivedAny = true;
        return incoming;
    }

    boolean hasTimedOut(Link link, Client client) {
        if (!applyTo(client)) {
            return false;
        }
        if (negotiating) {
            return exceeds(idleSince, Timeouts.HANDSHAKE.nanos());
        }
        // An operator's shell may stay idle under the localhost exception.
        boolean local = !client.connection().isProxied()
                && link.remoteAddress().map(InetAddress::isLoopbackAddress).orElse(true);
        boolean idle = receivedAny
                ? !local && exceeds(idleSince, Timeouts.UNAUTHENTICATED_IDLE.nanos())
                : exceeds(idleSince, Timeouts.UNAUTHENTICATED_TRANSFER.nanos());
        return idle
                || exceeds(link.receivingSinceNanos(), Timeouts.UNAUTHENTICATED_TRANSFER.nanos())
                || exceeds(link.sendingSinceNanos(), Timeouts.UNAUTHENTICATED_TRANSFER.nanos());
    }

    /** A start time of 0 means that nothing is in progress. */
    private boolean exceeds(long since, long timeoutNanos) {
        return since != 0 && clock.nanos() - since > timeoutNanos;
    }
}
