package io.ostraka.sharding.hosts;

import io.ostraka.replicaset.MemberState;
import io.ostraka.replicaset.PrimaryView;
import io.ostraka.sharding.hosts.HostsState.Host;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/**
 * What would happen if all hosts of a locality were lost now.
 *
 * @param replicaSets those with that outcome, unless the cluster continues
 * @param withoutSurvivor the replica sets that have no current copy elsewhere
 */
@NullMarked
public record LocalityLoss(String locality, Outcome outcome, List<String> replicaSets, List<String> withoutSurvivor) {
    /** The outcomes, from best to worst. */
    public enum Outcome {
        /** A majority survives. */
        CONTINUES("continues", 0),
        /** No majority survives, but every majority that has acknowledged a write includes a survivor. */
        NEEDS_RECOVERY("needsRecovery", 1),
        MAY_LOSE_WRITES("mayLoseWrites", 2);

        private final String label;
        private final int severity;

        Outcome(String label, int severity) {
            this.label = label;
            this.severity = severity;
        }

        /** Returns the value of the metric. */
        public int severity() {
            return severity;
        }

        private static Outcome of(int voters, int survivors) {
            int majority = voters / 2 + 1;
            if (survivors >= majority) {
                return CONTINUES;
            }
            return survivors > 0 && voters - survivors < majority ? NEEDS_RECOVERY : MAY_LOSE_WRITES;
        }

        private Outcome worse(Outcome other) {
            return other.severity > severity ? other : this;
        }
    }

    /** Returns the outcome for each locality of the voting hosts by name, or nothing if they name none. */
    public static List<LocalityLoss> of(HostsState state) {
        Set<String> names = new TreeSet<>();
        for (Host host : state.hosts()) {
            if (!host.isRemoved() && host.isVoting()) {
                names.add(host.row().locality());
            }
        }
        if (names.equals(Set.of("")) || state.sets().isEmpty()) {
            return List.of();
        }
        List<ManagedSet> sets = new ArrayList<>(state.unrecorded());
        for (ManagedSet set : state.sets()) {
            // A replica set that is not a shard yet has no data.
            if (set.state() == ManagedSet.State.ACTIVE) {
                sets.add(set);
            }
        }
        return names.stream().map(name -> of(state, sets, name)).toList();
    }

    private static LocalityLoss of(HostsState state, List<ManagedSet> sets, String locality) {
        Outcome worst = Outcome.CONTINUES;
        List<String> affected = new ArrayList<>();
        List<String> withoutSurvivor = new ArrayList<>();
        for (ManagedSet set : sets) {
            List<String> voters = voters(state, set);
            List<String> survivors = new ArrayList<>(voters);
            survivors.removeIf(member -> !isElsewhere(state, member, locality) || !isCurrent(state, set, member));
            if (survivors.isEmpty()) {
                withoutSurvivor.add(set.name());
            }
            Outcome outcome = throughStep(state, set, locality, voters, survivors);
            if (outcome.severity > worst.severity) {
                worst = outcome;
                affected.clear();
            }
            if (outcome == worst && outcome != Outcome.CONTINUES) {
                affected.add(set.name());
            }
        }
        return new LocalityLoss(locality, worst, List.copyOf(affected), List.copyOf(withoutSurvivor));
    }

    /** Returns the worst outcome of the present voters, and of those after each remaining part of the step. */
    private static Outcome throughStep(
            HostsState state, ManagedSet set, String locality, List<String> present, List<String> surviving) {
        List<String> voters = new ArrayList<>(present);
        List<String> survivors = new ArrayList<>(surviving);
        Outcome outcome = Outcome.of(voters.size(), survivors.size());
        ManagedSet.Step step = set.step();
        if (step == null || !step.change().changesVoters()) {
            return outcome;
        }
        String added = step.change().add();
        if (added != null && !voters.contains(added)) {
            voters.add(added);
            if (isElsewhere(state, added, locality)) {
                survivors.add(added);
            }
            outcome = outcome.worse(Outcome.of(voters.size(), survivors.size()));
        }
        voters.remove(step.change().remove());
        survivors.remove(step.change().remove());
        return outcome.worse(Outcome.of(voters.size(), survivors.size()));
    }

    private static List<String> voters(HostsState state, ManagedSet set) {
        PrimaryView view = state.view(set).orElse(null);
        if (view == null) {
            return state.voters(set);
        }
        return view.members().stream()
                .filter(PrimaryView.Entry::votes)
                .map(PrimaryView.Entry::address)
                .toList();
    }

    /** A member that an operator runs outside the hosts could be in any locality. */
    private static boolean isElsewhere(HostsState state, String member, String locality) {
        Host host = state.hostOf(member).orElse(null);
        return host != null && !host.row().locality().equals(locality);
    }

    /** Without a primary, as during an election, the member's own host is the only source. */
    private static boolean isCurrent(HostsState state, ManagedSet set, String member) {
        PrimaryView view = state.view(set).orElse(null);
        if (view != null) {
            return view.isCaughtUp(member);
        }
        HostReport.Local local = state.local(set, member).orElse(null);
        return local != null
                && state.hostOf(member).orElseThrow().isUp()
                && (local.state() == MemberState.SECONDARY || local.state() == MemberState.PRIMARY);
    }

    Document describe() {
        return new Document("name", locality)
                .append("ifLost", outcome.label)
                .append("replicaSets", replicaSets)
                .append("withoutSurvivor", withoutSurvivor);
    }
}
