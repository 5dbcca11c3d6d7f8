package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.catalog.ReshardPlan;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A shard's parts of a collection and of its resharding copy at one snapshot, and a scan of both. Not thread-safe. */
@NullMarked
final class CopySnapshot implements AutoCloseable {
    private static final int STEP_BYTES = 1 << 20;

    /** Receives the original's owned documents, then all of the copy's. */
    interface Visitor {
        void visit(RawDocument document, boolean ofCopy);
    }

    private final Snapshot snapshot;
    private final ReshardPlan plan;
    private final List<CollectionEntry> collections;
    private int current;
    private byte @Nullable [] resumeKey;

    /** Takes ownership of the snapshot. */
    CopySnapshot(Snapshot snapshot, ReshardPlan plan) {
        this(snapshot, plan, Stream.of(plan.uuid(), plan.newUuid()));
    }

    /** Covers only the copy, and takes ownership of the snapshot. */
    static CopySnapshot ofCopy(Snapshot snapshot, ReshardPlan plan) {
        return new CopySnapshot(snapshot, plan, Stream.of(plan.newUuid()));
    }

    private CopySnapshot(Snapshot snapshot, ReshardPlan plan, Stream<UUID> uuids) {
        this.snapshot = snapshot;
        this.plan = plan;
        collections =
                uuids.flatMap(uuid -> snapshot.catalog().find(uuid).stream()).toList();
    }

    /** Returns "original minus copy" by the running checksums. */
    DocumentSum recordedDifference() {
        return collections.stream()
                .map(each -> isCopy(each)
                        ? snapshot.totals(each).all().negated()
                        : snapshot.totals(each).ownedSum())
                .reduce(DocumentSum.NONE, DocumentSum::plus);
    }

    void rewind() {
        current = 0;
        resumeKey = null;
    }

    boolean isScanned() {
        return current == collections.size();
    }

    /** Continues the scan by about a megabyte. It bypasses the record cache, and rejects orphans in a layout to be retained. */
    void step(Visitor visitor) {
        CollectionEntry collection = collections.get(current);
        boolean ofCopy = isCopy(collection);
        RecordSpan all = RecordSpan.all(collection);
        try (RecordCursor records =
                snapshot.stored(collection).scan(resumeKey == null ? all : all.fromPosition(resumeKey))) {
            boolean valid = records.next();
            for (int bytes = 0; valid && bytes < STEP_BYTES; valid = records.next()) {
                RawDocument document = records.document();
                bytes += document.size();
                if (ofCopy || Snapshot.owns(collection, document)) {
                    visitor.visit(document, ofCopy);
                } else if (plan.reversal().isPresent()) {
                    throw ErrorCode.ILLEGAL_OPERATION.because(
                            "Cannot reshard '%s' reversibly: a shard has orphaned documents that are not scheduled for deletion. Resharding without 'reversible' discards them.",
                            plan.namespace());
                }
            }
            resumeKey = valid ? records.position() : null;
            current += valid ? 0 : 1;
        }
    }

    private boolean isCopy(CollectionEntry collection) {
        return collection.uuid().equals(plan.newUuid());
    }

    @Override
    public void close() {
        snapshot.close();
    }
}
