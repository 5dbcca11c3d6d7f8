package io.ostraka.router.gather;

import io.ostraka.command.transaction.RouterTimestamp;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.ClusterTimeSource;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.SharedCall;
import io.ostraka.core.operation.TimeEncoding;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Clock;
import io.ostraka.router.remote.Shards;
import io.ostraka.router.remote.Threads;
import io.ostraka.router.transaction.TransactionStart;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/** Chooses the cluster times at which several shards read together. Thread-safe. */
@NullMarked
public final class ReadTimes {
    private static final RawDocument PING = new RawBuilder().put("ping", 1).build();

    /** Any member replies to a ping, but only a primary has the time of every write. This collection does not exist. */
    private static final RawDocument READ_ON_PRIMARY =
            new RawBuilder().put("count", "clusterTime").build();

    private static final long PING_TIMEOUT_MILLIS = 2_000;

    /** A read may not need a shard that it asks for its time, so it waits briefly, and later reads skip that shard for a while. */
    private static final long READ_PING_TIMEOUT_MILLIS = 500;

    private static final long SILENT_SHARD_MILLIS = 3_000;

    /** How long transactions ask the shards for their times, after one has failed the verification of its snapshot. */
    private static final long DISTRUST_MILLIS = 30_000;

    private final ClusterTimeSource time;
    private final Clock clock;

    private final Shards shards;
    private final Threads threads;
    private final SnapshotCounters counters = new SnapshotCounters();
    private final SharedCall<ShardId, Set<ShardId>> fetches = new SharedCall<>();
    private final Map<ShardId, Deadline> silent = new ConcurrentHashMap<>();

    private volatile Optional<Deadline> distrusted = Optional.empty();

    public ReadTimes(ClusterTimeSource time, Clock clock, Shards shards, Threads threads) {
        this.shards = shards;
        this.threads = threads;
        this.time = time;
        this.clock = clock;
    }

    /** Returns a time later than any that this router has seen or returned, and no earlier than its wall clock. */
    public synchronized BsonTimestamp next() {
        BsonTimestamp wall = TimeEncoding.SIGNED.first(clock.wallMillis());
        BsonTimestamp logical = new BsonTimestamp(time.clusterTime().getValue() + 1);
        BsonTimestamp next = wall.compareTo(logical) > 0 ? wall : logical;
        time.heard(next, true);
        return next;
    }

    /**
     * Returns a new time that is later than every acknowledged write, whatever the clocks show. No shard can verify such a time later,
     * so this waits for all of them, and throws the error of one that has no primary. A client that accepts stale data does not wait.
     */
    public BsonTimestamp nextAfterAllWrites(Operation operation) {
        var _ = afterClient(operation);
        Set<ShardId> replied = fetchFromAllShards(operation);
        if (!acceptsLess(operation)) {
            for (ShardId shard : shards.known(operation)) {
                if (!replied.contains(shard)) {
                    awaitTimeOf(shard, operation);
                }
            }
        }
        return next();
    }

    private void awaitTimeOf(ShardId shard, Operation operation) {
        try {
            var _ = shards.get(shard, operation)
                    .runOnPrimary(
                            "admin", READ_ON_PRIMARY, Map.of(), true, operation.task("ping", operation.deadline()));
        } catch (CommandException error) {
            operation.checkAlive();
            if (error.code() != ErrorCode.SHARD_NOT_FOUND) {
                throw error.code()
                        .because(
                                "A snapshot of the latest writes needs every shard, but '%s' did not reply. Retry, or specify atClusterTime. Cause: %s",
                                shard, String.valueOf(error.getMessage()));
            }
        }
    }

    /**
     * Chooses the start of a transaction. Usually the shards verify its snapshot, which costs no message. Once that has failed, a
     * retry could fail for ever on documents that change often, so this router asks the shards for their times first.
     */
    TransactionStart startTransaction(Operation operation) {
        Optional<Deadline> until = distrusted;
        boolean covered = until.isPresent()
                && !until.get().hasPassed()
                && fetchFromAllShards(operation).containsAll(shards.known(operation));
        return new TransactionStart(
                afterClient(operation), covered ? OptionalLong.empty() : OptionalLong.of(operation.startedNanos()));
    }

    /** Records that a shard had acknowledged a write after the time of a transaction's snapshot. */
    void distrustClock() {
        distrusted = Optional.of(Deadline.in(clock, DISTRUST_MILLIS));
    }

    /**
     * Returns the time after which a new change stream reports writes: that of its request's arrival. If a clock is ahead,
     * writes that had completed by then can have later times, so the stream starts at the latest time of its shards.
     *
     * @param seen the cluster time at the request's arrival
     * @param read the shards that the stream reads, or empty for all
     */
    public BsonTimestamp streamStart(BsonTimestamp seen, Optional<Set<ShardId>> read, Operation operation) {
        long arrivalMillis =
                clock.wallMillis() - TimeUnit.NANOSECONDS.toMillis(clock.nanos() - operation.startedNanos());
        long first = TimeEncoding.SIGNED.first(arrivalMillis).getValue();
        BsonTimestamp arrival = first == 0 ? seen : Collections.max(List.of(seen, new BsonTimestamp(first - 1)));
        time.heard(arrival, true);
        fetchClusterTime(read);
        BsonTimestamp latest = time.clusterTime();
        return latest.compareTo(TimeEncoding.SIGNED.last(clock.wallMillis())) > 0 ? latest : arrival;
    }

