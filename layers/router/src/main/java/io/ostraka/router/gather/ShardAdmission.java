package io.ostraka.router.gather;

import io.ostraka.command.dispatch.Admission;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.Ceiling;
import io.ostraka.core.memory.MemoryAdmission;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Waits;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Timeouts;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/**
 * Makes the reads and writes of clients wait for their {@link ShardShares}. A request that is still unsent fails if its shard has
 * stalled and others need the router's resources; see decision 112. Thread-safe.
 */
@NullMarked
public final class ShardAdmission {
    /** The percentage of the clients' memory and requests in one share. */
    private static final int SHARE_PERCENT = 40;

    private static final long POLL_NANOS = 100_000_000;

    private final ShardShares shares;
    private volatile BooleanSupplier requestsAreScarce = () -> false;

    ShardAdmission(Clock clock) {
        shares = new ShardShares(
                Admission.maxStarted() * SHARE_PERCENT / 100,
                MemoryPool.HEAP.limit(Ceiling.CLIENT) * SHARE_PERCENT / 100,
                clock);
    }

    /** Sets the test of whether other requests are waiting to start. */
    public void yieldWhen(BooleanSupplier scarce) {
        requestsAreScarce = scarce;
    }

    /** The places of one round of requests. */
    final class Places implements AutoCloseable {
        private final ShardShares.Ticket ticket;

        private Places(ShardShares.Ticket ticket) {
            this.ticket = ticket;
        }

        /** Frees the place of the request at an index, so that a slow shard does not use up the share of the others. */
        ShardAnswer finished(int index, ShardAnswer answer) {
            shares.finished(ticket, index, answer instanceof ShardAnswer.Done);
            return answer;
        }

        @Override
        public void close() {
            shares.close(ticket);
        }
    }

    /**
     * Waits until requests may be sent.
     *
     * @param holdsLocks whether the operation's transaction has reached a shard, where sent requests may be waiting for it
     */
    Places await(
            String database,
            List<ShardRequest> requests,
            boolean severalShards,
            boolean holdsLocks,
            Operation operation) {
        // Commands that inspect or unblock a shard must always reach it.
        if (!severalShards
                || requests.isEmpty()
                || operation.client().ofCluster()
                || database.equals("admin")
                || database.equals("config")) {
            return new Places(shares.enter(List.of(), "", 0, false));
        }
        List<ShardShares.Target> targets = new ArrayList<>(requests.size());
        for (ShardRequest request : requests) {
            targets.add(new ShardShares.Target(request.shard(), !request.read()));
        }
        Places places = new Places(shares.enter(
                targets,
                namespace(database, requests.getFirst()),
                operation.memory().grantedBytes(),
                !holdsLocks));
        if (!places.ticket.admitted.isDone()) {
            try {
                MemoryAdmission memory = operation.memory().admission();
                memory.whileUnsent(
                        copiedBytes(requests, memory.messageBytes()),
                        () -> awaitUnsent(places.ticket, operation),
                        operation.deadline().clock(),
                        operation::waitForMemory);
            } catch (RuntimeException failed) {
                places.close();
                throw failed;
            }
        }
        return places;
    }

    private static String namespace(String database, ShardRequest request) {
        RawCursor command = request.command().cursor();
        return command.next() && command.type() == BsonType.STRING ? database + "." + command.string() : database;
    }

    /** Sequences usually consist of views of the message, whose array is as large as that. */
    private static long copiedBytes(List<ShardRequest> requests, long messageBytes) {
        return requests.stream()
                .flatMap(request -> Stream.concat(
                        Stream.of(request.command()),
                        request.sequences().values().stream()
                                .flatMap(List::stream)
                                .filter(document -> document.array().length < messageBytes / 2)))
                .mapToLong(RawDocument::size)
                .sum();
    }

    /** The shard of a request that awaits admission is not known yet, so only the waiters of a stalled shard make room. */
    private void awaitUnsent(ShardShares.Ticket ticket, Operation operation) {
        do {
            if (operation.memory().isContended() || requestsAreScarce.getAsBoolean()) {
                shares.stalledShard(ticket, Timeouts.STALLED_SHARD.nanos()).ifPresent(shard -> {
                    throw ErrorCode.TEMPORARILY_UNAVAILABLE
                            .because(
                                    "Shard '%s' has replied to no such request for %d seconds, and other requests need the router's resources. This request was not sent. Retry later.",
                                    shard, Timeouts.STALLED_SHARD.seconds())
                            .asOverload();
                });
            }
        } while (!operation
                .waits()
                .during(
                        Waits.Kind.SHARD,
                        shares.awaitedShard(ticket).name(),
                        () -> operation.waitFor(ticket.admitted, POLL_NANOS)));
    }
}
