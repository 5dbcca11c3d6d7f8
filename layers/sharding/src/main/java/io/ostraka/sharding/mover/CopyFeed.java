package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.layout.DocumentBatch;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.protocol.CopyReplies.CatchUpBatch;
import io.ostraka.sharding.protocol.CopyReplies.CloneBatch;
import io.ostraka.sharding.protocol.CopyReplies.SessionBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The donor's side of a migration or resharding: serves a {@link CopyStream}. Each batch comes from a new snapshot, and the oplog
 * corrects what changed in between. Subclasses select the documents.
 */
@NullMarked
public abstract class CopyFeed {
    private final CopyJobs jobs;
    private final CopySource source;
    private final Namespace namespace;
    private final UUID uuid;
    private final SessionFeed sessions;

    protected CopyFeed(CopyJobs jobs, CopySource source, Namespace namespace, UUID uuid, boolean toSelf) {
        this.jobs = jobs;
        this.source = source;
        this.namespace = namespace;
        this.uuid = uuid;
        sessions = new SessionFeed(source, jobs.limits(), uuid, toSelf);
    }

    /** Collects one batch of a clone. */
    protected static final class Collector implements DocumentBatch {
        /** What an array element adds to a document's size in the reply. */
        private static final int ELEMENT_BYTES = 16;

        private final List<RawDocument> documents = new ArrayList<>();
        private byte @Nullable [] last;
        private int bytesLeft;

        private Collector(int bytes) {
            bytesLeft = bytes;
        }

        @Override
        public long bytesLeft() {
            return bytesLeft;
        }

        @Override
        public boolean add(byte[] position, Optional<RawDocument> document) {
            last = position;
            if (document.isPresent()) {
                documents.add(document.get());
                bytesLeft -= document.get().size() + ELEMENT_BYTES;
            }
            return bytesLeft > 0;
        }
    }

    /** Scans from a position until the batch is full. Returns whether it reached the end. */
    protected abstract boolean scan(
            Snapshot snapshot, CollectionEntry collection, Optional<byte[]> after, Collector batch);

    /** Adds the changes that an oplog entry causes on the recipient. */
    protected abstract void translate(Snapshot snapshot, CollectionEntry collection, OplogRow entry, OplogBatch batch);

    /** Returns the time of the last write before the critical section, or -1 outside it. */
    protected abstract long blockedAt();

    /** Returns a future that completes when {@link #blockedAt} next changes. */
    protected abstract CompletableFuture<Void> nextChange();

    public SessionBatch sessions(Optional<RecordId> after) {
        return sessions.batchAfter(after);
    }

    protected final CloneBatch cloneBatch(Optional<BsonBinary> after, CloneBatchSize size) {
        long began = jobs.clock().nanos();
        boolean busy = jobs.background().isYielding();
        Collector batch = new Collector(size.next(jobs.limits().pageBytes(busy), began));
        boolean done;
        try (Snapshot snapshot = source.snapshots().open()) {
            done = scan(snapshot, collection(snapshot), after.map(BsonBinary::getData), batch);
        }
        jobs.background().pace(began);
        return new CloneBatch(batch.documents, Optional.ofNullable(batch.last).map(BsonBinary::new), done, busy);
    }

    /**
     * Returns the changes after a position, waiting for the first one until {@code poll} passes.
     *
     * @param isUrgent sees every batch that is read, and returns whether to send it even if it is empty
     */
    protected final CatchUpBatch awaitChanges(
            long after,
            int skip,
            CatchUpBatchSize size,
            Deadline poll,
            Predicate<CatchUpBatch> isUrgent,
            Operation operation) {
        int maxBytes =
                size.next(jobs.limits().rowsBytes(), after, skip, jobs.clock().nanos());
        long from = after;
        while (true) {
            CompletableFuture<Void> changed = nextChange();
            CatchUpBatch batch = read(from, from == after ? skip : 0, maxBytes);
            if (isUrgent.test(batch) || !batch.isEmpty() || poll.hasPassed()) {
                size.sent(batch.more(), jobs.clock().nanos());
                return batch;
            }
            from = batch.upTo();
            CompletableFuture<Void> written = source.snapshots().progress().reaches(from + 1);
            try {
                var _ = operation.waitFor(CompletableFuture.anyOf(changed, written), poll.nanosLeft());
            } finally {
                written.cancel(false);
            }
        }
    }

    private CatchUpBatch read(long after, int skip, int maxBytes) {
        try (Snapshot snapshot = source.snapshots().open()) {
            CollectionEntry collection = collection(snapshot);
            return OplogBatch.read(
                            snapshot,
                            uuid,
                            after,
                            skip,
                            maxBytes,
                            sessions,
                            jobs.limits(),
                            source.units().format(),
                            (batch, entry) -> translate(snapshot, collection, entry, batch))
                    .finish(blockedAt());
        }
    }

    private CollectionEntry collection(Snapshot snapshot) {
        return snapshot.catalog()
                .find(uuid)
                .orElseThrow(() -> ErrorCode.NAMESPACE_NOT_FOUND.because(
                        "'%s' was dropped during the migration or resharding", namespace));
    }
}
