package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.View;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.sharding.protocol.CopyReplies.SessionBatch;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;

/** The records of retryable writes that changed a collection, as a donor sends them to whoever takes its documents. */
public final class SessionFeed {
    /** Records in one answer. */
    private static final int SESSIONS_MAX = 1_000;

    private final MoverParts parts;
    private final UUID collection;

    private final boolean toSelf;

    /** A shard that copies to itself has the results already, and only adds the copy to each record's collections. */
    public SessionFeed(MoverParts parts, UUID collection, boolean toSelf) {
        this.toSelf = toSelf;
        this.parts = parts;
        this.collection = collection;
    }

    /** Returns the next records in storage order. Later changes to them are sent with the oplog entries. */
    SessionBatch batchAfter(Optional<RecordId> after) {
        List<RawDocument> records = new ArrayList<>();
        int bytes = 0;
        Optional<RecordId> last = Optional.empty();
        boolean on = false;
        try (View view = parts.views().open()) {
            Optional<CollectionEntry> transactions = view.find(ReservedCollections.TRANSACTIONS);
            if (transactions.isPresent()) {
                RecordStore store = new RecordStore(transactions.get().ident());
                try (Rows rows = view.records(transactions.get())) {
                    on = after.isEmpty()
                            ? rows.first()
                            : rows.seek(store.key(RecordId.of(after.get().number() + 1)));
                    while (on && bytes < parts.limits().pageBytes() && records.size() < SESSIONS_MAX) {
                        last = Optional.of(RecordStore.recordId(rows.key()));
                        SessionRecord record = SessionRecord.of(RawDocument.of(rows.value()));
                        if (record.collections().contains(collection)) {
                            RawDocument raw = encode(view, record);
                            records.add(raw);
                            bytes += raw.size();
                        }
                        on = rows.next();
                    }
                }
            }
        }
        return new SessionBatch(records, last.map(id -> new BsonBinary(id.toByteArray())), !on);
    }

    private RawDocument encode(View view, SessionRecord record) {
        return (toSelf ? record.withoutResults() : SessionWriter.whole(view, record)).toRaw();
    }

    /** Those of the statements that made some rows, each once. One thread. */
    public final class OfRows {
        private final View view;
        private final Map<RawDocument, RawDocument> sessions = new HashMap<>();

        /** The txnNumber of each record that lacks its results. */
        private final Map<RawDocument, Long> withoutResults = new HashMap<>();

        private final Map<RawDocument, Long> stored;
        private final Map<RawDocument, Long> large = new HashMap<>();
        private int bytes;

        /** Omits the records that the recipient has {@code stored}; see {@link SentSessions}. */
        OfRows(View view, Map<RawDocument, Long> stored) {
            this.stored = stored;
            this.view = view;
        }

        /**
         * Adds the session's current record. If that has a later txnNumber, its results are left to the entries of that number,
         * because they can hold large documents.
         */
        public void add(OplogRow.Statement statement, long time) {
            RawDocument lsid = statement.lsid();
            if (time <= stored.getOrDefault(lsid, Long.MIN_VALUE)) {
                return;
            }
            if (sessions.containsKey(lsid) && !withoutResults.remove(lsid, statement.txnNumber())) {
                return;
            }
            new SessionWriter(parts.writes()).find(view, lsid).ifPresent(record -> {
                boolean later = record.number() > statement.txnNumber();
                if (later) {
                    withoutResults.put(lsid, record.number());
                }
                RawDocument raw = later ? record.withoutResults().toRaw() : encode(view, record);
                if (raw.size() > SessionRecord.RUNS_BYTES) {
                    large.put(record.lsid(), view.time());
                }
                sessions.put(lsid, raw);
                bytes += raw.size();
            });
        }

        Map<RawDocument, Long> large() {
            return large;
        }

        public int bytes() {
            return bytes;
        }

        List<RawDocument> records() {
            return List.copyOf(sessions.values());
        }
    }
}
