package io.ostraka.sharding.hosts;

import io.ostraka.replicaset.MemberChange;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.hosts.HostsState.Host;
import io.ostraka.sharding.hosts.ManagedSet.Reason;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Chooses the steps that give a shard one member on each host with {@code --votes 0}. */
@NullMarked
record NonVoterPlanner(HostsState state, HostLoads loads, ManagedSet set) {
    /** Returns a step that removes a member from a host that is being removed, has left the zones, or is lost. */
    Optional<ManagedSet> evacuate() {
        for (String member : set.members()) {
            if (!state.isNonVoter(set, member)) {
                continue;
            }
            Host host = state.hostOf(member).orElseThrow();
            MemberChange removal = MemberChange.ofNonVoters(null, member);
            if (!host.isActive() && !awaitsCopy(host)) {
                return Optional.of(set.withStep(Reason.DRAIN, removal));
            }
            if (!state.isInZone(set, host)) {
                return Optional.of(set.withStep(Reason.ZONE, removal));
            }
            if (state.isOverdue(set, member)) {
                return Optional.of(set.withStep(Reason.NON_VOTER, removal));
            }
        }
        return Optional.empty();
    }

    /** A host serves its reports until its replacement has the shard. */
    private boolean awaitsCopy(Host host) {
        return state.awaitsReplacement(host)
                || lacking().stream().anyMatch(other -> host.row().isReplacedBy(other.row()));
    }

    /** Returns a step that adds a member. The hosts after the one that failed last go first, so no failing ones can starve them. */
    Optional<ManagedSet> grow() {
        String failed = Objects.requireNonNullElse(set.avoid(), "");
        return lacking().stream()
                .filter(host -> !loads.isReceiving(host))
                .min(Comparator.comparing(host -> host.address().compareTo(failed) <= 0))
                .map(host -> set.withStep(Reason.NON_VOTER, MemberChange.ofNonVoters(loads.freeAddress(host), null)));
    }

    /** Whether the shard has its non-voting members as far as the running hosts allow. */
    boolean isPlaced() {
        return lacking().isEmpty() && evacuate().isEmpty();
    }

    private List<Host> lacking() {
        return set.config() || set.state() != ManagedSet.State.ACTIVE ? List.of() : loads.nonVotingCandidates(set);
    }

    /** Returns a step that cancels the copy to a new non-voting member, if one is running. */
    Optional<ManagedSet> cancel(PrimaryView view) {
        ManagedSet.Step step = set.step();
        if (step == null || step.change().changesVoters() || !step.change().awaitsNewMember(view)) {
            return Optional.empty();
        }
        return Optional.of(set.withStep(
                Reason.CANCELLED, MemberChange.ofNonVoters(null, step.change().add())));
    }
}
