package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.View;
import io.ostraka.node.write.ReservedCollections;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.ArrayList;
import java.util.Collection;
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

    public SessionFeed(MoverParts parts, UUID collection) {
        this.parts = parts;
        this.collection = collection;
    }

    /**
     * Those there are now, in the order they are stored: {@code {sessions: [{} ...], after: BinData?, done: bool}}. Those
     * that change later come with the rows.
     *
     * @param after where the last answer ended
     */
    public RawDocument page(Optional<RecordId> after) {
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
                            RawDocument raw = whole(record);
                            records.add(raw);
                            bytes += raw.size();
                        }
                        on = rows.next();
                    }
                }
            }
        }
        RawBuilder reply = new RawBuilder(bytes + 4096);
        put(reply, records);
        last.ifPresent(id -> reply.put("after", new BsonBinary(id.toByteArray())));
        return reply.put("done", !on).build();
    }

    private static void put(RawBuilder reply, Collection<RawDocument> sessions) {
        reply.openArray("sessions");
        int place = 0;
        for (RawDocument session : sessions) {
            reply.put(Integer.toString(place++), session);
        }
        reply.close();
    }

    private RawDocument whole(SessionRecord record) {
        return new SessionWriter(parts.writes()).whole(record).toRaw();
    }

    /** Those of the statements that made some rows, each once. One thread. */
    public final class OfRows {
        private final View view;
        private final Map<RawDocument, RawDocument> sessions = new HashMap<>();
        private int bytes;

        public OfRows(View view) {
            this.view = view;
        }

        /** As it is now, which may be later than the row: a record only grows until its session goes on to another number. */
        public void add(RawDocument lsid) {
            if (!sessions.containsKey(lsid)) {
                new SessionWriter(parts.writes())
                        .find(view, lsid)
                        .map(SessionFeed.this::whole)
                        .ifPresent(raw -> {
                            sessions.put(lsid, raw);
                            bytes += raw.size();
                        });
            }
        }

        public int bytes() {
            return bytes;
        }

        /** Adds them to an answer as {@code sessions: [{} ...]}. */
        public void putInto(RawBuilder reply) {
            put(reply, sessions.values());
        }
    }
}
