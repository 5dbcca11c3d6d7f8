package io.ostraka.node.layout;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.apply.Totals;
import io.ostraka.storage.Rows;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Draws random records from a collection. Not thread-safe. */
@NullMarked
public final class RecordSampler {
    private static final int DRAWS_PER_SAMPLE = 20;
    private static final int MAX_SKIP = 16_384;

    private final StoredCollection collection;

    RecordSampler(StoredCollection collection) {
        this.collection = collection;
    }

    /**
     * Offers distinct documents until about {@code count} are accepted, or all documents of a small collection. The sample is only
     * roughly uniform.
     *
     * @param accept should accept the documents that this shard owns
     */
    public void draw(int count, LongSupplier random, Predicate<RawDocument> accept) {
        Totals totals = collection.totals();
        try (RecordsByNumber numbers = collection.byNumber().orElse(null)) {
            if (numbers == null) {
                long draws = Math.min(
                        (long) DRAWS_PER_SAMPLE * count, count * totals.documents() / Math.max(1, totals.owned()));
                drawByOrdinal(draws, random, () -> {}, record -> {
                    var _ = accept.test(record.document());
                });
            } else if (totals.owned() <= count) {
                offerAll(accept);
            } else {
                drawByNumber(numbers, count, random, accept);
            }
        }
    }

    private void offerAll(Predicate<RawDocument> accept) {
        try (RecordCursor records = collection.scan()) {
            while (records.next()) {
                var _ = accept.test(records.document());
            }
        }
    }

    /** A number without a record is drawn again. If too few have one, later draws take the next record, which favors sparse ranges. */
    private void drawByNumber(RecordsByNumber numbers, int count, LongSupplier random, Predicate<RawDocument> accept) {
        long first = numbers.first();
        long span = numbers.last() - first + 1;
        int exactDraws = DRAWS_PER_SAMPLE * count;
        Set<RecordId> seen = new HashSet<>();
        // An iterator keeps the sample out of the record cache.
        try (Rows rows = collection.records().rows(collection.snapshot())) {
            for (int draws = 0, accepted = 0; draws < 2 * exactDraws && accepted < count; draws++) {
                long number = first + Math.floorMod(random.getAsLong(), span);
                Optional<RecordId> id = numbers.from(number);
                if (id.isPresent()
                        && (id.get().number() == number || draws >= exactDraws)
                        && seen.add(id.get())
                        && rows.seek(collection.records().key(id.get()))
                        && accept.test(RawDocument.of(rows.value()))) {
                    accepted++;
                }
            }
        }
    }

    /**
     * Visits a uniform sample of up to {@code count} distinct records in their stored order. It steps over the other records, and over
     * whole blocks of a time series without decoding them.
     */
    public void drawByOrdinal(long count, LongSupplier random, Runnable checkAlive, Consumer<RecordCursor> visitor) {
        long total = collection.totals().documents();
        Set<Long> ordinals = new TreeSet<>();
        // Floyd's algorithm.
        for (long last = Math.max(0, total - count); last < total; last++) {
            if (!ordinals.add(Math.floorMod(random.getAsLong(), last + 1))) {
                ordinals.add(last);
            }
        }
        Rows rows = collection.records().sequentialRows(collection.snapshot());
        try (RecordCursor records = new RecordCursor(
                collection,
                rows,
                collection.records().start(),
                collection.records().end(),
                true,
                _ -> true)) {
            boolean found = records.next();
            long at = 0;
            for (long ordinal : ordinals) {
                while (found && at < ordinal) {
                    checkAlive.run();
                    long step = Math.min(MAX_SKIP, ordinal - at);
                    found = rows.skip(step) == step;
                    at += step;
                }
                if (found) {
                    visitor.accept(records);
                }
            }
        }
    }
}
