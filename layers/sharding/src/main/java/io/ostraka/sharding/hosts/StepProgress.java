package io.ostraka.sharding.hosts;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.replicaset.MemberChange;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.hosts.ManagedSet.Reason;
import io.ostraka.sharding.hosts.ManagedSet.State;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Brings the stored replica sets up to date with the reports: it records members, and finishes or cancels steps. */
@NullMarked
record StepProgress(HostsState state) {
    /** Returns all replica sets, including those that run on a host but are not stored yet, as after an init or a restore. */
    List<ManagedSet> follow() {
        Map<String, ManagedSet> sets = new TreeMap<>();
        state.sets().forEach(set -> sets.put(set.name(), set));
        for (HostsState.Host host : state.hosts()) {
            for (HostReport.Local member : host.members()) {
                if (host.isUp() && member.leading() != null) {
                    sets.computeIfAbsent(member.set(), _ -> adopt(member, host));
                }
            }
        }
        return sets.values().stream()
                .map(set -> set.isLive() ? follow(set) : set)
                .toList();
    }

    private ManagedSet adopt(HostReport.Local member, HostsState.Host host) {
        return new ManagedSet(
                member.set(),
                state.cluster(),
                member.config(),
                member.config() ? State.ACTIVE : State.GROWING,
                null,
                member.config() ? null : host.address(),
                List.of(),
                List.of(),
                0,
                null,
                null);
    }

    private ManagedSet follow(ManagedSet stored) {
        boolean isShard = state.shards().containsKey(stored.name());
        if (!stored.config() && !isShard && (stored.state() == State.ACTIVE || isLostWhileEmpty(stored))) {
            return stored.withoutStep(null).withState(State.RETIRED);
        }
        ManagedSet set = isShard ? stored.withState(State.ACTIVE) : stored;
        HostReport.Leading primary = state.leading(set).orElse(null);
        List<String> zones = state.shards().getOrDefault(set.name(), set.zones());
        if (primary == null) {
            return set.withMembers(set.members(), zones);
        }
        set = set.withMembers(
                primary.view().members().stream()
                        .map(PrimaryView.Entry::address)
                        .toList(),
                zones);
        ManagedSet.Step step = set.step();
        return step != null
                ? follow(set, step, primary)
                : set.state() == State.NEW ? set.withState(State.GROWING) : set;
    }

    /** Whether a replica set that is not a shard yet, and so has no data, cannot become one. */
    private boolean isLostWhileEmpty(ManagedSet set) {
        if (set.state() == State.NEW && set.members().stream().anyMatch(state::isTaken)) {
            return true;
        }
        if (set.state() == State.NEW
                && set.members().stream()
                        .flatMap(member -> state.hostOf(member).stream())
                        .anyMatch(host -> !host.row().hostId().equals(set.founder()))) {
            return true;
        }
        // A ready one may be in the middle of addShard, which needs a primary and takes far less time.
        return state.view(set).isEmpty()
                && 2
                                * set.members().stream()
                                        .filter(member -> isGone(set, member))
                                        .count()
                        >= set.members().size();
    }

    private boolean isGone(ManagedSet set, String member) {
        return state.isOverdue(set, member)
                || (set.state() != State.NEW
                        && state.hostOf(member).filter(HostsState.Host::isUp).isPresent()
                        && state.local(set, member).isEmpty());
    }

    private ManagedSet follow(ManagedSet set, ManagedSet.Step step, HostReport.Leading primary) {
        MemberChange change = step.change();
        if (primary.finishedStep() == set.steps()) {
            ManagedSet finished = set.withoutStep(Optional.ofNullable(change.preferred())
                    .flatMap(state::hostOf)
                    .map(HostsState.Host::address)
                    .orElse(set.home()));
            return change.add() == null ? finished : finished.avoiding(null);
        }
        String added = change.add();
        String removed = change.remove();
        if (added != null && change.awaitsNewMember(primary.view())) {
            boolean failed = state.hostOf(added)
                            .filter(host -> host.isUp() && !host.hasRoomFor(0))
                            .isPresent()
                    || state.awayMillis(set, added) >= state.patience()
                    || primary.blockedMillis() >= state.patience();
            boolean needless = step.reason() == Reason.REPAIR
                    && removed != null
                    && primary.view().member(removed).isPresent()
                    && state.awayMillis(set, removed) < HostsState.AWAY_MILLIS;
            boolean unsuitable = state.isTaken(added)
                    || state.hostOf(added)
                            .filter(host -> host.isActive() && state.isInZone(set, host))
                            .isEmpty();
            // A move for balance must not delay a repair.
            boolean outranked = step.reason().compareTo(Reason.LOCALITY) >= 0
                    && state.voters(set).stream()
                            .anyMatch(member -> !member.equals(added) && state.isOverdue(set, member));
            if (failed || needless || unsuitable || outranked) {
                return set.withStep(Reason.CANCELLED, removal(set, added, change.minVoters()))
                        .avoiding(
                                failed
                                        ? state.hostOf(added)
                                                .map(HostsState.Host::address)
                                                .orElse(null)
                                        : set.avoid());
            }
            return set;
        }
        return change.next(primary.view()) != MemberChange.Action.AWAIT_OTHERS || state.isMassOutage()
                ? set
                : endWait(set, change, primary.view());
    }

    /** A removal that waits for a lost member would wait forever, so that one goes instead. */
    private ManagedSet endWait(ManagedSet set, MemberChange change, PrimaryView view) {
        for (String member : state.voters(set)) {
            HostsState.Host host = state.hostOf(member).orElse(null);
            if (host == null || view.isCaughtUp(member) || (host.isActive() && !state.isOverdue(set, member))) {
                continue;
            }
            String leaving = Objects.requireNonNull(change.remove());
            if (!new Localities(state)
                    .endsEvenSplit(
                            set,
                            state.voters(set, set.planned()),
                            state.hostOf(leaving).orElse(null),
                            member)) {
                return set.withStep(Reason.SURPLUS, removal(set, member, change.minVoters()));
            }
            // The lost member must be replaced in its own locality, so the removal continues with one voter down.
            if (change.minVoters() > HostPlacement.MIN_VOTERS) {
                return set.withStep(Reason.SURPLUS, removal(set, leaving, HostPlacement.MIN_VOTERS));
            }
        }
        return set;
    }

    /** The step that this replaces may have moved the higher priority to the member that now goes. */
    private MemberChange removal(ManagedSet set, String member, int minVoters) {
        if (state.isNonVoter(set, member)) {
            return MemberChange.ofNonVoters(null, member);
        }
        String preferred = state.voters(set).stream()
                .filter(other -> set.hasPreferredPrimary()
                        && !other.equals(member)
                        && state.hostOf(other).isPresent())
                .min(Comparator.comparing(
                        other -> !state.hostOf(other).orElseThrow().address().equals(set.home())))
                .orElse(null);
        return new MemberChange(null, preferred, member, minVoters);
    }
}
