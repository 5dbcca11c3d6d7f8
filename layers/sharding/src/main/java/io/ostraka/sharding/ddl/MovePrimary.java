package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.lock.LockRequest;
import java.util.Optional;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * {@code movePrimary}: another shard becomes the primary of a database.
 *
 * <p><b>States.</b> {@code move}: all that is not sharded goes there, and then the database changes its primary. Each part of it can
 * be done twice, so that the next leader does all of it again.
 *
 * <p><b>On abort.</b> A shard's refusal ends it. What has moved by then stays where it is, readable and writable, and asking again goes
 * on from there.
 */
public final class MovePrimary extends LinearCoordinator<MovePrimary.State> {
    public static final String TYPE = "movePrimary";

    enum State {
        NEW,
        MOVE,
        DONE
    }

    private final String database;
    private final ShardId from;
    private final ShardId to;
    private final boolean onlyFromThere;
    /** Why it was stopped, as a reply. */
    private BsonDocument error;

    /**
     * @param from its primary when it was asked for
     * @param onlyFromThere whether nothing is to be done if it has another one by then
     */
    public MovePrimary(String database, ShardId from, ShardId to, boolean onlyFromThere) {
        this(database, from, to, onlyFromThere, State.NEW, new BsonDocument());
    }

    private MovePrimary(
            String database, ShardId from, ShardId to, boolean onlyFromThere, State state, BsonDocument error) {
        super(TYPE, database, state);
        this.database = database;
        this.from = from;
        this.to = to;
        this.onlyFromThere = onlyFromThere;
        this.error = error;
    }

    public static MovePrimary of(BsonDocument stored) {
        return new MovePrimary(
                stored.getDocument("_id").getString("ns").getValue(),
                new ShardId(stored.getString("from").getValue()),
                new ShardId(stored.getString("to").getValue()),
                stored.getBoolean("onlyFromThere").getValue(),
                State.valueOf(stored.getString("state").getValue()),
                stored.getDocument("error"));
    }

    @Override
    public LockRequest locks() {
        return LockRequest.movePrimary(database, from, to);
    }

    @Override
    public BsonDocument request() {
        return new BsonDocument("to", new BsonString(to.name()));
    }

    @Override
    public BsonDocument toBson() {
        return super.toBson()
                .append("from", new BsonString(from.name()))
                .append("to", new BsonString(to.name()))
                .append("onlyFromThere", BsonBoolean.valueOf(onlyFromThere))
                .append("error", error);
    }

    @Override
    public BsonDocument result() {
        if (!error.isEmpty()) {
            throw CommandException.fromReply(error);
        }
        return new BsonDocument("primary", new BsonString(to.name()));
    }

    @Override
    Effect effect(State in) {
        return switch (in) {
            case NEW, DONE -> throw new IllegalStateException(in + " has no effect");
            case MOVE -> new Effect.MovePrimary("move", database, from, to, onlyFromThere);
        };
    }

    @Override
    Optional<State> refused(State in, CommandException why) {
        error = why.toReply();
        return Optional.of(State.DONE);
    }
}
