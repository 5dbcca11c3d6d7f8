package io.ostraka.storage;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.rocksdb.MutableDBOptions;

/**
 * Removes from a store's files everything that was deleted or overwritten before this object was created. Its methods must be
 * called in their order. Not thread-safe.
 */
@NullMarked
public final class StoreEraser {
    /** RocksDB's default for the growth of a manifest, in percent. */
    private static final int MANIFEST_GROWTH = 500;

    private static final int MAX_ROLL_ATTEMPTS = 3;

    private final Engine engine;
    private final BooleanSupplier released;
    private final List<RangeSweep> sweeps;

    public StoreEraser(Engine engine, Clock clock) {
        this.engine = engine;
        byte[] end = new byte[2 * Long.BYTES];
        Arrays.fill(end, (byte) -1);
        sweeps = Stream.of(Family.values())
                .map(family -> new RangeSweep(
                        engine,
                        new TableListing(engine, family, clock),
                        new byte[1],
                        end,
                        RangeSweep.Target.OLD_VERSIONS,
                        Long.MAX_VALUE))
                .toList();
        released = engine.olderSnapshots().closedIf(_ -> true);
    }

    /** Whether the snapshots that could see the data have been closed. */
    public boolean isReleased() {
        return released.getAsBoolean();
    }

    /**
     * Rewrites the table files that may hold the data. Throws OutOfDiskSpace, or ConflictingOperationInProgress under
     * {@code fsyncLock}.
     *
     * @param runner runs each step, which returns false if it could do nothing yet
     */
    public void compact(Consumer<BooleanSupplier> runner) {
        engine.files().checkRoomToCompact();
        flush();
        Set<Path> before = new HashSet<>(engine.files().tables());
        for (RangeSweep sweep : sweeps) {
            while (!sweep.isDone()) {
                runner.accept(sweep::step);
            }
        }
        // RocksDB can end a compaction early without an error. It clears the sequence numbers of a file that has no old
        // data.
        boolean skipped = engine.withStore(
                "list the table files",
                store -> store.database().getLiveFilesMetaData().stream()
                        .anyMatch(file -> file.largestSeqno() > 0
                                && before.contains(Path.of(file.path(), file.fileName()))
                                && sweeps.getFirst().mayPrecede(file)));
        if (skipped) {
            throw ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS.because("A compaction was interrupted");
        }
    }

    /**
     * Starts a new manifest, because the current one has the first and last keys of all former files.
     *
     * @param write writes something to the store, so that a flush must edit the manifest
     */
    public void renewManifest(Runnable write) {
        List<Path> before = engine.files().metadata();
        limitManifest(1, 0);
        try {
            for (int attempt = 0; engine.files().metadata().equals(before); attempt++) {
                if (attempt == MAX_ROLL_ATTEMPTS) {
                    throw ErrorCode.OPERATION_FAILED.because("RocksDB did not start a new manifest");
                }
                write.run();
                flush();
            }
        } finally {
            limitManifest(StoreOptions.MANIFEST_BYTES, MANIFEST_GROWTH);
        }
        engine.files().unlessFrozen(engine.files()::recordManifest);
    }

    private void flush() {
        engine.files().flushUnlessFrozen();
        engine.files().checkNotFrozen("erase deleted data");
    }

    /** RocksDB can change these options of an open store, but its Java builder does not know them. */
    private void limitManifest(long bytes, int growthPercent) {
        MutableDBOptions options;
        try {
            Constructor<MutableDBOptions> constructor =
                    MutableDBOptions.class.getDeclaredConstructor(String[].class, String[].class);
            constructor.setAccessible(true);
            options = constructor.newInstance(
                    new String[] {"max_manifest_file_size", "max_manifest_space_amp_pct"},
                    new String[] {Long.toString(bytes), Integer.toString(growthPercent)});
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("This version of RocksDB has other options", e);
        }
        engine.files()
                .whileUnfrozen(
                        "erase deleted data",
                        () -> engine.withStore("limit the manifest", store -> {
                            store.database().setDBOptions(options);
                            return true;
                        }));
    }

    /** Returns a condition that holds once the replaced files are deleted. Open iterators keep them. */
    public BooleanSupplier replacedFilesDeleted() throws IOException {
        Set<Path> unused = new HashSet<>(Directories.list(engine.folder(), ".*\\.sst|MANIFEST-\\d+|ingest-.*"));
        return () -> {
            engine.files().tables().forEach(unused::remove);
            engine.files().metadata().forEach(unused::remove);
            unused.removeIf(Files::notExists);
            return unused.isEmpty();
        };
    }
}
