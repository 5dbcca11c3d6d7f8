package io.ostraka.node.layout;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.Totals;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.RecordFetcher;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Fills a batch with the documents of an index scan. It fetches them in groups, so that disk reads overlap. Single-use. */
@NullMarked
final class BatchFetcher {
    private final RecordFetcher fetcher;
    private final DocumentBatch batch;
    private final long meanBytes;
    private final List<byte[]> positions = new ArrayList<>();

    BatchFetcher(StoredCollection collection, DocumentBatch batch, Clock clock) {
        this.batch = batch;
        fetcher = new RecordFetcher(collection.snapshot(), collection.records(), clock::nanos);
        Totals totals = collection.totals();
        meanBytes = totals.bytes() / Math.max(1, totals.documents());
    }

    /** Returns whether the cursor ended before the batch was full. */
    boolean fetchAll(RecordCursor cursor, Predicate<RecordId> included) {
        long expectedBytes = 0;
        while (cursor.next()) {
            if (included.test(cursor.id())) {
                positions.add(cursor.position());
                expectedBytes += Math.max(meanBytes, cursor.position().length);
            }
            if (positions.size() == RecordFetcher.MAX_RECORDS || expectedBytes >= batch.bytesLeft()) {
                expectedBytes = 0;
                if (!fetchGroup()) {
                    return false;
                }
            }
        }
        return fetchGroup();
    }

    /** Returns whether the batch still has room. */
    private boolean fetchGroup() {
        fetcher.fetch(
                positions.stream().map(IndexStore::recordId).toList(),
                (i, document) -> batch.add(
                        positions.get(i), Optional.ofNullable(document).map(RawDocument::of)));
        positions.clear();
        return batch.bytesLeft() > 0;
    }
}
