package io.ostraka.node.local;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.view.TailedSource;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexKeyRange;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * Documents in memory, numbered one after the other.
 *
 * @param first the number of the first
 */
record NumberedDocuments(List<RawDocument> all, long first) implements TailedSource {
    @Override
    public Walk<Stored> records(boolean backwards) {
        return backwards ? walk(all.reversed(), first + all.size() - 1, -1) : walk(all, first, 1);
    }

    private static Walk<Stored> walk(List<RawDocument> documents, long from, int step) {
        Iterator<RawDocument> each = documents.iterator();
        return new Walk<>() {
            private long number = from;

            @Override
            public Stored next() {
                if (!each.hasNext()) {
                    return null;
                }
                Stored next = new Stored(RecordId.of(number), each.next());
                number += step;
                return next;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public Walk<Stored> recordsAfter(Optional<RecordId> last) {
        long from = last.map(id -> id.number() + 1).orElse(first);
        int skipped = Math.clamp(from - first, 0, all.size());
        return walk(all.subList(skipped, all.size()), first + skipped, 1);
    }

    @Override
    public boolean isThere(RecordId id) {
        return id.number() >= first && id.number() < first + all.size();
    }

    @Override
    public Walk<Entry> entries(IndexDefinition index, IndexKeyRange range, boolean backwards) {
        throw new IllegalStateException("what is only shown has no indexes");
    }

    @Override
    public Optional<RawDocument> fetch(RecordId id) {
        return isThere(id) ? Optional.of(all.get((int) (id.number() - first))) : Optional.empty();
    }

    @Override
    public boolean owns(RawDocument document) {
        return true;
    }
}
