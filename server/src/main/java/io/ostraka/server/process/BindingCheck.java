package io.ostraka.server.process;

import io.ostraka.command.request.cluster.RoutingRequests.GetShardsRequest;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.RequestHeader;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.replicaset.ReplicaSet;
import io.ostraka.replicaset.ReplicaSetConfig;
import io.ostraka.sharding.ShardServer;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.shard.ConfigLink;
import io.ostraka.sharding.shard.ShardIdentity;
import io.ostraka.wire.replicaset.RetryPolicy;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects, after a shard member starts, that {@code config.shards} binds its shard to another replica set, such as a restored
 * one at the same address; see decision 45. Thread-safe.
 */
@NullMarked
final class BindingCheck {
    private static final Logger LOG = LoggerFactory.getLogger(BindingCheck.class);

    /** Limits how long unavailable config servers delay a member's start. */
    private static final long FOREGROUND_TIMEOUT_MILLIS = 3_000;

    private static final long BACKGROUND_TIMEOUT_MILLIS = 30_000;

    /** A member only advances through these states. */
    private enum State {
        UNCHECKED,
        /** The config servers have not replied, and the member serves the requests that name no other ID. */
        UNCONFIRMED,
        REPLACED,
        ACCEPTED
    }

    private final ReplicaSet set;
    private final Supplier<Optional<ShardIdentity>> identity;
    private final ConfigLink config;
    private final Clock clock;
    private final AtomicReference<State> state = new AtomicReference<>(State.UNCHECKED);

    BindingCheck(ShardServer.Parts parts, Supplier<Optional<ShardIdentity>> identity) {
        set = parts.member().set();
        this.identity = identity;
        config = new ConfigLink(parts.client(), parts.member().clock(), identity);
        clock = parts.clock();
    }

    /** Whether the member may act for its shard. Only the first call waits for the config servers. */
    boolean passes() {
        return checkedState() != State.REPLACED;
    }

    Optional<String> whyReplaced() {
        return state.get() == State.REPLACED ? Optional.of(replacedMessage()) : Optional.empty();
    }

    private State checkedState() {
        if (state.get() == State.UNCHECKED) {
            refresh(FOREGROUND_TIMEOUT_MILLIS);
        }
        return Objects.requireNonNull(state.get());
    }

    /** Throws the error of a detached replica set unless the check {@link #passes}. */
    void enforce() {
        if (!passes()) {
            throw replacedError();
        }
    }

    /** Checks a request of the cluster. Until the config servers reply, a router's copy of the binding decides. */
    void enforce(RequestHeader request) {
        State current = checkedState();
        if (current == State.REPLACED || (current == State.UNCONFIRMED && namesAnotherId(request))) {
            throw replacedError();
        }
    }

    private boolean namesAnotherId(RequestHeader request) {
        return request.replicaSetId() instanceof BsonObjectId bound
                && set.config()
                        .flatMap(ReplicaSetConfig::setId)
                        .filter(mine -> !mine.equals(bound.getValue()))
                        .isPresent();
    }

    private CommandException replacedError() {
        return ErrorCode.NOT_PRIMARY_OR_SECONDARY
                .because("%s", replacedMessage())
                .with(new BsonDocument(RetryPolicy.DETACHED_FIELD, BsonBoolean.TRUE));
    }

    /** Keeps a request that waited for the config servers from overtaking the background check. */
    void refreshAndEnforce() {
        if (state.get() != State.ACCEPTED) {
            refresh(FOREGROUND_TIMEOUT_MILLIS);
        }
        enforce();
    }

    /** Ends the check, because {@code addShard} is about to bind the shard to this replica set. */
    void accept() {
        advance(State.ACCEPTED);
    }

    /** Repeats the check until it accepts the member. Secondaries learn of an {@code addShard} in this way. */
    void start(TaskScope tasks) {
        Trigger later = Trigger.after(Duration.ofSeconds(1));
        tasks.task("shard-binding").interruptible().start(later, _ -> {
            if (state.get() == State.ACCEPTED) {
                return Trigger.DONE;
            }
            refresh(BACKGROUND_TIMEOUT_MILLIS);
            return later;
        });
    }

    private void refresh(long timeoutMillis) {
        try {
            if (set.config().isPresent() && set.identity().isAttached()) {
                identity.get().ifPresent(mine -> advance(compare(mine.shard(), timeoutMillis)));
            }
        } catch (CommandException unavailable) {
            advance(State.UNCONFIRMED);
        }
    }

    private State compare(ShardId name, long timeoutMillis) {
        BsonDocument reply = config.call(new GetShardsRequest().toBson(), Deadline.in(clock, timeoutMillis));
        Optional<ObjectId> bound = reply.getArray("shards").stream()
                .map(row -> ShardRow.of(row.asDocument()))
                .filter(row -> row.id().equals(name))
                .findFirst()
                .flatMap(ShardRow::replicaSetId);
        return bound.isEmpty() || bound.equals(set.config().flatMap(ReplicaSetConfig::setId))
                ? State.ACCEPTED
                : State.REPLACED;
    }

    private void advance(State next) {
        State previous = state.getAndUpdate(current -> current.compareTo(next) < 0 ? next : current);
        if (next == State.REPLACED && previous.compareTo(next) < 0) {
            LogEvent.log(LOG.atWarn(), 20_000_916, "{reason}", replacedMessage());
        } else if (next == State.ACCEPTED && previous == State.REPLACED) {
            set.group().tell(); // Starts the primary's shard tasks.
        }
    }

    private String replacedMessage() {
        return "Replica set " + set.connectionString()
                + " is detached from its cluster: its shard is bound to another replica set ID, as after a restore or recovery."
                + " Check --dbpath. To use this data instead, run sh.addShard(). See docs/runbooks/rejoin.md.";
    }
}
