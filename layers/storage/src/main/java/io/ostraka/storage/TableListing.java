package io.ostraka.storage;

import io.ostraka.core.time.Clock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyMetaData;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.SstFileReader;
import org.rocksdb.TableProperties;

/**
 * A cached list of one family's table files. Listing holds RocksDB's mutex, so a large store is listed rarely. Not thread-safe.
 */
@NullMarked
public final class TableListing {
    private static final int FILES_PER_SECOND = 500;

    private final Engine engine;
    private final Family family;
    private final Clock clock;
    private final Map<String, Boolean> tombstones = new HashMap<>();
    private @Nullable ColumnFamilyMetaData listed;
    private long version;
    private boolean outdated;
    private long nextNanos;

    public TableListing(Engine engine, Family family, Clock clock) {
        this.engine = engine;
        this.family = family;
        this.clock = clock;
        nextNanos = clock.nanos();
    }

    Family family() {
        return family;
    }

    /** Reports that files have changed, and returns the first version of the list that will show it. */
    long invalidate() {
        outdated = true;
        return version + 1;
    }

    /** Returns the list, or empty while it is older than {@code minVersion}. */
    Optional<ColumnFamilyMetaData> get(long minVersion) {
        if (outdated && clock.nanos() - nextNanos >= 0) {
            ColumnFamilyMetaData files = engine.withStore(
                    "list the table files", store -> store.database().getColumnFamilyMetaData(store.handle(family)));
            listed = files;
            tombstones.clear();
            outdated = false;
            version++;
            nextNanos = clock.nanos() + TimeUnit.SECONDS.toNanos(files.fileCount() / FILES_PER_SECOND);
        }
        return Optional.ofNullable(version >= minVersion ? listed : null);
    }

    boolean exists(SstFileMetaData file) {
        return Files.exists(pathOf(file));
    }

    boolean mayHaveTombstones(SstFileMetaData file) {
        // RocksDB lists the counts of only those files whose properties it has loaded.
        return file.numEntries() > 0
                ? file.numDeletions() > 0
                : tombstones.computeIfAbsent(file.fileName(), _ -> readsTombstones(file));
    }

    private boolean readsTombstones(SstFileMetaData file) {
        try (Options options = new Options();
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(pathOf(file).toString());
            TableProperties properties = reader.getTableProperties();
            return properties.getNumDeletions() + properties.getNumRangeDeletions() > 0;
        } catch (RocksDBException _) {
            return true; // A compaction may have moved its keys to a file that is not listed yet.
        }
    }

    private Path pathOf(SstFileMetaData file) {
        return Path.of(file.path(), file.fileName());
    }
}
