package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.file.Directories;
import io.ostraka.core.log.LogEvent;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.time.RunPermits;
import io.ostraka.core.time.Signal;
import io.ostraka.node.apply.RecordLog;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.search.Mappings;
import io.ostraka.query.search.SearchIndexSpec;
import io.ostraka.query.search.SearchIndexStatus;
import io.ostraka.query.search.SearchIndexStatus.Phase;
import io.ostraka.storage.directory.DiskState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.store.AlreadyClosedException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One definition of one search index on this member. The background thread opens, builds and commits it. A search that finds it behind
 * the log indexes the rest itself. Thread-safe.
 */
@NullMarked
final class SearchIndex {
    private static final Logger LOG = LoggerFactory.getLogger(SearchIndex.class);
    private static final long COMMIT_MILLIS = 15_000;
    private static final long RETRY_MILLIS = 3_000;
    private static final long POLL_MILLIS = 50;
    private static final long PATH_CHECK_MILLIS = TimeUnit.MINUTES.toMillis(1);
    private static final long MIN_REBUILD_INTERVAL_MILLIS = TimeUnit.DAYS.toMillis(1);

    /** A reader with the checkpoint at which it was opened. */
    private record Published(DirectoryReader reader, DynamicFields fields, IndexCheckpoint checkpoint) {}

    final int ident;
    final SearchIndexSpec spec;
    final Mappings mappings;
    final Path path;
    final OrphanFilter orphans = new OrphanFilter();

    private final SearchParts parts;
    private final RecordLog log;
    private final Signal unlocked;
    private final ReentrantLock writing = new ReentrantLock(true);
    private final AtomicReference<@Nullable SearchSnapshot> shared = new AtomicReference<>();
    private volatile @Nullable Published published;
    private volatile @Nullable Exception failure;
    private volatile String lastError = "";
    private volatile boolean ready;
    private @Nullable IndexFeeder feeder;
    private Deadline nextCommit;
    private Deadline nextOpen;
    private Deadline nextPathCheck;
    private volatile boolean wantsRebuild;

    /** Opens no files yet. {@code unlocked} rings whenever a waiting search should try again. */
    SearchIndex(SearchParts parts, int ident, SearchIndexSpec spec, Signal unlocked) {
        this(parts, ident, spec, unlocked, storedDirectory(parts, ident, spec), 0);
    }

    private SearchIndex(
            SearchParts parts, int ident, SearchIndexSpec spec, Signal unlocked, Path path, long firstPathCheckMillis) {
        this.parts = parts;
        this.ident = ident;
        this.spec = spec;
        this.unlocked = unlocked;
        mappings = spec.mappings();
        this.path = path;
        nextPathCheck = new Deadline(
                parts.clock(), parts.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(firstPathCheckMillis));
        log = new RecordLog(ident);
        nextOpen = new Deadline(parts.clock(), parts.clock().nanos());
        nextCommit = Deadline.in(parts.clock(), COMMIT_MILLIS);
    }

    /** A definition has two directories, so that it can be rebuilt in one while the other answers searches. */
    private static Path directory(SearchParts parts, int ident, SearchIndexSpec spec, boolean second) {
        long hash = IndexFields.hash(RawDocument.of(spec.toBson()).toByteArray());
        return parts.directory().resolve(ident + "-" + Long.toHexString(second ? ~hash : hash));
    }

    private static Path storedDirectory(SearchParts parts, int ident, SearchIndexSpec spec) {
        Path second = directory(parts, ident, spec, true);
        return Files.isDirectory(second) && IndexFeeder.builtDefinition(second).isPresent()
                ? second
                : directory(parts, ident, spec, false);
    }

    /** Whether a rebuild would free dynamic fields that live documents need, or whose names must be erased. */
    boolean wantsRebuild() {
        return wantsRebuild;
    }

    /** Returns an index of the same definition in the other directory. */
    SearchIndex replacement() {
        Path other = directory(parts, ident, spec, path.equals(directory(parts, ident, spec, false)));
        return new SearchIndex(parts, ident, spec, unlocked, other, MIN_REBUILD_INTERVAL_MILLIS);
    }

