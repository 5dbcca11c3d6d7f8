package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.sharding.lock.LockRequest;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * Records a {@code dropDatabase} that runs one {@link DropCollection} per tracked collection and then {@link DropDatabase}.
 * A new primary repeats the sequence, so the database cannot be recreated until this coordinator has ended.
 */
@NullMarked
public final class DropDatabaseSequence extends LinearCoordinator<DropDatabaseSequence.State> {
    public static final String TYPE = "dropDatabaseSequence";

    enum State {
        NEW,
        DROP,
        DONE
    }

    private final String database;
    private Optional<CommandException> error = Optional.empty();

    public DropDatabaseSequence(String database) {
        this(database, State.NEW);
    }

    private DropDatabaseSequence(String database, State state) {
        super(TYPE, database, state);
        this.database = database;
    }

    static DropDatabaseSequence of(BsonDocument stored) {
        return new DropDatabaseSequence(
                stored.getDocument("_id").getString("ns").getValue(),
                State.valueOf(stored.getString("state").getValue()));
    }

    @Override
    public LockRequest locks() {
        return LockRequest.NONE;
    }

    @Override
    public BsonDocument request() {
        return new BsonDocument();
    }

    @Override
    public BsonDocument result() {
        if (error.isPresent()) {
            throw error.get();
        }
        return new BsonDocument("dropped", new BsonString(database));
    }

    @Override
    Effect effect(State in) {
        return new Effect.DropDatabase("drop", database);
    }

    @Override
    Optional<State> refused(State in, CommandException why) {
        if (why.code() == ErrorCode.LOCK_TIMEOUT) {
            // Some collections are already gone. The lock's holder can be an earlier step that waits for a shard.
            return Optional.of(State.DROP);
        }
        error = Optional.of(why);
        return Optional.of(State.DONE);
    }
}
