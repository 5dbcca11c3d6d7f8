package io.ostraka.replication.raft;

import io.ostraka.replication.LogPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This member's Raft log and its checkpoints. Thread-safe. */
@NullMarked
public final class MemberLog {
    private static final Logger LOG = LoggerFactory.getLogger(MemberLog.class);

    private final RaftGroup.Settings settings;
    private final Supplier<RaftServer.Division> division;
    private final RatisClient client;
    private final EntryApplier applier;
    private final RaftFiles files;
    private final GroupEvents events;
    private final AtomicBoolean saving = new AtomicBoolean();
    private volatile @Nullable Thread saver;

    MemberLog(
            RaftGroup.Settings settings,
            Supplier<RaftServer.Division> division,
            RatisClient client,
            EntryApplier applier,
            RaftFiles files,
            GroupEvents events) {
        this.settings = settings;
        this.division = division;
        this.client = client;
        this.applier = applier;
        this.files = files;
        this.events = events;
    }

    /** Returns the position of the last entry, committed or not. */
    public LogPosition end() {
        RaftServer.Division self = division.get();
        TermIndex last = Optional.ofNullable(self.getRaftLog().getLastEntryTermIndex())
                .filter(end -> end.getIndex() >= appliedIndex())
                .orElseGet(applier::getLastAppliedTermIndex);
        return new LogPosition(
                self.getMemberId().getGroupId().getUuid(), Math.max(0, last.getTerm()), Math.max(0, last.getIndex()));
    }

    long commitIndex() {
        return division.get().getRaftLog().getLastCommittedIndex();
    }

    long appliedIndex() {
        return applier.getLastAppliedTermIndex().getIndex();
    }

    /** Returns the files that the committed log and the checkpoint have lost. Adjacent segments count as one. */
    public List<Path> missingFiles() throws IOException {
        if (events.isClosed()) {
            return List.of();
        }
        List<Path> missing =
                new ArrayList<>(files.missingSegments(division.get().getRaftLog()));
        SnapshotInfo checkpoint = applier.getLatestSnapshot();
        if (checkpoint != null) {
            missing.addAll(Checkpoints.missingFiles(checkpoint));
        }
        return applier.isIdle() && Objects.equals(checkpoint, applier.getLatestSnapshot()) ? missing : List.of();
    }

    /** Whether the log is on disk, all committed entries are applied, and no request or checkpoint is changing files. */
    public boolean isIdle() {
        var log = division.get().getRaftLog();
        return !files.hasWriters()
                && applier.isIdle()
                && log.getFlushIndex() >= log.getNextIndex() - 1
                && appliedIndex() >= log.getLastCommittedIndex();
    }

    /** Whether {@link #save} would do nothing, because no entry was applied since the last checkpoint. */
    public boolean isCheckpointCurrent() {
        return applier.isCheckpointCurrent();
    }

    /** Takes a checkpoint now, and truncates the log behind it. */
    public CompletableFuture<Void> save() {
        return client.takeCheckpoint(settings.times().request() * 100);
    }

    /** Prepares and takes a checkpoint in the background, unless that is under way. */
    synchronized void startCheckpoint() {
        if (!events.isClosed() && saving.compareAndSet(false, true)) {
            saver = Thread.ofPlatform()
                    .daemon()
                    .name("checkpoint-" + settings.name())
                    .start(this::saveInBackground);
        }
    }

    private void saveInBackground() {
        try {
            settings.state().prepareSave();
        } catch (RuntimeException e) {
            // If storage has failed, the checkpoint fails too and stops the member.
            LOG.debug("Cannot prepare a checkpoint", e);
        }
        events.execute(() -> {
            var _ = save().whenComplete((_, _) -> saving.set(false));
        });
    }

    /** Waits for a checkpoint that is being prepared. The group is closed, so no other can start. */
    synchronized void awaitCheckpoint() {
        Optional.ofNullable(saver).ifPresent(RaftGroup::join);
    }
}
