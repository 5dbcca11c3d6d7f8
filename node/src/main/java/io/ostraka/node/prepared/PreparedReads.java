package io.ostraka.node.prepared;

import static io.ostraka.core.error.ErrorCode.EXCEEDED_TIME_LIMIT;
import static io.ostraka.core.error.ErrorCode.SNAPSHOT_TOO_OLD;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.view.LaidChanges;
import io.ostraka.node.view.View;
import io.ostraka.node.view.Views;
import io.ostraka.storage.Overlay;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * What reads that name a time must know of transactions that are prepared here and perhaps committed elsewhere: their client
 * may have been told, before this shard was. Other reads do not wait for them. Works on all members; safe for many threads.
 */
public final class PreparedReads {
    /** How long a read waits for a decision. */
    private static final long LONGEST_WAIT_NANOS = 30_000_000_000L;

    /** Between two looks, at first and in the end. */
    private static final long FIRST_PAUSE_NANOS = 1_000_000;

    private static final long LAST_PAUSE_NANOS = 50_000_000;

    private final Views views;

    public PreparedReads(Views views) {
        this.views = views;
    }

    /**
     * Waits until all that was prepared at or before a time is decided and applied.
     *
     * @param concerned the collections that are going to be read
     * @throws io.ostraka.core.error.CommandException 262 ExceededTimeLimit if the decision does not come in 30 s
     */
    public void await(long time, Predicate<Namespace> concerned, Operation operation) {
        Boolean unused = until(
                () -> {
                    try (View now = views.open()) {
                        boolean open = PreparedRows.undecided(now).stream()
                                .anyMatch(
                                        each -> Long.compareUnsigned(each.time().getValue(), time) <= 0
                                                && concerns(each, concerned));
                        return open ? Optional.empty() : Optional.of(true);
                    }
                },
                operation);
    }

    private static boolean concerns(PreparedRecord record, Predicate<Namespace> concerned) {
        return record.written().keySet().stream().anyMatch(concerned);
    }

    /**
     * A state of the past with all that belongs to it: what was prepared then, and was committed at or before its time, is
     * laid over it. Waits for decisions.
     *
     * @param past takes the place of what is returned, where nothing is missing
     * @throws io.ostraka.core.error.CommandException 262 as {@link #await}, 239 where a decision is forgotten
     */
    public View complete(View past, long time, Predicate<Namespace> concerned, Operation operation) {
        List<PreparedRecord> missing = missing(past, time, concerned, operation);
        return missing.isEmpty() ? past : lay(missing, past, new Overlay());
    }

    /** The same for a transaction, which may read any collection, and lays what it writes over it too. */
    public View complete(View past, long time, Overlay overlay, Operation operation) {
        return lay(missing(past, time, _ -> true, operation), past, overlay);
    }

    private static View lay(List<PreparedRecord> missing, View past, Overlay overlay) {
        Catalog catalog = past.catalog();
        for (PreparedRecord each : missing) {
            catalog = LaidChanges.lay(PreparedRows.changes(past, each), overlay, catalog);
        }
        return past.under(overlay, catalog);
    }

    private List<PreparedRecord> missing(View past, long time, Predicate<Namespace> concerned, Operation operation) {
        return PreparedRows.undecided(past).stream()
                .filter(each -> concerns(each, concerned))
                .filter(each -> {
                    PreparedRows.Decision decision = until(() -> decision(each), operation);
                    return decision.committed()
                            && Long.compareUnsigned(decision.time().getValue(), time) <= 0;
                })
                .toList();
    }

    private Optional<PreparedRows.Decision> decision(PreparedRecord record) {
        try (View now = views.open()) {
            if (PreparedRows.undecided(now, record.lsid(), record.number()).isPresent()) {
                return Optional.empty();
            }
            return Optional.of(
                    PreparedRows.decision(now, record)
                            .orElseThrow(
                                    () -> SNAPSHOT_TOO_OLD.because(
                                            "The outcome of a transaction in this snapshot is no longer available. Start a new snapshot.")));
        }
    }

    private static <T> T until(Supplier<Optional<T>> look, Operation operation) {
        long waited = 0;
        long pause = FIRST_PAUSE_NANOS;
        while (true) {
            Optional<T> found = look.get();
            if (found.isPresent()) {
                return found.get();
            }
            if (waited >= LONGEST_WAIT_NANOS) {
                throw EXCEEDED_TIME_LIMIT.because(
                        "The read timed out waiting for a prepared transaction to commit or abort. Retry the read.");
            }
            operation.sleep(Duration.ofNanos(pause));
            waited += pause;
            pause = Math.min(LAST_PAUSE_NANOS, 2 * pause);
        }
    }
}
