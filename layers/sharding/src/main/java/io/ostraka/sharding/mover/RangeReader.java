package io.ostraka.sharding.mover;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.migration.RecordSpan;
import io.ostraka.node.view.View;
import io.ostraka.sharding.shard.KeyIndex;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.RecordFetcher;
import io.ostraka.storage.RecordStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Reads one batch of a migrating range in shard key order, without displacing the caches. Not thread-safe. */
@NullMarked
final class RangeReader {
    private final View view;
    private final CollectionEntry collection;
    private final KeyRange range;
    private final Predicate<RecordId> included;
    private final CopyFeed.Collector batch;

    RangeReader(
            View view,
            CollectionEntry collection,
            KeyRange range,
            Predicate<RecordId> included,
            CopyFeed.Collector batch) {
        this.view = view;
        this.collection = collection;
        this.range = range;
        this.included = included;
        this.batch = batch;
    }

    /** Fills the batch from a position of the shard key index, and returns whether the range has ended. */
    boolean read(ShardKey key, Optional<byte[]> after, Clock clock) {
        KeyIndex index = KeyIndex.of(collection, key)
                .orElseThrow(() -> ErrorCode.INVALID_OPTIONS.because(
                        "'%s' has no shard key index on this shard", collection.namespace()));
        boolean inKeyOrder =
                collection.indexes().stream().anyMatch(each -> each.isImplicit() && KeyIndex.supports(each, key));
        if (!inKeyOrder) {
            return fetch(index, after, clock);
        }
        RecordStore records = new RecordStore(collection.ident());
        RecordSpan span = new RecordSpan(records.key(RecordId.of(range.min())), records.key(RecordId.of(range.max())));
        return after.map(span::after)
                .orElse(span)
                .scan(
                        view,
                        (id, document) ->
                                batch.add(records.key(id), Optional.of(document).filter(_ -> included.test(id))));
    }

    private boolean fetch(KeyIndex index, Optional<byte[]> after, Clock clock) {
        RecordFetcher fetcher = new RecordFetcher(view.store(), new RecordStore(collection.ident()), clock::nanos);
        Totals totals = view.totals(collection);
        long meanBytes = totals.bytes() / Math.max(1, totals.documents());
        List<byte[]> positions = new ArrayList<>();
        long[] expectedBytes = {0};
        return index.walk(view, range, after, (position, id) -> {
                    if (included.test(id)) {
                        positions.add(position);
                        expectedBytes[0] += Math.max(meanBytes, position.length);
                    }
                    if (positions.size() < RecordFetcher.MAX_RECORDS && expectedBytes[0] < batch.bytesLeft()) {
                        return true;
                    }
                    expectedBytes[0] = 0;
                    return drain(fetcher, positions);
                })
                && drain(fetcher, positions);
    }

    /** Moves the documents of index entries to the batch, and returns whether it still has room. */
    private boolean drain(RecordFetcher fetcher, List<byte[]> positions) {
        fetcher.fetch(
                positions.stream().map(IndexStore::recordId).toList(),
                (i, document) -> batch.add(
                        positions.get(i), Optional.ofNullable(document).map(RawDocument::of)));
        positions.clear();
        return batch.bytesLeft() > 0;
    }
}
