package io.ostraka.replication.raft;

import io.ostraka.replication.raft.patch.LastEntry;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;

/** Reports which member leads a {@link RaftGroup}, and controls this member's part in elections. Thread-safe. */
@NullMarked
public final class Elections {
    private final Supplier<RaftServer.Division> division;
    private final RatisClient client;
    private final Candidacy candidacy;
    private final LeaderMonitor monitor;
    private final RaftRequestHandler requests;

    Elections(
            Supplier<RaftServer.Division> division,
            RatisClient client,
            Candidacy candidacy,
            LeaderMonitor monitor,
            RaftRequestHandler requests) {
        this.division = division;
        this.client = client;
        this.candidacy = candidacy;
        this.monitor = monitor;
        this.requests = requests;
    }

    /** Returns the leader, as far as this member knows. */
    public Optional<UUID> leader() {
        return Optional.ofNullable(division.get().getInfo().getLeaderId()).map(RaftMember::idOf);
    }

    /** Returns the latest term that this member knows. */
    public long term() {
        return division.get().getInfo().getCurrentTerm();
    }

    /** Returns the election timeout in effect. On the primary, it is the longest of the secondaries'. */
    public long timeoutMillis() {
        return monitor.timeoutMillis();
    }

    /** Keeps this member from becoming primary for a time. 0 ends the freeze. */
    public void freeze(long millis) {
        candidacy.freeze(millis);
    }

    /** Freezes this member while it is in maintenance mode. */
    public void setMaintenance(boolean on) {
        candidacy.setMaintenance(on);
    }

    /** Stops or resumes this member's requests for votes. */
    public void withhold(boolean on) {
        candidacy.withhold(on);
    }

    /** A duplicate, whose original is running too, does not stand for election. */
    public void setDuplicate(boolean on) {
        candidacy.setDuplicate(on);
    }

    /** Whether this member currently declines to become primary. */
    public boolean isFrozen() {
        return !candidacy.isElectable();
    }

    /** Whether this member is not frozen, and can connect to a majority as far as it knows. */
    public boolean canWin() {
        return requests.canWinElection(division.get());
    }

    /** Whether this member leads and has applied all earlier terms, but is frozen or has priority 0. */
    public boolean isInterimLeader() {
        RaftServer.Division self = division.get();
        return self.getInfo().isAlive() && self.getInfo().isLeaderReady() && candidacy.isInterim(self);
    }

    /** Whether another member leads, but is frozen or has priority 0. */
    public boolean followsInterimLeader() {
        return monitor.isInterim(division.get());
    }

    /** Stands for election against an interim leader, even if frozen. Never replaces a primary. */
    public void replaceInterimLeader() throws IOException {
        requests.replaceInterimLeader(division.get());
    }

    /**
     * Requests a member to succeed this interim leader, and returns whether it has started an election. It declines if it is
     * frozen or has not caught up. Unlike {@link #transfer}, this also works during a membership change.
     */
    public boolean nominate(RaftMember successor) throws IOException {
        TermIndex last = LastEntry.of(division.get());
        return last != null
                && isInterimLeader()
                && requestElection(successor.peerId(), last.getTerm(), last.getIndex());
    }

    /** Requests a follower to start an election if its log reaches an entry, and returns whether it has started one. */
    boolean requestElection(RaftPeerId successor, long term, long index) throws IOException {
        RaftServer.Division self = division.get();
        return self.getRaftServer()
                .getServerRpc()
                .startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(RaftMessages.header(self.getMemberId().getGroupId(), self.getId(), successor))
                        .setLeaderLastEntry(TermIndex.valueOf(term, index).toProto())
                        .build())
                .getServerReply()
                .getSuccess();
    }

    /** Starts an election without a pre-vote, as if the last leader had handed over. Does nothing once its term has ended. */
    public void start() throws IOException {
        RaftServer.Division self = division.get();
        var leader = Objects.requireNonNullElse(self.getInfo().getLeaderId(), self.getId());
        var _ = requests.elect(StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(RaftMessages.header(self.getMemberId().getGroupId(), leader, self.getId()))
                .setLeaderLastEntry(TermIndexProto.newBuilder().setTerm(term()))
                .build());
    }

    /** Pauses writes, and hands over to a member once it has caught up. Without a member, it only steps down. */
    public CompletableFuture<Void> transfer(Optional<UUID> to, long timeoutMillis) {
        return client.transferLeadership(to, timeoutMillis);
    }
}
