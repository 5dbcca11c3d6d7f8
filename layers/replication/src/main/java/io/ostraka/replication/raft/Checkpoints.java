package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import io.ostraka.replication.LogPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Advances the {@link LogBase} and creates checkpoints for followers, one at a time and while entries are being applied; see
 * decision 67. Thread-safe.
 */
@NullMarked
final class Checkpoints {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);

    private final RaftGroup.Settings settings;
    private final UUID incarnation;
    private final Path group;
    private final KeptConfiguration configuration;
    private final RaftFiles files;
    private final LogRetention retention;
    private final LogBaseStorage base;
    private final ReplayPoints points = new ReplayPoints();
    private final Set<OutgoingCheckpoint> outgoing = ConcurrentHashMap.newKeySet();
    private final Queue<Path> unused = new ArrayDeque<>();
    private volatile CompletableFuture<Long> purging = CompletableFuture.completedFuture(0L);
    private boolean closed;

    Checkpoints(
            RaftGroup.Settings settings,
            UUID incarnation,
            KeptConfiguration configuration,
            RaftFiles files,
            LogRetention retention) {
        this.settings = settings;
        this.incarnation = incarnation;
        this.configuration = configuration;
        this.files = files;
        this.retention = retention;
        group = settings.folder().resolve(incarnation.toString());
        base = new LogBaseStorage(group);
    }

    LogBaseStorage base() {
        return base;
    }

    ReplayPoints points() {
        return points;
    }

    /** Advances the base, and removes the log before it that no follower needs. Does nothing under fsyncLock. */
    synchronized void truncate(RaftLog log) throws IOException {
        if (closed || points.latest().getIndex() < 0 || !files.beginWrite()) {
            return;
        }
        try {
            advanceBase();
            Optional<LogBase> current = base.current();
            if (current.isPresent()) {
                purging = log.purge(retention.truncationIndex(current.get().at().getIndex()));
            }
        } finally {
            files.endWrite();
        }
    }

    List<SegmentFile> segments() throws IOException {
        return SegmentFile.list(group);
    }

    void discardBefore(long index) {
        retention.discardBefore(index);
    }

    boolean isPurging() {
        return !purging.isDone();
    }

    synchronized void advanceBase() throws IOException {
        Path prepared = group.resolve("unfinished");
        try {
            base.advance(prepared, flush(prepared));
        } finally {
            Directories.delete(prepared);
        }
    }

    private String flush(Path prepared) throws IOException {
        TermIndex at = points.begin();
        long storeIndex =
                Math.min(at.getIndex(), inThisGroup(settings.state().applied()).index());
        settings.state().flush();
        configuration.saveIn(Files.createDirectories(prepared), configuration.applied());
        return LogBase.flushedName(at, storeIndex);
    }

    private TermIndex save(Path directory) throws IOException {
        // A follower would discard a configuration that is newer than its checkpoint.
        Optional<LogEntryProto> members = configuration.applied();
        TermIndex begun = points.begin();
        TermIndex at = points.of(inThisGroup(settings.state().save(directory)), begun)
                .orElseThrow(() -> new IOException("the checkpoint was taken between the parts of a large write"));
        configuration.saveIn(directory, members);
        return at;
    }

    private LogPosition inThisGroup(LogPosition position) {
        return position.incarnation().equals(incarnation) ? position : LogPosition.start(incarnation);
    }

    /** Creates a checkpoint, and retains the log after it. The caller must {@link #release} it. */
    synchronized OutgoingCheckpoint create(String follower) throws IOException {
        if (closed || !files.beginWrite()) {
            throw new IOException("this member is shutting down or locked by fsyncLock");
        }
        // Every release deletes these directories at startup.
        Path directory =
                group.resolve("tmp", "snapshot-outgoing-" + settings.ids().uuid());
        try {
            Files.createDirectories(group.resolve("tmp"));
            var checkpoint = new OutgoingCheckpoint(follower, save(directory), directory, settings.clock());
            retention.syncing(follower, checkpoint.at().getIndex());
            outgoing.add(checkpoint);
            return checkpoint;
        } catch (IOException | RuntimeException e) {
            Directories.delete(directory);
            throw new IOException(e.getMessage(), e);
        } finally {
            files.endWrite();
        }
    }

    Optional<BsonDocument> progress(String follower) {
        return outgoing.stream()
                .filter(checkpoint -> checkpoint.follower().equals(follower))
                .findAny()
                .map(OutgoingCheckpoint::progress);
    }

    void release(OutgoingCheckpoint checkpoint) {
        synchronized (unused) {
            if (outgoing.remove(checkpoint)) {
                unused.add(checkpoint.directory());
            }
        }
        deleteReleased();
    }

    /** Deletes the released checkpoints. Under fsyncLock, they stay for a later call. */
    void deleteReleased() {
        synchronized (unused) {
            if (unused.isEmpty() || !files.beginWrite()) {
                return;
            }
            try {
                while (!unused.isEmpty()) {
                    Directories.delete(unused.element());
                    unused.remove();
                }
            } catch (IOException | UncheckedIOException e) {
                LOG.debug("Deleting a checkpoint will be retried", e);
            } finally {
                files.endWrite();
            }
        }
    }

    /** Waits for the running work, and allows no more. */
    synchronized void close() {
        closed = true;
        outgoing.forEach(this::release);
        deleteReleased();
    }
}
