package io.ostraka.router.monitor;

import static io.ostraka.router.monitor.Replies.problem;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** Explains unreachable members by their hosts, from what this router can reach. It needs no config server. */
@NullMarked
final class HostOutages {
    /** The field of {@code noPrimary} that lists the replica sets. */
    static final String REPLICA_SETS = "replicaSets";

    static final String LOST_MAJORITY = " If they will not return, follow docs/runbooks/lost-majority.md.";

    private static final String REOPENED =
            " did not reply, although its host runs. A host reopens a member that has failed, and its log gives the cause.";
    private static final int MAX_NAMED_SETS = 4;

    private final Map<String, String> hostByMember = new HashMap<>();
    private final Collection<ReplicaSetHealth> sets;
    private final Set<String> lost;

    /**
     * Finds the lost hosts, which are those whose router and members are all silent.
     *
     * @param hosts each host with the addresses at which it can have members
     */
    HostOutages(Map<String, List<String>> hosts, Collection<ReplicaSetHealth> sets, Set<String> silentRouters) {
        this.sets = sets;
        hosts.forEach((host, members) -> members.forEach(member -> hostByMember.put(member, host)));
        lost = new TreeSet<>(hosts.keySet());
        lost.retainAll(silentRouters);
        for (ReplicaSetHealth set : sets) {
            for (String member : set.addresses()) {
                if (!set.down().contains(member)) {
                    hostOf(member).ifPresent(lost::remove);
                }
            }
        }
    }

    Optional<String> hostOf(String member) {
        return Optional.ofNullable(hostByMember.get(member));
    }

    boolean isLost(String host) {
        return lost.contains(host);
    }

    /** Returns the missing primaries, members and hosts, except the hosts that already have a problem. */
    List<Document> problems(Set<String> reportedHosts) {
        List<Document> problems = new ArrayList<>();
        Set<String> unreported = new TreeSet<>(lost);
        unreported.removeAll(reportedHosts);
        Map<String, List<String>> setsByRemedy = new LinkedHashMap<>();
        for (ReplicaSetHealth set : sets) {
            if (set.addresses().stream().noneMatch(hostByMember::containsKey)) {
                set.outage().ifPresent(problems::add);
                continue;
            }
            List<String> stopped = new ArrayList<>();
            Set<String> lostHosts = new TreeSet<>(); // Only those that could restore a majority.
            for (String member : set.down()) {
                String host = hostOf(member).filter(lost::contains).orElse(null);
                if (host == null) {
                    stopped.add(member);
                } else if (set.votes(member)) {
                    lostHosts.add(host);
                }
            }
            if (!stopped.isEmpty()) {
                problems.add(problem(
                        "memberDown",
                        set.shard() + " has unreachable members",
                        stopped.stream().map(member -> member + REOPENED).collect(Collectors.joining(" ")),
                        ""));
            }
            if (set.primary().isEmpty()) {
                setsByRemedy
                        .computeIfAbsent(remedy(set, lostHosts), _ -> new ArrayList<>())
                        .add(set.shard().name());
                if (!set.hasMajorityWith(0)) {
                    unreported.removeAll(lostHosts);
                }
            }
        }
        setsByRemedy.forEach((remedy, names) ->
                problems.add(problem("noPrimary", title(names), remedy, "").append(REPLICA_SETS, names)));
        for (String host : unreported) {
            problems.add(problem(
                    "hostAway",
                    "Host " + host + " does not answer",
                    "Start it on its data directory, or restart it if it hangs.",
                    ""));
        }
        return problems;
    }

    private static String remedy(ReplicaSetHealth set, Set<String> lostHosts) {
        if (set.hasMajorityWith(0)) {
            return "Writes fail until the members elect one. Most of them run, so that should take only seconds."
                    + " Otherwise, the logs of their hosts give the cause.";
        }
        String effect = "Writes fail until a majority of the voters runs.";
        if (lostHosts.isEmpty()) {
            return effect + LOST_MAJORITY;
        }
        String start;
        if (lostHosts.size() == 1) {
            start = " Host " + inWords(lostHosts) + " does not answer. Start it on its data directory.";
        } else {
            start = " Hosts " + inWords(lostHosts) + " do not answer. "
                    + (set.hasMajorityWith(1)
                            ? "Start one of them on its data directory."
                            : "Start them on their data directories.");
        }
        return effect + start
                + " If no majority can return, run 'ostraka recover'; see docs/runbooks/lost-majority.md.";
    }

    private static String title(List<String> sets) {
        if (sets.size() == 1) {
            return sets.getFirst() + " has no primary";
        }
        return (sets.size() <= MAX_NAMED_SETS ? inWords(sets) : sets.size() + " replica sets") + " have no primary";
    }

    private static String inWords(Collection<String> names) {
        List<String> all = List.copyOf(names);
        return all.size() == 1
                ? all.getFirst()
                : String.join(", ", all.subList(0, all.size() - 1)) + " and " + all.getLast();
    }
}
