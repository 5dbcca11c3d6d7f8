package io.ostraka.acceptance.routing;

import io.ostraka.acceptance.routing.Command.Kind;

/** The session or transaction in which a command runs. */
enum Context {
    NONE,
    SESSION,
    /** A retryable write, sent twice. */
    RETRY,
    SNAPSHOT,
    TRANSACTION,
    ABORTED_TRANSACTION;

    boolean isTransaction() {
        return this == TRANSACTION || this == ABORTED_TRANSACTION;
    }

    boolean allows(Command command, Option option) {
        return switch (this) {
            case NONE, SESSION -> true;
            case RETRY -> command.writes() && command.kind != Kind.OUTPUT && !command.multi;
            case SNAPSHOT ->
                option != Option.MAJORITY
                        && (command.kind == Kind.FIND
                                || command.kind == Kind.AGGREGATE
                                || command.kind == Kind.DISTINCT);
            case TRANSACTION, ABORTED_TRANSACTION -> option != Option.MAJORITY;
        };
    }
}
