package io.ostraka.replicaset;

import io.ostraka.core.operation.Operation;
import io.ostraka.replication.raft.RaftGroup;
import io.ostraka.replication.raft.RaftMember;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The members of a replica set, as its primary has just found them.
 *
 * @param group the ID of the Raft group, or empty while the replica set needs none
 * @param version of the configuration
 * @param members of the configuration, and those that the Raft group has yet to remove
 * @param ids the member IDs in the configuration or in the Raft group
 */
@NullMarked
public record PrimaryView(String primary, String group, long term, int version, List<Entry> members, List<String> ids) {
    /** The internal command that returns this record. */
    public static final String COMMAND = "_ostrakaPrimaryView";

    /** The field with the {@link Lineage} in the reply to that command. */
    public static final String LINEAGE = "lineage";

    /** The silence of a member that the primary does not replicate to. */
    public static final long UNKNOWN = -1;

    private static final long CATCH_UP_MILLIS = 2_000;

    /**
     * One member.
     *
     * @param votes whether it is a voter of the Raft group, which a new member is only after its initial sync
     * @param caughtUp whether it is a voter that has applied, within two seconds, all that the primary had applied
     * @param silenceMillis the time since its last reply
     * @param listens true for a non-voting member of the Raft group, which a new one is only after its initial sync; otherwise null
     */
    public record Entry(
            String address,
            boolean votes,
            boolean caughtUp,
            long silenceMillis,
            @Nullable Boolean listens) {
        public Entry(String address, boolean votes, boolean caughtUp, long silenceMillis) {
            this(address, votes, caughtUp, silenceMillis, null);
        }
    }

    /**
     * What a host needs beside the view to judge the data of a member. Reports to the config servers omit it.
     *
     * @param voterIds the member IDs of the Raft group's voters
     */
    public record Lineage(History history, List<String> voterIds) {
        public static Lineage read(ReplicaSet set) {
            List<RaftMember> members =
                    set.raft().map(raft -> raft.membership().members()).orElse(List.of());
            return new Lineage(
                    set.history().current(),
                    members.stream()
                            .filter(RaftMember::votes)
                            .map(member -> member.id().toString())
                            .toList());
        }
    }

    /** Asks the other members how far they are. Throws NotWritablePrimary unless this member is the primary throughout. */
    public static PrimaryView read(ReplicaSet set, Operation operation) {
        return read(set, /* reuse= */ false, operation);
    }

    /** Like {@link #read}, for a periodic report. It does not ask a member again that has just been found to keep up. */
    public static PrimaryView recent(ReplicaSet set, Operation operation) {
        return read(set, /* reuse= */ true, operation);
    }

    private static PrimaryView read(ReplicaSet set, boolean reuse, Operation operation) {
        long term = set.term();
        checkPrimary(set, term);
        ReplicaSetConfig config = set.config().orElseThrow(ReplicaSet::notInitialized);
        StoredConfig known = set.known()
                .orElseGet(() -> StoredConfig.alone(config, set.parts().self()));
        Optional<RaftGroup> raft = set.raft();
        Map<UUID, Long> silence =
                new HashMap<>(raft.map(group -> group.membership().silence()).orElse(Map.of()));
        silence.put(set.parts().self(), 0L);
        List<RaftMember> group = raft.map(found -> found.membership().members())
                .orElseGet(() -> List.of(RaftMembership.raftMember(
                        set.parts().self(), config.members().getFirst())));
        Set<UUID> voters =
                group.stream().filter(RaftMember::votes).map(RaftMember::id).collect(Collectors.toSet());
        List<ReplicaSetConfig.Member> expected = voters.stream()
                .filter(id -> silence.getOrDefault(id, Long.MAX_VALUE) < CATCH_UP_MILLIS)
                .flatMap(id -> known.member(id).stream())
                .toList();
        boolean allKeepUp = reuse;
        for (ReplicaSetConfig.Member member : expected) {
            allKeepUp &= set.self().equals(Optional.of(member)) || set.monitor().keepsUp(member);
        }
        List<ReplicaSetConfig.Member> applied = allKeepUp ? expected : applied(set, expected, operation);
        Map<String, Entry> members = new TreeMap<>();
        group.stream()
                .filter(member -> known.member(member.id()).isEmpty())
                .forEach(member -> members.put(
                        member.address(),
                        new Entry(
                                member.address(), member.votes(), false, silence.getOrDefault(member.id(), UNKNOWN))));
        known.addresses()
                .forEach((id, address) -> members.put(
                        address,
                        new Entry(
                                address,
                                // The former ID of a member that is being resynced still counts for the majority.
                                voters.contains(id)
                                        || (members.containsKey(address)
                                                && members.get(address).votes()),
                                known.member(id).filter(applied::contains).isPresent(),
                                silence.getOrDefault(id, UNKNOWN),
                                group.stream().anyMatch(member -> member.id().equals(id) && !member.votes())
                                        ? Boolean.TRUE
                                        : null)));
        checkPrimary(set, term);
        return new PrimaryView(
                set.configuredAddress(),
                raft.map(found -> found.incarnation().toString()).orElse(""),
                term,
                known.config().version(),
                List.copyOf(members.values()),
                Stream.concat(known.ids().values().stream(), group.stream().map(RaftMember::id))
                        .map(UUID::toString)
                        .distinct()
                        .sorted()
                        .toList());
    }

    /** Waits for the expected members, and returns those that have caught up. */
    private static List<ReplicaSetConfig.Member> applied(
            ReplicaSet set, List<ReplicaSetConfig.Member> expected, Operation operation) {
        List<ReplicaSetConfig.Member> found = new ArrayList<>();
        var _ = new ReplicationProgress(set)
                .awaitApplied(
                        set.parts().data().time(),
                        applied -> {
                            found.clear();
                            applied.stream().filter(expected::contains).forEach(found::add);
                            return found.size() == expected.size();
                        },
                        CATCH_UP_MILLIS,
                        operation);
        return List.copyOf(found);
    }

    private static void checkPrimary(ReplicaSet set, long term) {
        if (set.group().leadership().isEmpty() || set.term() != term) {
            throw set.notPrimary();
        }
    }

    public Optional<Entry> member(String address) {
        return members.stream()
                .filter(member -> member.address().equals(address))
                .findFirst();
    }

    public boolean isCaughtUp(String address) {
        return member(address).filter(Entry::caughtUp).isPresent();
    }

    /** Whether a non-voting member has finished its initial sync. It may lag by any amount. */
    public boolean isListening(String address) {
        return member(address)
                .filter(member -> Boolean.TRUE.equals(member.listens()))
                .isPresent();
    }

    public int voters() {
        return (int) members.stream().filter(Entry::votes).count();
    }

    public int caughtUp() {
        return (int) members.stream().filter(Entry::caughtUp).count();
    }

    public int caughtUpWithout(String address) {
        return caughtUp() - (isCaughtUp(address) ? 1 : 0);
    }

    /** Whether a caught-up majority remains while one member is down. */
    public boolean keepsMajorityWithout(String address) {
        return caughtUpWithout(address) > voters() / 2;
    }
}
