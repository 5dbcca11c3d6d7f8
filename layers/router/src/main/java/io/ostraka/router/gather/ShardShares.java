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
        private final long bytes;
        private final Set<Lane> held = new HashSet<>();

        /** The lanes before this index have had room. A ticket holds none of them while it queues for another. */
        private int passed;

        private Ticket(List<Lane> lanes, long bytes) {
            this.lanes = lanes;
            this.bytes = bytes;
        }
    }

    private static final class Usage {
        final SequencedSet<Ticket> queue = new LinkedHashSet<>();
        int requests;
        long bytes;

        /** When the shard last answered, or when it was first waited for. */
        long progressNanos;

        Usage(long now) {
            progressNanos = now;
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
    synchronized Ticket enter(List<Lane> lanes, long bytes, boolean mayWait) {
        Ticket ticket = new Ticket(lanes, bytes);
        ticket.passed = mayWait ? 0 : lanes.size();
        advance(ticket);
        return ticket;
    }

    private void advance(Ticket ticket) {
        for (; ticket.passed < ticket.lanes.size(); ticket.passed++) {
            Usage usage = usages.get(ticket.lanes.get(ticket.passed));
            if (usage != null && isFull(usage)) {
                usage.queue.add(ticket);
                return;
            }
        }
        for (Lane lane : ticket.lanes) {
            if (ticket.held.add(lane)) {
                Usage usage = usages.computeIfAbsent(lane, _ -> new Usage(clock.nanos()));
                usage.requests++;
                usage.bytes += ticket.bytes;
            }
        }
        ticket.admitted.complete(null);
    }

    private boolean isFull(Usage usage) {
        return usage.requests >= maxRequests || usage.bytes >= maxBytes;
    }

    /** Ends a ticket's request to one shard. */
    synchronized void finished(Ticket ticket, Lane lane, boolean answered) {
        if (!ticket.held.remove(lane)) {
            return;
        }
        Usage usage = Objects.requireNonNull(usages.get(lane));
        usage.requests--;
        usage.bytes -= ticket.bytes;
        if (answered) {
            usage.progressNanos = clock.nanos();
        }
        while (!usage.queue.isEmpty() && !isFull(usage)) {
            advance(usage.queue.removeFirst());
        }
        if (usage.requests == 0) {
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

    private Usage awaited(Ticket ticket) {
        return Objects.requireNonNull(usages.get(ticket.lanes.get(ticket.passed)));
    }
}
