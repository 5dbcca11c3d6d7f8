package io.ostraka.server.host;

import io.ostraka.replicaset.History;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * What a host has seen of one replica set's history, and the rules that choose between rivals; see decision 137. Voters are
 * named by the addresses of their hosts.
 *
 * @param standing the histories that a primary must continue. None continues another, so two mean a divergence.
 * @param beaten the latest histories that have lost, so that hearing of them again stops no member
 */
@NullMarked
public record SeenHistories(String set, List<History> standing, List<History> beaten) {
    private static final int MAX_BEATEN = 4;

    static SeenHistories none(String set) {
        return new SeenHistories(set, List.of(), List.of());
    }

    /** Adds a history that another host only remembers. */
    SeenHistories withRemembered(History history) {
        return beaten.stream().anyMatch(lost -> lost.contains(history)) ? this : withHeld(history);
    }

    /** Adds the history that a running member holds. */
    SeenHistories withHeld(History history) {
        if (history.isEmpty() || standing.stream().anyMatch(known -> covers(known, history))) {
            return this;
        }
        List<History> rivals =
                standing.stream().filter(known -> !history.contains(known)).toList();
        if (rivals.stream().anyMatch(rival -> rival.outranks(history))) {
            return new SeenHistories(set, standing, plusBeaten(List.of(history)));
        }
        List<History> outranked = rivals.stream().filter(history::outranks).toList();
        boolean continuesNone = !standing.isEmpty() && rivals.size() == standing.size();
        if (continuesNone && outranked.isEmpty() && beaten.stream().anyMatch(lost -> sharesDefeat(lost, history))) {
            return new SeenHistories(set, standing, plusBeaten(List.of(history)));
        }
        List<History> next = new ArrayList<>(rivals);
        next.removeAll(outranked);
        next.add(history);
        List<History> lost = new ArrayList<>(plusBeaten(outranked));
        lost.removeIf(history::contains);
        return new SeenHistories(set, List.copyOf(next), List.copyOf(lost));
    }

    /** Whether a known history makes another one redundant. Of two equal ones, the later report has the current voters. */
    private static boolean covers(History known, History other) {
        return known.contains(other)
                && (known.equals(other)
                        || !other.contains(known)
                        || known.last().index() > other.last().index());
    }

    /** Whether the verdict against a beaten history applies to a held one. It does not if other voters could have a say. */
    private static boolean sharesDefeat(History lost, History held) {
        if (isGone(lost)) {
            return false;
        }
        return lost.contains(held)
                || (held.contains(lost)
                        && held.forcedAt() == lost.forcedAt()
                        && Set.copyOf(lost.voters()).equals(Set.copyOf(held.voters())));
    }

    /** A history that nobody had any more is listed without voters, because no vote has beaten it. */
    private static boolean isGone(History lost) {
        return lost.voters().isEmpty();
    }

    private List<History> plusBeaten(List<History> losers) {
        List<History> next = new ArrayList<>(beaten);
        for (History loser : losers) {
            if (next.stream().noneMatch(lost -> lost.contains(loser) && (isGone(loser) || !isGone(lost)))) {
                next.removeIf(loser::contains);
                next.add(loser);
            }
        }
        return List.copyOf(next.subList(Math.max(0, next.size() - MAX_BEATEN), next.size()));
    }

    /** Whether a member's history has lost to a standing one. */
    boolean hasLost(History held) {
        return standing.size() == 1 && standing.getFirst().hasDivergedFrom(held);
    }

    /** Returns the hosts that {@link #decide} needs to hear from. */
    Set<String> voters() {
        Set<String> voters = new HashSet<>();
        standing.forEach(history -> voters.addAll(history.voters()));
        beaten.forEach(history -> voters.addAll(history.voters()));
        return voters;
    }

    /**
     * Drops the standing histories that no longer exist, and chooses between those that have diverged.
     *
     * @param held what each host holds that has replied since these histories were seen; {@link History#NONE} if nothing
     * @param removed the hosts that the cluster has removed, which have no say
     */
    SeenHistories decide(Map<String, History> held, Set<String> removed) {
        List<History> gone = standing.stream()
                .filter(history -> hasNoHolder(history, held, removed))
                .toList();
        List<History> left =
                standing.stream().filter(history -> !gone.contains(history)).toList();
        SeenHistories next = new SeenHistories(
                set,
                left,
                plusBeaten(gone.stream()
                        .map(history -> history.withVoters(List.of()))
                        .toList()));
        for (History history : held.values()) {
            next = next.withHeld(history);
        }
        // A majority can return to a history that lost while its hosts were empty or on the wrong directories.
        List<History> candidates = new ArrayList<>(next.standing);
        for (History lost : next.beaten) {
            if (!isGone(lost)
                    && next.standing.stream()
                            .allMatch(rival -> rival.forcedAt() == lost.forcedAt() && rival.hasDivergedFrom(lost))
                    && held.values().stream().anyMatch(history -> history.contains(lost))) {
                candidates.add(lost);
            }
        }
        for (History candidate : candidates) {
            List<History> others = candidates.stream()
                    .filter(other -> !other.equals(candidate))
                    .toList();
            // Only an operator chooses between two recoveries, because each side has taken writes on that operator's
            // word.
            boolean votable = others.stream().allMatch(other -> other.forcedAt() == candidate.forcedAt());
            if (!others.isEmpty() && votable && hasMajority(candidate, others, held, removed)) {
                List<History> lost = new ArrayList<>(next.plusBeaten(others));
                lost.remove(candidate);
                return new SeenHistories(set, List.of(candidate), List.copyOf(lost));
            }
        }
        return next;
    }

    /** Whether all voters of a history have replied, and none has it any more, as when all were put back from snapshots. */
    private static boolean hasNoHolder(History history, Map<String, History> held, Set<String> removed) {
        return history.voters().stream().allMatch(voter -> held.containsKey(voter) || removed.contains(voter))
                && held.values().stream().noneMatch(other -> other.contains(history));
    }

    /** Whether a majority of the voters that any side names holds a history. One from before the divergence is on no side. */
    private static boolean hasMajority(
            History candidate, Collection<History> rivals, Map<String, History> held, Set<String> removed) {
        Set<String> voters = new HashSet<>(candidate.voters());
        rivals.forEach(rival -> voters.addAll(rival.voters()));
        voters.removeAll(removed);
        int holders = 0;
        for (String voter : voters) {
            History history = held.getOrDefault(voter, History.NONE);
            boolean isPart = candidate.contains(history) && rivals.stream().noneMatch(rival -> rival.contains(history));
            if (isPart || history.contains(candidate)) {
                holders++;
            }
        }
        return 2 * holders > voters.size();
    }
}
