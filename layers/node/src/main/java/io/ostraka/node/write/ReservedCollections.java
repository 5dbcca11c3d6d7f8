package io.ostraka.node.write;

import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_SUPPORTED;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Client;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.NamespaceKind;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.Snapshots;
import org.jspecify.annotations.NullMarked;

/** Limits what clients may do to the server's own collections. {@link WriteChecks} applies it to every write. */
@NullMarked
public final class ReservedCollections {
    /** One record per session. */
    public static final Namespace TRANSACTIONS = new Namespace("config", "transactions");

    /** Statement results that do not fit in the session record, by session, txnNumber and part. */
    public static final Namespace TRANSACTION_PARTS = new Namespace("config", "transactionParts");

    private ReservedCollections() {}

    /** The effect of a command on a collection. */
    public enum Access {
        DOCUMENTS,
        /** Creates it without options, adds an index that restricts nothing, or drops an index. */
        MAINTAIN,
        DROP,
        /** Any other DDL operation. */
        ALTER
    }

    /** Throws if a client's operation may not change a namespace in this way. */
    static void check(
            Snapshots snapshots, PlacementGuard guard, Operation operation, Namespace namespace, Access access) {
        NamespaceKind kind = NamespaceKind.of(namespace);
        boolean misplaced =
                namespace.database().equals("local") && !operation.database().equals("local");
        if ((kind == NamespaceKind.ORDINARY && !misplaced) || isInternal(operation)) {
            return;
        }
        Catalog catalog = snapshots.catalog();
        // Earlier releases stored collections under such names. They stay usable, so that they can be renamed.
        boolean stored = catalog.find(namespace).isPresent();
        if (misplaced && !stored) {
            throw notReplicated(operation.command(), namespace);
        }
        boolean harmless = access == Access.DOCUMENTS || access == Access.MAINTAIN;
        boolean allowed = switch (kind) {
            case ORDINARY -> true;
            case BUCKETS -> {
                Buckets.reject(catalog, namespace);
                yield stored || access == Access.DOCUMENTS || access == Access.DROP;
            }
            case PROFILE ->
                throw INVALID_NAMESPACE.because("cannot write to '%s': only the profiler writes to it", namespace);
            case INTERNAL ->
                throw COMMAND_NOT_SUPPORTED.because(
                        "Cannot write to %s: only the server changes it.%s",
                        namespace, namespace.equals(Catalog.SET_CONFIG) ? " Use replSetReconfig." : "");
            case IDENTITY -> harmless;
            case SHARDING -> harmless || guard.equals(PlacementGuard.OPEN);
            case SETTINGS -> access != Access.ALTER;
        };
        if (!allowed) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot run this %s on %s: the namespace is reserved for the server",
                    operation.command(), namespace);
        }
    }

    /** Whether the server itself started an operation. A command that a router forwards is a client's. */
    public static boolean isInternal(Operation operation) {
        return operation.client().equals(Client.INTERNAL)
                || (operation.client().ofCluster() && operation.command().startsWith("_"));
    }

    /** Returns the error for a command on the replicated store that names a collection of {@code local}. */
    public static CommandException notReplicated(String command, Namespace namespace) {
        return ErrorCode.ILLEGAL_OPERATION.because(
                "%s cannot write to %s: the local database is not replicated. Run insert, update or delete on that database.",
                command, namespace);
    }
}
