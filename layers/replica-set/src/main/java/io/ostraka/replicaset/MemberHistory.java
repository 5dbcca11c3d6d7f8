package io.ostraka.replicaset;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.Records;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.replication.Leadership;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.raft.LastProposal;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.wire.replicaset.RetryPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link History} of one member, and stops the member from replacing a history that its host has seen and that it
 * does not continue. Only the members of hosts have one. Thread-safe.
 */
@NullMarked
public final class MemberHistory {
    private static final BsonString EPOCHS = new BsonString("history");
    private static final BsonString FORCED = new BsonString("forced");
    private static final String FORCED_AT = "at";
    private static final String OVERRULED = "overruled";
    private static final int MAX_OVERRULED = 16;

    /** The field beside the epochs with the member ID of the last one's primary. */
    private static final String PRIMARY = "primary";

    private static final long NO_TERM = -1;

    private record Parsed(RawDocument stored, History history) {}

    private record OwnEpoch(Leadership leadership, long id) {}

    private final ReplicaSet set;
    private final MemberData data;
    private volatile Supplier<List<History>> seen = List::of;

    /** The last list of seen histories that this member continued. It spares requests the comparison. */
    private volatile List<History> continued = List.of();

    /** Whether anything was refused since the services of a primary were last told to check again. */
    private final AtomicBoolean refused = new AtomicBoolean();

    private volatile boolean onHost;
    private volatile long keptTerm = NO_TERM;
    private volatile long copiedTerm = NO_TERM;
    private volatile @Nullable Parsed parsed;
    private @Nullable OwnEpoch own;

    MemberHistory(ReplicaSet set) {
        this.set = set;
        data = set.parts().data();
    }

    /** Sets the source of the histories that this member must continue. It returns the same list until they change. */
    public void compareWith(Supplier<List<History>> histories) {
        seen = histories;
        onHost = true;
    }

    /** Returns the history of the writes that this member has applied. */
    public History current() {
        // The position is read after the epochs, so it is never from before the last of them.
        History stored = stored();
        LogPosition applied = data.state().applied();
        List<String> voters = new ArrayList<>();
        for (ReplicaSetConfig.Member member :
                set.config().map(ReplicaSetConfig::members).orElse(List.of())) {
            if (member.votes()) {
                voters.add(member.host());
            }
        }
        History history = withDecision(stored.withVoters(voters));
        if (history.isEmpty()) {
            return history;
        }
        if (isInLastEpoch(applied, history)) {
            return history.endingAt(applied.index(), applied.index());
        }
        for (LogPosition end : data.termEnds()) {
            if (isInLastEpoch(end, history)) {
                return history.endingAt(end.index(), end.index());
            }
        }
        boolean sameGroup = applied.incarnation().toString().equals(history.group());
        // A primary that is elected while all hosts stop records no epoch. After the restart, only the log shows the
        // end.
        Optional<LogPosition> logged = set.raft()
                .filter(raft -> sameGroup && raft.incarnation().equals(applied.incarnation()))
                .flatMap(raft -> raft.log().lastOfTerm(history.term(), applied));
        if (logged.isPresent()) {
            return history.endingAt(logged.get().index(), logged.get().index());
        }
        return history.endingAt(history.last().index(), sameGroup ? applied.index() : Long.MAX_VALUE);
    }

    private static boolean isInLastEpoch(LogPosition position, History history) {
        return position.term() == history.term()
                && position.incarnation().toString().equals(history.group());
    }

    private History stored() {
        RawDocument document = data.findRaw(EPOCHS).orElse(null);
        if (document == null) {
            return History.NONE;
        }
        Parsed last = parsed;
        if (last == null || !last.stored().equals(document)) {
            last = new Parsed(document, Records.decode(History.class, document.toBson()));
            parsed = last;
        }
        return last.history();
    }

