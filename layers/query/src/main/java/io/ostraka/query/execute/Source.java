package io.ostraka.query.execute;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.column.BlockCursor;
import io.ostraka.core.key.LazyRecordId;
import io.ostraka.core.key.RecordId;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.index.IndexKeyRange;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Where documents come from: one collection in one View. The node implements it; everything it gives belongs to the
 * same moment. One thread at a time.
 */
public interface Source {
    /** A record with its document. */
    record Stored(LazyRecordId lazyId, RawDocument document) {
        public RecordId id() {
            return lazyId.resolve();
        }
    }

    /** An entry of an index. The arrays belong to who receives it. */
    record Entry(byte[] key, byte[] typeBits, RecordId id) {}

    /** Something that is walked through. */
    interface Walk<T> extends AutoCloseable {
        /** The next one, or null at the end; after null it goes on giving null. */
        T next();

        /** Skips up to {@code count} items and returns how many there were. */
        default long skip(long count) {
            long skipped = 0;
            while (skipped < count && next() != null) {
                skipped++;
            }
            return skipped;
        }

        /** Allows a scan of index entries to continue at this key, in its direction. It may ignore the request. */
        default void seek(byte[] key) {}

        /**
         * Allows a scan of rows to skip those whose index keys have the last row's values in the first {@code fields}. It may
         * ignore the request.
         */
        default void skipEqualKeys(int fields) {}

        @Override
        void close();
    }

    /** All records in the order of their ids, or from the last to the first. */
    Walk<Stored> records(boolean backwards);

    /** The records that pass a test, in the order that is fastest. Repeated scans of unchanged data have the same order. */
    default Walk<Stored> matching(Predicate<RawDocument> test) {
        return matching(records(false), test);
    }

    /** Omits the records that fail a test. */
    static Walk<Stored> matching(Walk<Stored> records, Predicate<RawDocument> test) {
        return new Walk<>() {
            @Override
            public Stored next() {
                Stored record = records.next();
                while (record != null && !test.test(record.document())) {
                    record = records.next();
                }
                return record;
            }

            @Override
            public void close() {
                records.close();
            }
        };
    }

    /** Returns the number of an index's entries in a range, if there is a faster way than to scan them. */
    default OptionalLong count(IndexDefinition index, IndexKeyRange range, Runnable checkAlive) {
        return OptionalLong.empty();
    }

    /**
     * The entries of an index with keys in a range, each key with its records in their order, or all of it backwards.
     * Keys come without the record's id behind them.
     */
    Walk<Entry> entries(IndexDefinition index, IndexKeyRange range, boolean backwards);

    /** The document of a record, or nothing where it does not exist. */
    Optional<RawDocument> fetch(RecordId id);

    /** Reports the first match of an index scan, which may never be fetched, so that the query counts as load. */
    default void firstMatch(RecordId id) {}

    /** Whether this shard owns a document. True everywhere where the collection is not sharded. */
    boolean owns(RawDocument document);

    /** Opens the records of a sealed time series. The scan counts as a use of the implicit index, if one is given. */
    default BlockCursor blocks(Optional<IndexDefinition> index) {
        throw new UnsupportedOperationException("Only a time series has blocks");
    }

    /** Scans several ranges in the given order. Without {@code keys}, only the record IDs of the entries are defined. */
    default Walk<Entry> entries(IndexDefinition index, List<IndexKeyRange> ranges, boolean backwards, boolean keys) {
        Iterator<IndexKeyRange> remaining = ranges.iterator();
        return new Walk<>() {
            private Walk<Entry> current;

            @Override
            public Entry next() {
                Entry entry = current == null ? null : current.next();
                while (entry == null && remaining.hasNext()) {
                    close();
                    current = entries(index, remaining.next(), backwards);
                    entry = current.next();
                }
                return entry;
            }

            @Override
            public void close() {
                if (current != null) {
                    current.close();
                }
            }
        };
    }
}
