package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import io.ostraka.replication.raft.patch.AppendCompletion;
import io.ostraka.replication.raft.patch.CacheEviction;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.function.CheckedRunnable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies committed entries, in order and on one thread of Ratis. A storage failure closes the member. */
final class EntryApplier extends BaseStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(EntryApplier.class);

    /** What the group is told. Called from threads of Ratis: it must not wait. */
    interface Events {
        /** The library's own first entry of a leadership of this member is applied. */
        void ready(long term);

        /** This member does not lead, whether or not it did. */
        void notLeader();

        /** Somebody else leads, or the members changed. */
        void changed();

        /** Reports how much was applied since the last log truncation, and returns whether another has started. */
        boolean applied(long bytes, long entries);

        /** The store or the log has failed; the member must stop. */
        void failed(Throwable cause);

        /** The other members no longer count this one, and Ratis has closed it. */
        void removed();
    }

    private final UUID incarnation;
    private final ReplicatedState state;
    private final KeptConfiguration kept;
    private final Fates fates;
    private final Events events;
    private final Checkpoints checkpoints;
    private final PartialBatches partial = new PartialBatches();
    private final IncomingCheckpoint incoming;
    private final RaftFiles files;
    private final LogReadAhead readAhead;
    private RaftServer.Division division;
    private long bytesSinceTruncation;
    private long truncationIndex;
    private volatile long configurationTerm;
    private volatile Throwable failure;

    EntryApplier(
            UUID incarnation,
            ReplicatedState state,
            KeptConfiguration kept,
            Fates fates,
            Checkpoints checkpoints,
            IncomingCheckpoint incoming,
            RaftFiles files,
            LogReadAhead readAhead,
            Events events) {
        this.readAhead = readAhead;
        this.files = files;
        this.checkpoints = checkpoints;
        this.incoming = incoming;
        this.incarnation = incarnation;
        this.state = state;
        this.kept = kept;
        this.fates = fates;
        this.events = events;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage) throws IOException {
        super.initialize(server, group, storage);
        division = server.getDivision(group);
        AppendCompletion.install(division);
        files.term().install(storage);
        checkpoints.base().init(storage);
        files.directory().syncAll();
        getLifeCycle().startAndTransition(this::begin, IOException.class);
    }

    private void begin() throws IOException {
        LogPosition applied = state.applied();
        boolean madeFromState = applied.incarnation().equals(incarnation) && applied.term() == 0 && applied.index() > 0;
        if (checkpoints.base().current().isEmpty() && madeFromState) {
            // The log begins after what the state held before there was a log: others get that as a checkpoint.
            checkpoints.points().reached(TermIndex.valueOf(0, applied.index()));
            checkpoints.advanceBase();
        }
        checkpoints.base().current().ifPresent(this::startAfter);
    }

    private void startAfter(LogBase base) {
        setLastAppliedTermIndex(base.at());
        checkpoints.points().reached(base.at());
        truncationIndex = base.at().getIndex();
        bytesSinceTruncation = 0;
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return checkpoints.base();
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        LogEntryProto logged = transaction.getLogEntry();
        var data = logged.getStateMachineLogEntry().getLogData();
        if (!tryStorage(
                () -> apply(logged.getTerm(), logged.getIndex(), RaftEntry.decode(data.asReadOnlyByteBuffer())))) {
            return CompletableFuture.failedFuture(failure);
        }
        updateLastAppliedTermIndex(logged.getTerm(), logged.getIndex());
        recordReplayPoint();
        if (!storeIsAhead(logged.getIndex())) {
            readAhead.applied(logged.getIndex(), division);
        }
        bytesSinceTruncation += data.size();
        truncateIfDue(logged.getIndex());
        return CompletableFuture.completedFuture(Message.EMPTY);
    }

    private void truncateIfDue(long index) {
        if (partial.isEmpty() && events.applied(bytesSinceTruncation, index - truncationIndex)) {
            bytesSinceTruncation = 0;
            truncationIndex = index;
        }
    }

    /** Ratis calls this before each sync of its log, and fails the log if it fails. */
    @Override
    public CompletableFuture<Void> flush(long index) {
        try {
            files.directory().syncNewSegment();
            return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** After a restart, the log repeats entries that the store already contains. They are skipped, and need no reads. */
    private boolean storeIsAhead(long index) {
        LogPosition applied = state.applied();
        return applied.incarnation().equals(incarnation) && applied.index() > index;
    }

    /**
     * Runs an action unless storage has failed, and returns whether it succeeded. An exception must not reach Ratis: if the
     * member is already closing, the applying thread would spin forever and block the shutdown.
     */
    private boolean tryStorage(CheckedRunnable<IOException> action) {
        if (failure == null) {
            try {
                action.run();
            } catch (IOException | RuntimeException | Error e) {
                stop(e);
            }
        }
        return failure == null;
    }

    void stop(Throwable cause) {
        failure = cause;
        events.failed(cause);
        // Closing waits for the applying thread.
        Thread.ofPlatform().daemon().name("raft-close-" + getId()).start(() -> {
            try {
                RaftServer server = getServer().join();
                CacheEviction.stop(server, getGroupId());
                server.getDivision(getGroupId()).close();
            } catch (IOException e) {
                LOG.debug("The member is already closed", e);
            }
        });
    }

    private void apply(long term, long index, RaftEntry entry) {
        reached(term);
        Optional<byte[]> whole = partial.take(entry);
        if (whole.isEmpty()) {
            return;
        }
        LogPosition position = new LogPosition(incarnation, term, index);
        checkpoints.points().beforeBatch(index, partial.isEmpty());
        List<Long> results = applyOnce(state, position, entry.term(), whole.get());
        if (entry.term() != term) {
            fates.voided(entry.batch());
        } else if (!results.isEmpty()) {
            fates.applied(entry.batch(), position, results);
        }
    }

    /** Applies a complete batch. Returns no results if the store already contains it, as after a restart or resync. */
    static List<Long> applyOnce(ReplicatedState state, LogPosition position, long proposalTerm, byte[] batch) {
        LogPosition applied = state.applied();
        if (applied.incarnation().equals(position.incarnation()) && position.isCoveredBy(applied)) {
            return List.of();
        }
        List<LogEntry> entries = new ArrayList<>();
        for (byte[] proposal : RaftEntry.proposals(batch)) {
            entries.add(new LogEntry(position, proposalTerm, proposal));
        }
        return state.apply(entries);
    }

    private void reached(long term) {
        partial.reached(term);
        fates.reached(term);
    }

    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        if (failure == null) {
            super.notifyTermIndexUpdated(term, index);
            reached(term);
            recordReplayPoint();
            truncateIfDue(index);
        }
    }

    private void recordReplayPoint() {
        if (partial.isEmpty()) {
            checkpoints.points().reached(getLastAppliedTermIndex());
        }
    }

    /** Whether neither a log truncation nor a checkpoint installation is running. */
    boolean isIdle() {
        return !checkpoints.isPurging() && getLifeCycleState() == org.apache.ratis.util.LifeCycle.State.RUNNING;
    }

    @Override
    public void pause() {
        try {
            incoming.beforePublish();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        checkpoints.base().beginInstallation();
        getLifeCycle().transition(org.apache.ratis.util.LifeCycle.State.PAUSING);
        getLifeCycle().transition(org.apache.ratis.util.LifeCycle.State.PAUSED);
    }

    /** A checkpoint of the leader has replaced the log base. */
    @Override
    public void reinitialize() {
        tryStorage(this::loadReceived);
    }

    private void loadReceived() throws IOException {
        LogBase received = checkpoints.base().findReceived();
        incoming.afterPublish();
        partial.clear();
        state.restore(received.path());
        fates.unknown("this member was resynced from the primary");
        startAfter(received);
        checkpoints.base().endInstallation();
        LogEvent.log(
                LOG.atInfo(),
                20_000_020,
                "Installed the primary's checkpoint at index {index}",
                received.at().getIndex());
        getLifeCycle().startAndTransition(() -> {}, IOException.class);
        events.changed();
    }

    @Override
    public void notifyLeaderReady() {
        events.ready(configurationTerm); // A leader starts its term with a configuration entry.
    }

    @Override
    public void notifyNotLeader(Collection<TransactionContext> pending) {
        events.notLeader();
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId leader) {
        if (!self.getPeerId().equals(leader)) {
            events.notLeader();
        }
        events.changed();
    }

    @Override
    public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto configuration) {
        configurationTerm = term;
        tryStorage(() -> kept.note(term, index, configuration));
        events.changed();
    }

    @Override
    public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
        events.failed(cause);
    }

    @Override
    public void notifyServerShutdown(RoleInfoProto role, boolean allGroups) {
        if (!allGroups) {
            events.removed();
        }
    }
}
