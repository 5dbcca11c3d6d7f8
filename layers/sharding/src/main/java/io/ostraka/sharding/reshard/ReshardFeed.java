package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.apply.OplogImages;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.mover.CatchUpLag;
import io.ostraka.sharding.mover.CopyFeed;
import io.ostraka.sharding.mover.CopyJobs;
import io.ostraka.sharding.mover.CopySource;
import io.ostraka.sharding.mover.OplogBatch;
import io.ostraka.sharding.protocol.CopyReplies.CatchUpBatch;
import io.ostraka.sharding.protocol.CopyReplies.CloneBatch;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;

/** Serves one resharding recipient the documents that the new shard key assigns to it. */
@NullMarked
final class ReshardFeed extends CopyFeed {
    /** Applies to a retained layout, which can be idle for days, and to large clusters. A longer silence would trigger heartbeats. */
    private static final long MAX_POLL_MILLIS = 1_500;

    /** One request is open for each pair of shards. This keeps a donor's rate of empty replies constant as recipients are added. */
    private static final long POLL_MILLIS_PER_RECIPIENT = 30;

    private final CopyJobs jobs;
    private final CopySource source;
    private final DonorOperation donor;
    private final ShardId recipient;
    private final KeyRanges ranges;

    ReshardFeed(CopyJobs jobs, CopySource source, DonorOperation donor, ShardId recipient, ShardId self) {
        super(jobs, source, donor.plan().namespace(), donor.plan().uuid(), recipient.equals(self));
        this.jobs = jobs;
        this.source = source;
        this.donor = donor;
        this.recipient = recipient;
        ranges = donor.rangesOf(recipient);
    }

    CloneBatch documents(Optional<BsonBinary> after, Operation operation) {
        source.snapshots()
                .catalog()
                .find(donor.plan().uuid())
                .flatMap(this::sharedScan)
                .ifPresent(shared -> shared.awaitTurn(
                        recipient,
                        after.map(BsonBinary::getData).orElse(SharedScan.START),
                        operation.deadline().atMost(MAX_POLL_MILLIS),
                        operation));
        return cloneBatch(after, donor.batchSize(recipient));
    }

    CatchUpBatch changes(long after, int skip, Operation operation) {
        donor.sharedScan().ifPresent(shared -> shared.remove(recipient));
        Deadline poll = operation
                .deadline()
                .atMost(
                        donor.plan().isRevert()
                                ? MAX_POLL_MILLIS
                                : Math.max(
                                        jobs.limits().pollMillis(),
                                        Math.min(MAX_POLL_MILLIS, POLL_MILLIS_PER_RECIPIENT * donor.recipientCount())));
        CatchUpBatch changes = awaitChanges(
                after,
                skip,
                donor.catchUpSize(recipient),
                poll,
                batch -> batch.blockedAt() > after && batch.reachesCriticalSection(),
                operation);
        // A retained layout follows the collection until the resharding is finalized, however far behind it is.
        if (!donor.plan().isRevert()) {
            checkLag(changes);
        }
        return changes;
    }

    private void checkLag(CatchUpBatch batch) {
        CatchUpLag lag = donor.lag(recipient);
        lag.afterBatch(batch.upTo(), batch.more(), source.snapshots().time());
        if (lag.isDiverging()) {
            throw ErrorCode.OPERATION_FAILED.because(
                    "Resharding of '%s' cannot catch up: for over an hour, it was written faster than shard '%s' could copy it. Retry when there are fewer writes.",
                    donor.plan().namespace(), recipient);
        }
    }

    /** Scans in RecordId order. */
    @Override
    protected boolean scan(Snapshot snapshot, CollectionEntry collection, Optional<byte[]> after, Collector batch) {
        CloneSource source = new CloneSource(
                snapshot,
                collection,
                donor.cloneLimit().included(snapshot, collection),
                jobs.limits().rowsScanned());
        byte[] position = after.orElse(SharedScan.START);
        SharedScan.Visitor visitor = new OrderKeyBudget(collection, donor.plan().key(), batch::add);
        return sharedScan(collection)
                .map(shared -> shared.fill(recipient, position, source::readAll, visitor))
                .orElseGet(() -> source.readRanges(donor.plan().key(), ranges, position, visitor));
    }

    /** Recipients whose documents are contiguous read only those, each at its own pace. */
    private Optional<SharedScan> sharedScan(CollectionEntry collection) {
        return donor.sharedScan()
                .filter(_ -> !RecordSpan.isSortedBy(collection, donor.plan().key()));
    }

    /** An entry does not show the document's previous value of the new key, so all other recipients get a deletion. */
    @Override
    protected void translate(Snapshot snapshot, CollectionEntry collection, OplogRow entry, OplogBatch batch) {
        batch.addSession(entry.header());
        if (OplogImages.isSuperseded(snapshot.store(), collection.ident(), entry)) {
            return;
        }
        RawCursor id = entry.header().documentKey().orElseThrow().find("_id");
        // Migrations can bring two documents with one _id to a shard. A deletion must not remove both from the copy.
        List<StoredRecord> current = Lookup.isUnique(collection)
                ? List.of()
                : Lookup.all(snapshot, collection, collection.collation().key(id));
        if (current.size() > 1) {
            throw RecipientOperation.sameId(donor.plan().namespace(), id.value());
        }

        Optional<RawDocument> written = entry.after().filter(this::isForRecipient);
        if (written.isPresent()) {
            batch.putWritten(entry.header(), written.get());
        } else {
            batch.delete(id);
            current.stream()
                    .map(StoredRecord::document)
                    .filter(this::isForRecipient)
                    .forEach(batch::put);
        }
    }

    @Override
    protected long blockedAt() {
        return donor.blockedAt();
    }

    @Override
    protected CompletableFuture<Void> nextChange() {
        return donor.signal().next();
    }

    private boolean isForRecipient(RawDocument document) {
        return ranges.contains(donor.plan().key().keyOf(document));
    }
}
