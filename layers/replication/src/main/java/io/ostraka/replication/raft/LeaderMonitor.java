package io.ostraka.replication.raft;

import io.ostraka.core.memory.RestartingLoop;
import io.ostraka.core.time.Waiting;
import io.ostraka.replication.raft.patch.TermFile;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a follower wait for the {@link ElectionTimeout}. Ratis's own timeout is fixed, so during the difference this repeats
 * the leader's last heartbeat to it. Raft tolerates duplicated messages. Thread-safe.
 */
@NullMarked
final class LeaderMonitor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderMonitor.class);

    private record Contact(RaftRpcRequestProto header, long term, boolean initializing, long nanos) {
        AppendEntriesRequestProto heartbeat() {
            return AppendEntriesRequestProto.newBuilder()
                    .setServerRequest(header)
                    .setLeaderTerm(term)
                    .setInitializing(initializing)
                    .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                    .build();
        }
    }

    private final RaftServer server;
    private final RaftContext context;
    private final LongSupplier configuredMillis;
    private final AtomicReference<@Nullable Contact> last = new AtomicReference<>();
    private final AtomicBoolean probing = new AtomicBoolean();
    private final Runnable onChange;

    /** The term whose leader has reported that it is an interim leader, or -1. */
    private final AtomicLong interimTerm = new AtomicLong(-1);

    private final Thread thread;
    private volatile boolean closed;

    LeaderMonitor(
            String name, RaftServer server, RaftContext context, LongSupplier configuredMillis, Runnable onChange) {
        this.onChange = onChange;
        this.server = server;
        this.context = context;
        this.configuredMillis = configuredMillis;
        thread = Thread.ofPlatform()
                .daemon()
                .name("leader-monitor-" + name)
                .unstarted(new RestartingLoop(context.clock(), this::run));
    }

    void start() {
        thread.start();
    }

    void received(AppendEntriesRequestProto request) {
        if (request.getServerRequest().getTimeoutMs() > 0) {
            context.election().receivedFromLeader(request.getServerRequest().getTimeoutMs());
            long term = request.getServerRequest().getToLeader() ? request.getLeaderTerm() : -1;
            if (interimTerm.getAndSet(term) != term) {
                onChange.run();
            }
        }
        last.set(new Contact(
                request.getServerRequest(),
                request.getLeaderTerm(),
                request.getInitializing(),
                context.clock().nanos()));
    }

    /** Whether another member leads but is not primary.  */
    boolean isInterim(RaftServer.Division division) {
        RaftPeerId id = division.getInfo().getLeaderId();
        return id != null
                && !id.equals(division.getId())
                && interimTerm.get() == division.getInfo().getCurrentTerm();
    }

    /** Whether this member has stopped waiting for its last leader, or had none. */
    boolean hasTimedOut() {
        Contact contact = last.get();
        return contact == null
                || TimeUnit.NANOSECONDS.toMillis(context.clock().nanos() - contact.nanos())
                        >= context.election().millis();
    }

    /** Returns the election timeout under the latest configuration. */
    long timeoutMillis() {
        context.election().configure(configuredMillis.getAsLong());
        return context.election().millis();
    }

    /** Stops waiting for the last leader. */
    void forget() {
        last.set(null);
    }

    private void run() {
        while (!closed) {
            context.election().tick();
            try {
                check();
                context.election().configure(configuredMillis.getAsLong());
                resumeElections();
            } catch (IOException | RuntimeException e) {
                // The store is being replaced, the disk is full, or the member has left the group.
                LOG.debug("Cannot extend the election timeout", e);
            }
            // Half a heartbeat interval, so that every other round coincides with the heartbeats.
            LockSupport.parkNanos(Waiting.untilNextRound(
                    context.clock(),
                    TimeUnit.MILLISECONDS.toNanos(context.times().heartbeat()) / 2));
        }
    }

    private void resumeElections() throws IOException {
        TermFile term = context.files().term();
        if (term.hasFailed() && context.files().beginWrite()) {
            try {
                for (var group : server.getGroupIds()) {
                    term.resumeElections(server.getDivision(group));
                }
            } finally {
                context.files().endWrite();
            }
        }
    }

    private void check() throws IOException {
        Contact contact = last.get();
        if (contact == null) {
            return;
        }
        long silence = TimeUnit.NANOSECONDS.toMillis(context.clock().nanos() - contact.nanos());
        long fixed = context.times().electionMin();
        if (silence < fixed) {
            ((MemberRpc) server.getServerRpc()).probeVoters();
        }
        if (silence > fixed / 2
                && silence < context.election().millis() - fixed
                && context.files().beginWrite()) {
            try {
                if (server.appendEntries(contact.heartbeat()).getResult()
                        == AppendEntriesReplyProto.AppendResult.NOT_LEADER) {
                    last.compareAndSet(contact, null);
                } else if (context.election().isAdaptive()) {
                    forgetIfStopped(contact);
                }
            } finally {
                context.files().endWrite();
            }
        }
    }

    /** A leader whose port is closed is not slow, so its failover does not back off. */
    private void forgetIfStopped(Contact contact) {
        if (probing.compareAndSet(false, true)) {
            Thread.startVirtualThread(() -> {
                try {
                    if (((MemberRpc) server.getServerRpc())
                            .isStopped(RaftPeerId.valueOf(contact.header().getRequestorId()))) {
                        last.compareAndSet(contact, null);
                    }
                } finally {
                    probing.set(false);
                }
            });
        }
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        RaftGroup.join(thread);
    }
}
