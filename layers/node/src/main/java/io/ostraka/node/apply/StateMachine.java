package io.ostraka.node.apply;

import io.ostraka.core.check.Check;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CatalogRemovals;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.legacy.ReferencedRecords;
import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import io.ostraka.storage.Batch;
import io.ostraka.storage.CheckpointReader;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.StorageFailure;
import io.ostraka.storage.StoreSnapshot;
import io.ostraka.storage.files.TableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The only writer of a member's store. It commits each {@link Applier}'s batch and publishes the new state. Thread-safe. */
@NullMarked
public final class StateMachine implements ReplicatedState {
    private static final Logger LOG = LoggerFactory.getLogger(StateMachine.class);

    private static final int MAX_TERM_ENDS = 8;

    /** A state, and the sequence number of the snapshots that are known to see it. */
    private record Published(AppliedState state, long sequence) {}

    private final Engine engine;
    private final HybridClock clock;
    private final Optional<AppliedMark> mark;
    private final FailedEntries failed;
    private final RecordPrefetcher prefetcher;
    private final Progress progress;
    private final ApplyTimes applyTimes = new ApplyTimes();
    private final WriteStatistics statistics = new WriteStatistics();
    private final List<Consumer<CatalogRemovals>> removalListeners = new CopyOnWriteArrayList<>();
    private final ReentrantLock writing = new ReentrantLock();
    private volatile CommitLog log;
    private volatile Applier.StoreState stored;
    private volatile Published current;

    /** Set before a batch is written, for the snapshots that are taken before it is published. */
    private volatile AppliedState next;

    private volatile List<LogPosition> termEnds = List.of();
    private long oplogBytes;
    private boolean stopped;

    private StateMachine(Engine engine, HybridClock clock, AppliedState state, Optional<AppliedMark> mark) {
        this.engine = engine;
        this.clock = clock;
        this.mark = mark;
        prefetcher = new RecordPrefetcher(engine);
        failed = new FailedEntries(engine.files().directory());
        log = CommitLog.external(engine);
        current = new Published(state, -1);
        next = state;
        progress = new Progress(state.time());
        applyTimes.record(clock.source().nanos(), state.time(), state.prepared());
        stored = loadStoreState();
        clock.applied(new BsonTimestamp(state.time()));
    }

    /** Opens a store that has no progress mark. {@code incarnation} is used if it is empty. */
    public static StateMachine open(Engine engine, HybridClock clock, UUID incarnation) {
        return open(engine, clock, incarnation, Optional.empty(), false);
    }

    /**
     * Opens a store, and replays its journal after a crash. Entries are not durable until a log is chosen.
     *
     * @param hasRaftLog whether the store may be behind the mark, because a Raft log holds the rest
     */
    public static StateMachine open(
            Engine engine, HybridClock clock, UUID incarnation, Optional<AppliedMark> mark, boolean hasRaftLog) {
        AppliedState state = loadState(engine)
                .orElseGet(() -> new AppliedState(LogPosition.start(incarnation), 0, Catalog.EMPTY, List.of()));
        StateMachine machine = new StateMachine(engine, clock, state, mark);
        LocalLog.recover(
                engine,
                state.position(),
                machine::apply,
                () -> mark.filter(_ -> !hasRaftLog)
                        .ifPresent(known ->
                                known.check(machine.state(), engine.files().directory())));
        return machine;
    }

    private static Optional<AppliedState> loadState(Engine engine) {
        try (StoreSnapshot view = engine.read()) {
            return MetaRows.position(view).map(at -> {
                Catalog catalog = MetaRows.catalog(view, at.highestIdent());
                return new AppliedState(at.position(), at.time(), catalog, PreparedTransaction.load(view, catalog));
            });
        }
    }

    private Applier.StoreState loadStoreState() {
        try (StoreSnapshot view = engine.read();
                Batch batch = engine.batch()) {
            History history = new History(view, clock.source());
            if (!MetaRows.keepsHistory(view)) {
                history.discard(batch);
            }
            if (!batch.isEmpty()) {
                var _ = log.writeDerived(batch);
            }
            return new Applier.StoreState(
                    history,
                    RedoLog.load(view),
                    new LogTruncator(),
                    new ReferencedRecords(engine, ahead -> log.writeDerived(ahead)),
                    new HashMap<>());
        }
    }

    /** Returns this state for a group of one member. */
    public ReplicatedState withLocalLog() {
        return use(new LocalLog(engine));
    }

    /** Returns this state for a Raft group, whose log already holds the entries. */
    public ReplicatedState withRaftLog() {
        return use(CommitLog.external(engine));
    }

