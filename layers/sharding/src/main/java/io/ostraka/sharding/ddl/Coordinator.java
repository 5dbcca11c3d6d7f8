package io.ostraka.sharding.ddl;

import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.lock.LockRequest;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * One DDL operation, as a state machine without clock, socket or thread. The driver delivers events one at a time, stores
 * {@link #toBson}, and then runs the effects.
 */
@NullMarked
public interface Coordinator {
    /** Returns {@code {type, ns}}. Only one coordinator with an ID runs at a time. */
    BsonDocument id();

    /** The locks that the operation holds from before its first step until after its last. */
    LockRequest locks();

    /** Called after each step, so that an operation on all shards can include those that were added since its start. */
    default void updateShards(Supplier<List<ShardId>> current) {}

    /** Returns the stored document, from which a new primary can resume. */
    BsonDocument toBson();

    /** Whether the current state must be stored before its effects run. False if resuming from the previous one is correct. */
    default boolean isToBeStored() {
        return true;
    }

    /** The client's arguments. A request with the same ID and arguments joins the running operation. */
    BsonDocument request();

    /** Handles an event. Late and repeated events change nothing. */
    List<Effect> on(Event event);

    boolean isDone();

    /** The document of {@code config.reshardingOperations} that is stored and deleted with the coordinator's. */
    default Optional<BsonDocument> shown() {
        return Optional.empty();
    }

    /** Returns the reply of a finished operation, or throws the error that ended it. */
    BsonDocument result();

    /** Returns the coordinator that atomically replaces this finished one. It has the same ID and inherits the locks. */
    default Optional<Coordinator> successor() {
        return Optional.empty();
    }

    static BsonDocument id(String type, String namespace) {
        return new BsonDocument("type", new BsonString(type)).append("ns", new BsonString(namespace));
    }

    /** Returns the entry of {@code $currentOp} for a coordinator. */
    static BsonDocument describe(BsonDocument id, String phase) {
        return new BsonDocument("desc", new BsonString("ShardingDDLCoordinator"))
                .append("op", new BsonString("command"))
                .append("ns", id.get("ns"))
                .append("command", new BsonDocument(id.getString("type").getValue(), id.get("ns")))
                .append("currentPhase", new BsonString(phase));
    }
}
