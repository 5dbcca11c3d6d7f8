package io.ostraka.command.transaction;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import org.jspecify.annotations.NullMarked;

/** Identifies a transaction or retryable write by its session and {@code txnNumber}. */
@NullMarked
public record TransactionId(RawDocument lsid, long number) {
    public static TransactionId of(Operation operation) {
        return new TransactionId(
                operation.options().lsid().orElseThrow(),
                operation.options().txnNumber().orElseThrow());
    }

    public static TransactionId parse(RawDocument id) {
        return new TransactionId(
                id.find("lsid").document().compact(), id.find("txnNumber").int64());
    }

    public RawDocument toRaw() {
        return new RawBuilder(80).put("lsid", lsid).put("txnNumber", number).build();
    }

    /** Makes a command part of this transaction. */
    public RawBuilder addTo(RawBuilder command) {
        return command.put("lsid", lsid).put("txnNumber", number).put("autocommit", false);
    }

    /** Returns the error for a transaction that is aborted or unknown. */
    public CommandException notFound() {
        return ErrorCode.NO_SUCH_TRANSACTION.because(
                "Transaction with { txnNumber: %d } has been aborted or is unknown. Retry the transaction.", number);
    }
}
