package io.ostraka.sharding.ddl;

import io.ostraka.core.error.CommandException;
import io.ostraka.sharding.lock.LockRequest;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * A coordinator with one step and no document of its own. The step runs stored coordinators, or keeps its progress in the catalog.
 * It outlives the deadline of its client, and a request with the same ID joins it.
 */
@NullMarked
public final class Procedure implements Coordinator {
    private final BsonDocument id;
    private final Supplier<BsonDocument> body;
    private final Supplier<Optional<BsonDocument>> description;
    private Optional<BsonDocument> reply = Optional.empty();
    private Optional<CommandException> error = Optional.empty();

    /** Creates a procedure whose ID has at least the fields of {@link Coordinator#id(String, String)}. */
    public Procedure(BsonDocument id, Supplier<BsonDocument> body) {
        this(id, body, () -> Optional.of(Coordinator.describe(id, "running")));
    }

    /** Creates a procedure with its own entry in {@code $currentOp}. */
    public Procedure(BsonDocument id, Supplier<BsonDocument> body, Supplier<Optional<BsonDocument>> description) {
        this.id = id;
        this.body = body;
        this.description = description;
    }

    Optional<BsonDocument> describe() {
        return description.get();
    }

    @Override
    public BsonDocument id() {
        return id;
    }

    @Override
    public LockRequest locks() {
        return LockRequest.NONE;
    }

    @Override
    public BsonDocument toBson() {
        return new BsonDocument("_id", id);
    }

    @Override
    public boolean isToBeStored() {
        return false;
    }

    @Override
    public BsonDocument request() {
        return new BsonDocument();
    }

    @Override
    public List<Effect> on(Event event) {
        switch (event) {
            case Event.Returned(var _, var result) -> reply = Optional.of(result);
            case Event.Refused(var _, var cause) -> error = Optional.of(cause);
            default -> {}
        }
        return isDone() ? List.of() : List.of(new Effect.Run("run", body));
    }

    @Override
    public boolean isDone() {
        return reply.isPresent() || error.isPresent();
    }

    @Override
    public BsonDocument result() {
        return reply.orElseThrow(error::orElseThrow);
    }
}
