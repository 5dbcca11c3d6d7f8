package io.ostraka.wire.server;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Applies the connection limit so that unauthenticated connections cannot lock out users and members. They may use
 * any free slot, because the monitoring connections of drivers never log in. Once the server is full, they are
 * evicted for as long as they hold more than half of the slots. Thread-safe.
 */
@NullMarked
final class ConnectionSlots {
    /** One scan frees up to this fraction of the slots, so that a flood does not cost a scan per connection. */
    private static final int EVICTION_BATCH_DIVISOR = 100;

    private record Candidate(ServerConnection connection, long silentNanos) {}

    private final int limit;
    private final Set<ServerConnection> holders = ConcurrentHashMap.newKeySet();

    ConnectionSlots(int limit) {
        this.limit = limit;
    }

    boolean isFull() {
        return holders.size() >= limit;
    }

    void take(ServerConnection connection) {
        holders.add(connection);
    }

    void release(ServerConnection connection) {
        holders.remove(connection);
    }

    /**
     * Frees the slots of the longest silent unauthenticated connections of the address that has the most, and returns
     * them for the caller to close. Returns none if unauthenticated connections are within their share.
     */
    List<ServerConnection> evict(long nowNanos) {
        Map<Optional<InetAddress>, List<Candidate>> byAddress = new HashMap<>();
        int unauthenticated = 0;
        for (ServerConnection connection : holders) {
            if (connection.lacksAuthentication()) {
                unauthenticated++;
                byAddress
                        .computeIfAbsent(connection.link().remoteAddress(), _ -> new ArrayList<>())
                        .add(new Candidate(connection, nowNanos - connection.lastUnauthenticatedActivity()));
            }
        }
        int excess = unauthenticated - limit / 2;
        if (excess <= 0) {
            return List.of();
        }
        List<ServerConnection> evicted =
                byAddress.values().stream().max(Comparator.comparingInt(List::size)).orElseThrow().stream()
                        .sorted(Comparator.comparingLong(Candidate::silentNanos).reversed())
                        .limit(Math.clamp(limit / EVICTION_BATCH_DIVISOR, 1, excess))
                        .map(Candidate::connection)
                        .toList();
        evicted.forEach(this::release);
        return evicted;
    }
}
