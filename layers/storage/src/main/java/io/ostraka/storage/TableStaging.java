package io.ostraka.storage;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.Directories;
import io.ostraka.core.key.RecordId;
import io.ostraka.storage.files.TableFiles;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.SstFileWriter;

/** Converts between records, {@link RecordTable}s and the temporary files that RocksDB reads them from. Thread-safe. */
@NullMarked
final class TableStaging implements AutoCloseable {
    /** A built file normally waits only for its commit. This limits those of refused proposals. */
    private static final int MAX_KEPT_FILES = 8;

    /** The JDK keeps a direct buffer of this size for each thread. */
    private static final int COPY_BYTES = 256 << 10;

    private final Path directory;
    private final Options options;
    private final AtomicLong names = new AtomicLong();

    /** The files built here, by checksum, which the apply thread then need not write and sync. */
    private final SequencedMap<Integer, Path> kept = new LinkedHashMap<>();

    /** Takes ownership of {@code options}. */
    TableStaging(Path directory, Options options) {
        this.directory = directory;
        this.options = options;
    }

    void deleteLeftovers() throws IOException {
        for (Path file : Directories.list(directory, "ingest-\\d+\\.tmp")) {
            Files.delete(file);
        }
    }

    private Path newFile() {
        return directory.resolve("ingest-" + names.incrementAndGet() + ".tmp");
    }

    RecordTable build(int ident, RecordNumbers numbers, SortedMap<RecordId, RawDocument> records)
            throws RocksDBException, IOException {
        Path file = newFile();
        try {
            try (EnvOptions environment = new EnvOptions();
                    SstFileWriter writer = new SstFileWriter(environment, options)) {
                writer.open(file.toString());
                for (Map.Entry<RecordId, RawDocument> record : records.entrySet()) {
                    writer.put(
                            new RecordStore(ident).key(record.getKey()),
                            record.getValue().toByteArray());
                }
                writer.finish();
            }
            ByteBuffer bytes = read(file);
            TableFiles.verifyUnmapped(file);
            RecordTable table = new RecordTable(
                    ident, numbers, records.firstKey(), records.lastKey(), RecordTable.checksumOf(bytes), bytes);
            delete(keep(table, file));
            return table;
        } catch (RocksDBException | IOException | RuntimeException e) {
            delete(file);
            throw e;
        }
    }

    /** Returns the file that this one displaces. */
    private synchronized @Nullable Path keep(RecordTable table, Path file) {
        Path replaced = kept.put(table.checksum(), file);
        return kept.size() > MAX_KEPT_FILES ? kept.pollFirstEntry().getValue() : replaced;
    }

    private synchronized @Nullable Path take(RecordTable table) {
        return kept.remove(table.checksum());
    }

    /** Returns a file with the table's bytes, which the caller moves or deletes. */
    Path stage(RecordTable table) throws IOException {
        Path built = take(table);
        if (built != null && Files.exists(built) && read(built).equals(table.bytes())) {
            return built;
        }
        delete(built);
        Path file = newFile();
        ByteBuffer bytes = table.bytes();
        try (OutputStream out = Files.newOutputStream(file)) {
            for (int at = bytes.position(); at < bytes.limit(); at += COPY_BYTES) {
                out.write(bytes.array(), bytes.arrayOffset() + at, Math.min(COPY_BYTES, bytes.limit() - at));
            }
        }
        return file;
    }

    /** Reads the keys and values of a staged file, and deletes it. */
    void unpack(Path file, BiConsumer<byte[], byte[]> records) throws RocksDBException, IOException {
        try (Options uncached = new Options();
                SstFileReader reader = new SstFileReader(uncached);
                ReadOptions once = new ReadOptions().setFillCache(false)) {
            reader.open(file.toString());
            try (SstFileReaderIterator iterator = reader.newIterator(once)) {
                for (iterator.seekToFirst(); iterator.isValid(); iterator.next()) {
                    records.accept(iterator.key(), iterator.value());
                }
                iterator.status();
            }
        }
        delete(file);
    }

    private static ByteBuffer read(Path file) throws IOException {
        byte[] bytes = new byte[Math.toIntExact(Files.size(file))];
        try (DataInputStream in = new DataInputStream(Files.newInputStream(file))) {
            for (int at = 0; at < bytes.length; at += COPY_BYTES) {
                in.readFully(bytes, at, Math.min(COPY_BYTES, bytes.length - at));
            }
        }
        return ByteBuffer.wrap(bytes);
    }

    private static void delete(@Nullable Path file) throws IOException {
        if (file != null) {
            Files.deleteIfExists(file);
        }
    }

    @Override
    public void close() {
        options.close();
    }
}
