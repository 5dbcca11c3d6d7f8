package io.ostraka.node.erasure;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.OplogImages;
import io.ostraka.node.apply.RedoLog;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.expiry.SessionExpiry;
import io.ostraka.node.local.Profiles;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.storage.Engine;
import io.ostraka.storage.StorageFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's background task for {@code deletedDataRetention}. As primary, it expires the shared copies and writes marks. In every
 * state, it runs a pass for the newest mark that its history and logs have passed. Thread-safe, with one thread for the task.
 */
@NullMarked
public final class Erasure implements Task.Step {
    private static final Logger LOG = LoggerFactory.getLogger(Erasure.class);
    private static final int PASSES_PER_RETENTION = 8;
    private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);
    private static final Duration MAX_POLL = Duration.ofSeconds(30);

    /** A waiting pass gets at least this long before one for a newer mark replaces it. */
    private static final Duration MIN_PATIENCE = Duration.ofMinutes(1);

    /**
     * What erasure works with.
     *
     * @param transfers returns the earliest wall-clock time of a deletion that each kind of migrated copy may have missed
     */
    public record Parts(
            Path directory,
            Engine engine,
            StateMachine machine,
            Snapshots snapshots,
            Replication replication,
            WriteUnits units,
            AtomicWrite writer,
            PlacementGuard guard,
            SessionExpiry sessions,
            OplogTruncator oplog,
            Profiles profiles,
            BackgroundScheduler background,
            Function<Snapshot, Map<ErasureHold, Long>> transfers,
            Supplier<Optional<Duration>> retention,
            LongSupplier historySeconds) {}

    /** A member's part in its replica set. {@code requestNoop} makes the primary write a no-op. */
    public record Replication(
            BooleanSupplier isPrimary,
            Supplier<Optional<RaftGroup>> raft,
            Path raftDirectory,
            Consumer<Operation> requestNoop) {}

    /** The result of the passes, which holds only for the store that they ran on. A resync replaces that store. */
    private record Status(int store, long erasedBeforeMillis, List<BsonDocument> holds) {}

    private final Parts parts;
    private final Clock clock;
    private volatile Status status = new Status(0, 0, List.of());
    private @Nullable ErasurePass pass;

    public Erasure(Parts parts) {
        this.parts = parts;
        clock = parts.background().clock();
    }

    static Duration interval(Duration retention) {
        return Collections.max(List.of(MIN_INTERVAL, retention.dividedBy(PASSES_PER_RETENTION)));
    }

    /** Returns the start of the second in which a cluster time lies. */
    public static long millisOf(long clusterTime) {
        return (clusterTime >>> 32) * 1_000;
    }

    @Override
    public Trigger run(Operation operation) {
        Optional<Duration> retention = parts.retention().get();
        if (retention.isEmpty()) {
            pass = null;
            return Trigger.after(MIN_INTERVAL);
        }
        if (status.store() != parts.engine().replacements()) {
            pass = null;
            status = new Status(parts.engine().replacements(), 0, List.of());
        }
        List<BsonDocument> holds = new ArrayList<>();
        attempt(holds, operation, () -> expireAsPrimary(retention.get(), operation));
        attempt(holds, operation, () -> erase(retention.get(), operation).forEach(hold -> holds.add(hold.toBson())));
        status = new Status(status.store(), status.erasedBeforeMillis(), List.copyOf(holds));
        return Trigger.after(
                Collections.min(List.of(MAX_POLL, interval(retention.get()).dividedBy(4))));
    }

    private void attempt(List<BsonDocument> holds, Operation operation, Runnable work) {
        try {
            work.run();
        } catch (CommandException | StorageFailure | UncheckedIOException e) {
            operation.checkAlive();
            holds.add(ErasureHold.describe("error", String.valueOf(e.getMessage())));
        }
    }

    private void expireAsPrimary(Duration retention, Operation operation) {
        if (!parts.replication().isPrimary().getAsBoolean()) {
            return;
        }
        ErasureMarks marks = ErasureMarks.read(parts.snapshots());
        if (marks.newest()
                .filter(mark -> Math.abs(clock.wallMillis() - mark.wallMillis())
                        < interval(retention).toMillis())
                .isEmpty()) {
            // The other half of the retention is for the marks, the passes, and the copies that are made of copies.
            long oplogMillis = Math.max(
                    retention.toMillis() / 2, 1_000 * parts.historySeconds().getAsLong());
            new SharedCopies(parts).expire(retention, marks, operation);
            parts.oplog().trimOlder(oplogMillis, operation);
        }
    }

    private List<ErasureHold> erase(Duration retention, Operation operation) {
        ErasureMarks marks = ErasureMarks.read(parts.snapshots());
        Set<ErasureHold> holds = new TreeSet<>(marks.heldBy());
        ErasureMarks.@Nullable Mark passed = null;
        try (Snapshot snapshot = parts.snapshots().open()) {
            for (ErasureMarks.Mark mark : marks.marks()) {
                List<ErasureHold> logs = logsWith(snapshot, mark);
                passed = logs.isEmpty() ? mark : passed;
                if (clock.wallMillis() - mark.wallMillis() > retention.toMillis()) {
                    holds.addAll(logs);
                }
            }
        }
        long patience = Math.max(MIN_PATIENCE.toNanos(), interval(retention).toNanos());
        if (passed != null
                && passed.clearBeforeMillis() > status.erasedBeforeMillis()
                && (pass == null || (!pass.mark.equals(passed) && clock.nanos() - pass.startedNanos > patience))) {
            pass = new ErasurePass(parts, passed, operation);
        }
        if (pass != null) {
            holds.addAll(advance(pass, operation));
        }
        return List.copyOf(holds);
    }

    /** Returns the logs that still have something from before a mark. */
    private static List<ErasureHold> logsWith(Snapshot snapshot, ErasureMarks.Mark mark) {
        List<ErasureHold> logs = new ArrayList<>();
        if (Long.compareUnsigned(snapshot.historyStart(), mark.time()) < 0) {
            logs.add(ErasureHold.HISTORY);
        }
        if (Long.compareUnsigned(snapshot.oplogFrom(), mark.time()) <= 0
                || Long.compareUnsigned(OplogImages.oldest(snapshot.store()), mark.time()) <= 0) {
            logs.add(ErasureHold.OPLOG);
        }
        if (RedoLog.load(snapshot.store()).hasBytesBefore(mark.redoEnd())) {
            logs.add(ErasureHold.BACKUP);
        }
        return logs;
    }

    private List<ErasureHold> advance(ErasurePass running, Operation operation) {
        List<ErasureHold> waiting;
        try {
            waiting = running.advance(operation);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (CommandException e) {
            // Its sweeps may have ended, so only a new pass repeats them.
            pass = null;
            throw e;
        }
        if (waiting.isEmpty()) {
            pass = null;
            status = new Status(status.store(), running.mark.clearBeforeMillis(), List.of());
            LOG.debug(
                    "Erased the data that was deleted before {}",
                    Instant.ofEpochMilli(running.mark.clearBeforeMillis()));
        }
        return waiting;
    }

    /** Returns this member's part of {@code erasureStatus}. */
    public BsonDocument report() {
        Status last = status;
        BsonDocument reply = new BsonDocument();
        BsonArray holds = new BsonArray(last.holds());
        if (last.erasedBeforeMillis() > 0 && last.store() == parts.engine().replacements()) {
            reply.append("erasedBefore", new BsonDateTime(last.erasedBeforeMillis()));
        }
        if (parts.retention().get().isEmpty()) {
            holds = new BsonArray(List.of(ErasureHold.describe(
                    "disabled",
                    "The cluster parameter deletedDataRetention is not set, or has not reached this member yet.")));
        } else if (reply.isEmpty() && holds.isEmpty()) {
            holds.add(ErasureHold.describe("firstPass", "This member has not finished a pass since it started."));
        }
        return reply.append("heldBy", holds);
    }
}
