package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.protocol.DdlRequests.RefreshPlacementRequest;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * {@code untrackUnshardedCollection}: one that was moved and has come back to its database's primary is an ordinary one again.
 *
 * <p><b>States.</b> {@code forget}: the catalog knows it no more, if it is still where it was.
 * {@code learn}: its shard knows that.
 *
 * <p><b>On abort.</b> Only before the catalog has changed.
 */
public final class UntrackCollection extends LinearCoordinator<UntrackCollection.State> {
    public static final String TYPE = "untrackUnshardedCollection";

    enum State {
        NEW,

        FORGET,
        LEARN,
        DONE
    }

    private final Namespace namespace;
    private final UUID uuid;
    private final ShardId shard;
    private BsonDocument error;

    /** @param shard the primary of its database, which has it */
    public UntrackCollection(Namespace namespace, UUID uuid, ShardId shard) {
        this(namespace, uuid, shard, State.NEW, new BsonDocument());
    }

    private UntrackCollection(Namespace namespace, UUID uuid, ShardId shard, State state, BsonDocument error) {
        super(TYPE, namespace.toString(), state);
        this.error = error;
        this.namespace = namespace;
        this.uuid = uuid;
        this.shard = shard;
    }

    /** Reads {@link #toBson}. */
    public static UntrackCollection of(BsonDocument stored) {
        return new UntrackCollection(
                Namespace.parse(stored.getDocument("_id").getString("ns").getValue()),
                stored.getBinary("uuid").asUuid(),
                new ShardId(stored.getString("shard").getValue()),
                storedState(stored, State.FORGET),
                stored.getDocument("error"));
    }

    @Override
    public LockRequest locks() {
        return LockRequest.untrack(namespace);
    }

    @Override
    public BsonDocument request() {
        return new BsonDocument("uuid", new BsonBinary(uuid));
    }

    @Override
    public BsonDocument toBson() {
        return super.toBson()
                .append("uuid", new BsonBinary(uuid))
                .append("shard", new BsonString(shard.name()))
                .append("error", error);
    }

    @Override
    public BsonDocument result() {
        if (!error.isEmpty()) {
            throw CommandException.fromReply(error);
        }
        return new BsonDocument();
    }

    @Override
    Optional<State> refused(State in, CommandException why) {
        if (in == State.LEARN) {
            return Optional.empty();
        }
        error = why.toReply();
        return Optional.of(State.DONE);
    }

    @Override
    Effect effect(State in) {
        return switch (in) {
            case NEW, DONE -> throw new IllegalStateException(in + " has no effect");

            case FORGET -> new Effect.Untrack("forget", namespace, uuid, shard);
            case LEARN ->
                Effect.Call.toAll("learn", List.of(shard), new RefreshPlacementRequest(namespace, false).toBson());
        };
    }
}
