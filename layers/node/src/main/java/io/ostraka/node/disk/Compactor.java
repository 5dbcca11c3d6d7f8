package io.ostraka.node.disk;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.Snapshots;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.SmallTableMerger;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts every compaction of a member's store that RocksDB does not start itself: of deleted data, of small tables, and on
 * request. Thread-safe, except that only {@link DiskMaintenance} plans and steps.
 */
@NullMarked
public final class Compactor {
    private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);

    private final Engine engine;
    private final Snapshots snapshots;
    private final TaskScope tasks;
    private final SpaceReclaimer reclaimer;
    private final SmallTableMerger merger;
    private @Nullable Task autoCompact;

    public Compactor(Engine engine, StateMachine machine, Snapshots snapshots, TaskScope tasks, Clock clock) {
        this.engine = engine;
        this.snapshots = snapshots;
        this.tasks = tasks;
        reclaimer = new SpaceReclaimer(engine, machine, snapshots, clock);
        merger = new SmallTableMerger(engine);
    }

    /** Looks for deleted data that is worth compacting. */
    void plan(boolean diskLow) {
        reclaimer.plan(diskLow);
    }

    /** Compacts a few files, and returns false if there was nothing to do. Merging frees no space, so it waits for a full disk to clear. */
    boolean step(boolean diskLow) {
        return reclaimer.step() || (!diskLow && merger.step());
    }

    /** Starts compacting all collections once. Throws ObjectIsBusy if an earlier pass is still running. */
    public synchronized void startAutoCompact(long targetMegabytes) {
        if (autoCompact != null && autoCompact.isRunning()) {
            throw ErrorCode.OBJECT_IS_BUSY.because("autoCompact is already running; stop it with {autoCompact: false}");
        }
        autoCompact = tasks.task("auto-compact").onPlatformThread();
        Operation operation = autoCompact.operation();
        autoCompact.execute(() -> {
            try {
                long freed = snapshots.catalog().all().stream()
                        .filter(collection -> !collection.isView())
                        .mapToLong(collection -> compact(collection, targetMegabytes, operation))
                        .sum();
                LogEvent.log(LOG.atInfo(), 20_000_003, "autoCompact has freed {bytes} bytes", freed);
            } catch (CommandException ended) {
                LogEvent.log(LOG.atInfo(), 20_000_002, "autoCompact has ended: {reason}", ended.getMessage());
            }
        });
    }

    public synchronized void stopAutoCompact() {
        if (autoCompact != null) {
            autoCompact.operation().kill(ErrorCode.INTERRUPTED.because("autoCompact was disabled"));
        }
    }

    /** Compacts a collection and its indexes unless they are smaller than the target, and returns the bytes freed. */
    public long compact(ReadableCollection collection, long targetMegabytes, Operation operation) {
        operation.checkAlive();
        RecordStore records = new RecordStore(collection.ident());
        long size = engine.estimatedBytes(Family.RECORDS, records.start(), records.end());
        for (IndexStore entries : collection.indexStores()) {
            size += engine.estimatedBytes(Family.INDEX, entries.start(), entries.end());
        }
        if (size >> 20 < targetMegabytes) {
            return 0;
        }
        long freed = compact(Family.RECORDS, records.start(), records.end(), operation);
        for (IndexStore entries : collection.indexStores()) {
            operation.checkAlive();
            freed += compact(Family.INDEX, entries.start(), entries.end(), operation);
        }
        return freed;
    }

    private long compact(Family family, byte[] from, byte[] to, Operation operation) {
        engine.files().checkRoomToCompact();
        engine.files().flushUnlessFrozen();
        long before = engine.estimatedBytes(family, from, to);
        byte[] position = from;
        while (!Arrays.equals(position, to)) {
            operation.checkAlive();
            position = engine.files().compactStep(family, position, to, Long.MAX_VALUE, operation::checkNotCanceled);
        }
        return before - engine.estimatedBytes(family, from, to);
    }
}
