package io.ostraka.sharding.hosts;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.replicaset.MemberChange;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.hosts.HostsState.Host;
import io.ostraka.sharding.hosts.Localities.Cost;
import io.ostraka.sharding.hosts.ManagedSet.Reason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Chooses the next step for the voters of one replica set that has a primary and no step. */
@NullMarked
final class SetPlanner {
    private final HostsState state;
    private final HostLoads loads;
    private final Localities localities;
    private final int voters;
    private final ManagedSet set;
    private final PrimaryView view;

    /** The voters that run on hosts. Those that an operator has added elsewhere are left alone. */
    private final List<String> members;

    private final List<Host> candidates;

    SetPlanner(HostsState state, HostLoads loads, Localities localities, ManagedSet set, PrimaryView view) {
        this.state = state;
        this.loads = loads;
        this.localities = localities;
        voters = state.placement().voters();
        this.set = set;
        this.view = view;
        members = state.voters(set).stream()
                .filter(member -> state.hostOf(member).isPresent())
                .toList();
        candidates = loads.candidates(set);
    }

    private Host host(String member) {
        return state.hostOf(member).orElseThrow();
    }

    /** Whether a host could take a member, and the replica set could then reach three voters. Two are no safer than one. */
    boolean canGrow() {
        return members.size() < voters
                && !candidates.isEmpty()
                && (members.size() > 1
                        || candidates.size()
                                        + members.stream()
                                                .filter(member ->
                                                        misplaced(member).isEmpty())
                                                .count()
                                >= HostPlacement.MIN_VOTERS);
    }

    /** Returns a step that restores the number of working copies. */
    Optional<ManagedSet> repair(boolean massOutage) {
        Optional<String> lost = members.stream()
                .filter(member -> !view.isCaughtUp(member))
                .filter(member -> !host(member).isActive() || (!massOutage && state.isOverdue(set, member)))
                .min(replacedFirst());
        if (members.size() > voters) {
            return lost.or(this::surplus).map(member -> step(Reason.SURPLUS, Optional.empty(), Optional.of(member)));
        }
        if (lost.isPresent()) {
            return place(host(lost.get()).isActive() ? Reason.REPAIR : Reason.DRAIN, lost);
        }
        return canGrow() ? place(Reason.GROWTH, Optional.empty()) : Optional.empty();
    }

    /** A member whose host has a replacement moves first, so that no other member takes its place there. */
    private Comparator<String> replacedFirst() {
        return Comparator.comparing(member -> state.replacementOf(host(member)).isEmpty());
    }

    private Optional<String> surplus() {
        return members.stream()
                .filter(member -> view.caughtUpWithout(member) >= voters)
                .max(Comparator.comparing((String member) -> misplaced(member).isPresent())
                        .thenComparing(member -> localities.cost(members, null, member), Comparator.reverseOrder())
                        .thenComparing(member -> !isHome(member))
                        .thenComparingDouble(member -> loads.savingOfMember(host(member))));
    }

    private Optional<Reason> misplaced(String member) {
        return !host(member).isActive() || !host(member).isVoting()
                ? Optional.of(Reason.DRAIN)
                : state.isInZone(set, host(member)) ? Optional.empty() : Optional.of(Reason.ZONE);
    }

    /** Returns a step that takes a member off a host on which it must not stay. */
    Optional<ManagedSet> evacuate() {
        return members.stream()
                .filter(member -> isHealthy() && misplaced(member).isPresent())
                .min(replacedFirst().thenComparing(member -> misplaced(member).orElseThrow()))
                .flatMap(member -> place(misplaced(member).orElseThrow(), Optional.of(member)));
    }

    private boolean isHealthy() {
        return members.size() <= voters && members.stream().allMatch(view::isCaughtUp);
    }

    /**
     * Uses the replacement of the leaving member's host, or else the least loaded of the hosts that give the best layout. It waits
     * while those are receiving a copy.
     */
    private Optional<ManagedSet> place(Reason reason, Optional<String> leaving) {
        String member = leaving.orElse(null);
        if (member != null && state.awaitsReplacement(host(member))) {
            return Optional.empty();
        }
        List<Host> allowed = preferring(
                localities.replacements(set, candidates, member),
                host -> !host.address().equals(set.avoid()));
        List<Host> hosts = preferring(allowed, host -> !state.isReplacing(host) || replaces(host, member));
        if (hosts.isEmpty()) {
            return Optional.empty();
        }
        Cost best = Collections.min(hosts.stream()
                .map(host -> localities.cost(members, host, member))
                .toList());
        List<Host> fitting = hosts.stream()
                .filter(host -> localities.cost(members, host, member).equals(best)
                        || (replaces(host, member) && keepsLayout(host, member)))
                .toList();
        return preferring(fitting, host -> replaces(host, member)).stream()
                .filter(host -> !loads.isReceiving(host))
                .min(Comparator.comparingDouble(loads::costOfMember))
                .map(host -> step(reason, Optional.of(host), leaving));
    }

    /** Returns the hosts that meet a condition, or all of them if none does. */
    private static List<Host> preferring(List<Host> hosts, Predicate<Host> condition) {
        List<Host> preferred = hosts.stream().filter(condition).toList();
        return preferred.isEmpty() ? hosts : preferred;
    }

    private boolean replaces(Host host, @Nullable String member) {
        return member != null && host(member).row().isReplacedBy(host.row());
    }

