package io.ostraka.router.write;

import io.ostraka.command.request.write.FenceRequests;
import io.ostraka.command.request.write.FenceRequests.Acquire;
import io.ostraka.command.request.write.FenceRequests.Renew;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Timeouts;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.PromisedKeys;
import io.ostraka.router.gather.ScatterGather;
import io.ostraka.router.gather.ShardAnswer;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.routing.Routing;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonBoolean;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps shard keys and chunks in place on the shards of one multi-document write, so that it reaches each document once; see decision
 * 129. Used by the write's own thread.
 */
@NullMarked
final class WriteFence implements AutoCloseable {
    private static final long RENEWAL_NANOS = TimeUnit.MILLISECONDS.toNanos(FenceRequests.LEASE_MILLIS / 5);
    private static final long LEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(FenceRequests.LEASE_MILLIS);
    private static final long MESSAGE_TIMEOUT_MILLIS = 3_000;
    private static final int MAX_PAUSE_MILLIS = 20;

    /** Stands for the term of a shard that runs {@link DataFormat#FLOOR_RELEASE}, which states none. */
    private static final long NO_TERM = -1;

    /**
     * The shards that may hold the fence of one attempt.
     *
     * @param confirmed the last reply of each
     * @param broken whether any reply has shown that a shard key may have changed
     */
    private record Held(long id, List<ShardId> shards, Map<ShardId, Confirmed> confirmed, AtomicBoolean broken) {
        static final Held NONE = new Held(0, List.of(), Map.of(), new AtomicBoolean());
    }

    /**
     * @param nanos when the request was sent
     * @param isLeased whether the primary of that term still had the fence, as far as the router can tell
     */
    private record Confirmed(long term, long nanos, boolean isLeased) {}

    private final ClusterServices services;
    private final Routing routing;
    private final Operation operation;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final Map<ShardId, CommandException> failures = new HashMap<>();
    private final PromisedKeys promises;
    private volatile Held held = Held.NONE;

    /** Present if the write runs without a fence. {@link #held} then has the shards that gave the promise. */
    private Optional<PromisedKeys.Promise> promise = Optional.empty();

    WriteFence(ClusterServices services, Routing routing, Operation operation) {
        promises = services.promisedKeys();
        this.services = services;
        this.routing = routing;
        this.operation = operation;
    }

    /** Sets the fence on all shards that reply, unless no shard key can change. Throws StaleConfig if the routing is outdated. */
    void acquire(Set<ShardId> shards, RawDocument statement) {
        // A transaction has a snapshot, and shards reject a retryable multi-document write.
        if (operation.options().txnNumber().isPresent()
                || !routing.isSharded()
                || routing.table().orElseThrow().key().isOfId()) {
            return;
        }
        // A write for fewer shards must not depend on the others, which it would ask if it outlasts the promise.
        if (shards.containsAll(routing.shards())) {
            promise = promises.find(
                    routing.namespace(), version(), services.clock().nanos());
        }
        if (promise.isPresent()) {
            relyOn(promise.get());
            return;
        }
        Async.start("fence-renewal", () -> renewUntilClosed(RENEWAL_NANOS));
        Deadline deadline = Deadline.in(services.clock(), Timeouts.PLACEMENT.millis());
        long start = services.clock().nanos();
        for (int attempt = 1; !tryAcquire(shards, statement, services.clock().nanos() - start); attempt++) {
            release();
            if (deadline.hasPassed()) {
                throw ErrorCode.EXCEEDED_TIME_LIMIT.because(
                        "The write to %s timed out after %d seconds waiting for the critical section of a migration or resharding. Retry the operation.",
                        routing.namespace(), Timeouts.PLACEMENT.seconds());
            }
            operation.sleep(Duration.ofMillis(Math.min(attempt, MAX_PAUSE_MILLIS)));
        }
    }

    private PlacementVersion version() {
        return routing.table().orElseThrow().highest();
    }

