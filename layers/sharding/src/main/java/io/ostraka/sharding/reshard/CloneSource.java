package io.ostraka.sharding.reshard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.view.Snapshot;
import io.ostraka.sharding.mover.CloneLimit;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Reads the documents that a resharding clones from one snapshot, in record order and without filling the caches. */
@NullMarked
final class CloneSource {
    private final Snapshot snapshot;
    private final CollectionEntry collection;
    private final CloneLimit.Bounds limit;

    private final boolean ownsAll;
    private final int maxRecords;
    private int examined;

    /** Creates a source whose reads examine at most {@code maxRecords} each. */
    CloneSource(Snapshot snapshot, CollectionEntry collection, CloneLimit.Bounds limit, int maxRecords) {
        this.snapshot = snapshot;
        this.collection = collection;
        this.limit = limit;
        this.maxRecords = maxRecords;

        ownsAll = snapshot.hasNoOrphans(collection);
    }

    /** Reads the whole collection, as a {@link SharedScan.Source}. */
    boolean readAll(byte[] after, SharedScan.Visitor visitor) {
        examined = 0;
        return read(RecordSpan.all(collection), after, visitor);
    }

    /** Reads like {@link #readAll}, but only some ranges of a key. It seeks to them if the records are in that order. */
    boolean readRanges(ShardKey key, KeyRanges ranges, byte[] after, SharedScan.Visitor visitor) {
        if (!RecordSpan.isSortedBy(collection, key)) {
            return readAll(
                    after,
                    (position, document) ->
                            visitor.visit(position, document.filter(found -> ranges.contains(key.keyOf(found)))));
        }
        examined = 0;
        for (KeyRange range : ranges.asList()) {
            if (Arrays.compareUnsigned(after, range.max()) < 0
                    && !read(RecordSpan.within(collection, key, range).orElseThrow(), after, visitor)) {
                return false;
            }
        }
        return true;
    }

    private boolean read(RecordSpan span, byte[] after, SharedScan.Visitor visitor) {
        RecordSpan rest = after.length == 0 ? span : span.after(RecordId.of(after));
        try (RecordCursor records = snapshot.stored(collection).bulkScan(rest)) {
            while (records.next()) {
                RecordId id = records.id();
                if (limit.endsAt(id)) {
                    return true;
                }
                RawDocument document = records.document();
                boolean cloned = limit.test(id) && (ownsAll || Snapshot.owns(collection, document));
                if (!visitor.visit(id.toByteArray(), cloned ? Optional.of(document) : Optional.empty())
                        || ++examined >= maxRecords) {
                    return false;
                }
            }
            return true;
        }
    }
}
