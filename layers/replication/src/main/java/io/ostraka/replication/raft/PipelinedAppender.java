package io.ostraka.replication.raft;

import io.ostraka.core.time.Waiting;
import io.ostraka.replication.raft.patch.InitialSync;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Replicates to one follower for one term. One thread sends entries and checkpoints over a channel. Another sends heartbeats
 * beside it, so that they never wait behind data. Thread-safe.
 */
@NullMarked
final class PipelinedAppender implements LogAppender {
    private static final long RETRY_MILLIS = 100;

    /** Ratis's own appender, which never runs. It builds the requests that have no public constructor. */
    private final LogAppender requests;

    private final RaftContext context;
    private final FollowerInfo follower;
    private final LinkDelay delay = new LinkDelay();
    private final AtomicBoolean probe = new AtomicBoolean(true);
    private final AtomicBoolean urgent = new AtomicBoolean();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Semaphore work = new Semaphore(0);
    private volatile @Nullable FollowerChannel channel;

    /** False from a failure or a declined request until one advances. On a slow link, the first reply can take minutes. */
    private volatile boolean progressing = true;

    private volatile boolean refused;

    /** Only the sending thread uses it. */
    private final FollowerSync sync;

    PipelinedAppender(LogAppender requests, RaftContext context) {
        this.requests = requests;
        this.context = context;
        follower = requests.getFollower();
        sync = new FollowerSync(this, context);
        delay.replied(context.clock().nanos());
    }

    @Override
    public void start() {
        context.election().add(follower.getId(), delay);
        context.appenders().add(this);
        Thread.Builder threads =
                Thread.ofPlatform().group(getServer().getThreadGroup()).daemon();
        threads.name("raft-append-" + follower.getId()).start(this::run);
        threads.name("raft-heartbeat-" + follower.getId()).start(this::sendHeartbeats);
    }

    @Override
    public boolean isRunning() {
        return stopped.getCount() > 0
                && getServer().getInfo().isAlive()
                && getServer().getInfo().isLeader()
                && getRaftLog().isOpened();
    }

    /** Does not wait for the threads, which may be connecting. They send nothing more. */
    @Override
    public CompletableFuture<?> stopAsync() {
        stopped.countDown();
        context.election().remove(follower.getId(), delay);
        context.appenders().remove(this);
        Optional.ofNullable(channel).ifPresent(FollowerChannel::close);
        notifyLogAppender();
        return CompletableFuture.completedFuture(true);
    }