    /** A shard treats the promise like a fence that it has lost: the write is intact as long as no key has changed there. */
    private void relyOn(PromisedKeys.Promise given) {
        Map<ShardId, Confirmed> confirmed = new ConcurrentHashMap<>();
        given.terms().forEach((shard, term) -> confirmed.put(shard, new Confirmed(term, given.askedNanos(), true)));
        held = new Held(services.ids().random(), List.copyOf(routing.shards()), confirmed, new AtomicBoolean());
        Async.start("fence-renewal", () -> renewUntilClosed(PromisedKeys.PROMISE_NANOS / 4));
    }

    private boolean tryAcquire(Set<ShardId> shards, RawDocument statement, long waitedNanos) {
        Acquire request = new Acquire(
                routing.namespace(),
                services.ids().random(),
                statement.find("q").document(),
                document(statement, "collation"),
                document(operation.request(), "let").orElse(RawDocument.EMPTY),
                waitedNanos);
        held = new Held(
                request.id(),
                shards.stream().filter(shard -> !failures.containsKey(shard)).toList(),
                new ConcurrentHashMap<>(),
                new AtomicBoolean());
        long sentNanos = services.clock().nanos();
        List<ShardAnswer> answers = services.gather()
                .ask(
                        routing.namespace().database(),
                        held.shards().stream()
                                .map(shard -> new ShardRequest(
                                        shard,
                                        routing.addVersions(request.toBuilder(), shard)
                                                .build(),
                                        Map.of(),
                                        true))
                                .toList(),
                        operation);
        Map<ShardId, Confirmed> holding = new LinkedHashMap<>();
        boolean complete = true;
        for (ShardAnswer answer : answers) {
            switch (answer) {
                case ShardAnswer.Done done
                when BsonBoolean.TRUE.equals(done.reply().get(Acquire.HELD)) ->
                    holding.put(done.shard(), new Confirmed(term(done.reply()), sentNanos, true));
                case ShardAnswer.Done _ -> complete = false;
                case ShardAnswer.Failed failed -> failures.put(failed.shard(), failed.error());
            }
        }
        operation.checkAlive(); // A request that was cancelled may have set its fence.
        held = new Held(
                request.id(), List.copyOf(holding.keySet()), new ConcurrentHashMap<>(holding), new AtomicBoolean());
        ScatterGather.throwStale(answers);
        rememberPromise(answers, sentNanos);
        return complete;
    }

    /** Every shard must have promised, because a write without a fence follows its ranges if they migrate. */
    private void rememberPromise(List<ShardAnswer> answers, long sentNanos) {
        Map<ShardId, Long> terms = new HashMap<>();
        for (ShardAnswer answer : answers) {
            if (answer instanceof ShardAnswer.Done done
                    && BsonBoolean.TRUE.equals(done.reply().get(Acquire.PROMISED))) {
                terms.put(done.shard(), term(done.reply()));
            }
        }
        if (terms.keySet().containsAll(routing.shards())) {
            promises.put(routing.namespace(), new PromisedKeys.Promise(version(), terms, sentNanos));
        }
    }

    private static Optional<RawDocument> document(RawDocument parent, String name) {
        return Optional.ofNullable(parent.find(name))
                .filter(RawCursor::isDocument)
                .map(RawCursor::document);
    }

    /** Returns the error of a shard on which the fence could not be set, and which therefore must not get the write. */
    Optional<CommandException> failure(ShardId shard) {
        return Optional.ofNullable(failures.get(shard));
    }

    /** Lets a write proceed in a critical section that is waiting for this fence. */
    ShardRequest cover(ShardRequest write) {
        return promise.isEmpty() && held.shards().contains(write.shard())
                ? write.withCommand(FenceRequests.addFence(write.command(), held.id()))
                : write;
    }