    boolean isQueryable() {
        Published now = published;
        return now != null && now.checkpoint().built() && failure == null;
    }

    /** Whether the files have not been read yet. */
    boolean isOpening() {
        return published == null;
    }

    /** Whether the build and the graphs of its documents are finished. */
    boolean isReady() {
        return ready && isQueryable();
    }

    /** Takes one step of background work, and returns whether more is waiting. */
    boolean advance() {
        writing.lock();
        try {
            share(null);
            Exception failed = failure;
            if (failed != null) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_008_501,
                        "Search index {index} failed, and will be verified and reopened",
                        spec.name(),
                        failed);
                closeFiles();
                nextOpen = Deadline.in(parts.clock(), RETRY_MILLIS);
                failure = null;
                if (failed instanceof CorruptIndexException) {
                    Directories.delete(path);
                }
            }
            if (parts.snapshots().files().isFrozen() || !nextOpen.hasPassed()) {
                return false;
            }
            try (Snapshot view = parts.snapshots().open()) {
                Optional<RecordLog.Position> head = log.head(view.store());
                return head.isPresent()
                        && advance(view, view.catalog().byIdent(ident).orElseThrow(), head.get());
            }
        } catch (IOException | RuntimeException e) {
            var _ = fail(e);
            return false;
        } finally {
            unlock();
        }
    }

    private boolean advance(Snapshot view, ReadableCollection collection, RecordLog.Position head) throws IOException {
        if (feeder == null) {
            feeder = new IndexFeeder(
                    path, spec, mappings, IndexCheckpoint.startScan(collection, head, false), parts::spareBytes);
        }
        IndexFeeder open = feeder;
        if (open.checkpoint().isAheadOf(view)) {
            return false; // After a crash, the store replays its Raft log up to here.
        }
        if (!log.continues(view.store(), open.checkpoint().position())) {
            LogEvent.log(
                    LOG.atInfo(),
                    20_008_502,
                    "Rebuilding search index {index} of {namespace}, because the data was replaced",
                    spec.name(),
                    collection.namespace());
            closeFiles();
            Directories.delete(path);
            return true;
        }
        boolean applies = !open.checkpoint().position().equals(head) && !isDiskFull();
        if (applies) {
            open.applyLog(view, collection);
        }
        // A build waits for its graphs if it has left many segments without one.
        Published before = published;
        boolean scanned = parts.spareBytes() > 0
                && (before == null || SearchMergePolicy.hasRoom(segmentSizes(before.reader())))
                && open.scan(view, collection);

        // An index that has answered searches must do so again after a crash, even if its definition is replaced.
        if (open.isBuildUncommitted() && !isDiskFull()) {
            open.commit();
        }
        DirectoryReader reader = publish(open);
        open.merge();
        ready = ready || (open.checkpoint().built() && !SearchMergePolicy.hasBacklog(segmentSizes(reader)));
        if (nextCommit.hasPassed() && !isDiskFull()) {
            open.commit();
            nextCommit = Deadline.in(parts.clock(), COMMIT_MILLIS);
        }
        if (ready && nextPathCheck.hasPassed() && open.fields().size() == DynamicFields.MAX_FIELDS) {
            wantsRebuild = wantsRebuild || LivePaths.wouldFitAfterRebuild(reader, open.fields());
            nextPathCheck = Deadline.in(parts.clock(), PATH_CHECK_MILLIS);
        }
        lastError = "";
        return scanned || (applies && !open.checkpoint().position().equals(head));
    }

    /** Takes a step of an erasure, and returns whether it has finished. A rebuild finishes it by deleting these files. */
    boolean erase(SegmentEraser eraser) {
        writing.lock();
        try {
            if (feeder == null
                    || published == null
                    || failure != null
                    || wantsRebuild
                    || parts.snapshots().files().isFrozen()
                    || isDiskFull()
                    || !eraser.advance(feeder, publish(feeder), path)) {
                return false;
            }
            // Field names can be data too, and Lucene keeps them through every merge.
            wantsRebuild = LivePaths.hasDeletedPath(publish(feeder), feeder.fields());
            return !wantsRebuild;
        } catch (IOException | AlreadyClosedException e) {
            throw fail(e);
        } finally {
            unlock();
        }
    }

    private static IntStream segmentSizes(DirectoryReader reader) {
        return reader.leaves().stream().mapToInt(segment -> segment.reader().maxDoc());
    }

    private boolean isDiskFull() {
        return parts.disk().status().state() == DiskState.FULL;
    }

    private DirectoryReader publish(IndexFeeder open) throws IOException {
        Published old = published;
        DirectoryReader changed = open.refresh(old == null ? null : old.reader());
        DirectoryReader reader = changed == null ? Objects.requireNonNull(old).reader() : changed;
        published = new Published(reader, open.fields(), open.checkpoint());
        if (old != null && changed != null) {
            SearchSnapshot.release(old.reader());
        }
        return reader;
    }

    /** Returns a snapshot of at least a cluster time, or empty if the index is no longer queryable. */
    Optional<SearchSnapshot> trySnapshot(long time, Runnable checkAlive) throws InterruptedException {
        Optional<SearchSnapshot> current = existingSnapshot(time);
        if (current.isPresent()) {
            return current;
        }
        RunPermits.beginWait();
        try {
            while (!writing.tryLock(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                checkAlive.run();
            }
        } finally {
            RunPermits.endWait();
        }
        try {
            current = existingSnapshot(time);
            return current.isPresent() || feeder == null || !isQueryable() ? current : catchUp(feeder, checkAlive);
        } catch (IOException | AlreadyClosedException e) {
            throw fail(e);
        } finally {
            unlock();
        }
    }

    private Optional<SearchSnapshot> existingSnapshot(long time) {
        SearchSnapshot recent = shared.get();
        return recent != null && Long.compareUnsigned(recent.data.time(), time) >= 0 && recent.tryRetain()
                ? Optional.of(recent)
                : pair(published, parts.snapshots().open());
    }

    private Optional<SearchSnapshot> catchUp(IndexFeeder open, Runnable checkAlive) throws IOException {
        Snapshot view = parts.snapshots().open();
        try {
            if (!log.continues(view.store(), open.checkpoint().position())) {
                // The index was dropped or the data replaced. The background thread cleans up.
                unpublish();
                view.close();
                return Optional.empty();
            }

            RecordLog.Position head = log.head(view.store()).orElseThrow();
            while (!open.checkpoint().position().equals(head)) {
                checkAlive.run();
                if (isDiskFull()) {
                    throw ErrorCode.OUT_OF_DISK_SPACE.because(
                            "Search index '%s' cannot index recent writes. Free some disk space.", spec.name());
                }
                open.applyLog(view, view.catalog().byIdent(ident).orElseThrow());
            }
            var _ = publish(open);
        } catch (IOException | RuntimeException e) {
            view.close();
            throw e;
        }
        Optional<SearchSnapshot> snapshot = pair(published, view);
        // Under constant writes, the searches that waited meanwhile use this snapshot too.
        snapshot.filter(SearchSnapshot::tryRetain).ifPresent(this::share);
        return snapshot;
    }

    /** Takes over a view that was opened after the reader was published, or that the reader was filled from. */
    private Optional<SearchSnapshot> pair(@Nullable Published candidate, Snapshot view) {
        SearchSnapshot snapshot = null;
        try {
            if (candidate != null
                    && candidate.checkpoint().built()
                    && log.head(view.store())
                            .equals(Optional.of(candidate.checkpoint().position()))
                    && candidate.reader().tryIncRef()) {
                snapshot = new SearchSnapshot(candidate.reader(), candidate.fields(), view);
            }
            return Optional.ofNullable(snapshot);
        } finally {
            if (snapshot == null) {
                view.close();
            }
        }
    }

    private void share(@Nullable SearchSnapshot snapshot) {
        Optional.ofNullable(shared.getAndSet(snapshot)).ifPresent(SearchSnapshot::close);
    }

    /** Has the background thread verify the files, and returns the error for a client. */
    CommandException fail(Exception cause) {
        lastError = String.valueOf(cause.getCause() == null ? cause : cause.getCause());
        failure = cause;
        return ErrorCode.TEMPORARILY_UNAVAILABLE.because(
                "Search index '%s' failed and is being recovered. Retry later. Cause: %s", spec.name(), lastError);
    }

    /** Returns the number of writes that are not searchable yet. */
    long pendingChanges() {
        Published now = published;
        try (Snapshot view = parts.snapshots().open()) {
            return now == null
                    ? 0
                    : log.head(view.store())
                            .map(head -> Math.max(
                                    0,
                                    head.count() - now.checkpoint().position().count()))
                            .orElse(0L);
        }
    }

    /** Returns how much of the log a restart would need, or empty if that is unknown. Only for the background thread. */
    Optional<RecordLog.Position> neededPosition() {
        return Optional.ofNullable(feeder).flatMap(IndexFeeder::committedPosition);
    }

    SearchIndexStatus status(ReadableCollection collection, boolean queryable) {
        String error = lastError;
        String message = error.isEmpty() && !isReady() && parts.spareBytes() == 0
                ? "The build is waiting for disk space or for fsyncUnlock"
                : error;
        Published now = published;
        while (now != null && !now.reader().tryIncRef()) {
            now = published;
        }
        Phase phase = !error.isEmpty()
                ? Phase.FAILED
                : now == null ? Phase.PENDING : isReady() ? Phase.READY : Phase.BUILDING;
        if (now == null) {
            return SearchIndexStatus.empty(phase, queryable, message);
        }
        try (SearchSnapshot latest =
                new SearchSnapshot(now.reader(), now.fields(), parts.snapshots().open())) {
            IndexSearcher owned =
                    new SearchView(latest, Optional.empty(), latest.data, collection, orphans, () -> {}).searcher;
            long bytes = 0;
            for (LeafReaderContext segment : now.reader().leaves()) {
                bytes += ((SegmentReader) segment.reader()).getSegmentInfo().sizeInBytes();
            }
            long percent = now.checkpoint().built()
                    ? 100
                    : Math.min(
                            99,
                            100
                                    * now.checkpoint().scanned()
                                    / Math.max(1, latest.data.totals(collection).documents()));
            return new SearchIndexStatus(
                    phase,
                    queryable || phase == Phase.READY,
                    percent,
                    owned.getIndexReader().numDocs(),
                    owned.count(new TermQuery(IndexFields.MALFORMED)),
                    owned.count(new TermQuery(IndexFields.OVERSIZED)),
                    now.fields().size(),
                    owned.count(new TermQuery(IndexFields.OVER_FIELD_LIMIT)),
                    pendingChanges(),
                    bytes,
                    message);
        } catch (IOException | AlreadyClosedException e) {
            throw fail(e);
        }
    }

    /** Closes the files. {@code keep} commits them first, which saves the next start some work. */
    void close(boolean keep) {
        writing.lock();
        try {
            if (keep && feeder != null && failure == null) {
                feeder.commit();
            }
        } catch (IOException | RuntimeException e) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_008_503,
                    "Search index {index} will resume from its previous commit",
                    spec.name(),
                    e);
        } finally {
            closeFiles();
            unlock();
        }
    }

    private void unpublish() {
        Published old = published;
        published = null;
        ready = false;
        share(null);
        Optional.ofNullable(old).map(Published::reader).ifPresent(SearchSnapshot::release);
    }

    private void closeFiles() {
        unpublish();
        Optional.ofNullable(feeder).ifPresent(IndexFeeder::close);
        feeder = null;
    }

    private void unlock() {
        writing.unlock();
        unlocked.signalAll();
    }
}