    @Override
    public void run() {
        do {
            try {
                sync.releaseIfStale();
                try (FollowerChannel opened = new FollowerChannel(
                        ((MemberRpc) getServerRpc()).open(follower.getId()), delay, context.clock())) {
                    channel = opened;
                    replicate(opened);
                }
            } catch (IOException | RuntimeException e) {
                progressing = false;
                context.retention().unreachable(follower.getId().toString(), follower.getNextIndex() - 1);
                LOG.debug("Replication to {} will be retried", follower.getId(), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        } while (pause(RETRY_MILLIS));
        sync.close();
    }

    private void replicate(FollowerChannel opened) throws IOException, InterruptedException {
        EntrySender entries = new EntrySender(this, opened, context);
        while (isRunning()) {
            entries.receive();
            if (entries.isIdle() && sync.isNeeded(follower.getNextIndex())) {
                sync.run(opened);
            } else if (work.tryAcquire(entries.send(), TimeUnit.NANOSECONDS)) {
                work.drainPermits();
            }
        }
    }

    void markUnreadable(long index, RaftLogIOException error) throws IOException {
        sync.markUnreadable(index, error);
    }

    /** Returns the follower's commit index, or throws if it does not reply. */
    long requestCommitIndex() throws IOException {
        return sendHeartbeat(context.clock().nanos())
                .filter(reply -> reply.getResult() != AppendEntriesReplyProto.AppendResult.NOT_LEADER)
                .orElseThrow(() -> new IOException("The follower is unreachable or in a later term"))
                .getFollowerCommit();
    }

    private void sendHeartbeats() {
        long interval = context.times().heartbeat();
        long due = context.clock().nanos();
        long wait;
        do {
            boolean replied = isRunning() && sendHeartbeat(due).isPresent();
            getLeaderState().checkHealth(follower);
            FollowerChannel current = channel;
            // After a partition, a new connection recovers sooner than TCP's retransmissions.
            if (current != null
                    && current.isStalled(
                            replied ? Long.MAX_VALUE : 3 * context.election().requestMillis(follower.getId()))) {
                current.close();
            }
            long now = context.clock().nanos();
            long period = TimeUnit.MILLISECONDS.toNanos(replied ? interval : RETRY_MILLIS);
            // The heartbeats of all followers leave at common instants, but never later than a period after the last.
            long toRound = Waiting.untilNextRound(context.clock(), period);
            due = Math.max(now, Math.min(due + period, now + (toRound > period ? toRound - period : toRound)));
            wait = Math.ceilDiv(due - now, 1_000_000);
        } while (pause(wait));
    }

    /** The delay counts from when the heartbeat was due, so that it includes this host's scheduling. */
    private Optional<AppendEntriesReplyProto> sendHeartbeat(long dueNanos) {
        try {
            var request =
                    getLeaderState()
                            .newAppendEntriesRequestProto(follower, List.of(), null, CallId.getAndIncrement())
                            .toBuilder();
            long committed = request.getLeaderCommit();
            // Without a previous entry, a heartbeat proves nothing about the follower's log.
            request.setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                    .getServerRequestBuilder()
                    .setTimeoutMs(context.election().millis(delay))
                    // Ratis uses this field only in client requests.
                    .setToLeader(context.candidacy().isInterim(getServer()));
            long sentNanos = context.clock().nanos();
            AppendEntriesReplyProto reply = getServerRpc().appendEntries(request.build());
            replied(reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS);
            if (reply.getResult() == AppendEntriesReplyProto.AppendResult.NOT_LEADER) {
                onFollowerTerm(reply.getTerm());
            } else if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
                long now = context.clock().nanos();
                delay.add(now - dueNanos, now - sentNanos);
                getLeaderState().onFollowerCommitIndex(follower, reply.getFollowerCommit());
                if (Math.min(reply.getFollowerCommit(), follower.getMatchIndex()) < committed) {
                    triggerHeartbeat();
                }
            }
            return Optional.of(reply);
        } catch (IOException | RuntimeException e) {
            refused = e instanceof RaftTransport.RefusedException;
            LOG.debug("No heartbeat reply from {}", follower.getId(), e);
            return Optional.empty();
        }
    }

    /** Waits, and returns false once this appender has stopped. */
    boolean pause(long millis) {
        try {
            return !stopped.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Records a reply on the channel, and whether it advanced replication or the search for a matching entry. */
    void recordReply(boolean advanced) {
        progressing = advanced;
        replied(advanced);
    }

    private void replied(boolean accepted) {
        // Ratis gives up adding a member that does not reply, and must also give up on one that accepts no data.
        // A paused member declines heartbeats too. One that is still receiving a large request accepts them.
        if ((progressing && accepted) || !getLeaderState().isFollowerBootstrapping(follower)) {
            refused = false;
            delay.replied(context.clock().nanos());
            follower.updateLastRpcResponseTime();
        }
    }

    /**
     * Ratis steps down when a majority's last replies are older than its fixed timeout. Each of its checks starts here, so a
     * reply is kept fresh for the rest of the {@link ElectionTimeout}.
     */
    @Override
    public FollowerInfo getFollower() {
        InitialSync.finishIfAdded(getServer(), getLeaderState(), follower);
        long grace = refused && context.election().isAdaptive()
                ? 0
                : context.election().leaderMillis(delay) - context.times().electionMin();
        if (delay.silenceMillis(context.clock().nanos()) < grace) {
            follower.updateLastRpcResponseTime();
        }
        return follower;
    }

    /** Reports that the follower has acknowledged the whole log as of one round trip ago. */
    void reachedEndOfLog() throws IOException {
        InitialSync.addCaughtUp(this, follower);
    }

    /** Requests an append even without new entries, which compares the logs and carries the commit index. */
    @Override
    public void triggerHeartbeat() {
        probe.set(true);
        notifyLogAppender();
    }

    /** Ends the wait of a commit notice for the next entry. */
    void announceCommit() {
        urgent.set(true);
        notifyLogAppender();
    }

    boolean takeUrgency() {
        return urgent.get() && urgent.getAndSet(false);
    }

    boolean hasProbe() {
        return probe.get();
    }

    boolean takeProbe() {
        return probe.getAndSet(false);
    }

    @Override
    public void notifyLogAppender() {
        if (work.availablePermits() == 0) {
            work.release();
        }
    }

    @Override
    public RaftServer.Division getServer() {
        return requests.getServer();
    }

    @Override
    public LeaderState getLeaderState() {
        return requests.getLeaderState();
    }

    @Override
    public long getCallId() {
        return requests.getCallId();
    }

    @Override
    public Comparator<Long> getCallIdComparator() {
        return requests.getCallIdComparator();
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
        return requests.getEventAwaitForSignal();
    }

    @Override
    public AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat) throws RaftLogIOException {
        return requests.newAppendEntriesRequest(callId, heartbeat);
    }

    @Override
    public InstallSnapshotRequestProto newInstallSnapshotNotificationRequest(TermIndex firstAvailable) {
        return requests.newInstallSnapshotNotificationRequest(firstAvailable);
    }

    @Override
    public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(String requestId, SnapshotInfo snapshot) {
        return requests.newInstallSnapshotRequests(requestId, snapshot);
    }
}
