package io.ostraka.router.command;

import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;

import io.ostraka.command.cursor.BatchReply;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.MergedCursor;
import io.ostraka.router.gather.ShardCursor;
import java.util.List;
import java.util.Map;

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
        if (database.equals("local")) {
            throw INVALID_NAMESPACE.because(
                    "The 'local' database is not available through a router. Connect directly to a member.");
        }
        return database.equals("config") || database.equals("admin");
    }

    /** Passes a command on and answers what the config servers do. */
    RawDocument run(Operation operation, boolean repeatable) {
        return run(operation, Map.of(), repeatable);
    }

    RawDocument run(Operation operation, Map<String, List<RawDocument>> sequences, boolean repeatable) {
        RawDocument command = Forward.of(operation).build();
        return services.config().set().run(operation.database(), command, sequences, repeatable, operation);
    }

    /** Opens a cursor on the config servers. The caller closes it. */
    MergedCursor cursor(String database, RawDocument command, Operation operation) {
        return new MergedCursor(
                List.of(ShardCursor.onConfig(services.config(), database, command, operation)),
                MergedCursor.Shape.PLAIN,
                services.threads(),
                services.clock());
    }

    /** Passes a command on that opens a cursor; the client gets one of this router's. */
    RawDocument open(Operation operation, String namespace, int firstBatch, boolean single) {
        return services.cursors()
                .open(
                        cursor(operation.database(), Forward.of(operation).build(), operation),
                        namespace,
                        BatchReply.first(namespace, firstBatch),
                        single,
                        false,
                        operation);
    }
}