    private History withDecision(History history) {
        BsonDocument decision = data.find(FORCED).orElse(null);
        if (decision == null) {
            return history.forced(0, List.of());
        }
        List<Long> overruled = new ArrayList<>();
        for (BsonValue time : decision.getArray(OVERRULED, new BsonArray())) {
            overruled.add(time.asInt64().getValue());
        }
        return history.forced(decision.getInt64(FORCED_AT).getValue(), overruled);
    }

    /** Returns the last applied write. Its epoch is 0, which no history holds, if its primary has recorded none. */
    public History.Write lastWrite() {
        History history = stored();
        LogPosition applied = data.state().applied();
        return new History.Write(
                isInLastEpoch(applied, history) ? history.last().epoch() : 0, applied.index());
    }

    /** Returns the epoch of this primary, whether or not it is recorded yet. */
    private synchronized Optional<OwnEpoch> ownEpoch() {
        Optional<RaftGroup> raft = set.raft();
        Leadership leadership = set.group().leadership().orElse(null);
        if (leadership == null || !raft.equals(set.raft())) {
            return Optional.empty();
        }
        if (own == null || !own.leadership().equals(leadership)) {
            long origin =
                    raft.isPresent() ? raft.get().origin() : set.parts().ids().random();
            own = new OwnEpoch(leadership, LastProposal.epoch(origin, leadership.term()));
        }
        return Optional.of(own);
    }

    /**
     * Records the epoch of this member if it is a new primary. One that may not serve records none, so that it remains an
     * older state of the other history instead of becoming its rival.
     */
    public void recordEpoch(Operation operation) {
        if (!nextEpoch().isEmpty()) {
            data.update(this::nextEpoch, operation);
        }
    }

    private List<BsonDocument> nextEpoch() {
        OwnEpoch epoch = ownEpoch().orElse(null);
        if (epoch == null || (!stored().isEmpty() && stored().last().epoch() == epoch.id()) || isDisputed()) {
            return List.of();
        }
        Leadership leadership = epoch.leadership();
        History next = current()
                .withVoters(List.of())
                .followedBy(
                        epoch.id(),
                        leadership.incarnation().toString(),
                        leadership.term(),
                        data.state().applied().index());
        return List.of(Records.encode(next).append("_id", EPOCHS).append(PRIMARY, self()));
    }

    /** Returns the documents that make this history outrank all others, to be stored with an operator's decision. */
    List<BsonDocument> superseding() {
        // The latest decision wins even over one that this member has not heard of, as far as clocks agree.
        return decision(List.of());
    }

    /** Like {@link #superseding}, but a decision that this member has not heard of becomes a rival, and both sides stop. */
    List<BsonDocument> supersedingKnown() {
        List<Long> known = List.copyOf(knownDecisions());
        return decision(known.subList(Math.max(0, known.size() - MAX_OVERRULED), known.size()));
    }

    private SortedSet<Long> knownDecisions() {
        List<History> histories = new ArrayList<>(seen.get());
        histories.add(withDecision(History.NONE));
        SortedSet<Long> times = new TreeSet<>();
        for (History history : histories) {
            times.add(history.forcedAt());
            times.addAll(history.overruled());
        }
        return times;
    }

    private List<BsonDocument> decision(List<Long> overruled) {
        if (stored().isEmpty() && seen.get().isEmpty()) {
            return List.of();
        }
        long at = Math.max(set.parts().clock().wallMillis(), knownDecisions().last() + 1);
        return List.of(new BsonDocument("_id", FORCED)
                .append(FORCED_AT, new BsonInt64(at))
                .append(
                        OVERRULED,
                        new BsonArray(overruled.stream().map(BsonInt64::new).toList())));
    }

    /** Whether this member has all writes of another history, or an operator has chosen its own over that. */
    public boolean continues(History other) {
        if (other.isEmpty()) {
            return true;
        }
        // A secondary can apply a write of this primary before the primary does.
        if (ownEpoch().filter(epoch -> epoch.id() == other.last().epoch()).isPresent()) {
            return true;
        }
        History history = current();
        return history.outranks(other) || history.contains(other);
    }