    private ReplicatedState use(CommitLog chosen) {
        exclusively(() -> {
            Check.that(!stopped, "a failed member keeps its log");
            log.close();
            // A local log covers only its own writes, so it starts and ends with a flushed store.
            if (log instanceof LocalLog || chosen instanceof LocalLog) {
                engine.flush();
            }
            log = chosen;
        });
        return this;
    }

    @Override
    public List<Long> apply(List<LogEntry> entries) {
        writing.lock();
        try (Batch batch = engine.batch();
                StoreSnapshot snapshot = engine.read()) {
            List<LogEntry> effective = failed.filter(entries);
            log.begin(effective);
            Applier applier = new Applier(batch, snapshot, stored, state(), engine.files()::undoRoomBytes);
            AppliedState after = applier.apply(effective, failed);
            // A message that depends on this batch must carry its time, or a restore could keep an effect without its
            // cause.
            clock.heard(new BsonTimestamp(after.time()), true);
            LogPosition previous = applied();
            for (LogEntry entry : entries) {
                noteTermEnd(previous, entry.position());
                previous = entry.position();
            }
            next = after;
            oplogBytes += applier.oplogBytes();
            publish(log.commit(batch));
            applier.prepared().publish();
            if (CheckedMode.ENABLED) {
                try (StoreSnapshot written = engine.read()) {
                    new BatchCheck(snapshot, written).run(applier.proposals(), after, stored.counters());
                }
            }
            for (Proposal proposal : applier.proposals()) {
                statistics.observe(proposal, after.catalog());
            }
            return applier.times();
        } catch (RuntimeException | Error e) {
            stopped = true;
            log.abort(e);
            throw e;
        } finally {
            writing.unlock();
        }
    }

    private void noteTermEnd(LogPosition last, LogPosition following) {
        if (last.term() != following.term() || !last.incarnation().equals(following.incarnation())) {
            termEnds = Stream.concat(Stream.of(last), termEnds.stream())
                    .limit(MAX_TERM_ENDS)
                    .toList();
        }
    }

    /** Returns the last positions of the latest terms whose end this process has applied, newest first. */
    public List<LogPosition> termEnds() {
        return termEnds;
    }

    private void publish(long sequence) {
        Catalog before = state().catalog();
        boolean catalogChanged = !next.catalog().equals(before);
        if (mark.isPresent()) {
            mark.get().advance(next);
        }
        applyTimes.record(clock.source().nanos(), next.time(), next.prepared());
        current = new Published(next, sequence);
        clock.applied(new BsonTimestamp(next.time()));
        if (catalogChanged) {
            CatalogRemovals removals = CatalogRemovals.between(before, next.catalog());
            if (!removals.isEmpty()) {
                removalListeners.forEach(listener -> listener.accept(removals));
            }
        }
        progress.publish(next.time(), catalogChanged, oplogBytes);
    }

    /** Reports each drop and rename once it is visible. The listener runs on the applying thread, and must not wait or throw. */
    public void onRemoval(Consumer<CatalogRemovals> listener) {
        removalListeners.add(listener);
    }

    /** Returns the latest state. For that of a snapshot, use {@link #stateOf}. */
    public AppliedState state() {
        return current.state();
    }

    /** Returns a snapshot's state, or empty if later batches have replaced it. */
    public Optional<AppliedState> stateOf(StoreSnapshot view) {
        Published published = current;
        if (view.sequence() == published.sequence()) {
            return Optional.of(published.state());
        }
        Optional<LogPosition> position = MetaRows.position(view).map(MetaRows.Position::position);
        return Stream.of(published.state(), next)
                .filter(state -> position.map(state.position()::equals)
                        .orElse(state.position().index() == 0))
                .findFirst();
    }

    public Progress progress() {
        return progress;
    }

    public ApplyTimes applyTimes() {
        return applyTimes;
    }

    public WriteStatistics statistics() {
        return statistics;
    }

    @Override
    public LogPosition applied() {
        return state().position();
    }

    @Override
    public LogPosition highestApplied() {
        return mark.map(AppliedMark::position).orElseGet(this::applied);
    }

    /** Deletes the journal segments that are kept only for reuse. */
    public void trimJournal() {
        log.trim();
    }

    /** Deletes the journal, whose reused segments hold former writes. Throws under {@code fsyncLock}. */
    public void restartJournal() {
        engine.files().flushUnlessFrozen(); // Writes wait for the second flush, which is then short.
        engine.files()
                .whileUnfrozen(
                        "delete the journal",
                        () -> exclusively(() -> {
                            if (!stopped) {
                                log.restart();
                            }
                        }));
    }