    /** Rejects a read concern with a future time, which the shards would trust and advance their clocks to. */
    public void checkReadConcern(Operation operation) {
        RawDocument concern = operation.options().readConcern().orElse(RawDocument.EMPTY);
        for (RawCursor field = concern.cursor(); field.next(); ) {
            if (field.type() == BsonType.TIMESTAMP) {
                BsonTimestamp requested = field.value().asTimestamp();
                catchUp(requested);
                if (time.clusterTime().compareTo(requested) < 0) {
                    throw ErrorCode.INVALID_OPTIONS.because(
                            "readConcern %s value must not be greater than the current clusterTime", field.name());
                }
            }
        }
    }

    /** Advances to a request's times, and returns the cluster time. It covers the client's writes through other routers. */
    public BsonTimestamp afterClient(Operation operation) {
        if (operation.request().get("$clusterTime") instanceof BsonDocument gossip
                && gossip.get("clusterTime") instanceof BsonTimestamp sent) {
            catchUp(sent);
        }
        checkReadConcern(operation);
        return time.clusterTime();
    }

    /** A time far ahead of this router's clock may come from a wrong clock in the cluster. If so, a shard's reply carries it. */
    private void catchUp(BsonTimestamp sent) {
        time.heard(sent, false);
        if (time.clusterTime().compareTo(sent) < 0) {
            fetchClusterTime();
            time.heard(sent, false);
        }
    }

    /** Advances this router's cluster time to that of every replica set that replies. */
    public void fetchClusterTime() {
        fetchClusterTime(Optional.empty());
    }

    private void fetchClusterTime(Optional<Set<ShardId>> only) {
        Operation bounded = Operation.ofProcess("ping", "admin", Deadline.in(clock, PING_TIMEOUT_MILLIS));
        var _ = threads.all(Stream.concat(
                        Stream.of(Shards.CATALOG),
                        only.map(Set::stream).orElseGet(() -> shards.known(bounded).stream()))
                .<Callable<Boolean>>map(shard -> () -> ping(shard, PING, bounded))
                .toList());
    }

    private boolean ping(ShardId shard, RawDocument command, Operation bounded) {
        try {
            var _ = shards.get(shard, bounded).run("admin", command, Map.of(), true, bounded);
            return true;
        } catch (CommandException unreachable) {
            return false;
        }
    }

    /** Advances this router's cluster time to that of some shards, and returns those that replied. */
    Set<ShardId> fetchFrom(Collection<ShardId> wanted, Operation operation) {
        Deadline deadline = Deadline.in(clock, READ_PING_TIMEOUT_MILLIS);
        Operation bounded = Operation.ofProcess("ping", "admin", deadline);
        silent.values().removeIf(Deadline::hasPassed);
        List<ShardId> asked =
                wanted.stream().filter(shard -> !silent.containsKey(shard)).toList();
        List<Boolean> replied = threads.all(asked.stream()
                .<Callable<Boolean>>map(shard -> () -> ping(shard, READ_ON_PRIMARY, bounded))
                .toList());
        Set<ShardId> reported = new HashSet<>();
        for (int i = 0; i < asked.size(); i++) {
            if (replied.get(i)) {
                reported.add(asked.get(i));
            } else {
                silent.put(asked.get(i), Deadline.in(clock, SILENT_SHARD_MILLIS));
            }
        }
        operation.checkAlive();
        return reported;
    }

    /** Makes the next read ask these shards for their times, even if they were silent a moment ago. */
    void forgetSilence(Collection<ShardId> replied) {
        replied.forEach(silent::remove);
    }

    /** Concurrent callers share their requests, so that many joins do not multiply them. */
    Set<ShardId> fetchFromAllShards(Operation operation) {
        return fetches.run(Shards.CATALOG, operation, caller -> fetchFrom(shards.known(caller), caller));
    }

    /** Returns the later of a session's time and the last applied time that a shard has reported. */
    BsonTimestamp lastSeen(BsonTimestamp sessionTime) {
        return Collections.max(List.of(sessionTime, time.operationTime()));
    }

    /** Returns the {@code afterClusterTime} of a causally consistent read. */
    static Optional<BsonTimestamp> sessionTime(Operation operation) {
        return operation.options().readConcern().orElse(RawDocument.EMPTY).get("afterClusterTime")
                                instanceof BsonTimestamp after
                        && !after.equals(RouterTimestamp.AFTER_PREPARED)
                ? Optional.of(after)
                : Optional.empty();
    }

    public SnapshotCounters counters() {
        return counters;
    }

    /** Whether a client has asked for an answer that may be stale or incomplete, instead of a wait or an error. */
    static boolean acceptsLess(Operation operation) {
        RawDocument concern = operation.options().readConcern().orElse(RawDocument.EMPTY);
        RawCursor partial = operation.request().find("allowPartialResults");
        return !readsPrimary(operation)
                || new BsonString("available").equals(concern.get("level"))
                || (partial != null && BsonBoolean.TRUE.equals(partial.value()));
    }

    static boolean prefersPrimary(Operation operation) {
        return readsPrimary(operation)
                || new BsonString("primaryPreferred")
                        .equals(operation
                                .options()
                                .readPreference()
                                .orElseThrow()
                                .get("mode"));
    }

    public static boolean readsPrimary(Operation operation) {
        return operation.isInTransaction()
                || operation
                        .options()
                        .readPreference()
                        .map(preference -> new BsonString("primary").equals(preference.get("mode")))
                        .orElse(true);
    }

    /** Makes all requests read at one time. A shard that cannot do so returns StaleConfig. */
    public static List<ShardRequest> at(BsonTimestamp snapshot, List<ShardRequest> requests) {
        return requests.stream()
                .map(request -> request.withCommand(RouterTimestamp.SNAPSHOT.addTo(request.command(), snapshot)))
                .toList();
    }
}
