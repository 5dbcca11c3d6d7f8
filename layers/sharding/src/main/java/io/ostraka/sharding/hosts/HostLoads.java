package io.ostraka.sharding.hosts;

import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.hosts.HostsState.Host;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * What each host will hold after the steps that are planned so far. A host with n members and weight w costs n² / w, and so do
 * its homes. An optional move must lower the total cost, so no sequence of them can repeat.
 */
@NullMarked
final class HostLoads {
    /** Hosts of the preferred locality that ask for no shard share the homes that no other host there can take. */
    private static final double STANDBY_WEIGHT = 1.0 / 1024;

    private final HostsState state;
    private final Map<String, Integer> members = new HashMap<>();
    private final Map<String, Integer> homes = new HashMap<>();
    private final Set<String> usedAddresses = new HashSet<>();
    private final Map<String, Integer> usedPorts = new HashMap<>();
    private final Set<String> receiving = new HashSet<>();

    HostLoads(HostsState state, List<ManagedSet> sets) {
        this.state = state;
        for (Host host : state.hosts()) {

            host.takenAddresses().forEach(this::use);
            for (HostReport.Local member : host.members()) {
                use(member.address());
                if (state.isReceiving(member)) {
                    receiving.add(host.address());
                }
            }
        }
        state.unrecorded().forEach(set -> set.members().forEach(this::use));
        sets.forEach(this::add);
    }

    void replace(ManagedSet before, ManagedSet after) {
        count(before, -1);
        add(after);
    }

    void add(ManagedSet set) {
        count(set, 1);
        set.assigned().forEach(this::use);
        // A blocked step does not keep its host from other replica sets.
        if (state.leading(set).filter(primary -> primary.blocker() == null).isPresent()) {
            PrimaryView view = state.view(set).orElseThrow();
            set.assigned().stream()
                    .filter(member -> !view.isCaughtUp(member)
                            && (set.joining().equals(Optional.of(member))
                                    || state.local(set, member).isEmpty()))
                    .forEach(member -> state.hostOf(member).ifPresent(host -> receiving.add(host.address())));
        }
    }

    private void use(String member) {
        if (usedAddresses.add(member)) {
            state.hostOf(member).ifPresent(host -> usedPorts.merge(host.address(), 1, Integer::sum));
        }
    }

    private void count(ManagedSet set, int change) {
        if (set.isLive() && !set.config()) {
            set.planned()
                    .forEach(member -> state.hostOf(member)
                            .ifPresent(host -> members.merge(host.address(), change, Integer::sum)));
            plannedHome(set).ifPresent(home -> homes.merge(home, change, Integer::sum));
        }
    }

    private Optional<String> plannedHome(ManagedSet set) {
        return Optional.ofNullable(set.step())
                .map(step -> step.change().preferred())
                .flatMap(state::hostOf)
                .map(Host::address)
                .or(() -> Optional.ofNullable(set.home()));
    }

    boolean isReceiving(Host host) {
        return receiving.contains(host.address());
    }

    boolean hasFreePort(Host host) {
        return usedPorts.getOrDefault(host.address(), 0) < HostRow.MAX_MEMBERS;
    }

    /** Whether a host has the port and the disk space for a member of a replica set. */
    boolean hasRoom(Host host, ManagedSet set) {
        return hasFreePort(host)
                && host.hasRoomFor(
                        state.leading(set).map(HostReport.Leading::bytes).orElse(0L));
    }

    String freeAddress(Host host) {
        return HostRow.memberAddresses(host.address()).stream()
                .filter(address -> !usedAddresses.contains(address))
                .findFirst()
                .orElseThrow();
    }

    double costOfMember(Host host) {
        return (2.0 * members.getOrDefault(host.address(), 0) + 1)
                / Math.max(1, host.row().shards());
    }

    double savingOfMember(Host host) {
        return (2.0 * members.getOrDefault(host.address(), 0) - 1)
                / Math.max(1, host.row().shards());
    }

    /** Infinite for a host that asks for no shard, unless its locality is preferred. */
    double costOfHome(Host host) {
        return (2.0 * homes.getOrDefault(host.address(), 0) + 1) / weightOfHomes(host);
    }

    double savingOfHome(Host host) {
        return (2.0 * homes.getOrDefault(host.address(), 0) - 1) / weightOfHomes(host);
    }

    private double weightOfHomes(Host host) {
        HostRow row = host.row();
        return row.shards() == 0 && state.placement().prefers(row.locality()) ? STANDBY_WEIGHT : row.shards();
    }

    boolean wantsHome(Host host) {
        return homes.getOrDefault(host.address(), 0) < host.row().shards();
    }

    /** Returns the hosts that could take a voter of a replica set, now or after their current copy. */
    List<Host> candidates(ManagedSet set) {
        return candidates(set, /* voting= */ true);
    }

    List<Host> nonVotingCandidates(ManagedSet set) {
        return candidates(set, /* voting= */ false);
    }

    private List<Host> candidates(ManagedSet set, boolean voting) {
        Set<String> holders = set.assigned().stream()
                .flatMap(member -> state.hostOf(member).stream())
                .map(Host::address)
                .collect(Collectors.toSet());
        return state.hosts().stream()
                .filter(host -> host.isVoting() == voting)
                .filter(host -> host.isUp() && host.isActive() && state.isInZone(set, host) && hasRoom(host, set))
                .filter(host -> !holders.contains(host.address())
                        && host.members().stream()
                                .noneMatch(member -> member.set().equals(set.name())))
                .toList();
    }
}
