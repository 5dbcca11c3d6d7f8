package io.ostraka.replication.raft;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.memory.RestartingLoop;
import io.ostraka.core.time.Waiting;
import io.ostraka.replication.raft.patch.LogEdits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a leader step down when its disk has stalled and a majority's disks have not. Ratis commits only what the leader has
 * synced, so no write would succeed. This has its own thread, because any other may be waiting for that disk.
 */
@NullMarked
final class StallMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StallMonitor.class);

    private static final Comparator<Voter> LONGEST_LOG_FIRST =
            Comparator.comparingLong(Voter::matchIndex).reversed();

    private record Voter(RaftPeerId id, long matchIndex) {}

    private final RaftGroup.Settings settings;
    private final Supplier<RaftServer.Division> division;
    private final RaftContext context;
    private final Elections elections;
    private final PrimaryRole primary;
    private final Thread thread;
    private @Nullable Thread steppingDown;
    private volatile long reportedTerm = -1;
    private volatile boolean closed;

    StallMonitor(
            RaftGroup.Settings settings,
            Supplier<RaftServer.Division> division,
            RaftContext context,
            Elections elections,
            PrimaryRole primary) {
        this.settings = settings;
        this.division = division;
        this.context = context;
        this.elections = elections;
        this.primary = primary;
        thread = Thread.ofPlatform()
                .daemon()
                .name("stall-monitor-" + settings.name())
                .unstarted(new RestartingLoop(context.clock(), this::run));
    }

    void start() {
        thread.start();
    }

    private void run() {
        while (!closed) {
            try {
                check(division.get());
            } catch (RuntimeException e) {
                LOG.debug("Cannot check the disk of a member that has left its group", e);
            }
            LockSupport.parkNanos(Waiting.untilNextRound(
                    context.clock(),
                    TimeUnit.MILLISECONDS.toNanos(context.times().heartbeat())));
        }
    }

    private void check(RaftServer.Division self) {
        RaftLog log = self.getRaftLog();
        long last = log.getNextIndex() - 1;
        StallDetector stall = context.stall();
        stall.sample(last, log.getFlushIndex(), context.gate().currentRequest());
        List<Voter> followers = context.appenders().isEmpty() ? List.of() : followers(self);
        int majority = self.getRaftConf().getCurrentPeers().size() / 2 + 1;
        boolean replaceable = self.getInfo().isLeader() && followers.size() >= majority;
        long majorityIndex = replaceable ? followers.get(majority - 1).matchIndex() : RaftLog.INVALID_LOG_INDEX;
        if (stall.trailsMajority(last, log.getFlushIndex(), majorityIndex)) {
            if (steppingDown == null || !steppingDown.isAlive()) {
                steppingDown = Thread.ofPlatform()
                        .daemon()
                        .name("stall-step-down-" + settings.name())
                        .uncaughtExceptionHandler((_, e) -> LOG.debug("The step-down will be retried", e))
                        .start(() -> stepDown(self, followers, majorityIndex));
            }
        } else if (replaceable && stall.needsProbe(last)) {
            probe(self);
        }
    }

    /** Returns the voters to which this member replicates, the longest log first. */
    private List<Voter> followers(RaftServer.Division self) {
        List<Voter> voters = new ArrayList<>();
        for (LogAppender appender : context.appenders()) {
            FollowerInfo follower = appender.getFollower();
            for (RaftPeer voter : self.getRaftConf().getCurrentPeers()) {
                if (voter.getId().equals(follower.getId())) {
                    voters.add(new Voter(follower.getId(), follower.getMatchIndex()));
                }
            }
        }
        voters.sort(LONGEST_LOG_FIRST);
        return voters;
    }

    /** The log stops growing too when all writers, or the thread that applies entries, are waiting for the disk. */
    private void probe(RaftServer.Division self) {
        if (context.files().acceptsEntries() && context.files().beginWrite()) {
            try {
                LogEdits.appendCommitIndex(self);
            } finally {
                context.files().endWrite();
            }
            context.appenders().forEach(LogAppender::notifyLogAppender);
        }
    }

    /** Runs on a thread of its own, because reading priorities from the store and logging can wait for the same disk. */
    private void stepDown(RaftServer.Division self, List<Voter> followers, long majorityIndex) {
        long term = self.getInfo().getCurrentTerm();
        var _ = elections.transfer(Optional.empty(), context.times().request());
        for (Voter follower : followers) {
            if (context.candidacy().hasPriority(self, follower.id()) && nominate(follower.id(), term, majorityIndex)) {
                break;
            }
        }
        primary.end();
        if (reportedTerm != term) {
            reportedTerm = term;
            LogEvent.log(
                    LOG.atError(),
                    20_009_700,
                    "Stepping down because the disk of {directory} has stalled: it has not synced log entry {index}, which a majority has had for at least {millis} ms. See docs/runbooks/stalled-disk.md",
                    settings.folder(),
                    majorityIndex,
                    StallDetector.STALL_SAMPLES * context.times().heartbeat());
        }
    }

    /** Saves the followers their election timeout, which can be configured to be long. */
    private boolean nominate(RaftPeerId successor, long term, long index) {
        try {
            return elections.requestElection(successor, term, index);
        } catch (IOException | RaftFailure e) {
            LOG.debug("{} cannot take over", successor, e);
            return false;
        }
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        RaftGroup.join(thread);
        Optional.ofNullable(steppingDown).ifPresent(RaftGroup::join);
    }
}
