package io.ostraka.replication.raft;

import io.ostraka.core.time.Clock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.ToDoubleFunction;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this member stands for election, and whether it may be primary if it wins. A member that is frozen or has
 * priority 0 stands only after the others have had time to win. It must stand at all because it may have the longest log, and
 * members catch up only from a leader. It then leads as an <em>interim leader</em>, which is not primary. Thread-safe.
 */
@NullMarked
final class Candidacy {
    private final Clock clock;
    private final long deferralNanos;
    private final BooleanSupplier acceptsEntries;
    private final ToDoubleFunction<RaftMember> priority;
    private volatile long frozenUntil;
    private volatile boolean maintenance;
    private volatile boolean withheld;
    private volatile boolean duplicate;
    private volatile long primaryTerm = -1;

    /** When this member first deferred an election since it last had a leader. */
    private final AtomicReference<@Nullable Long> deferredSince = new AtomicReference<>();

    Candidacy(Clock clock, RaftTimes times, BooleanSupplier acceptsEntries, ToDoubleFunction<RaftMember> priority) {
        this.clock = clock;
        this.acceptsEntries = acceptsEntries;
        this.priority = priority;
        deferralNanos = TimeUnit.MILLISECONDS.toNanos(times.electionMax());
        frozenUntil = clock.nanos();
    }

    void freeze(long millis) {
        frozenUntil = clock.nanos() + TimeUnit.MILLISECONDS.toNanos(millis);
    }

    void setMaintenance(boolean on) {
        maintenance = on;
    }

    void withhold(boolean on) {
        withheld = on;
    }

    void setDuplicate(boolean on) {
        duplicate = on;
    }

    /** Whether this member can lead, at least as an interim leader. */
    boolean canLead() {
        return !withheld && !duplicate && acceptsEntries.getAsBoolean();
    }

    /** Whether a freeze, a step-down or maintenance mode forbids becoming primary. */
    private boolean isFrozen() {
        return maintenance || frozenUntil - clock.nanos() > 0;
    }

    boolean isElectable() {
        return !isFrozen() && canLead();
    }

    /** Whether a member is a voter with a priority above 0. */
    boolean hasPriority(RaftServer.Division division, RaftPeerId member) {
        RaftPeer peer = division.getRaftConf().getPeer(member);
        return peer != null && priority.applyAsDouble(RaftMember.of(peer, /* votes= */ true)) > 0;
    }

    boolean mayBePrimary(RaftServer.Division division) {
        boolean onlyVoter = division.getRaftConf().getAllPeers().size() == 1;
        return hasPriority(division, division.getId()) && (onlyVoter || !isFrozen());
    }

    void recordPrimary(long term) {
        primaryTerm = term;
    }

    /** Whether this leader is an interim leader. A primary that is frozen for its step-down is not. */
    boolean isInterim(RaftServer.Division division) {
        return primaryTerm != division.getInfo().getCurrentTerm() && !mayBePrimary(division);
    }

    /** Records that the group has a leader, which can be this member. */
    void recordLeader() {
        deferredSince.set(null);
    }

    /** Whether a member that cannot be primary has waited long enough for another to win. The first call starts the wait. */
    boolean hasDeferred() {
        long now = clock.nanos();
        Long since = deferredSince.compareAndExchange(null, now);
        return since != null && now - since >= deferralNanos;
    }

    boolean mayRequestVotes(RaftServer.Division division, boolean preVote) {
        return canLead() && (!preVote || mayBePrimary(division) || hasDeferred());
    }
}
