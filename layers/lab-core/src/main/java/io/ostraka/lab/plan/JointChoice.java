package io.ostraka.lab.plan;

import io.ostraka.lab.analysis.ShardLoad;
import io.ostraka.lab.input.DatabaseWorkload;
import io.ostraka.lab.model.Join;
import io.ostraka.lab.model.TransactionShape;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Chooses the keys of several collections together, by a local search over the groups that could be colocated. */
@NullMarked
final class JointChoice {
    /** A collection's key, and the colocation group that it belongs to. */
    record Placement(KeyChoice choice, Optional<String> group) {}

    private record Field(String collection, String name) {}

    /** Colocation restricts splits and resharding, so it must save more than this. */
    private static final double COLOCATION_COST = 1.01;

    private final Map<String, List<KeyChoice>> choices;
    private final Map<String, String> keptGroups;
    private final DatabaseWorkload workload;
    private final Map<String, Map<Join, Double>> joins = new TreeMap<>();
    private final Map<TransactionShape, Long> transactions;
    private final int shards;
    private Map<String, Placement> current = new TreeMap<>();

    /**
     * Starts with each collection's own best key. Collections without choices stay unsharded.
     *
     * @param keptGroups the existing group of each collection that must stay in it
     */
    JointChoice(
            Set<String> collections,
            Map<String, List<KeyChoice>> choices,
            Map<String, String> keptGroups,
            DatabaseWorkload workload,
            int shards) {
        this.keptGroups = keptGroups;
        this.choices = choices;
        this.workload = workload;
        this.shards = shards;
        transactions = workload.transactions();
        collections.forEach(name -> joins.put(name, workload.joins(name)));
        choices.forEach((name, list) -> current.put(name, new Placement(list.getFirst(), keptGroup(name))));
    }

    /** Improves the placements until no step lowers the cost. Only the given collections may be colocated. */
    Map<String, Placement> optimize(Set<String> colocatable, List<Map<String, Set<String>>> inferred) {
        List<Set<Field>> related = relatedFields(inferred);
        double before;
        do {
            before = cost(current);
            choices.forEach((name, list) -> list.forEach(
                    choice -> adoptIfCheaper(with(current, name, new Placement(choice, keptGroup(name))))));
            for (int group = 0; group < related.size(); group++) {
                List<Field> fields = related.get(group).stream()
                        .filter(field -> colocatable.contains(field.collection))
                        .toList();
                for (boolean hashed : List.of(true, false)) {
                    String newGroup = group + (hashed ? " hashed" : " ranged");
                    // A group never splits a shared value, so further key fields would not help.
                    Predicate<KeyChoice> fits =
                            choice -> choice.key().size() == 1 && choice.key().isHashed(0) == hashed;
                    adoptIfCheaper(colocate(fields, fits, newGroup));
                    // A global index that pays off alone can make the group's transactions span shards.
                    adoptIfCheaper(colocate(
                            fields, fits.and(choice -> choice.lookupIndexes().isEmpty()), newGroup));
                }
            }
        } while (cost(current) < before);
        return current;
    }

    private Optional<String> keptGroup(String collection) {
        return Optional.ofNullable(keptGroups.get(collection));
    }

    private void adoptIfCheaper(Map<String, Placement> trial) {
        current = cost(trial) < cost(current) ? trial : current;
    }

    private static Map<String, Placement> with(Map<String, Placement> base, String name, Placement placement) {
        Map<String, Placement> changed = new TreeMap<>(base);
        changed.put(name, placement);
        return changed;
    }

    /** Puts all collections in a group, and then takes out those that do better outside. */
    private Map<String, Placement> colocate(List<Field> fields, Predicate<KeyChoice> fits, String newGroup) {
        Map<String, KeyChoice> members = new TreeMap<>();
        choices.forEach((name, list) -> list.stream()
                .filter(fits)
                .filter(choice -> fields.contains(new Field(name, choice.leadingField())))
                .findFirst()
                .ifPresent(choice -> members.put(name, choice)));
        String group = members.keySet().stream()
                .flatMap(name -> keptGroup(name).stream())
                .findFirst()
                .orElse(newGroup);
        Map<String, Placement> trial = new TreeMap<>(current);
        members.forEach((name, choice) ->
                trial.put(name, new Placement(choice, Optional.of(keptGroups.getOrDefault(name, group)))));
        current.forEach((name, previous) -> {
            if (cost(with(trial, name, previous)) < cost(trial)) {
                trial.put(name, previous);
            }
        });
        return trial;
    }

