package io.ostraka.sharding.mover;

import static io.ostraka.core.error.ErrorCode.EXCEEDED_TIME_LIMIT;
import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.View;
import io.ostraka.sharding.protocol.MigrationRequests.MoveRowsRequest;
import io.ostraka.sharding.shard.KeyIndex;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonBinary;
import org.bson.BsonValue;

/**
 * Serves a migration's recipient: batches of documents, each from a new snapshot, and the oplog since the migration
 * started.
 */
final class MigrationFeed {

    private final MoverParts parts;
    private final MigrationDonor donation;
    private final SessionFeed sessions;

    MigrationFeed(MoverParts parts, MigrationDonor donation) {
        this.parts = parts;
        this.donation = donation;
        this.sessions = new SessionFeed(parts, donation.plan().uuid());
    }

    /**
     * The next page in order of keys, of a capped collection in that of insertion:
     * {@code {docs: [{d} ...], after: BinData?, done: bool, busy: bool}}. Busy means that clients are served here: pages are
     * small, and the recipient, which may be on the same machine, makes room for them as well.
     *
     * @param after where the last page ended
     */
    RawDocument page(Optional<byte[]> after) {
        donation.pull().heard(parts.clock().nanos());
        boolean busy = parts.load().isBusy();
        int size = donation.batchSize()
                .next(parts.limits().pageBytes(busy), parts.clock().nanos());
        RawBuilder reply = new RawBuilder(size + size / 16 + 4096).openArray("docs");
        byte[][] last = new byte[1][];
        boolean done;
        try (View view = parts.views().open()) {
            CollectionEntry entry = collection(view);
            ShardKey key = key(entry);
            int[] count = {0};
            done = walk(view, entry, key, after, (stored, id) -> {
                last[0] = stored;
                view.document(entry, id)
                        .ifPresent(document -> reply.openDocument(Integer.toString(count[0]++))
                                .put("d", document)
                                .close());
                return reply.size() < size;
            });
            donation.steps().gave(count[0], reply.size());
        }
        reply.close().put("done", done).put("busy", busy);
        if (last[0] != null) {
            reply.put("after", new BsonBinary(last[0]));
        }
        return reply.buildShortLived();
    }

    /** Walks by the key; a capped collection, which moves as a whole, in the order in which its documents came. */
    private boolean walk(
            View view, CollectionEntry entry, ShardKey key, Optional<byte[]> after, KeyIndex.Visitor visitor) {
        if (entry.capped().isPresent()) {
            return inInsertionOrder(view, entry, after, visitor);
        }
        return KeyIndex.of(entry, key)
                .orElseThrow(
                        () -> INVALID_OPTIONS.because("'%s' has no shard key index on this shard", entry.namespace()))
                .walk(view, donation.range(), after, visitor);
    }

    private static boolean inInsertionOrder(
            View view, CollectionEntry entry, Optional<byte[]> after, KeyIndex.Visitor visitor) {
        try (Rows rows = view.records(entry)) {
            boolean on = after.isPresent() ? rows.seek(after.get()) : rows.first();
            if (on && after.isPresent() && Arrays.equals(rows.key(), after.get())) {
                on = rows.next();
            }
            for (; on; on = rows.next()) {
                if (!visitor.visit(rows.key(), RecordStore.recordId(rows.key()))) {
                    return false;
                }
            }
            return true;
        }
    }

