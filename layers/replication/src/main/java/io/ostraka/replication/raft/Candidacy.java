package io.ostraka.replication.raft;

import io.ostraka.core.time.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this member stands for election. Members catch up only from a leader, so a frozen member that is ahead of
 * an electable candidate stands as an {@link InterimLeader}. Thread-safe.
 */
@NullMarked
final class Candidacy {
    private final Clock clock;
    private final BooleanSupplier acceptsEntries;
    private volatile long frozenUntil;
    private volatile boolean maintenance;
    private volatile boolean withheld;
    private volatile boolean duplicate;
    private volatile @Nullable TermIndex missedEntry;
    private volatile long primaryTerm = -1;

    Candidacy(Clock clock, BooleanSupplier acceptsEntries) {
        this.clock = clock;
        this.acceptsEntries = acceptsEntries;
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

    private boolean canLead() {
        return !withheld && !duplicate && acceptsEntries.getAsBoolean();
    }

    /** Whether a freeze, a step-down or maintenance mode forbids becoming primary. */
    boolean isFrozen() {
        return maintenance || frozenUntil - clock.nanos() > 0;
    }

    boolean isElectable() {
        return !isFrozen() && canLead();
    }

    boolean mayBePrimary(RaftServer.Division division) {
        boolean onlyVoter = division.getRaftConf().getAllPeers().size() == 1;
        return !hasPriorityZero(division) && (onlyVoter || !isFrozen());
    }

    void recordPrimary(long term) {
        primaryTerm = term;
    }

    /** Whether this leader is an {@link InterimLeader}. A primary that is frozen for its step-down is not. */
    boolean isInterim(RaftServer.Division division) {
        return hasPriorityZero(division)
                || (primaryTerm != division.getInfo().getCurrentTerm() && !mayBePrimary(division));
    }

    private static boolean hasPriorityZero(RaftServer.Division division) {
        RaftPeer self = division.getRaftConf().getPeer(division.getId());
        return self != null && self.getPriority() == 0;
    }

    /** Records that an electable candidate lacks this member's last entry. The record expires with the next entry. */
    void recordMissed(TermIndex lastEntry) {
        missedEntry = lastEntry;
    }

    boolean mayRequestVotes(TermIndex lastEntry) {
        return (!isFrozen() || lastEntry.equals(missedEntry)) && canLead();
    }
}
