package io.ostraka.sharding.hosts;

import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.hosts.HostsState.Host;
import io.ostraka.sharding.hosts.ManagedSet.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** The pure function from the state of a cluster of hosts to its next steps. */
@NullMarked
public final class HostPlanner {
    private static final String SHARD_PREFIX = "shard";

    private final HostsState state;
    private final List<ManagedSet> sets;
    private final HostLoads loads;
    private final Localities localities;

    private HostPlanner(HostsState state) {
        this.state = state;
        sets = new ArrayList<>(new StepProgress(state).follow());
        sets.sort(Comparator.comparing((ManagedSet set) -> !set.config())
                .thenComparingInt(
                        set -> state.view(set).map(PrimaryView::caughtUp).orElse(0)));
        loads = new HostLoads(state, sets);
        localities = new Localities(state);
    }

    /** Returns the replica sets that must be stored. {@code formerNames} are those of the cluster from which this was restored. */
    public static List<ManagedSet> plan(HostsState state, Set<String> formerNames) {
        HostPlanner planner = new HostPlanner(state);
        planner.addShards(formerNames);
        boolean massOutage = state.isMassOutage();
        planner.makeWayForRepairs(massOutage);
        planner.planEach((set, each) -> each.repair(massOutage)
                .or(() -> Optional.of(set.withState(State.READY))
                        .filter(_ -> set.state() == State.GROWING && !each.canGrow())));
        planner.planEach((set, each) -> each.evacuate().or(planner.nonVoters(set)::evacuate));
        boolean unsettled = massOutage || state.expectsRepairs();
        planner.planEach((set, each) -> unsettled || set.state() != State.ACTIVE ? Optional.empty() : each.improve());
        planner.planEach((set, _) -> planner.nonVoters(set).grow());
        Set<ManagedSet> stored = Set.copyOf(state.sets());
        return planner.sets.stream().filter(set -> !stored.contains(set)).toList();
    }

    private NonVoterPlanner nonVoters(ManagedSet set) {
        return new NonVoterPlanner(state, loads, set);
    }

    /** A replica set takes one step at a time, and the copy to a non-voting member must not delay a repair. */
    private void makeWayForRepairs(boolean massOutage) {
        sets.replaceAll(set -> {
            PrimaryView view = state.view(set).orElse(null);
            if (view == null) {
                return set;
            }
            ManagedSet cancelled = nonVoters(set).cancel(view).orElse(null);
            if (cancelled == null
                    || new SetPlanner(state, loads, localities, set, view)
                            .repair(massOutage)
                            .isEmpty()) {
                return set;
            }
            loads.replace(set, cancelled);
            return cancelled;
        });
    }

    private void planEach(BiFunction<ManagedSet, SetPlanner, Optional<ManagedSet>> rule) {
        sets.replaceAll(set -> {
            Optional<ManagedSet> next = state.view(set)
                    .filter(_ -> set.isLive() && set.step() == null)
                    .flatMap(view -> rule.apply(set, new SetPlanner(state, loads, localities, set, view)));
            next.ifPresent(changed -> loads.replace(set, changed));
            return next.orElse(set);
        });
    }

    /** Counts the shards of absent hosts but not their requests, so a replacement for a lost host adds no shard. */
    private void addShards(Set<String> formerNames) {
        List<Host> present = state.hosts().stream()
                .filter(host -> host.isUp() && host.isActive() && host.isVoting() && host.metNewest())
                .toList();
        Set<String> known = sets.stream().map(ManagedSet::name).collect(Collectors.toSet());
        // After a restore, a shard is recorded only once its host has joined and it has a primary.
        Set<String> awaited = new HashSet<>(formerNames);
        state.unrecorded().forEach(set -> awaited.add(set.name()));
        long unrecorded = state.shards().keySet().stream()
                .filter(name -> !known.contains(name) && awaited.contains(name))
                .count();
        int voters = state.placement().voters();
        long missing = Math.min(
                        present.stream().mapToInt(host -> host.row().shards()).sum(),
                        // All copies of each shard and of the config servers must fit.
                        Math.max(voters, present.size()) * HostRow.MAX_MEMBERS / voters - 1)
                - sets.stream().filter(set -> set.isLive() && !set.config()).count()
                - unrecorded;
        for (long i = 0; i < missing; i++) {
            present.stream()
                    .filter(host -> lacksShard(host, present) && loads.hasFreePort(host) && host.hasRoomFor(0))
                    .min(Comparator.comparingDouble(loads::costOfHome))
                    .ifPresent(home -> {
                        ManagedSet set = new ManagedSet(
                                unusedName(formerNames),
                                state.cluster(),
                                false,
                                State.NEW,
                                home.row().hostId(),
                                home.address(),
                                home.row().zones(),
                                List.of(loads.freeAddress(home)),
                                0,
                                null,
                                null);
                        sets.add(set);
                        loads.add(set);
                    });
        }
    }

    /**
     * Whether a new shard may start on a host, and so in its zones. A preferred locality takes the homes of the other hosts, so
     * the shards are then counted for all hosts with the same zones.
     */
    private boolean lacksShard(Host host, List<Host> present) {
        if (!state.placement().hasPreferredLocality()) {
            return loads.wantsHome(host);
        }
        Set<String> zones = Set.copyOf(host.row().zones());
        int lacking = 0;
        for (Host other : present) {
            if (Set.copyOf(other.row().zones()).equals(zones)) {
                lacking += other.row().shards();
            }
        }
        for (ManagedSet set : sets) {
            if (set.isLive() && !set.config() && Set.copyOf(set.zones()).equals(zones)) {
                lacking--;
            }
        }
        return lacking > 0 && host.row().shards() > 0;
    }

    private String unusedName(Set<String> formerNames) {
        Set<String> used = sets.stream().map(ManagedSet::name).collect(Collectors.toSet());
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(number -> SHARD_PREFIX + number)
                .filter(name -> !used.contains(name)
                        && !formerNames.contains(name)
                        && !state.shards().containsKey(name)
                        && !state.isReported(name))
                .findFirst()
                .orElseThrow();
    }
}