    /** The collection that moves; it may be dropped at any time, which ends the move and is no fault of this shard. */
    private CollectionEntry collection(View view) {
        return view.catalog()
                .find(donation.plan().uuid())
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because(
                        "'%s' was dropped during the migration", donation.plan().namespace()));
    }

    private static ShardKey key(CollectionEntry entry) {
        return entry.ownership()
                .map(Ownership::key)
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because("'%s' is not sharded any more", entry.namespace()));
    }

    /**
     * The next rows: {@code {docs: [{d} | {i: _id} ...], sessions: [{} ...], upTo: time, blockedAt: time or -1}}; where only an
     * {@code _id} comes the range has no documents of it but those that follow. The sessions are the records of the retryable writes among them. Waits a little for the first one.
     */
    RawDocument rows(MoveRowsRequest request, Operation operation) {
        Pull pull = donation.pull();
        pull.heard(parts.clock().nanos());
        donation.steps().cloned();
        long blockedAt = pull.blockedAt();
        if (request.drained() && blockedAt >= 0 && request.after() >= blockedAt) {
            pull.drained(request.documents());
        }
        Deadline poll = operation.deadline().atMost(parts.limits().pollMillis());
        long from = request.after();
        while (true) {
            CompletableFuture<Void> told = pull.nextChange();
            OplogBatch batch = batch(from, from == request.after() ? request.skip() : 0);
            // Under steady writes, a distant recipient is always one round trip behind.
            pull.caughtUp(!batch.endsInsideTransaction()
                    && (batch.count() < parts.limits().lagRows() || !batch.hasMore()));
            boolean mustTell = !request.drained() && pull.blockedAt() >= 0 && batch.upTo() >= pull.blockedAt();
            if (!batch.isEmpty() || mustTell || poll.hasPassed()) {
                return batch.finish().put("blockedAt", pull.blockedAt()).build();
            }
            // Nothing up to there concerns the move, so it need not be read again.
            from = batch.upTo();
            CompletableFuture<Object> either =
                    CompletableFuture.anyOf(told, parts.views().progress().reaches(batch.upTo() + 1));
            awaitQuietly(either, poll, operation);
        }
    }

    private static void awaitQuietly(CompletableFuture<Object> either, Deadline poll, Operation operation) {
        try {
            Object ignored = operation.await(either, poll.nanosLeft(), () -> EXCEEDED_TIME_LIMIT.because("poll"));
        } catch (CommandException e) {
            if (e.code() != EXCEEDED_TIME_LIMIT) {
                throw e;
            }
        }
    }

    /** See {@link SessionFeed#page}. */
    RawDocument sessions(Optional<RecordId> after) {
        donation.pull().heard(parts.clock().nanos());
        return sessions.page(after);
    }

    private OplogBatch batch(long after, int skip) {
        try (View view = parts.views().open()) {
            CollectionEntry entry = collection(view);
            ShardKey key = key(entry);
            return OplogBatch.read(
                    view, entry.uuid(), after, skip, sessions, parts, (batch, row) -> add(batch, row, view, key));
        }
    }

    private void add(OplogBatch batch, OplogRow row, View view, ShardKey key) {
        OplogRow.Header header = row.header();

        KeyRange range = donation.range();
        Optional<byte[]> is = row.after().map(key::keyOf);
        boolean isIn = is.map(range::contains).orElse(false);
        boolean isNew = header.kind() == OplogRow.Kind.INSERT;
        // A field that the document did not have is not in its row, nor is one that has become part of the key since.
        Optional<byte[]> was = header.documentKey().flatMap(key::keyOfFind);
        boolean wasIn = !isNew && was.map(range::contains).orElse(true);
        // An insert outside the range can be an upsert whose filter, and therefore its retry, targets the range.
        if (isIn || wasIn || isNew) {
            batch.addSession(header);
        }
        if (!isIn && !wasIn) {
            return;
        }
        boolean stays = isNew || isIn && was.isPresent() && Arrays.equals(was.get(), is.get());
        if (stays) {
            batch.put(row.after().orElseThrow());
        } else {
            BsonValue id = header.documentKey().orElseThrow().get("_id");
            batch.delete(id);
            // What is there now, rather than at the time of the row: of what has changed since there are more rows.
            here(view, id, key).forEach(batch::put);
        }
    }

    /** The documents of an {@code _id} in the range: hardly ever more than one. */
    private List<RawDocument> here(View view, BsonValue id, ShardKey key) {
        CollectionEntry entry = collection(view);
        return Lookup.all(view, entry, entry.collation().key(id)).stream()
                .map(Lookup.Found::document)
                .filter(document -> donation.range().contains(key.keyOf(document)))
                .toList();
    }
}
