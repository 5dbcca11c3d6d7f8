package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.DocumentBatch;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.protocol.CopyReplies.CloneBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The donor's side of a migration or resharding: serves a {@link CopyStream}. Each batch comes from a new snapshot, and the oplog
 * corrects what changed in between. Subclasses select the documents and serve the oplog.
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

    protected final SessionFeed sessions() {
        return sessions;
    }

    protected final CloneBatch cloneBatch(Optional<BsonBinary> after, CloneBatchSize size) {
        long began = jobs.clock().nanos();
        boolean busy = jobs.background().isYielding();
        Collector batch = new Collector(size.next(jobs.limits().pageBytes(busy), began));
        boolean done;
        try (Snapshot snapshot = source.snapshots().open()) {
            done = scan(snapshot, collection(snapshot, namespace, uuid), after.map(BsonBinary::getData), batch);
        }
        jobs.background().pace(began);
        return new CloneBatch(batch.documents, Optional.ofNullable(batch.last).map(BsonBinary::new), done, busy);
    }

    /** Returns the collection that is being copied, or throws NamespaceNotFound. */
    public static CollectionEntry collection(Snapshot snapshot, Namespace namespace, UUID uuid) {
        return snapshot.catalog()
                .find(uuid)
                .orElseThrow(() -> ErrorCode.NAMESPACE_NOT_FOUND.because(
                        "'%s' was dropped during the migration or resharding", namespace));
    }
}
