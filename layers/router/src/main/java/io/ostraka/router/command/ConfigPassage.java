package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.MergedCursor;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.write.WriteTargets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Commands over the databases that live on the config servers: passed on as they are. */
final class ConfigPassage {
    private final ClusterServices services;

    ConfigPassage(ClusterServices services) {
        this.services = services;
    }

    /**
     * Whether a database is the config servers'.
     *
     * @throws io.ostraka.core.error.CommandException 73 for {@code local}, which every member has its own
     */
    static boolean concerns(String database) {
        rejectLocal(database);
        return database.equals("config") || database.equals("admin");
    }

    static void rejectLocal(String database) {
        if (database.equals("local")) {
            throw INVALID_NAMESPACE.because(
                    "The 'local' database is not available through a router. Connect directly to a member.");
        }
    }

    /** Rejects a statement of a transaction on the config servers' databases, where it would commit at once. */
    static void rejectInTransaction(Operation operation) {
        if (operation.isInTransaction() && concerns(operation.database())) {
            throw ErrorCode.OPERATION_NOT_SUPPORTED_IN_TRANSACTION.because(
                    "Cannot perform operations on the collections of '%s' in a transaction", operation.database());
        }
    }

    /** Passes a command on and answers what the config servers do. */
    RawDocument run(Operation operation, boolean repeatable) {
        RawDocument command = HiddenIdEntries.exclude(operation.database(), forwarded(operation), services, operation);
        return services.config().set().run(operation.database(), command, Map.of(), repeatable, operation);
    }

    private RawDocument forwarded(Operation operation) {
        return new BucketNames(services, operation)
                .translate(Forward.of(operation).build());
    }

    /** Forwards a {@code findAndModify} with its session, so that a retry is not applied twice. */
    RawDocument modify(Operation operation) {
        RawBuilder command = Forward.of(operation);
        WriteTargets.addSession(command, operation);
        return write(command.build(), Map.of(), operation);
    }

    /** Sends a write that already has its session fields. A retryable write is sent again after a failover. */
    RawDocument write(RawDocument command, Map<String, List<RawDocument>> sequences, Operation operation) {
        operation.proposes();
        boolean retryable = operation.options().txnNumber().isPresent();
        return Forward.reply(
                services.config().set().run(operation.database(), command, sequences, retryable, operation));
    }

    /** Opens a cursor on the config servers. The caller closes it. */
    MergedCursor cursor(String database, RawDocument command, Operation operation) {
        return cursor(database, command, false, operation);
    }

    private MergedCursor cursor(String database, RawDocument command, boolean tailable, Operation operation) {
        return new MergedCursor(
                List.of(ShardCursor.onConfig(
                        services.config(),
                        database,
                        HiddenIdEntries.exclude(database, command, services, operation),
                        operation)),
                new MergedCursor.Shape(Optional.empty(), 0, 0, UnaryOperator.identity(), tailable),
                services.threads(),
                services.clock());
    }

    /** Forwards the client's command, which opens a cursor. The caller closes it. */
    MergedCursor forwardCursor(boolean tailable, Operation operation) {
        return cursor(operation.database(), forwarded(operation), tailable, operation);
    }

    /** Passes a command on that opens a cursor; the client gets one of this router's. */
    RawDocument open(Operation operation, String namespace, int firstBatch) {
        return services.cursors()
                .open(
                        forwardCursor(false, operation),
                        namespace,
                        BatchReply.first(namespace, firstBatch),
                        false,
                        false,
                        operation);
    }
}