    private boolean keepsLayout(Host added, @Nullable String leaving) {
        return localities.cost(members, added, leaving).compareTo(localities.cost(members, null, null)) <= 0;
    }

    /** Returns a step that improves, in this order, the layout over localities, the spread of primaries, or that of members. */
    Optional<ManagedSet> improve() {
        if (!mayImprove()) {
            return Optional.empty();
        }
        List<Move> moves = moves().stream()
                .filter(move -> !loads.isReceiving(move.target()))
                .sorted(Comparator.comparingDouble(Move::saving).reversed())
                .toList();
        return first(Reason.LOCALITY, moves, Move::improvesLayout)
                .or(() -> memberForPreferredHome().map(this::homeStep))
                .or(() -> set.config() ? Optional.empty() : rehome(moves))
                .or(() -> first(
                        Reason.BALANCE,
                        moves,
                        move -> !set.config() && move.saving() > 1e-9 && !isHome(move.member())));
    }

    private boolean mayImprove() {
        return isHealthy()
                && !canGrow()
                && members.stream().allMatch(member -> misplaced(member).isEmpty());
    }

    /** Whether the number of voters, their layout and the home follow the placement as far as the running hosts allow. */
    boolean isPlaced() {
        if (canGrow() || members.size() > voters) {
            return false;
        }
        return !mayImprove()
                || (memberForPreferredHome().isEmpty() && moves().stream().noneMatch(Move::improvesLayout));
    }

    private record Move(Host target, String member, boolean improvesLayout, double saving) {}

    /** Returns the moves that leave the layout at least as good. */
    private List<Move> moves() {
        Cost now = localities.cost(members, null, null);
        List<Move> moves = new ArrayList<>();
        for (String member : members) {
            // All hosts of a locality give the same layout.
            Map<String, Integer> changes = new HashMap<>();
            for (Host host : candidates) {
                int change = changes.computeIfAbsent(
                        host.row().locality(),
                        _ -> localities.cost(members, host, member).compareTo(now));
                if (change <= 0 && !host.address().equals(set.avoid()) && !state.isReplacing(host)) {
                    double saving = loads.savingOfMember(host(member)) - loads.costOfMember(host);
                    moves.add(new Move(host, member, change < 0 && !isHome(member), saving));
                }
            }
        }
        return moves;
    }

    private Optional<ManagedSet> first(Reason reason, List<Move> moves, Predicate<Move> wanted) {
        return moves.stream()
                .filter(wanted)
                .findFirst()
                .map(move -> step(reason, Optional.of(move.target()), Optional.of(move.member())));
    }

    private boolean isHomePreferred() {
        return members.stream().anyMatch(member -> isHome(member) && isPreferred(host(member)));
    }

    /** Returns a member in the preferred locality, if the home is not there yet. */
    private Optional<String> memberForPreferredHome() {
        if (isHomePreferred()) {
            return Optional.empty();
        }
        return members.stream()
                .filter(member -> isPreferred(host(member)) && host(member).isUp())
                .min(Comparator.comparingDouble(member -> loads.costOfHome(host(member))));
    }

    private ManagedSet homeStep(String member) {
        return set.withStep(Reason.HOME, new MemberChange(null, member, null, minVoters()));
    }

    private Optional<ManagedSet> rehome(List<Move> moves) {
        double saving = members.stream()
                .filter(this::isHome)
                .findFirst()
                .map(member -> loads.savingOfHome(host(member)))
                .orElse(Double.POSITIVE_INFINITY);
        boolean staysPreferred = isHomePreferred();
        Predicate<Host> better = host -> host.isUp()
                && !state.isReplacing(host)
                && (!staysPreferred || isPreferred(host))
                && loads.costOfHome(host) < saving - 1e-9;
        return members.stream()
                .filter(member -> !isHome(member) && better.test(host(member)))
                .min(Comparator.comparingDouble(member -> loads.costOfHome(host(member))))
                .map(this::homeStep)
                .or(() -> moves.stream()
                        .filter(move -> better.test(move.target()))
                        .min(Comparator.comparingDouble(move -> loads.costOfHome(move.target())))
                        .map(move -> {
                            String added = loads.freeAddress(move.target());
                            return set.withStep(
                                    Reason.HOME, new MemberChange(added, added, move.member(), minVoters()));
                        }));
    }

    private ManagedSet step(Reason reason, Optional<Host> target, Optional<String> leaving) {
        Optional<String> added = target.map(loads::freeAddress);
        String preferred = Stream.concat(added.stream(), members.stream())
                .filter(member -> set.hasPreferredPrimary() && !leaving.equals(Optional.of(member)))
                .min(Comparator.comparing((String member) ->
                                !isPreferred(host(member)) || misplaced(member).isPresent())
                        .thenComparing(member -> !isHome(member))
                        .thenComparing(member -> !replaces(
                                host(member), leaving.filter(this::isHome).orElse(null)))
                        .thenComparing(member -> misplaced(member).isPresent())
                        .thenComparingDouble(member -> loads.costOfHome(host(member))))
                .orElse(null);
        return set.withStep(reason, new MemberChange(added.orElse(null), preferred, leaving.orElse(null), minVoters()));
    }

    private int minVoters() {
        return Math.min(voters, state.voters(set).size());
    }

    private boolean isHome(String member) {
        return host(member).address().equals(set.home());
    }

    private boolean isPreferred(Host host) {
        return state.placement().prefers(host.row().locality());
    }
}
