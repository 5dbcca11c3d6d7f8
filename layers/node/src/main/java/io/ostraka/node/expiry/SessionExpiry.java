package io.ostraka.node.expiry;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.transaction.OutcomeCleaner;
import io.ostraka.node.view.View;
import io.ostraka.node.view.Views;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteUnits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes session records and transaction decisions that are too old for any retry. Runs on one thread of the primary.
 */
@NullMarked
public final class SessionExpiry implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(SessionExpiry.class);

    /**
     * The retention of records.
     *
     * @param kept the minimum time after the last write
     * @param pause the interval between checks
     */
    public record Limits(Duration kept, Duration pause) {
        public static final Limits DEFAULT = new Limits(Duration.ofMinutes(30), Duration.ofMinutes(5));
    }

    private final WriteUnits units;
    private final Views views;
    private final SessionWriter sessions;
    private final Clock clock;
    private final Limits limits;
    private final Operation operation;

    /** Creates the task, which stops when {@code operation} is killed. */
    public SessionExpiry(
            WriteUnits units, Views views, SessionWriter sessions, Clock clock, Limits limits, Operation operation) {
        this.units = units;
        this.views = views;
        this.sessions = sessions;
        this.clock = clock;
        this.limits = limits;
        this.operation = operation;
    }

    @Override
    public void run() {
        while (true) {
            try {
                operation.sleep(Duration.ofNanos(limits.pause().toNanos()));
            } catch (CommandException over) {
                LOG.debug("session records are looked at no more: {}", over.getMessage());
                return;
            }
            try {
                var _ = expire();
                int forgotten = forgetDecisions();
                LOG.debug("{} decisions of transactions were forgotten", forgotten);
            } catch (CommandException notNow) {
                LOG.debug("session records are kept for now: {}", notNow.getMessage());
            }
        }
    }

    /** Deletes the decisions of prepared transactions that no remaining snapshot can precede. */
    public int forgetDecisions() {
        long before = clock.wallMillis() - limits.kept().toMillis();
        OutcomeCleaner cleaner = new OutcomeCleaner(units);
        int forgotten = 0;
        while (true) {
            int now = cleaner.deleteBatch(before, operation);
            if (now == 0) {
                return forgotten;
            }
            forgotten += now;
        }
    }

    /** Deletes expired records and returns their number. */
    public int expire() {
        long before = clock.wallMillis() - limits.kept().toMillis();
        List<RawDocument> old = new ArrayList<>();
        try (View view = views.open()) {
            Optional<CollectionEntry> collection = view.find(ReservedCollections.TRANSACTIONS);
            if (collection.isEmpty()) {
                return 0;
            }
            try (RecordCursor rows = view.stored(collection.get()).scan()) {
                while (rows.next()) {
                    SessionRecord record = SessionRecord.of(rows.document());
                    if (record.wallMillis() < before) {
                        old.add(record.lsid());
                    }
                }
            }
        }

        int forgotten = 0;
        for (int from = 0; from < old.size(); from += WriteLimits.BACKGROUND_DOCUMENTS) {
            int to = Math.min(old.size(), from + WriteLimits.BACKGROUND_DOCUMENTS);
            forgotten += sessions.forget(old.subList(from, to), before, operation);
        }
        return forgotten;
    }
}
