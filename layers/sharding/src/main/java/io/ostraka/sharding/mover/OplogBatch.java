package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.format.DataFormat;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.View;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A size-limited batch of changes to one collection, which a migration or resharding donor sends to a recipient. */
@NullMarked
public final class OplogBatch {
    private static final String SKIP = "skip";

    private final SessionFeed.OfRows sessions;
    private final RawBuilder reply = new RawBuilder(4096).openArray("docs");
    private int count;
    private long upTo;
    private int skip;
    private boolean more;

    private OplogBatch(SessionFeed.OfRows sessions) {
        this.sessions = sessions;
    }

    /**
     * Reads the oplog after the given time. From data format 6, a batch can end inside a transaction, which may exceed a
     * message. Recipients of earlier releases cannot resume there.
     *
     * @param skip the number of entries at time {@code after + 1} that earlier batches covered
     * @param translator receives each write to the collection, except those of migrations, and adds what the recipient needs
     */
    public static OplogBatch read(
            View view,
            UUID collection,
            long after,
            int skip,
            SessionFeed sessions,
            MoverParts parts,
            BiConsumer<OplogBatch, OplogRow> translator) {
        MoveLimits limits = parts.limits();
        boolean maySplit =
                DataFormat.SPLIT_CATCH_UP.isAllowedIn(parts.writes().format().getAsInt());
        try (OplogReader reader = new OplogReader(view, after + 1, skip)) {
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
                if (maySplit && batch.count > 0 && batch.reply.size() >= limits.rowsBytes()) {
                    batch.upTo = time - 1;
                    batch.skip = entry.number();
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

    public boolean endsInsideTransaction() {
        return skip > 0;
    }

    /** Ends the batch and returns {@code {docs, sessions, upTo, skip}}, to which the caller may add fields. */
    public RawBuilder finish() {
        reply.close();
        sessions.putInto(reply);
        return reply.put("upTo", upTo).put(SKIP, skip);
    }

    /** Copies the position at which a batch ended into a recipient's progress document. */
    public static void advance(BsonDocument progress, RawDocument reply) {
        progress.put("upTo", reply.get("upTo"));
        progress.remove(SKIP);
        if (reply.get(SKIP) instanceof BsonInt32 entries && entries.getValue() > 0) {
            progress.put(SKIP, entries);
        }
    }

    /** Returns how many entries of a split transaction a progress document covers. */
    public static int skip(BsonDocument progress) {
        return progress.getInt32(SKIP, new BsonInt32(0)).getValue();
    }
}
