package io.ostraka.wire.server;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Connections that a full server has accepted only for the cluster handshake. An election needs new connections between
 * members, and only the handshake distinguishes a member from a client. Thread-safe.
 */
@NullMarked
final class ProvisionalConnections {
    private static final int MAX_CONNECTIONS = 16;
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final SequencedMap<ServerConnection, Long> acceptedAt = new LinkedHashMap<>();

    /** Returns the oldest connection if there are now too many, so that silent ones cannot lock out a member. */
    synchronized Optional<ServerConnection> add(ServerConnection connection, long nowNanos) {
        acceptedAt.put(connection, nowNanos);
        return acceptedAt.size() > MAX_CONNECTIONS
                ? Optional.of(acceptedAt.firstEntry().getKey())
                : Optional.empty();
    }

    /** Returns whether the connection was still provisional. */
    synchronized boolean remove(ServerConnection connection) {
        return acceptedAt.remove(connection) != null;
    }

    synchronized List<ServerConnection> timedOut(long nowNanos) {
        return acceptedAt.entrySet().stream()
                .filter(entry -> nowNanos - entry.getValue() > TIMEOUT_NANOS)
                .map(Map.Entry::getKey)
                .toList();
    }
}
