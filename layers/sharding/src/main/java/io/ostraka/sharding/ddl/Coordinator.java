package io.ostraka.sharding.ddl;

import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * One change, as a state machine without clock, socket or thread. The driver delivers events one at a time, stores
 * {@link #toBson} when it has changed, and then runs the effects.
 */
public interface Coordinator {
    /** Which change this is: {@code {type, ns}}. Two changes of one id are the same change, asked for twice. */
    BsonDocument id();

    /** What the change holds while it runs: namespaces, or a database as a whole. */
    List<String> holds();

    /** The shards that must stay in the cluster until the operation ends, even if the catalog places no data on them. */
    default List<ShardId> requiredShards() {
        return List.of();
    }

    /** Called after each step, so that an operation on all shards can include those that were added since its start. */
    default void updateShards(Supplier<List<ShardId>> current) {}

    /** The stored document, with {@code _id} and all that is needed to go on. */
    BsonDocument toBson();

    /**
     * Whether the present state must be stored before its effects run. Not where a next leader that finds the state before goes
     * on rightly: while others wait for the change, each store is time they lose.
     */
    default boolean isToBeStored() {
        return true;
    }

    /** What the caller asked for; a request with the same id and another request is another change, and waits. */
    BsonDocument request();

    /** Takes an event. Late or repeated ones change nothing. */
    List<Effect> on(Event event);

    /** Whether nothing is left to do. */
    boolean isDone();

    /** A row of {@code config.reshardingOperations} that tells people of it: stored with its state, gone with it. */
    default Optional<BsonDocument> shown() {
        return Optional.empty();
    }

    /** What a finished change replies with. @throws io.ostraka.core.error.CommandException if it was stopped by an error */
    BsonDocument result();

    /** The id of a change of a type. */
    static BsonDocument id(String type, String namespace) {
        return new BsonDocument("type", new BsonString(type)).append("ns", new BsonString(namespace));
    }

    /** Returns the coordinator that atomically replaces this finished one. It has the same id and inherits the locks. */
    default Optional<Coordinator> successor() {
        return Optional.empty();
    }
}
