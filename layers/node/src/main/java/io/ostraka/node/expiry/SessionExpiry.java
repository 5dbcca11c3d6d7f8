package io.ostraka.node.expiry;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.transaction.OutcomeCleaner;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteUnits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Deletes session records and transaction decisions that are too old for any retry.
 */
@NullMarked
public final class SessionExpiry {
    public static final Duration INTERVAL = Duration.ofMinutes(5);

    /** The minimum time that a record is kept after its last write. */
    public static final Duration RETENTION = Duration.ofMinutes(30);

    private final WriteUnits units;
    private final Snapshots snapshots;
    private final SessionWriter sessions;
    private final Clock clock;

    public SessionExpiry(WriteUnits units, Snapshots snapshots, SessionWriter sessions, Clock clock) {
        this.units = units;
        this.snapshots = snapshots;
        this.sessions = sessions;
        this.clock = clock;
    }

    /** Returns how long a record is kept under an age limit. */
    public static long lifetimeMillis(Duration maxAge) {
        return Math.min(maxAge.toMillis(), RETENTION.toMillis());
    }

    /** Deletes the session records beyond an age, or the usual one if that is less. Returns the time of the oldest one left. */
    public long expire(Duration maxAge, Operation operation) {
        var _ = deleteRecords(clock.wallMillis() - lifetimeMillis(maxAge), operation);
        return deleteRecords(Long.MIN_VALUE, operation);
    }

    public void run(Operation operation) {
        long before = clock.wallMillis() - RETENTION.toMillis();
        var _ = deleteRecords(before, operation);
        OutcomeCleaner cleaner = new OutcomeCleaner(units);
        while (cleaner.deleteBatch(before, operation) > 0) {
            operation.checkAlive();
        }
    }

    /** Returns the time of the oldest record that it found, or {@link Long#MAX_VALUE}. */
    private long deleteRecords(long before, Operation operation) {
        long oldest = Long.MAX_VALUE;
        List<RawDocument> old = new ArrayList<>();
        try (Snapshot snapshot = snapshots.open()) {
            Optional<CollectionEntry> collection = snapshot.find(ReservedCollections.TRANSACTIONS);
            if (collection.isEmpty()) {
                return oldest;
            }
            try (RecordCursor rows = snapshot.stored(collection.get()).scan()) {
                while (rows.next()) {
                    SessionRecord record = SessionRecord.of(rows.document());
                    oldest = Math.min(oldest, record.wallMillis());
                    if (record.wallMillis() < before) {
                        old.add(record.lsid());
                    }
                }
            }
        }

        for (int from = 0; from < old.size(); from += WriteLimits.BACKGROUND_DOCUMENTS) {
            int to = Math.min(old.size(), from + WriteLimits.BACKGROUND_DOCUMENTS);
            var _ = sessions.forget(old.subList(from, to), before, operation);
        }
        return oldest;
    }
}
