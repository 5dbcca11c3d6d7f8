package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.View;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A size-limited batch of changes to one collection, which a migration or resharding donor sends to a recipient. */
@NullMarked
public final class OplogBatch {
    private final SessionFeed.OfRows sessions;
    private final RawBuilder reply = new RawBuilder(4096).openArray("docs");
    private int count;
    private long upTo;
    private boolean more;

    private OplogBatch(SessionFeed.OfRows sessions) {
        this.sessions = sessions;
    }

    /**
     * Reads the oplog after the given time. Entries with the same timestamp always stay in one batch.
     *
     * @param translator receives each write to the collection, except those of migrations, and adds what the recipient needs
     */
    public static OplogBatch read(
            View view,
            UUID collection,
            long after,
            SessionFeed sessions,
            MoveLimits limits,
            BiConsumer<OplogBatch, OplogRow> translator) {
        try (OplogReader reader = new OplogReader(view, after + 1, 0)) {
            OplogBatch batch = new OplogBatch(sessions.new OfRows(view));
            int scanned = 0;
            long time = after;
            for (Optional<OplogRow> next = reader.next(); next.isPresent(); next = reader.next()) {
                OplogRow entry = next.get();
                boolean full = batch.reply.size() + batch.sessions.bytes() >= limits.rowsBytes()
                        || scanned >= limits.rowsScanned();
                if (full && entry.time() != time) {
                    batch.upTo = time;
                    batch.more = true;
                    return batch;
                }
                time = entry.time();
                scanned++;
                if (isWriteTo(collection, entry.header())) {
                    translator.accept(batch, entry);
                } else if (entry.header().kind() == OplogRow.Kind.NOOP
                        && entry.header().collection().equals(Optional.of(collection))) {
                    // An upsert that inserted on another shard left only its result here.
                    batch.addSession(entry.header());
                }
            }
            batch.upTo = Math.max(after, view.time());
            return batch;
        }
    }

    private static boolean isWriteTo(UUID collection, OplogRow.Header header) {
        return header.collection().filter(collection::equals).isPresent()
                && header.recordId().isPresent()
                && !header.moved();
    }

    /** Adds an inserted or updated document. */
    public void put(RawDocument document) {
        reply.openDocument(Integer.toString(count++)).put("d", document).close();
    }

    /** Adds a deletion by {@code _id}. */
    public void delete(BsonValue id) {
        reply.openDocument(Integer.toString(count++)).put("i", id).close();
    }

    /** Adds the session record if the entry belongs to a retryable write. */
    public void addSession(OplogRow.Header header) {
        header.statement().ifPresent(statement -> sessions.add(statement.lsid()));
    }

    public boolean isEmpty() {
        return count == 0 && sessions.bytes() == 0;
    }

    /** The number of changes. */
    public int count() {
        return count;
    }

    /** The time up to which the oplog was read. */
    public long upTo() {
        return upTo;
    }

    /** Whether a limit ended the batch before the end of the oplog. */
    public boolean hasMore() {
        return more;
    }

    /** Ends the batch and returns {@code {docs, sessions, upTo}}, to which the caller may add fields. */
    public RawBuilder finish() {
        reply.close();
        sessions.putInto(reply);
        return reply.put("upTo", upTo);
    }
}
