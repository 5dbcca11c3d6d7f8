package io.ostraka.sharding.reshard;

import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.View;
import io.ostraka.sharding.mover.CloneBatchSize;
import io.ostraka.sharding.mover.MoverParts;
import io.ostraka.sharding.mover.OplogBatch;
import io.ostraka.sharding.mover.SessionFeed;
import io.ostraka.storage.RecordScan;
import io.ostraka.storage.RecordStore;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonBinary;
import org.bson.BsonValue;

/**
 * What a donor of a resharding serves to one recipient: pages of the documents that will be its own, each from a fresh
 * View, and the rows of the oplog since T0. A row says what has become of a document: {@code {d: document}} where it is the
 * recipient's, {@code {i: _id}} where it is not, whether it was before or not.
 */
final class ReshardFeed {
    private final MoverParts parts;
    private final Donated donated;
    private final KeyRanges ranges;
    private final CloneBatchSize batchSize;
    private final SessionFeed sessions;

    ReshardFeed(MoverParts parts, Donated donated, ShardId recipient) {
        this.parts = parts;
        this.donated = donated;
        this.batchSize = donated.batchSize(recipient);
        this.ranges = donated.rangesOf(recipient);
        this.sessions = new SessionFeed(parts, donated.plan().uuid());
    }

    RawDocument sessions(Optional<RecordId> after) {
        return sessions.page(after);
    }

    private CollectionEntry collection(View view) {
        return view.catalog()
                .find(donated.plan().uuid())
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because(
                        "'%s' was dropped while it was resharded",
                        donated.plan().namespace()));
    }

    /**
     * The next page in the order of records: {@code {docs: [{d} ...], after: BinData?, done: bool, busy: bool}}; busy as in a move.
     *
     * @param after where the last page ended
     */
    RawDocument page(Optional<RecordId> after) {
        ShardKey key = donated.plan().key();
        boolean busy = parts.load().isBusy();
        int size = batchSize.next(parts.limits().pageBytes(busy), parts.clock().nanos());
        RawBuilder reply = new RawBuilder(size + 4096).openArray("docs");
        Optional<RecordId> last = Optional.empty();
        boolean on = true;
        try (View view = parts.views().open()) {
            CollectionEntry entry = collection(view);
            RecordStore store = new RecordStore(entry.ident());
            int count = 0;
            int scanned = 0;
            boolean ownsAll = view.hasNoOrphans(entry);
            try (RecordScan records = new RecordScan(
                    view.store(), store, after.map(RecordId::number).orElse(0L))) {
                while (reply.size() < size && scanned++ < parts.limits().rowsScanned()) {
                    byte[] next = records.next();
                    if (next == null) {
                        on = false;
                        break;
                    }
                    last = Optional.of(records.id());
                    RawDocument document = RawDocument.of(next);
                    if ((ownsAll || View.owns(entry, document)) && ranges.contains(key.keyOf(document))) {
                        reply.openDocument(Integer.toString(count++))
                                .put("d", document)
                                .close();
                    }
                }
            }
        }
        reply.close().put("done", !on).put("busy", busy);
        last.ifPresent(id -> reply.put("after", new BsonBinary(id.toByteArray())));
        return reply.build();
    }

    /**
     * The next rows: {@code {docs: [{d} | {i} ...], sessions: [{} ...], upTo: time, more: b}}. Waits a little for the first one, and
     * not beyond the time at which writers were blocked.
     */
    RawDocument rows(long after, int skip, Operation operation) {
        Deadline poll = operation.deadline().atMost(parts.limits().pollMillis());
        long from = after;
        while (true) {
            CompletableFuture<Void> ring = donated.bell().next();
            OplogBatch batch = batch(from, from == after ? skip : 0);
            boolean isLast = donated.blockedAt() > after && batch.upTo() >= donated.blockedAt();
            if (!batch.isEmpty() || isLast || poll.hasPassed()) {
                return batch.finish().put("more", batch.hasMore()).build();
            }
            // Nothing up to there concerns the resharding, so it need not be read again.
            from = batch.upTo();
            CompletableFuture<?> news =
                    CompletableFuture.anyOf(ring, parts.views().progress().reaches(batch.upTo() + 1));
            boolean unused = operation.waitFor(news, poll.nanosLeft());
        }
    }

    private OplogBatch batch(long after, int skip) {
        try (View view = parts.views().open()) {
            CollectionEntry entry = collection(view);
            return OplogBatch.read(
                    view,
                    entry.uuid(),
                    after,
                    skip,
                    sessions,
                    parts,
                    (batch, row) -> add(batch, row, equal(view, entry, row)));
        }
    }

    /**
     * The other document that may have the {@code _id} of a row. Rows name documents by it, and where it is not the shard key
     * moves may have brought two of one together here.
     *
     * @throws CommandException 11000 if there are two
     */
    private Optional<RawDocument> equal(View view, CollectionEntry entry, OplogRow row) {
        if (Lookup.isUnique(entry)) {
            return Optional.empty();
        }
        BsonValue id = row.header().documentKey().orElseThrow().get("_id");
        List<Lookup.Found> all = Lookup.all(view, entry, entry.collation().key(id));
        if (all.size() > 1) {
            throw ReshardReceipt.sameId(donated.plan().namespace(), id);
        }
        return all.stream().map(Lookup.Found::document).findFirst();
    }

    /** @param now what there is of its {@code _id}, where it may be another document: of what has changed since there are more rows */
    private void add(OplogBatch batch, OplogRow row, Optional<RawDocument> now) {
        OplogRow.Header header = row.header();
        batch.addSession(header);
        if (row.after().filter(this::isIn).isPresent()) {
            batch.put(row.after().get());
        } else {
            batch.delete(header.documentKey().orElseThrow().get("_id"));
            now.filter(this::isIn).ifPresent(batch::put);
        }
    }

    private boolean isIn(RawDocument document) {
        return ranges.contains(donated.plan().key().keyOf(document));
    }
}
