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
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/** Makes the reads and writes of clients wait for their {@link ShardShares}; see decision 112. Thread-safe. */
@NullMarked
public final class ShardAdmission {
    /** A lane may use this fraction of the clients' memory and requests. */
    private static final int SHARES = 3;

    private static final long POLL_NANOS = 100_000_000;
    private static final Set<String> WRITES = Set.of("insert", "update", "delete", "findAndModify", "findandmodify");

    private final ShardShares shares;
    private volatile BooleanSupplier requestsAreScarce = () -> false;

    ShardAdmission(Clock clock) {
        shares =
                new ShardShares(Admission.maxStarted() / SHARES, MemoryPool.HEAP.limit(Ceiling.CLIENT) / SHARES, clock);
    }

    /** Sets the test of whether other requests are waiting to start. */
    public void yieldWhen(BooleanSupplier scarce) {
        requestsAreScarce = scarce;
    }

    /** The places of one round of requests. */
    final class Places implements AutoCloseable {
        private final List<ShardShares.Lane> lanes;
        private final ShardShares.Ticket ticket;

        private Places(List<ShardShares.Lane> lanes, ShardShares.Ticket ticket) {
            this.lanes = lanes;
            this.ticket = ticket;
        }

        /** Frees the place of the request at an index, so that a slow shard does not use up the share of the others. */
        ShardAnswer finished(int index, ShardAnswer answer) {
            if (!lanes.isEmpty()) {
                shares.finished(ticket, lanes.get(index), answer instanceof ShardAnswer.Done);
            }
            return answer;
        }

        @Override
        public void close() {
            shares.close(ticket);
        }
    }

    /** Waits until requests may be sent. Throws an overload error if they have had no effect, and must make room. */
    Places await(String database, List<ShardRequest> requests, boolean severalShards, Operation operation) {
        return await(database, requests, severalShards, false, operation);
    }

    /** Waits as {@link #await} does, for requests that a later round sends. */
    void awaitRoom(String database, List<ShardRequest> requests, Operation operation) {
        await(database, requests, true, true, operation).close();
    }

    private Places await(
            String database, List<ShardRequest> requests, boolean severalShards, boolean later, Operation operation) {
        // Commands that inspect or unblock a shard must always reach it.
        boolean counts = severalShards
                && !requests.isEmpty()
                && !operation.client().ofCluster()
                && !database.equals("admin")
                && !database.equals("config");
        long bytes = operation.memory().grantedBytes();
        List<ShardShares.Lane> lanes = counts
                ? requests.stream()
                        .map(request -> new ShardShares.Lane(request.shard(), !request.read(), bytes > 0))
                        .toList()
                : List.of();
        // A document write records its proposal just before it is sent.
        boolean isProposed = counts
                && !later
                && WRITES.contains(String.valueOf(requests.getFirst().command().firstName()));
        boolean hasNoEffect = operation.writes().proposals() == (isProposed ? 1 : 0);
        // The sent requests may be waiting for the locks of a transaction.
        boolean mayWait = !operation.isInTransaction()
                || (hasNoEffect && operation.options().transaction() == Operation.InTransaction.STARTS);
        String namespace = counts ? namespace(database, requests.getFirst()) : "";
        Places places = new Places(
                lanes,
                later
                        ? shares.awaitRoom(lanes, namespace, bytes, mayWait)
                        : shares.enter(lanes, namespace, bytes, mayWait));
        if (!places.ticket.admitted.isDone()) {
            try {
                MemoryAdmission memory = operation.memory().admission();
                memory.whileUnsent(
                        copiedBytes(requests, memory.messageBytes()),
                        () -> awaitUnsent(places.ticket, hasNoEffect, operation),
                        operation.deadline().clock(),
                        operation::waitForMemory);
            } catch (RuntimeException failed) {
                places.close();
                if (hasNoEffect && isProposed) {
                    operation.writes().markRejected();
                }
                throw failed;
            }
        }
        return places;
    }

    private static String namespace(String database, ShardRequest request) {
        RawCursor command = request.command().cursor();
        return command.next() && command.type() == BsonType.STRING ? database + "." + command.string() : database;
    }

    boolean isCongested() {
        return shares.isAnyFull();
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
    private void awaitUnsent(ShardShares.Ticket ticket, boolean hasNoEffect, Operation operation) {
        do {
            if (hasNoEffect && (operation.memory().isContended() || requestsAreScarce.getAsBoolean())) {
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
