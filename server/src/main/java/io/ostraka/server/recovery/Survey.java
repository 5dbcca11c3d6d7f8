package io.ostraka.server.recovery;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.replicaset.MemberCopy;
import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.RecoveryRecord;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.wire.transport.HostAddresses;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What a router can reach of its cluster.
 *
 * @param sets the config servers first, if any of them replied, and then the shards
 * @param localities each host that is not removed, with its locality
 * @param copies what the members that replied hold, by address
 * @param answering the hosts and members that replied, even with an error
 * @param errors those errors, by address
 */
@NullMarked
record Survey(
        List<ReplicaSet> sets,
        Map<String, String> localities,
        Map<String, MemberCopy> copies,
        Set<String> answering,
        Map<String, String> errors) {

    /** {@code shard} is null for config servers that are no shard. {@code seeds} are the members that the catalog lists. */
    record ReplicaSet(String name, boolean config, @Nullable String shard, List<String> seeds) {}

    /** Returns the members of a replica set that replied, by address. */
    SortedMap<String, MemberCopy> copiesOf(ReplicaSet set) {
        SortedMap<String, MemberCopy> found = new TreeMap<>(copies);
        found.values().removeIf(copy -> !copy.set().equals(set.name()));
        return found;
    }

    /** Returns the address of the primary, if it serves the cluster. One that has just lost its majority does not count. */
    Optional<String> primaryOf(ReplicaSet set) {
        for (Map.Entry<String, MemberCopy> entry : copiesOf(set).entrySet()) {
            MemberCopy copy = entry.getValue();
            if (copy.state() == MemberState.PRIMARY && !copy.is(MemberCopy.Condition.DISPUTED) && hasMajority(copy)) {
                return Optional.of(entry.getKey());
            }
        }
        return Optional.empty();
    }

    /** Returns the voters of a member's group that did not reply as part of it. */
    List<String> absentVoters(MemberCopy member) {
        List<String> absent = new ArrayList<>(member.voters());
        absent.removeIf(
                voter -> copies.containsKey(voter) && copies.get(voter).group().equals(member.group()));
        return absent;
    }

    boolean hasMajority(MemberCopy member) {
        return 2 * absentVoters(member).size() < member.voters().size();
    }

    /** Returns the host of a member. Any other address stands for itself. */
    String hostOf(String address) {
        for (String host : localities.keySet()) {
            if (HostRow.holds(host, address)) {
                return host;
            }
        }
        return address;
    }

    /** Returns the hosts and members that some names stand for. Throws BadValue for an unknown name. */
    Set<String> resolve(List<String> names) {
        Set<String> members = new HashSet<>();
        sets.forEach(set -> members.addAll(set.seeds()));
        for (MemberCopy copy : copies.values()) {
            copy.members().forEach(member -> members.add(member.address()));
            members.addAll(copy.voters());
            members.addAll(copy.rivals());
            if (copy.lastRecovery() != null) {
                members.addAll(copy.lastRecovery().lost());
            }
        }
        Set<String> resolved = new TreeSet<>();
        for (String name : names) {
            List<String> hosts = hostsIn(name);
            String address = HostAddresses.withDefaultPort(name).toLowerCase(Locale.ROOT);
            if (!hosts.isEmpty()) {
                resolved.addAll(hosts);
            } else if (localities.containsKey(address) || members.contains(address)) {
                resolved.add(address);
            } else {
                throw ErrorCode.BAD_VALUE.because(
                        "'%s' is no locality, host or member of this cluster. Its hosts and their localities are %s.",
                        name, new TreeMap<>(localities));
            }
        }
        return resolved;
    }

    /** Whether a host or member is among the result of {@link #resolve}, or runs on a host that is. */
    boolean isAmong(Set<String> resolved, String address) {
        return resolved.contains(address) || resolved.contains(hostOf(address));
    }

    /**
     * Whether a check for the {@code lost} hosts covers the last recovery of a primary. A recent loss of writes always counts,
     * because a repetition can name other hosts. Any other recovery counts until the named hosts have members again.
     */
    boolean mustCheck(RecoveryRecord recovery, MemberCopy primary, Set<String> lost, long wallMillis) {
        return recovery.isRecentLoss(wallMillis)
                || (recovery.lost().stream().anyMatch(member -> isAmong(lost, member))
                        && primary.members().stream().noneMatch(member -> isAmong(lost, member.address())));
    }

    /** Returns the widest name for a silent address that includes nothing that answers. */
    String nameOf(String address) {
        String host = hostOf(address);
        if (answers(host)) {
            return address;
        }
        String locality = localities.getOrDefault(host, "");
        return locality.isEmpty() || hostsIn(locality).stream().anyMatch(this::answers) ? host : locality;
    }

    /** Whether a member answers, or a host or any of its members. */
    boolean answers(String address) {
        return answering.contains(address)
                || answering.stream().anyMatch(other -> hostOf(other).equals(address));
    }

    private List<String> hostsIn(String locality) {
        return localities.keySet().stream()
                .filter(host -> locality.equals(localities.get(host)))
                .toList();
    }
}
