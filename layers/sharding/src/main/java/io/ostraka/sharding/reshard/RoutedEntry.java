package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.ShardId;
import io.ostraka.node.change.OplogRow;
import io.ostraka.sharding.mover.OplogBatch;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * What one oplog entry of a resharding donor means for the recipients.
 *
 * @param statement the retryable write or transaction that wrote the entry
 * @param written the document after the write, and its recipient
 * @param updated the record that an update wrote
 * @param removal present if the document may have left a recipient
 */
@NullMarked
record RoutedEntry(
        long time,
        int number,
        Optional<OplogRow.Statement> statement,
        Optional<Placed> written,
        Optional<RecordId> updated,
        Optional<Removal> removal) {
    private static final int OVERHEAD_BYTES = 256;

    /** A document and its recipient. */
    record Placed(ShardId owner, RawDocument document) {}

    /**
     * A deletion by {@code _id}.
     *
     * @param formerOwner empty if the entry does not show it, in which case all recipients get the deletion
     * @param survivor the donor's current document with that {@code _id}, which the deletion must not remove for good
     */
    record Removal(RawDocument documentKey, Optional<ShardId> formerOwner, Optional<Placed> survivor) {}

    /** Whether the entry is known to change a recipient's copy. Other changes and session records wait for its next batch. */
    boolean concerns(ShardId recipient) {
        return isFor(written, recipient)
                || removal.flatMap(Removal::formerOwner)
                        .filter(recipient::equals)
                        .isPresent();
    }

    /** Adds the changes of a recipient's copy. */
    void addTo(OplogBatch batch, ShardId recipient) {
        if (isFor(written, recipient)) {
            RawDocument document = written.orElseThrow().document();
            updated.ifPresentOrElse(record -> batch.putUpdated(record, document), () -> batch.put(document));
        } else if (removal.isPresent()
                && removal.get().formerOwner().orElse(recipient).equals(recipient)) {
            batch.delete(removal.get().documentKey().find("_id"));
            if (isFor(removal.get().survivor(), recipient)) {
                batch.put(removal.get().survivor().orElseThrow().document());
            }
        }
    }

    private static boolean isFor(Optional<Placed> placed, ShardId recipient) {
        return placed.isPresent() && placed.get().owner().equals(recipient);
    }

    /** Returns the approximate size in memory. */
    long bytes() {
        return OVERHEAD_BYTES
                + size(written)
                + removal.map(each -> each.documentKey().size() + size(each.survivor()))
                        .orElse(0L);
    }

    private static long size(Optional<Placed> placed) {
        return placed.map(each -> each.document().size()).orElse(0);
    }
}
