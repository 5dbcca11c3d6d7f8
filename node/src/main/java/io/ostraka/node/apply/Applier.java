package io.ostraka.node.apply;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.heat.KeySampler;
import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Engine;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Keys;
import io.ostraka.storage.ReadView;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.TableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonTimestamp;

/** The only writer of the store. {@link #apply} runs on one thread at a time; everything else on any. */
public final class Applier implements ReplicatedState {
    /** The family of the oplog keys: time (8) and row number (4). */
    private static final int OPLOG_KEY = 12;

    private final Engine engine;
    private final ProposalJournal journal;
    private final Optional<AppliedMark> mark;
    private final FailedEntries failed;
    private final Map<Integer, Long> deletedBytes = new ConcurrentHashMap<>();
    private final HybridClock clock;
    private final Map<Integer, Totals> totals = new HashMap<>();
    private final Progress progress;
    private RedoLog redo;
    private ReferencedRecords referenced;
    private volatile boolean refersToRecords;
    private final SnapshotHistory history =
            new SnapshotHistory(Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 64));
    private volatile AppliedState current;
    // Set before a batch is written and published after: a snapshot taken in between belongs to one of the two.
    private volatile AppliedState next;
    /** The present state once more, with what tells its snapshots without a look into them. */
    private volatile Seen seen = Seen.NOTHING;

    private final AtomicLong oplogBytesWritten = new AtomicLong();
    private final KeySampler keySampler = new KeySampler();
    private final RowCounters rowCounters = new RowCounters();

    /** @param sequence of the snapshots that see this state */
    private record Seen(AppliedState state, long sequence) {
        static final Seen NOTHING = new Seen(null, -1);
    }

    private Applier(Engine engine, HybridClock clock, AppliedState current, Optional<AppliedMark> mark) {
        this.engine = engine;
        this.mark = mark;
        failed = new FailedEntries(engine.files().directory());
        journal = new ProposalJournal(engine);
        this.clock = clock;
        this.current = current;
        this.next = current;
        redo = RedoLog.load(engine);
        referenced = new ReferencedRecords(engine, journal::writeAhead);
        progress = new Progress(current.time());
        history.add(engine.read(), current, current.time());
        clock.applied(new BsonTimestamp(current.time()));
    }

    /**
     * Reads what the store holds, and replays the journal after a crash.
     *
     * @param incarnation the group's, for a store that holds nothing yet
     */
    public static Applier open(Engine engine, HybridClock clock, UUID incarnation) {
        return open(engine, clock, incarnation, Optional.empty(), false);
    }

    /**
     * Opens the store of a member that records its progress in {@code mark}.
     *
     * @param hasRaftLog whether the store may be behind the mark, because a Raft log holds the rest
     */
    public static Applier open(
            Engine engine, HybridClock clock, UUID incarnation, Optional<AppliedMark> mark, boolean hasRaftLog) {
        AppliedState state = stored(engine)
                .orElseGet(() -> new AppliedState(LogPosition.start(incarnation), 0, Catalog.EMPTY, List.of()));
        Applier applier = new Applier(engine, clock, state, mark);
        applier.journal.recover(
                applier.applied(),
                entries -> {
                    applier.apply(entries);
                    applier.history.discardPast();
                },
                () -> mark.filter(_ -> !hasRaftLog)
                        .ifPresent(known ->
                                known.check(applier.state(), engine.files().directory())));
        return applier;
    }

    private static Optional<AppliedState> stored(Engine engine) {
        try (ReadView view = engine.read()) {
            return MetaRows.position(view).map(at -> {
                Catalog catalog = MetaRows.catalog(view, at.highestIdent());
                return new AppliedState(at.position(), at.time(), catalog, PreparedTransaction.load(view, catalog));
            });
        }
    }

    /** The state of now. For what belongs to a snapshot, ask {@link #stateOf}. */
    public AppliedState state() {
        return current;
    }

    public Progress progress() {
        return progress;
    }

    /** What stands beside a snapshot; empty if it is too old to tell, so that the caller takes a new one. */
    public Optional<AppliedState> stateOf(ReadView view) {
        Seen last = seen;
        if (view.sequence() == last.sequence()) {
            return Optional.of(last.state());
        }
        Optional<MetaRows.Position> stored = MetaRows.position(view);
        AppliedState before = current;
        AppliedState after = next;
        if (stored.isEmpty()) {
            return before.position().index() == 0 ? Optional.of(before) : Optional.empty();
        }
        if (stored.get().position().equals(before.position())) {
            return Optional.of(before);
        }
        return stored.get().position().equals(after.position()) ? Optional.of(after) : Optional.empty();
    }

    @Override
    public LogPosition applied() {
        return current.position();
    }

    @Override
    public LogPosition highestApplied() {
        return mark.map(AppliedMark::position).orElseGet(this::applied);
    }

    /** Returns the bytes of documents deleted from each collection since the previous call, by ident. */
    public Map<Integer, Long> takeDeletedBytes() {
        Map<Integer, Long> taken = new HashMap<>();
        deletedBytes.keySet().forEach(ident -> taken.put(ident, deletedBytes.remove(ident)));
        return taken;
    }

    /** Deletes the journal segments that are kept only for reuse. */
    public void trimJournal() {
        journal.trim();
    }

    public void expireHistory(long nowNanos) {
        history.expire(nowNanos, oplogBytesWritten.get());
    }

    public SnapshotHistory history() {
        return history;
    }

    /**
     * Applies entries as one atomic batch. They get consecutive cluster times, starting at or after their latest reading.
     *
     * @return for each entry, the {@code operationTime} of its write; see decision 38
     */
    @Override
    public List<Long> apply(List<LogEntry> entries) {
        try {
            List<LogEntry> effective = failed.filter(entries);
            journal.begin(effective);
            return applyBatch(effective);
        } catch (RuntimeException | Error e) {
            journal.abort(e);
            throw e;
        }
    }

    private List<Long> applyBatch(List<LogEntry> entries) {
        long reading = 0;
        int count = 0;
        for (LogEntry entry : entries) {
            if (entry.proposalTerm() == entry.position().term()) {
                long own = ProposalCodec.reading(entry.proposal());
                reading = count == 0 || Long.compareUnsigned(own, reading) > 0 ? own : reading;
                count++;
            }
        }
        long firstTime = timeAfter(current, reading);
        long lastTime = firstTime + count - 1;
        List<Long> times = new ArrayList<>(entries.size());
        try (Batch batch = engine.batch()) {
            AppliedState state = current;
            Touched touched = new Touched(batch);
            for (LogEntry entry : entries) {
                try {
                    state = apply(touched, state, entry, reading, lastTime);
                } catch (RuntimeException e) {
                    throw failed.report(entry, state.catalog(), e);
                }
                times.add(state.time());
            }
            referenced.finish(batch, state.catalog());
            touched.write(state);
            redo.append(batch, current.time(), state.time(), entries);
            // Any message that depends on this batch must carry its time, or a restore could keep an effect without its
            // cause.
            clock.heard(new BsonTimestamp(state.time()), true);
            next = state;
            long sequence = journal.commit(batch);
            mark.ifPresent(file -> file.advance(next));
            boolean catalogChanged = state.catalog() != current.catalog();
            // Prepare and commit times are stamped with the last time, so their batch must not be visible earlier.
            history.add(engine.read(), state, touched.stamped || count == 0 ? state.time() : firstTime);
            current = state;
            seen = new Seen(state, sequence);
            clock.applied(new BsonTimestamp(state.time()));
            progress.publish(state.time(), catalogChanged, oplogBytesWritten.get());
            touched.prepared.publish();
            return touched.stamped ? Collections.nCopies(times.size(), lastTime) : times;
        }
    }

    private static long timeAfter(AppliedState state, long reading) {
        return Long.compareUnsigned(reading, state.time()) > 0 ? reading : state.time() + 1;
    }

    private AppliedState apply(Touched touched, AppliedState state, LogEntry entry, long reading, long lastTime) {
        if (entry.proposalTerm() != entry.position().term()) {
            return new AppliedState(entry.position(), state.time(), state.catalog(), state.prepared());
        }
        Proposal proposal = ProposalCodec.decode(entry.proposal());
        long time = timeAfter(state, reading);
        Catalog catalog = state.catalog();
        boolean follows = rowCounters.isFollowing();
        OplogAppender oplog = new OplogAppender(touched.batch, entry.position().term(), time);
        int collection = -1;
        Change.PutRecord lastWrite = null;
        for (Change change : proposal.changes()) {
            if (change instanceof Change.DocumentRow row) {
                if (follows) {
                    rowCounters.count(row.shared());
                } else {
                    keySampler.written(catalog, collection, row.shared(), row.key());
                }
                if (refersToRecords
                        && row.after() >= 0
                        && OplogAppender.isWorthReferring(row, lastWrite)
                        && proposal.changes().get(row.after()).equals(lastWrite)) {
                    oplog.addReference(row, lastWrite, referenced);
                } else {
                    oplog.add(row, document(proposal, row.after()));
                }
            } else if (change instanceof Change.Row row) {
                if (follows) {
                    rowCounters.count(row.header());
                } else if (row.header().find("o2") instanceof RawCursor key) {
                    keySampler.written(catalog, collection, row.header(), key.document());
                }
                oplog.add(row, document(proposal, row.after()));
            } else if (change instanceof Change.OfCatalog(var inner)) {
                touched.catalog(catalog, inner);
                catalog = catalog.with(inner);
            } else if (change instanceof Change.RedoLease lease) {
                redo.update(lease, time);
            } else if (change instanceof Change.PutStamped put) {
                touched.stamped = true;
                byte[] bytes = put.at(lastTime);
                touched.prepared.onStamped(catalog, put, RawDocument.of(bytes));
                referenced.beforeWrite(touched.batch, put.collection(), put.id());
                new RecordStore(put.collection()).put(touched.batch, put.id(), bytes);
                touched.plain(
                        new Change.Count(put.collection(), DocumentSum.of(RawDocument.of(bytes)), DocumentSum.NONE));
            } else {
                if (change instanceof Change.PutRecord record) {
                    touched.prepared.onPut(catalog, record);
                    referenced.beforeWrite(touched.batch, record.collection(), record.id());
                    lastWrite = record;
                    collection = record.collection();
                } else if (change instanceof Change.DeleteRecord record) {
                    referenced.beforeWrite(touched.batch, record.collection(), record.id());
                    lastWrite = null;
                    collection = record.collection();
                }
                touched.plain(change);
            }
        }
        long rowBytes = oplog.finish();
        if (rowBytes > 0) {
            oplogBytesWritten.addAndGet(rowBytes);
            touched.plain(new Change.Count(Change.OPLOG, new DocumentSum(1, rowBytes, 0), DocumentSum.NONE));
        }
        return new AppliedState(entry.position(), time, catalog, touched.prepared.undecided());
    }

    private static Optional<RawDocument> document(Proposal proposal, int position) {
        return position < 0
                ? Optional.empty()
                : Optional.of(((Change.PutRecord) proposal.changes().get(position)).document());
    }

    /** Journals proposals while there is no Raft log. The directory must be stamped with data format 5. */
    public void enableProposalJournal() {
        journal.enable();
    }

    /** Lets oplog entries refer to large inserted records. The directory must be stamped with data format 4. */
    public void enableOplogReferences() {
        refersToRecords = true;
    }

    /** Deletes the redo log and ignores leases until the store is reopened. For a store that is being restored. */
    public void disableRedoLog() {
        try (Batch batch = engine.batch()) {
            redo.disable(batch);
            var _ = engine.write(batch);
        }
    }

    public KeySampler keySampler() {
        return keySampler;
    }

    /** Counts the writes of others. */
    public RowCounters rowCounters() {
        return rowCounters;
    }

    /** The key of an oplog row. */
    public static byte[] oplogKey(long time, int row) {
        byte[] key = new byte[OPLOG_KEY];
        Keys.putLong(key, 0, time);
        Keys.putInt(key, 8, row);
        return key;
    }

    @Override
    public void moveTo(LogPosition position) {
        journal.end();
        AppliedState moved = new AppliedState(position, current.time(), current.catalog(), current.prepared());
        try (Batch batch = engine.batch()) {
            new Touched(batch).write(moved);
            next = moved;
            long sequence = engine.write(batch);
            current = moved;
            seen = new Seen(moved, sequence);
        }
    }

    @Override
    public boolean hasRoom() {
        return engine.files().hasRoom();
    }

    @Override
    public void prepareSave() {
        engine.flushBacklog();
    }

    @Override
    public void save(Path folder) {
        engine.sealedCheckpoint(folder);
    }

    @Override
    public void verifySaved(Path file) throws IOException {
        if (TableFiles.isTable(file.toString())) {
            TableFiles.verifyUnmapped(file);
        } else {
            TableFiles.verifyManifest(file.getParent());
        }
    }

    @Override
    public void restore(Path folder) {
        history.clear();
        current.prepared()
                .forEach(transaction -> transaction
                        .decided()
                        .completeExceptionally(ErrorCode.INTERRUPTED_DUE_TO_REPL_STATE_CHANGE.because(
                                "The read was interrupted because this member was resynced. Retry the operation.")));
        // What is received counts from elsewhere.
        seen = Seen.NOTHING;
        engine.replaceBy(folder);
        AppliedState restored = stored(engine)
                .orElseThrow(() -> new IllegalStateException("the state received from the primary holds no position"));
        totals.clear();
        redo = RedoLog.load(engine);
        referenced = new ReferencedRecords(engine, journal::writeAhead);
        history.add(engine.read(), restored, restored.time());
        next = restored;
        current = restored;
        mark.ifPresent(file -> file.advance(restored));
        clock.applied(new BsonTimestamp(restored.time()));
        progress.publish(restored.time(), true, oplogBytesWritten.get());
    }

    /** Ends the journal. Call it after the last batch and before closing the engine. */
    public void close() {
        journal.close();
    }

    /** One batch being made, and what must be written once at its end. */
    private final class Touched {
        private final Batch batch;
        private final PreparedTracker prepared = new PreparedTracker(current.prepared());
        private final Map<Integer, Totals> counters = new HashMap<>();
        private final Set<Integer> entries = new HashSet<>();
        private boolean stamped;

        Touched(Batch batch) {
            this.batch = batch;
        }

        void plain(Change change) {
            switch (change) {
                case Change.PutRecord(var collection, var id, var document) ->
                    batch.put(
                            Family.RECORDS,
                            new RecordStore(collection).key(id),
                            document.array(),
                            document.offset(),
                            document.size());
                case Change.DeleteRecord(var collection, var id) -> new RecordStore(collection).delete(batch, id);
                case Change.PutEntry(var index, var key, var id) ->
                    new IndexStore(index).put(batch, key.bytes(), id, key.typeBits());
                case Change.DeleteEntry(var index, var key, var id) ->
                    new IndexStore(index).delete(batch, key.bytes(), id);
                case Change.Count count -> {
                    counters.merge(
                            count.collection(), stored(count.collection()).plus(count), (had, _) -> had.plus(count));
                    if (count.all().bytes() < 0) {
                        deletedBytes.merge(count.collection(), -count.all().bytes(), Long::sum);
                    }
                }
                case Change.TruncateOplog(var time) -> {
                    batch.deleteRange(Family.OPLOG, oplogKey(0, 0), oplogKey(time, 0));
                    referenced.truncate(time);
                    batch.put(
                            Family.META,
                            MetaRows.oplogFromKey(),
                            ByteBuffer.allocate(Long.BYTES).putLong(time).array());
                }
                case Change.OfCatalog _, Change.Row _, Change.DocumentRow _, Change.PutStamped _, Change.RedoLease _ ->
                    throw new IllegalStateException("handled by the caller");
            }
        }

        /** Takes away what a change drops; the entries themselves are written at the end. */
        void catalog(Catalog before, CatalogChange change) {
            switch (change) {
                case CatalogChange.Create(var entry) -> entries.add(entry.ident());
                case CatalogChange.Drop(var ident) -> {
                    // A range delete is hidden from snapshots taken before it: open Views keep what they saw.
                    before.byIdent(ident).ifPresent(entry -> {
                        referenced.drop(batch, ident);
                        entry.indexes().stream().map(IndexEntry::ident).forEach(this::dropIndex);
                    });
                    entries.add(ident);
                    counters.put(ident, Totals.ZERO);
                }
                case CatalogChange.DropIndex(var ident, var index) -> {
                    dropIndex(index);
                    entries.add(ident);
                }
                case CatalogChange.Rename it -> entries.add(it.ident());
                case CatalogChange.SetOptions it -> entries.add(it.ident());
                case CatalogChange.SetPreImages it -> entries.add(it.ident());
                case CatalogChange.SetOwnership it -> entries.add(it.ident());
                case CatalogChange.PutIndex it -> entries.add(it.ident());
                case CatalogChange.AddMultikey it -> entries.add(it.ident());
            }
        }

        private void dropIndex(int index) {
            new IndexStore(index).deleteAll(batch);
        }

        private Totals stored(int ident) {
            return totals.computeIfAbsent(ident, missing -> {
                try (ReadView view = engine.read()) {
                    return MetaRows.totals(view, missing);
                }
            });
        }

        void write(AppliedState state) {
            for (int ident : entries) {
                state.catalog()
                        .byIdent(ident)
                        .ifPresentOrElse(
                                entry -> batch.put(
                                        Family.META,
                                        MetaRows.collectionKey(ident),
                                        RawDocument.of(entry.toBson()).toByteArray()),
                                () -> batch.delete(Family.META, MetaRows.collectionKey(ident)));
            }
            counters.forEach((ident, sum) -> {
                if (ident == Change.OPLOG || state.catalog().byIdent(ident).isPresent()) {
                    totals.put(ident, sum);
                    batch.put(Family.META, MetaRows.totalsKey(ident), sum.encode());
                } else {
                    totals.remove(ident);
                    batch.delete(Family.META, MetaRows.totalsKey(ident));
                }
            });
            MetaRows.Position position = new MetaRows.Position(
                    state.position(), state.time(), state.catalog().highestIdent());
            batch.put(Family.META, MetaRows.positionKey(), position.encode());
        }
    }
}
