package io.ostraka.router.gather;

import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the part of a router that waits for one shard. Requests beyond a shard's share queue unsent, in order. Reads and writes
 * have separate shares, because a shard that blocks writes usually still answers reads. Thread-safe.
 */
@NullMarked
final class ShardShares {
    /** The requests that count together. A small one holds no memory, and does not queue behind those that do. */
    record Lane(ShardId shard, boolean writes, boolean large) {}

    /** One operation's place on each of the shards that it asks at once. */
    static final class Ticket {
        final CompletableFuture<Void> admitted = new CompletableFuture<>();
        private final List<Lane> lanes;
        private final String namespace;
        private final long bytes;
        private final Set<Lane> held = new HashSet<>();

        /** The lanes before this index have had room. A ticket holds none of them while it queues for another. */
        private int passed;

        /** Whether the ticket only waits for room. It leaves the room free, so a mere timeout must not admit it. */
        private boolean needsReply;

        private Ticket(List<Lane> lanes, String namespace, long bytes) {
            this.namespace = namespace;
            this.lanes = lanes;
            this.bytes = bytes;
        }
    }

    /** The requests that have been sent and not answered. */
    private record Load(int requests, long bytes) {
        static final Load NONE = new Load(0, 0);

        Load plus(Load other) {
            return new Load(requests + other.requests, bytes + other.bytes);
        }
    }

    private static final class Usage {
        final SequencedSet<Ticket> queue = new LinkedHashSet<>();
        final Map<String, Load> byNamespace = new HashMap<>();
        Load total = Load.NONE;

        /** When the shard last answered, or when it was first waited for. */
        long progressNanos;

        Usage(long now) {
            progressNanos = now;
        }

        void add(String namespace, Load load) {
            total = total.plus(load);
            byNamespace.merge(
                    namespace, load, (old, more) -> old.requests() + more.requests() == 0 ? null : old.plus(more));
        }
    }

    private final int maxRequests;
    private final long maxBytes;
    private final Clock clock;

    /** Only the lanes that are in use. */
    private final Map<Lane, Usage> usages = new HashMap<>();

    /** A lane admits requests until it has reached one of the limits, so a request of any size gets its turn. */
    ShardShares(int maxRequests, long maxBytes, Clock clock) {
        this.maxRequests = maxRequests;
        this.maxBytes = maxBytes;
        this.clock = clock;
    }

    /** Admits a request, or queues it if it may wait. The caller must {@link #close} the ticket. */
    synchronized Ticket enter(List<Lane> lanes, String namespace, long bytes, boolean mayWait) {
        Ticket ticket = new Ticket(lanes, namespace, bytes);
        ticket.passed = mayWait ? 0 : lanes.size();
        advance(ticket);
        return ticket;
    }

    /** Like {@link #enter}, for a request that is sent later. */
    synchronized Ticket awaitRoom(List<Lane> lanes, String namespace, long bytes, boolean mayWait) {
        Ticket ticket = enter(lanes, namespace, bytes, mayWait);
        ticket.needsReply = true;
        return ticket;
    }

    private void advance(Ticket ticket) {
        for (; ticket.passed < ticket.lanes.size(); ticket.passed++) {
            Usage usage = usages.get(ticket.lanes.get(ticket.passed));
            if (usage != null && !hasRoom(usage, ticket)) {
                usage.queue.add(ticket);
                return;
            }
        }
        for (Lane lane : ticket.lanes) {
            if (ticket.held.add(lane)) {
                usages.computeIfAbsent(lane, _ -> new Usage(clock.nanos()))
                        .add(ticket.namespace, new Load(1, ticket.bytes));
            }
        }
        ticket.admitted.complete(null);
    }

    /** A collection with few requests may borrow half a share of memory, because the others may only be waiting for a lock. */
    private boolean hasRoom(Usage usage, Ticket ticket) {
        return isBelow(usage.total, 1)
                || (ticket.bytes > 0
                        && isBelow(usage.total, 1.5)
                        && isBelow(usage.byNamespace.getOrDefault(ticket.namespace, Load.NONE), 0.25));
    }

    private boolean isBelow(Load load, double shares) {
        return load.requests() < shares * maxRequests && load.bytes() < shares * maxBytes;
    }

    synchronized boolean isAnyFull() {
        return usages.values().stream().anyMatch(usage -> !isBelow(usage.total, 1));
    }

    /** Ends a ticket's request to one shard. */
    synchronized void finished(Ticket ticket, Lane lane, boolean answered) {
        if (!ticket.held.remove(lane)) {
            return;
        }
        Usage usage = Objects.requireNonNull(usages.get(lane));
        usage.add(ticket.namespace, new Load(-1, -ticket.bytes));
        if (answered) {
            usage.progressNanos = clock.nanos();
        }
        for (Ticket waiting : List.copyOf(usage.queue)) {
            if (hasRoom(usage, waiting) && (answered || !waiting.needsReply || usage.total.requests() == 0)) {
                usage.queue.remove(waiting);
                advance(waiting);
            }
        }
        if (usage.total.requests() == 0) {
            usages.remove(lane);
        }
    }

    /** Leaves the queue, or ends the remaining requests. */
    synchronized void close(Ticket ticket) {
        if (!ticket.admitted.isDone()) {
            awaited(ticket).queue.remove(ticket);
        }
        List.copyOf(ticket.held).forEach(lane -> finished(ticket, lane, false));
    }

    /** Returns the shard for which a ticket queues, if that has answered none of the lane's requests for some time. */
    synchronized Optional<ShardId> stalledShard(Ticket ticket, long nanos) {
        return ticket.admitted.isDone() || clock.nanos() - awaited(ticket).progressNanos < nanos
                ? Optional.empty()
                : Optional.of(ticket.lanes.get(ticket.passed).shard());
    }

    /** Returns the shard for which a ticket queues, or its last shard once it is admitted. */
    synchronized ShardId awaitedShard(Ticket ticket) {
        return ticket.lanes
                .get(Math.min(ticket.passed, ticket.lanes.size() - 1))
                .shard();
    }

    private Usage awaited(Ticket ticket) {
        return Objects.requireNonNull(usages.get(ticket.lanes.get(ticket.passed)));
    }
}
