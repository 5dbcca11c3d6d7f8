package io.ostraka.storage.files;

import io.ostraka.core.file.Directories;
import io.ostraka.core.log.LogEvent;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.DbPath;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A manifest that is invalid from an offset beyond its recorded length. RocksDB rejects most such files, so the tail must go.
 *
 * <p>The recorded length lags, so the tail may have been synced and damaged later. Dropping it is still safe if every file
 * that the rest needs exists. Journal segments and Raft entries do, because they are discarded only after the length is
 * recorded. RocksDB deletes table files and its write-ahead logs right after its own sync, so those are checked here.
 */
@NullMarked
record TornManifest(Path directory, Path manifest, long validBytes) {
    private static final Logger LOG = LoggerFactory.getLogger(TornManifest.class);

    /** Holds a truncated copy, so that a store that is refused stays unchanged. */
    private static final String TRIAL = "ostraka.trial";

    /** Removes the tail, or throws if that would lose data. */
    void truncate() throws IOException {
        Path trial = directory.resolve(TRIAL);
        Directories.delete(trial);
        try {
            Files.createDirectory(trial);
            Files.copy(directory.resolve("CURRENT"), trial.resolve("CURRENT"));
            truncate(Files.copy(manifest, trial.resolve(directory.relativize(manifest))));
            checkFiles(trial);
        } catch (RocksDBException e) {
            IOException failure = refusal(String.valueOf(e.getMessage()));
            failure.initCause(e);
            throw failure;
        } finally {
            Directories.delete(trial);
        }
        truncate(manifest);
        LogEvent.log(
                LOG.atWarn(),
                20_000_063,
                "Removed the torn end of {manifest} from byte {offset}. The logs still hold its writes",
                manifest,
                validBytes);
    }

    private void truncate(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(validBytes).force(true);
        }
    }

    /** Lets RocksDB read the truncated copy, and looks for the files that it names. */
    private void checkFiles(Path trial) throws IOException, RocksDBException {
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        try (DBOptions options = new DBOptions()
                        .setDbPaths(List.of(new DbPath(directory, Long.MAX_VALUE)))
                        .setMaxOpenFiles(32)
                        .setSkipStatsUpdateOnDbOpen(true);
                ColumnFamilyOptions tables = new ColumnFamilyOptions();
                Options listing = new Options(options, tables);
                RocksDB store = RocksDB.openReadOnly(
                        options,
                        trial.toString(),
                        RocksDB.listColumnFamilies(listing, trial.toString()).stream()
                                .map(name -> new ColumnFamilyDescriptor(name, tables))
                                .toList(),
                        handles)) {
            try {
                for (LiveFileMetaData table : store.getLiveFilesMetaData()) {
                    if (Files.notExists(Path.of(directory + table.fileName()))) {
                        throw refusal(table.fileName().substring(1) + " is missing");
                    }
                }
                checkWriteAheadLog(store.getLongProperty("rocksdb.min-log-number-to-keep"));
            } finally {
                handles.forEach(ColumnFamilyHandle::close);
            }
        }
    }

    /** A flush names the oldest log that is still needed. Until the first flush, that log has a lower number than the manifest. */
    private void checkWriteAheadLog(long firstNeeded) throws IOException {
        long limit = Math.max(firstNeeded, StoreIntegrity.manifestNumber(String.valueOf(manifest.getFileName())));
        Optional<Long> oldest = Directories.list(directory, "\\d{1,18}\\.log").stream()
                .map(log -> Long.valueOf(String.valueOf(log.getFileName()).replace(".log", "")))
                .min(Long::compare);
        if (oldest.isPresent() && oldest.get() > limit) {
            throw refusal("an earlier journal (*.log) is missing");
        }
    }

    private IOException refusal(String reason) {
        return StoreIntegrity.damaged(
                manifest, "is corrupt from byte " + validBytes + ", and the store needs that part: " + reason);
    }
}
