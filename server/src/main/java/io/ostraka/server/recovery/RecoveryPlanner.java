package io.ostraka.server.recovery;

import io.ostraka.replicaset.MemberCopy;
import io.ostraka.replicaset.MemberCopy.Condition;
import io.ostraka.replicaset.MemberState;
import io.ostraka.server.recovery.RecoveryPlan.Step;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/** Derives a {@link RecoveryPlan} from a {@link Survey}, without I/O. Single use. */
@NullMarked
final class RecoveryPlanner {
    private final Survey survey;
    private final List<Step> steps = new ArrayList<>();
    private final List<String> withoutSurvivor = new ArrayList<>();
    private final Set<String> refusals = new LinkedHashSet<>();

    private RecoveryPlanner(Survey survey) {
        this.survey = survey;
    }

    /** Without {@code lost} names, the plan assumes that whatever is silent is lost. Throws BadValue for an unknown name. */
    static RecoveryPlan plan(Survey survey, List<String> lost) {
        return new RecoveryPlanner(survey).plan(lost);
    }

    private RecoveryPlan plan(List<String> names) {
        Set<String> confirmed = survey.resolve(names);
        for (String address : confirmed) {
            if (survey.answers(address)) {
                refusals.add(address + " is named as lost, but it answers. Stop it, or do not name it.");
            }
        }
        // The config servers come last. Until then no shard can refresh its ranges, which would hide a missed
        // migration.
        for (boolean config : List.of(false, true)) {
            for (Survey.ReplicaSet set : survey.sets()) {
                if (set.config() == config && survey.primaryOf(set).isEmpty()) {
                    examine(set);
                }
            }
        }
        Set<String> silent = new TreeSet<>();
        Set<String> unconfirmed = new TreeSet<>();
        for (Step step : steps) {
            for (String address : step.lost()) {
                silent.add(survey.nameOf(address));
                if (!survey.isAmong(confirmed, address)) {
                    unconfirmed.add(survey.nameOf(address));
                }
            }
        }
        if (!names.isEmpty() && !unconfirmed.isEmpty()) {
            refusals.add("No reply came from " + String.join(", ", unconfirmed)
                    + ", which may have later writes. Start what is down, or stop it and name it as lost too.");
        }
        return new RecoveryPlan(steps, List.copyOf(silent), withoutSurvivor, List.copyOf(refusals));
    }

    private void examine(Survey.ReplicaSet set) {
        SortedMap<String, MemberCopy> copies = survey.copiesOf(set);
        SortedMap<String, MemberCopy> usable = usable(copies);
        if (usable.isEmpty()) {
            withoutSurvivor.add(set.name());
            refuseErrors(set.seeds());
            if (set.config()) {
                refusals.add("No config server with data replies. Start one. If none is left, restore a backup.");
            }
            return;
        }
        if (usable.values().stream().map(MemberCopy::group).distinct().count() > 1) {
            refusals.add(
                    "Separately recovered copies of " + set.name() + " run at " + String.join(", ", usable.keySet())
                            + ". Stop the hosts of the copy that you give up, and name them as lost.");
            return;
        }
        String source = mostRecent(usable);
        MemberCopy copy = Objects.requireNonNull(usable.get(source));
        Set<String> lost = new TreeSet<>(survey.absentVoters(copy));
        boolean hasMajority = survey.hasMajority(copy);
        boolean disputed = copy.is(Condition.DISPUTED);
        if (hasMajority && !disputed && canElect(copy, usable)) {
            return;
        }
        // Every acknowledged write is in the logs of a majority, so it survives unless all of those can be gone.
        long withoutLog = copy.voters().stream()
                .map(voter -> usable.get(voter))
                .filter(voter -> voter == null || voter.is(Condition.OUTDATED))
                .count();
        boolean mayLoseWrites = 2 * withoutLog > copy.voters().size() || !copy.settled() || copy.is(Condition.OUTDATED);
        List<String> survivors = survivors(copy, copies);
        lost.removeAll(survivors);
        if (hasMajority || disputed) {
            lost.addAll(rivals(set, copy, survivors));
        }
        refuseErrors(lost);
        steps.add(new Step(
                set.name(), source, survivors, List.copyOf(lost), copy.appliedTime(), mayLoseWrites, disputed));
    }

    /** Returns the members that can continue the replica set: those with data, in a group that no other has replaced. */
    private static SortedMap<String, MemberCopy> usable(SortedMap<String, MemberCopy> copies) {
        Set<String> superseded = new HashSet<>();
        copies.values().forEach(copy -> superseded.addAll(copy.superseded()));
        SortedMap<String, MemberCopy> usable = new TreeMap<>(copies);
        usable.values()
                .removeIf(copy -> superseded.contains(copy.group())
                        || copy.state() == MemberState.REMOVED
                        || (copy.logEnd() == null && copy.state() != MemberState.PRIMARY));
        return usable;
    }

    /** A member without a vote can have the longest log, and is chosen only then. */
    private static String mostRecent(SortedMap<String, MemberCopy> usable) {
        Comparator<Map.Entry<String, MemberCopy>> order = Comparator.comparing(
                entry -> Objects.requireNonNullElse(entry.getValue().logEnd(), new MemberCopy.LogEnd(0, 0)));
        return Collections.max(
                        usable.entrySet(),
                        order.thenComparing(entry -> entry.getValue().state() == MemberState.PRIMARY)
                                .thenComparing(entry -> isElectable(entry.getValue(), entry.getKey())))
                .getKey();
    }

    private static boolean isElectable(MemberCopy view, String address) {
        return view.members().contains(new MemberCopy.Entry(address, true));
    }

    private static boolean canElect(MemberCopy view, Map<String, MemberCopy> usable) {
        return usable.entrySet().stream()
                .anyMatch(entry ->
                        isElectable(view, entry.getKey()) && !entry.getValue().is(Condition.OUTDATED));
    }

    private List<String> survivors(MemberCopy source, Map<String, MemberCopy> copies) {
        List<String> survivors = new ArrayList<>();
        for (MemberCopy.Entry member : source.members()) {
            MemberCopy copy = copies.get(member.address());
            if (copy != null && (copy.group().equals(source.group()) || copy.is(Condition.EMPTY))) {
                survivors.add(member.address());
                if (copy.is(Condition.LOCKED)) {
                    refusals.add(member.address() + " is locked by fsyncLock. Run db.fsyncUnlock() there.");
                }
            }
        }
        return survivors;
    }

    /** Returns the hosts that hold a history which the survivors lack. None of them may run. */
    private List<String> rivals(Survey.ReplicaSet set, MemberCopy source, List<String> survivors) {
        List<String> rivals = new ArrayList<>(source.rivals());
        survivors.forEach(survivor -> rivals.remove(survey.hostOf(survivor)));
        for (String rival : rivals) {
            if (survey.answers(rival)) {
                refusals.add(rival + " has another copy of " + set.name()
                        + ", and it answers. Stop the hosts of the copy that you give up.");
            }
        }
        return rivals;
    }

    private void refuseErrors(Collection<String> members) {
        for (String member : members) {
            String error = survey.errors().get(member);
            if (error != null) {
                refusals.add(member + " runs, but cannot take part: " + error);
            }
        }
    }
}