    /** Returns the sets of fields that joins or transactions show to hold the same values. */
    private List<Set<Field>> relatedFields(List<Map<String, Set<String>>> inferred) {
        List<Set<Field>> sets = new ArrayList<>();
        joins.forEach((foreign, counts) -> counts.keySet()
                .forEach(join -> join.localField()
                        .ifPresent(local -> relate(
                                sets,
                                List.of(
                                        new Field(join.source(), local),
                                        new Field(foreign, join.foreignFields().getFirst()))))));
        long total = transactions.values().stream().mapToLong(count -> count).sum();
        transactions.forEach((shape, count) -> {
            if (TransactionShape.isFrequent(count, total)) {
                shape.sharedValues().forEach(shared -> relate(sets, fieldsOf(shared)));
            }
        });
        inferred.forEach(pair -> relate(sets, fieldsOf(pair)));
        return sets;
    }

    private static List<Field> fieldsOf(Map<String, Set<String>> namesByCollection) {
        return namesByCollection.entrySet().stream()
                .flatMap(entry -> entry.getValue().stream().map(name -> new Field(entry.getKey(), name)))
                .toList();
    }

    private static void relate(List<Set<Field>> sets, List<Field> fields) {
        List<Set<Field>> overlapping =
                sets.stream().filter(set -> !Collections.disjoint(set, fields)).toList();
        Set<Field> merged = new HashSet<>(fields);
        overlapping.forEach(merged::addAll);
        sets.removeAll(overlapping);
        sets.add(merged);
    }

    private double cost(Map<String, Placement> placements) {
        double cost = placements.entrySet().stream()
                .mapToDouble(entry -> Math.max(1, workload.operations(entry.getKey()))
                        * entry.getValue().choice.cost()
                        * (entry.getValue().group.isPresent() ? COLOCATION_COST : 1))
                .sum();
        return cost
                + (joinsAcrossShards(placements)
                                + ShardLoad.DISTRIBUTED_WRITE_REQUESTS * transactionsAcrossShards(placements))
                        / shards;
    }

    DatabasePlan.Locality locality() {
        Map<String, Placement> separate = new TreeMap<>();
        current.forEach((name, placement) -> separate.put(name, new Placement(placement.choice, Optional.empty())));
        return new DatabasePlan.Locality(
                new DatabasePlan.Count(
                        Math.round(joins.values().stream()
                                .flatMap(counts -> counts.values().stream())
                                .mapToDouble(count -> count)
                                .sum()),
                        Math.round(joinsAcrossShards(current)),
                        Math.round(joinsAcrossShards(separate))),
                new DatabasePlan.Count(
                        transactions.values().stream().mapToLong(count -> count).sum(),
                        Math.round(transactionsAcrossShards(current)),
                        Math.round(transactionsAcrossShards(separate))),
                workload.hasPartialTransactions());
    }

    private double joinsAcrossShards(Map<String, Placement> placements) {
        return joins.entrySet().stream()
                .flatMapToDouble(foreign -> foreign.getValue().entrySet().stream()
                        .filter(join -> !isLocal(
                                join.getKey(),
                                placements.get(join.getKey().source()),
                                placements.get(foreign.getKey())))
                        .mapToDouble(Map.Entry::getValue))
                .sum();
    }

    private static boolean isLocal(Join join, @Nullable Placement source, @Nullable Placement foreign) {
        if (source == null || foreign == null) {
            return source == null && foreign == null;
        }
        return source.group.isPresent()
                && source.group.equals(foreign.group)
                && join.localField().equals(Optional.of(source.choice.leadingField()))
                && join.foreignFields().contains(foreign.choice.leadingField());
    }

    /** Two unrelated documents are on one shard by chance, once in as many times as there are shards. */
    private double transactionsAcrossShards(Map<String, Placement> placements) {
        return (1 - 1.0 / shards)
                * transactions.entrySet().stream()
                        .filter(entry -> !isLocal(entry.getKey(), placements))
                        .mapToLong(Map.Entry::getValue)
                        .sum();
    }

    private static boolean isLocal(TransactionShape shape, Map<String, Placement> placements) {
        List<Placement> sharded = shape.collections().stream()
                .flatMap(name -> Stream.ofNullable(placements.get(name)))
                .toList();
        if (sharded.size() < shape.collections().size()) {
            return sharded.isEmpty();
        }
        for (String name : shape.insertsOrDeletes()) {
            if (Objects.requireNonNull(placements.get(name)).choice.idWrites().areTypical()) {
                return false;
            }
        }
        Optional<String> group = sharded.getFirst().group;
        return (sharded.size() == 1
                        || (group.isPresent() && sharded.stream().allMatch(each -> each.group.equals(group))))
                && sharded.stream()
                        .map(Placement::choice)
                        .allMatch(choice -> !choice.hasGlobalIndexes()
                                && (choice.key().isHashed(0) || !choice.key().hasHashed()))
                && shape.sharesValue(name ->
                        Objects.requireNonNull(placements.get(name)).choice.leadingField());
    }
}