    /** Writes a batch that changes nothing, so that the next flush creates a file. */
    public void touch() {
        writeDerived(batch -> batch.delete(Family.META, new byte[1]));
    }

    /** Deletes the history beyond the limits, and the dropped data that only it needed. */
    public void expireHistory(HistoryLimits limits) {
        writeDerived(batch -> {
            stored.history().expire(limits, state().time(), batch);
            for (int ident : stored.history().releaseDropped(batch)) {
                // Collections and indexes share one sequence of idents, so one of these ranges is empty.
                stored.referenced().drop(batch, ident);
                new IndexStore(ident).deleteAll(batch);
            }
        });
    }

    /** Lowers {@link MetaRows#deletedBytes} after a compaction. */
    public void recordCompaction(int collection, long deletedBytes) {
        writeDerived(batch -> {
            try (StoreSnapshot view = engine.read()) {
                MetaRows.subtractDeletedBytes(view, batch, collection, deletedBytes);
                stored.counters().remove(collection);
            }
        });
    }

    /** Deletes the entries that this member's search indexes no longer need. */
    public void truncate(RecordLog records, RecordLog.Position position) {
        writeDerived(batch -> {
            try (StoreSnapshot view = engine.read()) {
                records.truncate(batch, stored.truncator(), view, position);
            }
        });
    }

    /** Returns the dropped collections and indexes that the history still needs: the time of each drop, by ident. */
    public Map<Integer, Long> retainedDrops() {
        writing.lock();
        try {
            return new HashMap<>(stored.history().retained());
        } finally {
            writing.unlock();
        }
    }

    /** For a store from a backup, which has no undo records: ends its history, deletes its redo log and ignores leases. */
    public void startRestore() {
        writeDerived(batch -> {
            stored.redo().disable(batch);
            stored.history().discard(batch);
        });
    }

    private void writeDerived(Consumer<Batch> changes) {
        exclusively(() -> {
            try (Batch batch = engine.batch()) {
                if (!stopped) {
                    changes.accept(batch);
                }
                if (!batch.isEmpty()) {
                    current = new Published(next, log.writeDerived(batch));
                }
            }
        });
    }

    @Override
    public void moveTo(LogPosition position) {
        writeDerived(batch -> {
            noteTermEnd(applied(), position);
            next = new AppliedState(position, state().time(), state().catalog(), state().prepared());
            MetaRows.putPosition(batch, next);
        });
        engine.flush();
    }

    @Override
    public boolean hasRoom(long extraBytes) {
        return engine.files().hasRoom(extraBytes);
    }

    @Override
    public void prefetch(List<byte[]> proposals) {
        prefetcher.prefetch(proposals);
    }

    @Override
    public void flush() {
        engine.flush();
        engine.files().recordManifest();
    }

    @Override
    public LogPosition save(Path folder) {
        engine.sealedCheckpoint(folder);
        return CheckpointReader.metadata(folder, MetaRows.positionKey())
                .map(row -> MetaRows.Position.decode(row).position())
                .orElseGet(() -> LogPosition.start(applied().incarnation()));
    }

    @Override
    public void verifySaved(Path file) throws IOException {
        if (TableFiles.isTable(file.toString())) {
            engine.files().verifyTable(file);
        } else {
            TableFiles.verifyManifest(Objects.requireNonNull(file.getParent()));
        }
    }

    @Override
    public void restore(Path folder) {
        exclusively(() -> {
            state().prepared()
                    .forEach(
                            transaction -> transaction
                                    .decided()
                                    .completeExceptionally(
                                            ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                                                    "The read was interrupted because this member was resynced. Retry the operation.")));
            // The new store has sequence numbers of its own.
            current = new Published(state(), -1);
            termEnds = List.of();
            engine.replaceBy(folder);
            stored = loadStoreState();
            next = loadState(engine)
                    .orElseThrow(
                            () -> new IllegalStateException("The checkpoint from the primary has no log position"));
            publish(-1);
        });
    }

    /** Closes the log. Call it after the last batch and before closing the engine. */
    public void close() {
        try {
            exclusively(() -> {
                stopped = true;
                log.close();
            });
        } catch (StorageFailure e) {
            LogEvent.log(
                    LOG.atWarn(), 20_000_488, "The flush at shutdown failed; the next start replays the journal", e);
        }
    }

    private void exclusively(Runnable work) {
        writing.lock();
        try {
            work.run();
        } finally {
            writing.unlock();
        }
    }
}
