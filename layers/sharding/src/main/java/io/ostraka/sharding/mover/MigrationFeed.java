package io.ostraka.sharding.mover;

import static io.ostraka.core.error.ErrorCode.INVALID_OPTIONS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.apply.OplogImages;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Difference;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.protocol.CopyReplies.CatchUpBatch;
import io.ostraka.sharding.protocol.CopyReplies.CloneBatch;
import io.ostraka.sharding.protocol.CopyReplies.SessionBatch;
import io.ostraka.sharding.protocol.MigrationRequests.MoveRowsRequest;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;

/**
 * Serves a migration's recipient: batches of documents, each from a new snapshot, and the oplog since the migration
 * started.
 */
final class MigrationFeed extends CopyFeed {

    private final MoverParts parts;
    private final MigrationDonor donation;

    MigrationFeed(MoverParts parts, MigrationDonor donation) {
        super(parts, donation.plan().namespace(), donation.plan().uuid(), false);
        this.parts = parts;
        this.donation = donation;
    }

    CloneBatch documents(Optional<BsonBinary> after) {
        donation.pull().heard(parts.clock().nanos());
        CloneBatch batch = cloneBatch(after, donation.batchSize());
        donation.steps().gave(batch.documents().size(), batch.bytes());
        return batch;
    }

    /** Scans in shard key order, or a capped collection in insertion order. */
    @Override
    protected boolean scan(Snapshot snapshot, CollectionEntry entry, Optional<byte[]> after, Collector batch) {
        ShardKey key = key(entry);
        checkScannable(entry, key);
        Predicate<RecordId> included = donation.cloneLimit().included(snapshot, entry);
        if (entry.capped().isPresent()) {
            return scanCapped(snapshot, entry, after, included, batch);
        }
        return snapshot.stored(entry)
                .byShardKey(key)
                .orElseThrow(
                        () -> INVALID_OPTIONS.because("'%s' has no shard key index on this shard", entry.namespace()))
                .fillBatch(donation.range(), after, included, batch, parts.clock());
    }

    /** Earlier releases could shard a moved collection in which the scan finds the wrong documents for a range. */
    private void checkScannable(CollectionEntry entry, ShardKey key) {
        BsonDocument min = donation.plan().min();
        BsonDocument max = donation.plan().max();
        if (entry.capped().isPresent()
                && !(min.equals(key.bounds().min()) && max.equals(key.bounds().max()))) {
            throw INVALID_OPTIONS.because(
                    "Cannot migrate part of capped collection '%s'. Run unshardCollection.", entry.namespace());
        }
        if (entry.idIndex().definition().supports(key)
                && Stream.of(min, max)
                        .anyMatch(bound -> !entry.collation().fold(bound).equals(bound))) {
            throw INVALID_OPTIONS.because(
                    "Cannot migrate a range of strings of '%s': its _id index has a non-simple collation. Reshard it by {_id: 'hashed'} or another key.",
                    entry.namespace());
        }
    }

    private static boolean scanCapped(
            Snapshot snapshot,
            CollectionEntry entry,
            Optional<byte[]> after,
            Predicate<RecordId> included,
            Collector batch) {
        RecordSpan all = RecordSpan.all(entry);
        try (RecordCursor records =
                snapshot.stored(entry).scan(after.map(all::afterPosition).orElse(all))) {
            while (records.next()) {
                if (!batch.add(
                        records.position(),
                        included.test(records.id()) ? Optional.of(records.document()) : Optional.empty())) {
                    return false;
                }
            }
            return true;
        }
    }

    private static ShardKey key(CollectionEntry entry) {
        return entry.ownership()
                .map(Ownership::key)
                .orElseThrow(() -> NAMESPACE_NOT_SHARDED.because("'%s' is not sharded any more", entry.namespace()));
    }

    CatchUpBatch changes(MoveRowsRequest request, Operation operation) {
        Pull pull = donation.pull();
        pull.heard(parts.clock().nanos());
        donation.steps().cloned();
        long blockedAt = pull.blockedAt();
        if (request.drained() && blockedAt >= 0 && request.after() >= blockedAt) {
            pull.drained(request.documents());
        }
        Deadline poll = operation.deadline().atMost(parts.limits().pollMillis());
        return awaitChanges(
                request.after(),
                request.skip(),
                donation.catchUpSize(),
                poll,
                batch -> {
                    donation.recordCatchUp(batch);
                    return !request.drained() && batch.reachesCriticalSection();
                },
                operation);
    }

    @Override
    public SessionBatch sessions(Optional<RecordId> after) {
        donation.pull().heard(parts.clock().nanos());
        return super.sessions(after);
    }

    @Override
    protected long blockedAt() {
        return donation.pull().blockedAt();
    }

    @Override
    protected CompletableFuture<Void> nextChange() {
        return donation.pull().nextChange();
    }

    @Override
    protected void translate(Snapshot snapshot, CollectionEntry collection, OplogRow row, OplogBatch batch) {
        ShardKey key = key(collection);
        OplogRow.Header header = row.header();

        KeyRange range = donation.range();

        boolean isNew = header.kind() == OplogRow.Kind.INSERT;
        // A field that the document did not have is not in its row, nor is one that has become part of the key since.
        Optional<byte[]> was = header.documentKey().flatMap(key::keyOfFind);
        boolean wasIn = !isNew && was.map(range::contains).orElse(true);
        if (OplogImages.isSuperseded(snapshot.store(), collection.ident(), row)
                && header.update()
                        .filter(update -> !Difference.mayChange(update, key.fields()))
                        .isPresent()) {
            if (wasIn) {
                batch.addSession(header);
            }
            return;
        }
        Optional<RawDocument> written = row.after();
        written.ifPresent(
                document -> new DivergentKeyCheck(parts, donation.plan(), range).check(collection, key, document));
        Optional<byte[]> is = written.map(key::keyOfStored);
        boolean isIn = is.map(range::contains).orElse(false);
        // An insert outside the range can be an upsert whose filter, and therefore its retry, targets the range.
        if (isIn || wasIn || isNew) {
            batch.addSession(header);
        }
        if (!isIn && !wasIn) {
            return;
        }
        boolean stays = isNew || isIn && was.isPresent() && Arrays.equals(was.get(), is.get());
        if (stays) {
            batch.putWritten(header, written.orElseThrow());
        } else {
            RawCursor id = header.documentKey().orElseThrow().find("_id");
            batch.delete(id);
            // What is there now, rather than at the time of the row: of what has changed since there are more rows.
            inRange(snapshot, collection, id, key).forEach(batch::put);
        }
    }

    /** The documents of an {@code _id} in the range: hardly ever more than one. */
    private List<RawDocument> inRange(Snapshot snapshot, CollectionEntry entry, RawCursor id, ShardKey key) {
        return Lookup.all(snapshot, entry, entry.collation().key(id)).stream()
                .map(StoredRecord::document)
                .filter(document -> donation.range().contains(key.keyOfStored(document)))
                .toList();
    }
}
