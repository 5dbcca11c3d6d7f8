package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import java.util.List;
import java.util.Optional;

/**
 * A database command. The dispatcher handles authorization, deadlines, metrics, error replies and the cluster time.
 *
 * @param <R> the parsed request
 */
public interface Command<R> {
    /** The name as MongoDB writes it. */
    String name();

    /** Other spellings that mean the same, as {@code ismaster} for {@code isMaster}. */
    default List<String> aliases() {
        return List.of();
    }

    /** The privilege and server state that the command requires. */
    CommandRequirements needs();

    /** Whether its declaration has a trait. */
    default boolean is(CommandTrait trait) {
        return false;
    }

    /** Whether this implementation runs in multi-document transactions. */
    default boolean inTransactions() {
        return false;
    }

    /** Whether this unparsed request opens or continues a change stream. */
    default boolean readsChangeStream(RawDocument request) {
        return RetryLabels.opensChangeStream(request);
    }

    /** Returns the deadline that this unparsed request inherits from the query whose cursor it continues. */
    default Optional<Deadline> cursorDeadline(RawDocument request) {
        return Optional.empty();
    }

    /**
     * Parses and validates the request. Unread fields are rejected afterwards, unless {@link Fields#ignoreUnknown} was
     * called.
     */
    R parse(Fields fields);

    /** Runs the command on the caller's thread, and returns the reply without {@code ok}. May block. */
    RawDocument run(R request, Operation operation);
}
