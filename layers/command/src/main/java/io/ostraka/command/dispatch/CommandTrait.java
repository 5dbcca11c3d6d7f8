package io.ostraka.command.dispatch;

import org.jspecify.annotations.NullMarked;

/** A property that a {@link CommandSpec} declares, so that other features need no list of command names. */
@NullMarked
public enum CommandTrait {
    /** Starts a read of a collection's documents, and takes the default read concern. */
    QUERY,
    /** Inserts, updates or deletes documents. */
    DOCUMENT_WRITE,
    EXPLAINABLE,
    /** Accepts the read concern {@code snapshot} outside a transaction. */
    AT_SNAPSHOT,
    /** May be a statement of a multi-document transaction. */
    TRANSACTION_STATEMENT,
    /** May be such a statement on {@code admin} too, where {@code bulkWrite} and its cursor run. */
    STATEMENT_ON_ADMIN,
    /** Commits or aborts a transaction. */
    ENDS_TRANSACTION,
    /** Runs on {@code admin} but writes to user databases, so a write block rejects it. */
    CROSS_DATABASE_WRITE,
    /** Is audited although neither its kind nor its privilege says so. */
    AUDITED,
    /** Takes a full namespace, although its privilege is not declared on it. */
    NAMES_NAMESPACE,
    /** May be run by a loopback client until the first user or role exists. */
    LOCALHOST_SETUP
}
