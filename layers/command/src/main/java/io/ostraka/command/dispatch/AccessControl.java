package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;

/** Runs around every command to authenticate, authorize and audit it. */
@NullMarked
public interface AccessControl {
    /** Allows everything and has no users. */
    AccessControl OPEN = (_, fields, client, next) -> next.apply(fields.body(), client);

    /**
     * Calls {@code next} if the client may run the command, and throws Unauthorized otherwise.
     *
     * @param next takes the request, and the client with its user and permit
     */
    RawDocument run(
            Command<?> command, Fields fields, Client client, BiFunction<RawDocument, Client, RawDocument> next);

    /** Whether {@link #run} must also see this command if another server of the cluster sends it. That server has authorized it. */
    default boolean watches(Command<?> command) {
        return false;
    }

    /** Receives a finished operation that has effects, with its error code or 0. */
    default void recordEffects(Operation operation, int result) {}

    default boolean requiresLogin() {
        return false;
    }

    /** Whether the client must log in and has not. The server retains nothing of its requests. */
    default boolean awaitsLogin(Client client) {
        return requiresLogin() && !client.ofCluster() && !client.connection().isAuthenticated();
    }

    /** The commands for logins, users and roles. */
    default List<Command<?>> commands() {
        return List.of();
    }
}
