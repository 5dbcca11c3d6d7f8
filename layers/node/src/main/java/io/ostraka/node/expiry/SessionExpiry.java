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
    private static final Duration RETENTION = Duration.ofMinutes(30);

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

    public void run(Operation operation) {
        long before = clock.wallMillis() - RETENTION.toMillis();
        deleteRecords(before, operation);
        OutcomeCleaner cleaner = new OutcomeCleaner(units);
        while (cleaner.deleteBatch(before, operation) > 0) {
            operation.checkAlive();
        }
    }

    private void deleteRecords(long before, Operation operation) {
        List<RawDocument> old = new ArrayList<>();
        try (Snapshot snapshot = snapshots.open()) {
            Optional<CollectionEntry> collection = snapshot.find(ReservedCollections.TRANSACTIONS);
            if (collection.isEmpty()) {
                return;
            }
            try (RecordCursor rows = snapshot.stored(collection.get()).scan()) {
                while (rows.next()) {
                    SessionRecord record = SessionRecord.of(rows.document());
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
    }
}
