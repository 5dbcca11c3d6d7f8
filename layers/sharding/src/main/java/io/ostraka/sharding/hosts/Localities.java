package io.ostraka.sharding.hosts;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.sharding.hosts.HostsState.Host;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Rates how the voters of a replica set are spread over localities. Immutable. */
@NullMarked
final class Localities {
    /**
     * The cost of a layout; lower is better, and an earlier field outranks a later one.
     *
     * @param crowding the sum of the squared numbers of members in each locality, which is lowest for an even spread
     * @param rank the position in the order of localities of the one with half of the voters or more, or 0 without one
     * @param lacksPreferred whether no member could be a primary in the preferred locality
     */
    record Cost(int crowding, int rank, boolean lacksPreferred) implements Comparable<Cost> {
        private static final Comparator<Cost> ORDER = Comparator.comparingInt(Cost::crowding)
                .thenComparingInt(Cost::rank)
                .thenComparing(Cost::lacksPreferred);

        @Override
        public int compareTo(Cost other) {
            return ORDER.compare(this, other);
        }
    }

    private final HostsState state;
    private final HostPlacement placement;

    /** The localities in the order in which they get majorities: the preferred one, that of the config servers, and by name. */
    private final List<String> order = new ArrayList<>();

    Localities(HostsState state) {
        this.state = state;
        placement = state.placement();
        if (placement.hasPreferredLocality()) {
            order.add(placement.preferredLocality());
        }
        for (ManagedSet set : state.sets()) {
            if (set.config()) {
                largest(count(set.planned())).ifPresent(order::add);
            }
        }
        TreeSet<String> names = new TreeSet<>();
        state.hosts().forEach(host -> names.add(host.row().locality()));
        order.addAll(names);
    }

    /** Returns the number of members in each locality. Members outside the hosts have none. */
    private Map<String, Integer> count(List<String> members) {
        Map<String, Integer> counts = new TreeMap<>();
        for (String member : members) {
            state.hostOf(member).ifPresent(host -> counts.merge(host.row().locality(), 1, Integer::sum));
        }
        return counts;
    }

    private Map<String, Integer> count(List<String> members, @Nullable Host added, @Nullable String leaving) {
        List<String> staying = new ArrayList<>(members);
        staying.remove(leaving);
        Map<String, Integer> counts = count(staying);
        if (added != null) {
            counts.merge(added.row().locality(), 1, Integer::sum);
        }
        return counts;
    }

    /** Returns the locality that has more members than any other. */
    private static Optional<String> largest(Map<String, Integer> counts) {
        for (Map.Entry<String, Integer> entry : counts.entrySet()) {
            int count = entry.getValue();
            if (count == Collections.max(counts.values()) && Collections.frequency(counts.values(), count) == 1) {
                return Optional.of(entry.getKey());
            }
        }
        return Optional.empty();
    }

    private static Optional<String> majority(Map<String, Integer> counts) {
        int all = counts.values().stream().mapToInt(Integer::intValue).sum();
        return largest(counts).filter(locality -> 2 * counts.getOrDefault(locality, 0) > all);
    }

    /** Returns the locality that holds a majority of these members. */
    Optional<String> majority(List<String> members) {
        return majority(count(members));
    }

    /** Returns the cost of these members, after one is added on a host and one leaves. */
    Cost cost(List<String> members, @Nullable Host added, @Nullable String leaving) {
        Map<String, Integer> counts = count(members, added, leaving);
        int crowding = 0;
        int rank = 0;
        for (Map.Entry<String, Integer> entry : counts.entrySet()) {
            int count = entry.getValue();
            crowding += count * count;
            if (2 * count >= placement.voters()) {
                rank = Math.max(rank, order.indexOf(entry.getKey()));
            }
        }
        return new Cost(
                crowding, rank, placement.hasPreferredLocality() && !counts.containsKey(placement.preferredLocality()));
    }

    /**
     * Whether a change would give one locality the majority of four voters, so that its loss could lose writes that were safe
     * before. A move into a zone may do that.
     */
    boolean endsEvenSplit(ManagedSet set, List<String> before, @Nullable Host added, @Nullable String leaving) {
        if (placement.voters() != 4 || before.size() != 4) {
            return false;
        }
        for (String member : before) {
            if (state.hostOf(member).filter(host -> !state.isInZone(set, host)).isPresent()) {
                return false;
            }
        }
        return majority(before).isEmpty()
                && majority(count(before, added, leaving)).isPresent();
    }

    /** Returns the candidates that may take the place of a member. */
    List<Host> replacements(ManagedSet set, List<Host> candidates, @Nullable String leaving) {
        List<String> members = state.voters(set).stream()
                .filter(member -> state.hostOf(member).isPresent())
                .toList();
        return candidates.stream()
                .filter(host -> !endsEvenSplit(set, members, host, leaving))
                .toList();
    }
}