    /** Returns the seen histories that this member does not continue. For a lagging secondary, that is normal. */
    public List<History> missing() {
        List<History> histories = seen.get();
        if (histories.isEmpty() || histories.equals(continued)) {
            return List.of();
        }
        List<History> missing =
                histories.stream().filter(other -> !continues(other)).toList();
        if (missing.isEmpty()) {
            continued = histories;
        }
        return missing;
    }

    /** Whether following a primary cannot give this member another history: it leads itself, or has writes that the other lacks. */
    public boolean conflictsWith(History other) {
        // Leadership is read first: a member that is elected meanwhile has applied all committed writes.
        boolean leads = leads();
        return !continues(other) && (leads || current().hasDivergedFrom(other));
    }

    public boolean leads() {
        return set.group().leadership().isPresent();
    }

    /** Whether this member must not serve its cluster, because it conflicts with a seen history. */
    public boolean isDisputed() {
        for (History other : missing()) {
            if (conflictsWith(other)) {
                refused.set(true);
                return true;
            }
        }
        return false;
    }

    /** Throws NotPrimaryOrSecondary, so that the caller tries another member, if this one {@link #isDisputed}. */
    public void checkUndisputed() {
        if (isDisputed()) {
            throw ErrorCode.NOT_PRIMARY_OR_SECONDARY
                    .because(
                            "The member of %s on %s lacks writes that another host has seen, and does not serve. See docs/runbooks/outdated-host.md.",
                            set.name(), set.parts().address().get())
                    .with(new BsonDocument(RetryPolicy.DETACHED_FIELD, BsonBoolean.TRUE));
        }
    }

    /** Stops or starts the services of a primary if a dispute has begun or ended. */
    public void updateServices() {
        if (refused.getAndSet(false) || isDisputed()) {
            set.group().tell();
        }
    }

    /**
     * Whether a candidate whose log ends at a position may get this member's vote. A seen write was committed, so a candidate
     * without it could win only through voters that were put back to an earlier state. Other elections are unaffected.
     */
    boolean allowsCandidate(LogPosition logEnd) {
        try {
            for (History other : missing()) {
                boolean reached = logEnd.term() > other.term()
                        || (logEnd.term() == other.term()
                                && logEnd.index() >= other.last().index());
                if (!reached
                        || !logEnd.incarnation().toString().equals(other.group())
                        || current().hasDivergedFrom(other)) {
                    return false;
                }
            }
            return true;
        } catch (CommandException closingOrResyncing) {
            return false;
        }
    }

    /**
     * Whether another primary may have acknowledged this member's entries of a term without its knowledge. A primary has each
     * entry on disk before it commits it, so a successor can lack such an entry in two cases, which look the
     * same: that primary lost power before its sync, or it was put back to an earlier state.
     */
    boolean mayHaveAcknowledged(long term) {
        try {
            RawDocument stored = data.findRaw(EPOCHS).orElse(null);
            if (!onHost
                    || term == copiedTerm
                    || stored == null
                    || stored().term() != term
                    || self().equals(stored.get(PRIMARY))) {
                return false;
            }
            keptTerm = term;
            return true;
        } catch (CommandException closingOrResyncing) {
            return false;
        }
    }

    /** Returns the term whose entries this member has refused to truncate, which has stopped it. */
    public OptionalLong keptTerm() {
        return keptTerm == NO_TERM ? OptionalLong.empty() : OptionalLong.of(keptTerm);
    }

    /** Lets this member truncate the entries of a term, of which its host has kept a copy. */
    public void allowTruncating(long term) {
        copiedTerm = term;
    }

    private BsonString self() {
        return new BsonString(set.parts().self().toString());
    }

    /** Whether a seen history keeps this member from serving as primary, even if it wins an election. */
    public boolean isOutdated() {
        if (missing().isEmpty() || set.hasNoData()) {
            return false;
        }
        Optional<RaftGroup> raft = set.raft();
        return isDisputed()
                || raft.isEmpty()
                || (!raft.get().hasEnded() && !allowsCandidate(raft.get().log().end()));
    }
}
