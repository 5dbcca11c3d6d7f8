package io.ostraka.wire.server;

import io.ostraka.core.file.FileDescriptors;
import io.ostraka.core.file.FileDescriptors.ConnectionKind;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.SharedCounter;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Applies the connection limit so that unauthenticated connections cannot lock out users and members. They may use
 * any free slot, because the monitoring connections of drivers never log in. Once the server is full, they are
 * evicted for as long as they hold more than half of the slots. Their number is also limited by the heap. Thread-safe.
 */
@NullMarked
final class ConnectionSlots {
    /** One scan frees up to this fraction of the slots, so that a flood does not cost a scan per connection. */
    private static final int EVICTION_BATCH_DIVISOR = 100;

    private record Candidate(ServerConnection connection, long silentNanos) {}

    /** Allows an unauthenticated connection 32 KB of half the heap, for its buffers, stack and handshake. */
    private static final long MAX_UNAUTHENTICATED = HeapShare.UNAUTHENTICATED_CONNECTIONS.bytes() / (32 << 10);

    /** Lets the servers of one process reach each other while clients hold most of its file descriptors. */
    private static final int MIN_SLOTS = 8;

    private static final SharedCounter CONNECTIONS = new SharedCounter();

    /** All connections of the JVM's other servers reduce this one's limit on unauthenticated ones, down to an equal share. */
    private final SharedCounter.Part connections = CONNECTIONS.newPart();

    private final AtomicLong arrivals = new AtomicLong();
    private final int configuredLimit;
    private volatile int limit;
    private final Set<ServerConnection> holders = ConcurrentHashMap.newKeySet();

    ConnectionSlots(int limit) {
        configuredLimit = limit;
        this.limit = limit;
    }

    /** Call this for each new connection. The server counts as full while the process is short of file descriptors. */
    void updateLimit() {
        limit = FileDescriptors.PROCESS.admitConnection()
                ? configuredLimit
                : Math.min(configuredLimit, Math.max(MIN_SLOTS, holders.size()));
    }

    boolean isFull() {
        return holders.size() >= limit;
    }

    /** Counts a new connection, and returns whether to call {@link #evict} before it takes a slot. */
    boolean needsEviction() {
        return isFull()
                || (!connections.allows(holders.size(), MAX_UNAUTHENTICATED)
                        && arrivals.incrementAndGet() % EVICTION_BATCH_DIVISOR == 0);
    }

    void take(ServerConnection connection) {
        connections.add(holders.add(connection) ? 1 : 0);
    }

    void release(ServerConnection connection) {
        connections.add(holders.remove(connection) ? -1 : 0);
    }

    /**
     * Frees the slots of the longest silent unauthenticated connections of the address that has the most, and returns
     * them for the caller to close. Returns none if unauthenticated connections are within their share.
     */
    List<ServerConnection> evict(long nowNanos) {
        Map<Optional<InetAddress>, List<Candidate>> byAddress = candidatesByAddress(nowNanos);
        int unauthenticated = byAddress.values().stream().mapToInt(List::size).sum();
        long allowed = connections.allowance(MAX_UNAUTHENTICATED);
        if (unauthenticated > allowed) {
            return release(busiestAddressFirst(byAddress).limit(unauthenticated - allowed));
        }
        int excess = isFull() ? unauthenticated - limit / 2 : 0;
        if (excess <= 0) {
            return List.of();
        }
        return release(longestSilentFirst(Collections.max(byAddress.values(), Comparator.comparingInt(List::size)))
                .limit(Math.clamp(limit / EVICTION_BATCH_DIVISOR, 1, excess)));
    }

    /**
     * Frees slots of unauthenticated connections above their share until the reserve of file descriptors is free, and
     * returns them for the caller to close. A store opens files even while no connection arrives.
     */
    List<ServerConnection> evictForFileDescriptors(long nowNanos) {
        long excess =
                holders.stream().filter(ServerConnection::lacksAuthentication).count()
                        - Math.max(MIN_SLOTS, holders.size() / 2);
        long shortage = excess > 0 ? FileDescriptors.PROCESS.countShortage() : 0;
        if (shortage == 0) {
            return List.of();
        }
        return release(busiestAddressFirst(candidatesByAddress(nowNanos)).limit(Math.min(excess, shortage)));
    }

    int size() {
        return holders.size();
    }

    /** Frees slots for a store that needs their descriptors, and returns the connections for the caller to close. */
    List<ServerConnection> evictNewest(ConnectionKind kind, int count) {
        return release(holders.stream()
                .filter(connection -> kindOf(connection) == kind)
                .sorted(Comparator.comparingLong(
                        connection -> -connection.client().connectionId()))
                .limit(count)
                .map(connection -> new Candidate(connection, 0)));
    }

    private static ConnectionKind kindOf(ServerConnection connection) {
        if (connection.client().ofCluster()) {
            return ConnectionKind.CLUSTER;
        }
        if (connection.lacksAuthentication()) {
            return ConnectionKind.UNAUTHENTICATED;
        }
        return connection.isAnswering() ? ConnectionKind.BUSY : ConnectionKind.IDLE;
    }

    private Map<Optional<InetAddress>, List<Candidate>> candidatesByAddress(long nowNanos) {
        Map<Optional<InetAddress>, List<Candidate>> byAddress = new HashMap<>();
        for (ServerConnection connection : holders) {
            if (connection.lacksAuthentication()) {
                byAddress
                        .computeIfAbsent(connection.link().remoteAddress(), _ -> new ArrayList<>())
                        .add(new Candidate(connection, nowNanos - connection.lastUnauthenticatedActivity()));
            }
        }
        return byAddress;
    }

    private static Stream<Candidate> busiestAddressFirst(Map<Optional<InetAddress>, List<Candidate>> byAddress) {
        return byAddress.values().stream()
                .sorted(Comparator.comparingInt(each -> -each.size()))
                .flatMap(ConnectionSlots::longestSilentFirst);
    }

    private static Stream<Candidate> longestSilentFirst(List<Candidate> candidates) {
        return candidates.stream()
                .sorted(Comparator.comparingLong(Candidate::silentNanos).reversed());
    }

    private List<ServerConnection> release(Stream<Candidate> candidates) {
        List<ServerConnection> evicted = candidates.map(Candidate::connection).toList();
        evicted.forEach(this::release);
        FileDescriptors.PROCESS.creditEvicted(evicted.size());
        return evicted;
    }
}
