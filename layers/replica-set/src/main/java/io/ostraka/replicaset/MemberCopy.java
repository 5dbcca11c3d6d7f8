package io.ostraka.replicaset;

import io.ostraka.replication.LogPosition;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.replication.raft.RaftMember;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What one member holds of its replica set, as far as the plan of a recovery needs it.
 *
 * @param group its Raft group, or empty if it has none
 * @param superseded the groups that its own has replaced
 * @param logEnd null unless it has data and a running Raft log
 * @param appliedTime the cluster time of its last applied write
 * @param members its stored configuration
 * @param voters the addresses of the voters in its Raft log, which lacks a new member until that has caught up
 * @param settled whether no change of those voters is under way
 * @param rivals the hosts that vote for histories that this member does not continue
 */
@NullMarked
public record MemberCopy(
        String set,
        MemberState state,
        String group,
        List<String> superseded,
        @Nullable LogEnd logEnd,
        long appliedTime,
        List<Entry> members,
        List<String> voters,
        boolean settled,
        Set<Condition> conditions,
        List<String> rivals,
        @Nullable RecoveryRecord lastRecovery) {

    /** The last entry of a Raft log. The order is that of an election. */
    public record LogEnd(long term, long index) implements Comparable<LogEnd> {
        @Override
        public int compareTo(LogEnd other) {
            return term == other.term ? Long.compare(index, other.index) : Long.compare(term, other.term);
        }
    }

    /** A member in the configuration. */
    public record Entry(String address, boolean electable) {}

    /** What keeps a member from serving, or from being recovered. */
    public enum Condition {
        /** It has no data, and waits to be added. */
        EMPTY,
        /** It is locked by {@code fsyncLock}. */
        LOCKED,
        /** See {@link SetIdentity}. */
        DETACHED,
        /** See {@link MemberHistory#isOutdated}. */
        OUTDATED,
        /** See {@link MemberHistory#isDisputed}. */
        DISPUTED
    }

    public static MemberCopy of(ReplicaSet set) {
        MemberState state = set.state();
        List<Entry> members = new ArrayList<>();
        for (ReplicaSetConfig.Member member :
                set.config().map(ReplicaSetConfig::members).orElse(List.of())) {
            members.add(new Entry(member.host(), member.isElectable()));
        }
        RaftGroup raft = set.raft().orElse(null);
        LogEnd logEnd = null;
        if (raft != null && !raft.hasEnded() && state != MemberState.STARTUP2 && !members.isEmpty()) {
            LogPosition end = raft.log().end();
            logEnd = new LogEnd(end.term(), end.index());
        }
        Set<String> rivals = new TreeSet<>();
        set.history().missing().forEach(history -> rivals.addAll(history.voters()));
        return new MemberCopy(
                set.name(),
                state,
                raft == null ? "" : raft.incarnation().toString(),
                set.superseded().all().stream()
                        .map(group -> group.asString().getValue())
                        .toList(),
                logEnd,
                set.parts().data().time(),
                members,
                raft == null ? members.stream().map(Entry::address).toList() : voters(set, raft),
                raft == null || raft.membership().isSettled(),
                conditions(set),
                List.copyOf(rivals),
                RecoveryRecord.of(set).orElse(null));
    }

    private static List<String> voters(ReplicaSet set, RaftGroup raft) {
        Map<UUID, String> configured = set.known().map(StoredConfig::addresses).orElse(Map.of());
        List<String> voters = new ArrayList<>();
        for (RaftMember member : raft.membership().members()) {
            if (member.votes()) {
                voters.add(configured.getOrDefault(member.id(), member.address()));
            }
        }
        return voters;
    }

    private static Set<Condition> conditions(ReplicaSet set) {
        Set<Condition> conditions = EnumSet.noneOf(Condition.class);
        if (set.isFree()) {
            conditions.add(Condition.EMPTY);
        }
        if (set.parts().engine().files().isFrozen()) {
            conditions.add(Condition.LOCKED);
        }
        if (!set.identity().isAttached()) {
            conditions.add(Condition.DETACHED);
        }
        if (set.history().isOutdated()) {
            conditions.add(Condition.OUTDATED);
        }
        if (set.history().isDisputed()) {
            conditions.add(Condition.DISPUTED);
        }
        return conditions;
    }

    public boolean is(Condition condition) {
        return conditions.contains(condition);
    }
}
