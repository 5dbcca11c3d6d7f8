package io.ostraka.node.prepared;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.apply.PreparedTransaction;
import io.ostraka.node.change.Change;
import io.ostraka.node.view.LaidChanges;
import io.ostraka.node.view.View;
import io.ostraka.node.view.Views;
import io.ostraka.storage.Overlay;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Makes reads at a cluster time wait for prepared transactions, which may have committed elsewhere before that time.
 * Works on all members. Thread-safe.
 */
@NullMarked
public final class PreparedReads {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final Views views;

    public PreparedReads(Views views) {
        this.views = views;
    }

    /** Waits for the outcome of the transactions that wrote the given collections and were prepared up to a time. */
    public void await(long time, Predicate<Namespace> collections, Operation operation) {
        for (PreparedTransaction transaction : views.prepared()) {
            if (Long.compareUnsigned(transaction.time(), time) <= 0 && transaction.wroteAny(collections)) {
                var _ = await(transaction, operation);
            }
        }
    }

    /** Adds to a snapshot the prepared transactions that commit up to a time. The result replaces {@code snapshot}. */
    public View complete(View snapshot, long time, Predicate<Namespace> collections, Operation operation) {
        List<Change> missing = new ArrayList<>();
        snapshot.prepared().stream()
                .filter(transaction -> transaction.wroteAny(collections))
                .forEach(transaction -> missing.addAll(visibleChanges(snapshot, transaction, time, operation)));
        if (missing.isEmpty()) {
            return snapshot;
        }
        Overlay overlay = new Overlay();
        return snapshot.under(overlay, LaidChanges.lay(missing, overlay, snapshot.catalog()));
    }

    /** Waits for a transaction's outcome, and returns its changes if it committed up to a time. */
    public List<Change> visibleChanges(View snapshot, PreparedTransaction transaction, long time, Operation operation) {
        boolean visible = await(transaction, operation)
                .filter(commit -> Long.compareUnsigned(commit.getValue(), time) <= 0)
                .isPresent();
        return visible ? PreparedRecord.read(snapshot, transaction).changes() : List.of();
    }

    private static Optional<BsonTimestamp> await(PreparedTransaction transaction, Operation operation) {
        return operation.await(
                transaction.decided(),
                TIMEOUT_NANOS,
                () -> ErrorCode.EXCEEDED_TIME_LIMIT.because(
                        "The read timed out waiting for a prepared transaction to commit or abort. Retry the read."));
    }
}
