package io.ostraka.router.gather;

import io.ostraka.command.dispatch.WriteBlock;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a copy of the write block on each shard. Routers that cannot reach the config servers read it, and its fence makes
 * the shard reject delayed writes. Thread-safe.
 */
@NullMarked
record WriteBlockOnShards(ClusterServices services) {
    private static final Logger LOG = LoggerFactory.getLogger(WriteBlockOnShards.class);
    private static final BsonString ID = WriteBlock.SHARD_COPY_ID;
    private static final long WRITE_TIMEOUT_MILLIS = 10_000;
    private static final long READ_TIMEOUT_MILLIS = 1_000;

    /** The setting as the config servers reported it at a cluster time. */
    record State(boolean blocked, BsonTimestamp time) {
        static final State UNKNOWN = new State(false, new BsonTimestamp(0));

        BsonDocument toBson() {
            return new BsonDocument("blocked", BsonBoolean.valueOf(blocked)).append("time", time);
        }

        State latest(State other) {
            int order = other.time.compareTo(time);
            return order > 0 || (order == 0 && other.blocked) ? other : this;
        }
    }

    /** Stores the state on the reachable shards, except where a later one is stored. */
    void write(State state, Operation operation) {
        BsonDocument fields = state.toBson();
        var _ = update(
                new BsonDocument("time", new BsonDocument("$lt", state.time)),
                state.blocked ? new BsonDocument("$set", fields) : fields,
                operation);
    }

    /** Makes the shards reject the writes admitted before a block, unless it has ended. Returns whether all replied. */
    boolean fence(State block, Operation operation) {
        return update(
                new BsonDocument(
                        "$or",
                        new BsonArray(List.of(
                                new BsonDocument("blocked", BsonBoolean.TRUE),
                                new BsonDocument("time", new BsonDocument("$lt", block.time))))),
                new BsonDocument("$max", block.toBson().append("fence", block.time)),
                operation);
    }

    private boolean update(BsonDocument filter, BsonDocument change, Operation operation) {
        BsonDocument update = new BsonDocument("q", filter.append("_id", ID))
                .append("u", change)
                .append("upsert", BsonBoolean.TRUE);
        RawDocument command = new RawBuilder()
                .put("update", "settings")
                .put("updates", new BsonArray(List.of(update)))
                .build();
        List<ShardId> shards = services.shards().all(operation).stream()
                .filter(shard -> !shard.equals(ShardId.CONFIG))
                .toList();
        return replies(shards, command, WRITE_TIMEOUT_MILLIS).stream()
                        .filter(reply -> reply.find("writeErrors") == null && reply.find("writeConcernError") == null)
                        .count()
                == shards.size();
    }

    /** Returns the latest state on the known shards, or empty if none replies. */
    Optional<State> read() {
        RawDocument find = new RawBuilder()
                .put("find", "settings")
                .put("filter", new BsonDocument("_id", ID))
                .put("singleBatch", true)
                .build();
        return replies(services.shards().cached(), find, READ_TIMEOUT_MILLIS).stream()
                .map(WriteBlockOnShards::parse)
                .reduce(State::latest);
    }

    private static State parse(RawDocument reply) {
        return reply.toBson().getDocument("cursor").getArray("firstBatch").stream()
                .map(BsonValue::asDocument)
                .map(stored -> new State(stored.getBoolean("blocked").getValue(), stored.getTimestamp("time")))
                .findFirst()
                .orElse(State.UNKNOWN);
    }

    private List<RawDocument> replies(List<ShardId> shards, RawDocument command, long timeoutMillis) {
        List<Callable<Optional<RawDocument>>> requests = shards.stream()
                .filter(shard -> !shard.equals(ShardId.CONFIG))
                .<Callable<Optional<RawDocument>>>map(shard -> () -> request(shard, command, timeoutMillis))
                .toList();
        return requests.isEmpty()
                ? List.of()
                : services.threads().all(requests).stream()
                        .flatMap(Optional::stream)
                        .toList();
    }

    private Optional<RawDocument> request(ShardId shard, RawDocument command, long timeoutMillis) {
        Operation operation =
                Operation.ofProcess(command.firstName(), "config", Deadline.in(services.clock(), timeoutMillis));
        try {
            return services.shards().lastKnown(shard).map(set -> set.run("config", command, Map.of(), true, operation));
        } catch (CommandException e) {
            LOG.debug("Cannot reach the write block of shard {}", shard, e);
            return Optional.empty();
        }
    }
}