    /**
     * Ends the fence. Returns false unless every shard confirms that no shard key has changed on it, and waits out an election for that.
     *
     * @param latest the routing with which the write has ended
     */
    boolean releaseIntact(Routing latest) {
        Held ending = held;
        held = Held.NONE;
        if (promise.isPresent()) {
            boolean moved = !latest.table().map(RoutingTable::highest).equals(Optional.of(version()));
            if (!moved && promise.get().holdsAt(services.clock().nanos())) {
                return true;
            }
            Set<ShardId> shards = new TreeSet<>(ending.shards());
            shards.addAll(latest.shards());
            ending = new Held(ending.id(), List.copyOf(shards), ending.confirmed(), ending.broken());
        }
        long left = TimeUnit.NANOSECONDS.toMillis(operation.deadline().nanosLeft());
        return renew(ending, true, Math.clamp(left, MESSAGE_TIMEOUT_MILLIS, Timeouts.PRIMARY.millis()))
                && !ending.broken().get();
    }

    /** A shard that does not reply keeps the fence until it expires. */
    private void release() {
        Held ending = held;
        held = Held.NONE;
        if (promise.isEmpty()) {
            var _ = renew(ending, true, MESSAGE_TIMEOUT_MILLIS);
        }
    }

    private void renewUntilClosed(long intervalNanos) {
        Operation waiting = Operation.ofProcess(Renew.NAME, "admin", Deadline.never(services.clock()));
        while (!waiting.waitFor(closed, intervalNanos)) {
            var _ = renew(held, false, MESSAGE_TIMEOUT_MILLIS);
        }
    }

    /** Returns whether all shards have replied. It has its own deadline, because the client's may have passed. */
    private boolean renew(Held fence, boolean releases, long timeoutMillis) {
        if (fence.shards().isEmpty()) {
            return true;
        }
        RawDocument command = new Renew(routing.namespace(), fence.id(), releases).toRaw();
        long sentNanos = services.clock().nanos();
        List<ShardAnswer> answers = services.gather()
                .ask(
                        "admin",
                        fence.shards().stream()
                                .map(shard -> new ShardRequest(shard, command, Map.of(), true))
                                .toList(),
                        Operation.ofProcess(Renew.NAME, "admin", Deadline.in(services.clock(), timeoutMillis)));
        boolean replied = true;
        for (ShardAnswer answer : answers) {
            if (!(answer instanceof ShardAnswer.Done done)) {
                replied = false;
            } else if (!confirm(fence, done.shard(), done.reply(), sentNanos)
                    // A renewal that the release has overtaken finds no fence, although the write is over.
                    && (releases || held.id() == fence.id())) {
                fence.broken().set(true);
            }
        }
        return replied;
    }

    /**
     * A primary knows only the key changes of its own term. A later one can therefore confirm the fence only if no term lies
     * between them, and if the fence cannot have expired before its own term ended.
     */
    private boolean confirm(Held fence, ShardId shard, RawDocument reply, long sentNanos) {
        // Without a fence, only the key changes since the promise matter. A shard that has received a range can have
        // had earlier ones.
        boolean unchanged = promise.isPresent()
                ? !(reply.get(Renew.SINCE_CHANGE_NANOS) instanceof BsonInt64 since)
                        || since.getValue()
                                > services.clock().nanos() - promise.get().askedNanos()
                : BsonBoolean.TRUE.equals(reply.get(Renew.INTACT));
        Confirmed last = fence.confirmed().getOrDefault(shard, new Confirmed(NO_TERM, 0, false));
        long term = term(reply);
        boolean lasted = last.isLeased()
                && services.clock().nanos() - last.nanos()
                        < (promise.isPresent() ? PromisedKeys.PROMISE_NANOS : LEASE_NANOS);
        fence.confirmed().put(shard, new Confirmed(term, sentNanos, lasted && term == last.term()));
        return unchanged
                && (term == last.term()
                        || last.term() == NO_TERM
                        || term == NO_TERM
                        || (lasted && term == last.term() + 1));
    }

    private static long term(RawDocument reply) {
        return reply.get(FenceRequests.TERM) instanceof BsonInt64 term ? term.getValue() : NO_TERM;
    }

    @Override
    public void close() {
        closed.complete(null);
        release();
    }
}
