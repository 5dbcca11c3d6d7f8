package io.ostraka.storage;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Merges adjacent small tables of records. Ingested files overlap nothing, so RocksDB may never compact them, and each table slows
 * every flush and ingestion a little. Not thread-safe.
 */
@NullMarked
public final class SmallTableMerger {
    private static final Logger LOG = LoggerFactory.getLogger(SmallTableMerger.class);

    /** A store with no more small tables than this is not worth rewriting. */
    private static final int TOLERATED_TABLES = 1_024;

    /** A table is small if this many fit in one of the usual size. */
    private static final int MIN_RUN = 4;

    private record Run(int level, List<String> files, long bytes) {}

    private final Engine engine;
    private final int tolerated;
    private final Deque<Run> planned = new ArrayDeque<>();
    private long nextPlanAt;

    public SmallTableMerger(Engine engine) {
        this(engine, TOLERATED_TABLES);
    }

    SmallTableMerger(Engine engine, int tolerated) {
        this.engine = engine;
        this.tolerated = tolerated;
    }

    /** Writes at most one table, and returns false if there was nothing to do. Throws OutOfDiskSpace if it may not fit. */
    public boolean step() {
        // Listing the tables holds RocksDB's mutex, so it waits for a number of ingestions.
        if (planned.isEmpty() && engine.files().ingestedTables() >= nextPlanAt) {
            nextPlanAt = engine.files().ingestedTables() + tolerated / MIN_RUN;
            engine
                    .withStore(
                            "list the table files",
                            store -> store.database().getColumnFamilyMetaData(store.handle(Family.RECORDS)))
                    .levels()
                    .stream()
                    .filter(level -> level.level() > 0)
                    .forEach(this::plan);
            if (planned.stream().mapToInt(run -> run.files().size()).sum() <= tolerated) {
                planned.clear();
            }
        }
        Run run = planned.poll();
        if (run != null) {
            engine.files().rewrite(run.bytes(), store -> merge(store, run));
        }
        return run != null;
    }

    private void plan(LevelMetaData level) {
        long target = engine.limits().option(RocksOption.TARGET_FILE_SIZE_BASE);
        List<SstFileMetaData> files = level.files();
        for (int start = 0; start < files.size(); ) {
            int end = start;
            long bytes = 0;
            while (end < files.size() && bytes < target && files.get(end).size() < target / MIN_RUN) {
                bytes += files.get(end++).size();
            }
            if (end - start >= MIN_RUN) {
                planned.add(new Run(
                        level.level(),
                        files.subList(start, end).stream()
                                .map(SstFileMetaData::fileName)
                                .toList(),
                        bytes));
            }
            start = Math.max(end, start + 1);
        }
    }

    private static boolean merge(StoreHandles store, Run run) throws RocksDBException {
        try (CompactionOptions options = new CompactionOptions()) {
            options.setCompression(CompressionType.DISABLE_COMPRESSION_OPTION); // Selects the family's compression.
            store.database().compactFiles(options, store.handle(Family.RECORDS), run.files(), run.level(), 0, null);
            return true;
        } catch (RocksDBException e) {
            Status.Code code = e.getStatus() == null
                    ? Status.Code.Undefined
                    : e.getStatus().getCode();
            if (code != Status.Code.Aborted && code != Status.Code.InvalidArgument) {
                throw e;
            }
            LOG.debug("Another compaction has taken one of the tables", e);
            return false;
        }
    }
}
