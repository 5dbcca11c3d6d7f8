package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import io.ostraka.replication.LogEntry;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import io.ostraka.replication.raft.patch.CacheEviction;
import java.io.IOException;
import java.io.UncheckedIOException;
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
import org.apache.ratis.server.raftlog.RaftLog;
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

        /** Reports how much was applied since the last checkpoint. */
        void applied(long bytes, long entries);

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
    private final Checkpoints checkpoints = new Checkpoints();
    private final PartialBatches partial = new PartialBatches();
    private final LogRetention retention;
    private final IncomingCheckpoint incoming;
    private final RaftFiles files;
    private long sinceCheckpoint;
    private long checkpointIndex;
    private volatile long configurationTerm;
    private volatile Throwable failure;
    private volatile CompletableFuture<Long> purging = CompletableFuture.completedFuture(0L);

    EntryApplier(
            UUID incarnation,
            ReplicatedState state,
            KeptConfiguration kept,
            Fates fates,
            LogRetention retention,
            IncomingCheckpoint incoming,
            RaftFiles files,
            Events events) {
        this.files = files;
        this.retention = retention;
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
        files.term().install(storage);
        checkpoints.init(storage);
        getLifeCycle().startAndTransition(this::begin, IOException.class);
    }

    private void begin() throws IOException {
        LogPosition applied = state.applied();
        boolean madeFromState = applied.incarnation().equals(incarnation) && applied.term() == 0 && applied.index() > 0;
        if (checkpoints.latest().isEmpty() && madeFromState) {
            // The log begins after what the state held before there was a log: others get that as a checkpoint.
            checkpoints.take(TermIndex.valueOf(0, applied.index()), state::save);
        }
        checkpoints.latest().ifPresent(latest -> setLastAppliedTermIndex(latest.at()));
        checkpointIndex = getLastAppliedTermIndex().getIndex();
    }

    @Override
    public StateMachineStorage getStateMachineStorage() {
        return checkpoints;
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
        sinceCheckpoint += data.size();
        events.applied(sinceCheckpoint, logged.getIndex() - checkpointIndex);
        return CompletableFuture.completedFuture(Message.EMPTY);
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

    private void stop(Throwable cause) {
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
        return state.apply(RaftEntry.proposals(batch).stream()
                .map(proposal -> new LogEntry(position, proposalTerm, proposal))
                .toList());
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
        }
    }

    @Override
    public long takeSnapshot() throws IOException {
        TermIndex at = getLastAppliedTermIndex();
        if (failure != null || !partial.isEmpty() || at.getIndex() < 0 || !files.beginWrite()) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        try {
            if (!retention.defersCheckpoint(at.getIndex())) {
                checkpoints.take(at, directory -> {
                    state.save(directory);
                    kept.saveIn(directory);
                });
                RaftLog log = getServer().join().getDivision(getGroupId()).getRaftLog();
                checkpoints.deleteOld();
                purging = log.purge(retention.truncationIndex(at.getIndex()));
            }
        } catch (RuntimeException | Error e) {
            stop(e);
            throw new IOException("Cannot take a checkpoint", e); // Ratis only logs this type.
        } finally {
            files.endWrite();
        }
        sinceCheckpoint = 0;
        checkpointIndex = at.getIndex();
        return RaftLog.INVALID_LOG_INDEX; // Ratis would truncate the log up to a valid index.
    }

    /** Whether neither a log truncation nor a checkpoint installation is running. */
    boolean isIdle() {
        return purging.isDone() && getLifeCycleState() == org.apache.ratis.util.LifeCycle.State.RUNNING;
    }

    boolean isCheckpointCurrent() {
        return checkpoints
                .latest()
                .filter(latest -> latest.at().equals(getLastAppliedTermIndex()))
                .isPresent();
    }

    @Override
    public void pause() {
        try {
            incoming.beforePublish();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        getLifeCycle().transition(org.apache.ratis.util.LifeCycle.State.PAUSING);
        getLifeCycle().transition(org.apache.ratis.util.LifeCycle.State.PAUSED);
    }

    /** A checkpoint of the leader has taken the place of ours. */
    @Override
    public void reinitialize() {
        tryStorage(this::loadReceived);
    }

    private void loadReceived() throws IOException {
        checkpoints.find();
        Checkpoints.Checkpoint received =
                checkpoints.latest().orElseThrow(() -> new IOException("The received checkpoint is missing"));
        incoming.afterPublish();
        checkpointIndex = received.at().getIndex();
        partial.clear();
        state.restore(received.path());
        fates.unknown("this member was resynced from the primary");
        setLastAppliedTermIndex(received.at());
        sinceCheckpoint = 0;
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
