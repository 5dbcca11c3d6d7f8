package io.ostraka.storage.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** Identifies and verifies RocksDB's immutable table files. */
@NullMarked
public final class TableFiles {
    /** Covers the footer and the properties block, which holds the file's unique ID. */
    private static final int TAIL_BYTES = 64 << 10;

    private TableFiles() {}

    public static boolean isTable(String fileName) {
        return fileName.endsWith(".sst");
    }

    /** Returns an ID that only copies of this file share. Names do not suffice: members use the same numbers. */
    public static UUID identity(Path table) throws IOException {
        try (InputStream in = Files.newInputStream(table)) {
            in.skipNBytes(Math.max(0, Files.size(table) - TAIL_BYTES));
            ByteBuffer digest =
                    ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(in.readAllBytes()));
            return new UUID(digest.getLong(), digest.getLong());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Checks the block checksums that were computed when the file was written. */
    public static void verify(Path table) throws IOException {
        verify(table, true);
    }

    /** Verifies a file inside a server, where an unreadable sector of a mapped file would kill the process. */
    public static void verifyUnmapped(Path table) throws IOException {
        verify(table, false);
    }

    /** Verifies the manifest of a checkpoint. */
    public static void verifyManifest(Path checkpoint) throws IOException {
        StoreIntegrity.check(checkpoint);
    }

    private static void verify(Path table, boolean mapped) throws IOException {
        NativeLibrary.load();
        try (Options options = new Options().setAllowMmapReads(mapped);
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(table.toString());
            reader.verifyChecksum();
        } catch (RocksDBException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
