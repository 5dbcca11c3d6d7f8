package io.ostraka.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Makes the ingestion of a {@link RecordTable} atomic with its batch. The file is durable at once, but the batch only after the
 * next flush. A marker is therefore synced before the file, and deleted by the batch. A store or checkpoint that opens with a
 * marker lacks the batch, and deletes the file's records.
 */
@NullMarked
final class TableIngestion {
    private static final byte MARKER = 'i';

    /** A file that spans more stored data costs more to compact than a memtable does, and long to roll back. */
    private static final long MAX_SPANNED_BYTES = 64 << 20;

    private TableIngestion() {}

    /** Ingests a table, or adds its records to the batch if that is cheaper. Returns whether it was ingested. */
    static boolean apply(StoreHandles store, RecordTable table, Batch batch) throws RocksDBException, IOException {
        Path file = store.staging().stage(table);
        boolean ingested = isWorthwhile(store, table) && ingest(store, table, file, batch);
        if (!ingested) {
            store.staging().unpack(file, (key, value) -> batch.put(Family.RECORDS, key, value));
        }
        return ingested;
    }

    private static boolean isWorthwhile(StoreHandles store, RecordTable table) throws RocksDBException {
        ColumnFamilyHandle records = store.handle(Family.RECORDS);
        // A file that overlaps level 0 stays there, and too many of those stall all writes.
        int level0 = Integer.parseInt(store.database().getProperty(records, "rocksdb.num-files-at-level0"));
        try (Slice first = new Slice(table.firstKey());
                Slice last = new Slice(table.lastKey())) {
            long[] spanned = store.database()
                    .getApproximateSizes(records, List.of(new Range(first, last)), SizeApproximationFlag.INCLUDE_FILES);
            return level0 < IndexCompaction.BULK_LEVEL_0_FILES && spanned[0] <= MAX_SPANNED_BYTES;
        }
    }

    /** Returns false if the file overlaps a memtable, whose flush would stall the caller. */
    private static boolean ingest(StoreHandles store, RecordTable table, Path file, Batch batch)
            throws RocksDBException {
        byte[] marker = join(new byte[] {MARKER}, table.firstKey());
        try (WriteOptions synced = new WriteOptions().setSync(true)) {
            store.database()
                    .put(
                            store.handle(Family.META),
                            synced,
                            marker,
                            join(table.numbers().encode(), table.lastKey()));
        }
        batch.delete(Family.META, marker);
        try (IngestExternalFileOptions options = new IngestExternalFileOptions()) {
            options.setMoveFiles(true).setAllowBlockingFlush(false);
            store.database().ingestExternalFile(store.handle(Family.RECORDS), List.of(file.toString()), options);
            return true;
        } catch (RocksDBException e) {
            if (e.getStatus() != null && e.getStatus().getCode() == Status.Code.InvalidArgument) {
                return false;
            }
            throw e;
        }
    }

    /** Deletes the records of the files whose batches were lost. Must precede all reads and writes. */
    static void rollBack(RocksDB database, ColumnFamilyHandle meta, ColumnFamilyHandle records)
            throws RocksDBException {
        try (Slice end = new Slice(new byte[] {MARKER + 1});
                ReadOptions bounded = new ReadOptions().setIterateUpperBound(end);
                RocksIterator markers = database.newIterator(meta, bounded);
                WriteOptions synced = new WriteOptions().setSync(true)) {
            for (markers.seek(new byte[] {MARKER}); markers.isValid(); markers.next()) {
                try (WriteBatch deletions = new WriteBatch();
                        RocksIterator stored = database.newIterator(records)) {
                    RecordNumbers numbers = RecordNumbers.decode(markers.value());
                    byte[] last = tail(markers.value(), RecordNumbers.BYTES);
                    for (stored.seek(tail(markers.key(), 1));
                            stored.isValid() && Arrays.compareUnsigned(stored.key(), last) <= 0;
                            stored.next()) {
                        if (numbers.contains(RecordStore.recordId(stored.key()).number())) {
                            deletions.delete(records, stored.key());
                        }
                    }
                    stored.status();
                    deletions.delete(meta, markers.key());
                    database.write(synced, deletions);
                }
            }
            markers.status();
        }
    }

    private static byte[] join(byte[] head, byte[] tail) {
        return ByteBuffer.allocate(head.length + tail.length)
                .put(head)
                .put(tail)
                .array();
    }

    private static byte[] tail(byte[] bytes, int from) {
        return Arrays.copyOfRange(bytes, from, bytes.length);
    }
}
