package io.ostraka.node.write;

import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_SUPPORTED;
import static io.ostraka.core.error.ErrorCode.INVALID_NAMESPACE;

import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.local.Profiles;
import io.ostraka.node.prepared.PreparedRows;
import org.jspecify.annotations.NullMarked;

/** Collections that only the server may write to. */
@NullMarked
public final class ReservedCollections {
    /** One record per session. */
    public static final Namespace TRANSACTIONS = new Namespace("config", "transactions");

    /** Statement results that do not fit in the session record, by session, txnNumber and part. */
    public static final Namespace TRANSACTION_PARTS = new Namespace("config", "transactionParts");

    private ReservedCollections() {}

    /** Rejects a client's write to a reserved collection. */
    public static void checkWritable(Namespace namespace) {
        if (Profiles.isOne(namespace)) {
            throw INVALID_NAMESPACE.because("cannot write to '%s': only the profiler writes to it", namespace);
        }
        if (namespace.equals(Catalog.SET_CONFIG)) {
            throw COMMAND_NOT_SUPPORTED.because(
                    "%s holds the replica set's configuration; change it by replSetReconfig", namespace);
        }
        if (PreparedRows.ALL.contains(namespace)) {
            throw COMMAND_NOT_SUPPORTED.because(
                    "Cannot write to %s: the server stores prepared transactions there", namespace);
        }
        if (namespace.equals(TRANSACTIONS) || namespace.equals(TRANSACTION_PARTS)) {
            throw COMMAND_NOT_SUPPORTED.because(
                    "Cannot write to %s: the server stores retryable write results there and expires them "
                            + "with their sessions",
                    namespace);
        }
    }
}
