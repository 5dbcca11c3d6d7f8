package io.ostraka.sharding.hosts;

import io.ostraka.replicaset.MemberChange;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.hosts.HostsState.Host;
import io.ostraka.sharding.hosts.ManagedSet.Reason;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Chooses the next step of one replica set that has a primary and no step. */
@NullMarked
final class SetPlanner {
    private final HostsState state;
    private final HostLoads loads;
    private final ManagedSet set;
    private final PrimaryView view;

    /** The members that run on hosts. Those that an operator has added elsewhere are left alone. */
    private final List<String> members;

    private final List<Host> candidates;

    SetPlanner(HostsState state, HostLoads loads, ManagedSet set, PrimaryView view) {
        this.state = state;
        this.loads = loads;
        this.set = set;
        this.view = view;
        members = set.members().stream()
                .filter(member -> state.hostOf(member).isPresent())
                .toList();
        candidates = loads.candidates(set);
    }

    private Host host(String member) {
        return state.hostOf(member).orElseThrow();
    }

    /** Whether a host could take a member, and the replica set could then reach three voters. Two are no safer than one. */
    boolean canGrow() {
        return members.size() < ManagedSet.VOTERS
                && !candidates.isEmpty()
                && (members.size() > 1
                        || candidates.size()
                                        + members.stream()
                                                .filter(member ->
                                                        misplaced(member).isEmpty())
                                                .count()
                                >= ManagedSet.VOTERS);
    }

    /** Returns a step that restores the number of working copies. */
    Optional<ManagedSet> repair(boolean massOutage) {
        Optional<String> lost = members.stream()
                .filter(member -> !view.isCaughtUp(member))
                .filter(member -> !host(member).isActive() || (!massOutage && state.isOverdue(set, member)))
                .findFirst();
        if (members.size() > ManagedSet.VOTERS) {
            return lost.or(this::surplus).map(member -> step(Reason.SURPLUS, Optional.empty(), Optional.of(member)));
        }
        if (lost.isPresent()) {
            return place(host(lost.get()).isActive() ? Reason.REPAIR : Reason.DRAIN, lost);
        }
        return canGrow() ? place(Reason.GROWTH, Optional.empty()) : Optional.empty();
    }

    private Optional<String> surplus() {
        return members.stream()
                .filter(member -> view.caughtUpWithout(member) >= ManagedSet.VOTERS)
                .max(Comparator.comparing((String member) -> misplaced(member).isPresent())
                        .thenComparingLong(member -> localities(Optional.empty(), Optional.of(member)))
                        .thenComparing(member -> !isHome(member))
                        .thenComparingDouble(member -> loads.savingOfMember(host(member))));
    }

    private Optional<Reason> misplaced(String member) {
        return !host(member).isActive()
                ? Optional.of(Reason.DRAIN)
                : state.isInZone(set, host(member)) ? Optional.empty() : Optional.of(Reason.ZONE);
    }

    /** Returns a step that takes a member off a host on which it must not stay. */
    Optional<ManagedSet> evacuate() {
        return members.stream()
                .filter(member -> isHealthy() && misplaced(member).isPresent())
                .min(Comparator.comparing(member -> misplaced(member).orElseThrow()))
                .flatMap(member -> place(misplaced(member).orElseThrow(), Optional.of(member)));
    }

    private boolean isHealthy() {
        return members.size() <= ManagedSet.VOTERS && members.stream().allMatch(view::isCaughtUp);
    }

    /** Uses the least loaded of the hosts that give the most localities, and waits if all of those are receiving a copy. */
    private Optional<ManagedSet> place(Reason reason, Optional<String> leaving) {
        List<Host> trusted = candidates.stream()
                .filter(host -> !host.address().equals(set.avoid()))
                .toList();
        List<Host> hosts = trusted.isEmpty() ? candidates : trusted;
        long most = hosts.stream()
                .mapToLong(host -> localities(Optional.of(host), leaving))
                .max()
                .orElse(0);
        return hosts.stream()
                .filter(host -> localities(Optional.of(host), leaving) == most && !loads.isReceiving(host))
                .min(Comparator.comparingDouble(loads::costOfMember))
                .map(host -> step(reason, Optional.of(host), leaving));
    }

    /** Returns a step that improves, in this order, the spread over localities, of primaries, or of members. */
    Optional<ManagedSet> improve() {
        if (!isHealthy()
                || canGrow()
                || members.stream().anyMatch(member -> misplaced(member).isPresent())) {
            return Optional.empty();
        }
        long now = localities(Optional.empty(), Optional.empty());
        List<Move> moves = candidates.stream()
                .filter(host -> !loads.isReceiving(host) && !host.address().equals(set.avoid()))
                .flatMap(host -> members.stream()
                        .map(member -> new Move(
                                host,
                                member,
                                localities(Optional.of(host), Optional.of(member)),
                                loads.savingOfMember(host(member)) - loads.costOfMember(host))))
                .filter(move -> move.localities() >= now)
                .sorted(Comparator.comparingDouble(Move::saving).reversed())
                .toList();
        return first(Reason.LOCALITY, moves, move -> move.localities() > now && !isHome(move.member()))
                .or(() -> set.config() ? Optional.empty() : rehome(moves))
                .or(() -> first(
                        Reason.BALANCE,
                        moves,
                        move -> !set.config() && move.saving() > 1e-9 && !isHome(move.member())));
    }

    private record Move(Host target, String member, long localities, double saving) {}

    private Optional<ManagedSet> first(Reason reason, List<Move> moves, Predicate<Move> wanted) {
        return moves.stream()
                .filter(wanted)
                .findFirst()
                .map(move -> step(reason, Optional.of(move.target()), Optional.of(move.member())));
    }

    private Optional<ManagedSet> rehome(List<Move> moves) {
        double saving = members.stream()
                .filter(this::isHome)
                .findFirst()
                .map(member -> loads.savingOfHome(host(member)))
                .orElse(Double.POSITIVE_INFINITY);
        Predicate<Host> better = host -> host.isUp() && loads.costOfHome(host) < saving - 1e-9;
        return members.stream()
                .filter(member -> !isHome(member) && better.test(host(member)))
                .min(Comparator.comparingDouble(member -> loads.costOfHome(host(member))))
                .map(member -> set.withStep(Reason.HOME, new MemberChange(null, member, null, minVoters())))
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
                .filter(member -> !set.config() && !leaving.equals(Optional.of(member)))
                .min(Comparator.comparing((String member) -> !isHome(member))
                        .thenComparing(member -> misplaced(member).isPresent())
                        .thenComparingDouble(member -> loads.costOfHome(host(member))))
                .orElse(null);
        return set.withStep(reason, new MemberChange(added.orElse(null), preferred, leaving.orElse(null), minVoters()));
    }

    private int minVoters() {
        return Math.min(ManagedSet.VOTERS, view.members().size());
    }

    private boolean isHome(String member) {
        return host(member).address().equals(set.home());
    }

    private long localities(Optional<Host> added, Optional<String> leaving) {
        return Stream.concat(
                        added.stream(),
                        members.stream()
                                .filter(member -> !leaving.equals(Optional.of(member)))
                                .map(this::host))
                .map(host -> host.row().locality())
                .distinct()
                .count();
    }
}
