package io.ostraka.query.plan;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.accumulator.AccumulatorKind;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.Multikey;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/**
 * Plans a {@code $group} that needs only the first or last document of each group. If an index scan returns each group's
 * documents consecutively, the others are skipped. The stage still runs, so skipping fewer would be correct too.
 */
@NullMarked
public final class GroupSkipPlanner {
    /** A plan, and the stage that replaces the original one. */
    public record Rewrite(PlanNode plan, Stage.Group group) {}

    private GroupSkipPlanner() {}

    /** Returns the field that a stage groups by, alone or as the only field of an object. */
    public static Optional<FieldPath> groupedField(Stage.Group group) {
        Expression id = group.id() instanceof Expression.ObjectOf(var fields) && fields.size() == 1
                ? withoutNullDefault(fields.getFirst().value())
                : group.id();
        return id instanceof Expression.Field(var path) && !path.hasIndex() && group.part() != Stage.Group.Part.COMBINE
                ? Optional.of(path)
                : Optional.empty();
    }

    /** Removes the {@code $ifNull} by which the only field of a group key treats a missing value as null. */
    public static Expression withoutNullDefault(Expression key) {
        return key instanceof Expression.FirstPresent(var parts)
                        && parts.size() == 2
                        && parts.getLast() instanceof Expression.Literal(var value)
                        && value.isNull()
                ? parts.getFirst()
                : key;
    }

    /**
     * Returns the index orders in which each group starts with the document that the stage picks, if it has only
     * {@code $top} or only {@code $bottom} accumulators with one {@code sortBy}.
     */
    public static List<SortPattern> rankedOrders(FindQuery query, Stage.Group group) {
        Optional<FieldPath> key = groupedField(group);
        boolean bottom = hasOnly(group, "$bottom");
        List<SortPattern> orders =
                group.fields().stream().map(Stage.Accumulated::order).distinct().toList();
        if (key.isEmpty()
                || orders.size() != 1
                || !(bottom || hasOnly(group, "$top"))
                || !orders.getFirst().metadata().isEmpty()
                || !query.collation().isSimple()
                || !query.metadata().isEmpty()) {
            return List.of();
        }
        List<SortPattern.Part> within = orders.getFirst().parts().stream()
                .filter(part -> !part.path().equals(key.get()))
                .map(part -> new SortPattern.Part(part.path(), part.descending() != bottom))
                .toList();
        return Stream.of(false, true)
                .map(descending -> new SortPattern(
                        Stream.concat(Stream.of(new SortPattern.Part(key.get(), descending)), within.stream())
                                .toList()))
                .toList();
    }

    /** Rewrites a plan for one of {@link #rankedOrders}, if it is an index scan without arrays that rejects no key. */
    public static Optional<Rewrite> rewriteRanked(PlanNode plan, Stage.Group group) {
        return leaf(plan) instanceof PlanNode.IndexScan scan && scan.multikey() == 0 && rejectsNoKey(plan)
                ? rewrite(plan, group, false)
                : Optional.empty();
    }

    /** Whether the query and the stage allow skipping, given a suitable index. */
    public static boolean accepts(FindQuery query, Stage.Group group) {
        return query.collation().isSimple() && query.metadata().isEmpty() && picksOneDocument(group);
    }

    /** Whether the stage groups by one field and has only {@code $first} or only {@code $last} accumulators. */
    public static boolean picksOneDocument(Stage.Group group) {
        return groupedField(group).isPresent() && (hasOnly(group, "$first") || hasOnly(group, "$last"));
    }

    /** Rewrites the query's plan, if it is a suitable index scan. Requires {@link #accepts}. */
    public static Optional<Rewrite> rewrite(PlanNode plan, Stage.Group group) {
        return rewrite(plan, group, !hasOnly(group, "$first"));
    }

    private static PlanNode leaf(PlanNode plan) {
        PlanNode leaf = plan;
        while (leaf instanceof PlanNode.Fetch || leaf instanceof PlanNode.ShardingFilter) {
            leaf = leaf.children().getFirst();
        }
        return leaf;
    }

    private static Optional<Rewrite> rewrite(PlanNode plan, Stage.Group group, boolean reverse) {
        if (!(leaf(plan) instanceof PlanNode.IndexScan scan)
                || (reverse && scan.multikey() != 0)
                || !scan.index().isOrdered()
                || !scan.index().collation().isSimple()) {
            return Optional.empty();
        }
        List<IndexField> fields = scan.index().fields();
        return IntStream.range(0, Math.min(fields.size(), scan.bounds().leadingPoints() + 1))
                .filter(at -> !Multikey.isSet(scan.multikey(), at))
                .filter(at -> fields.get(at).isValue()
                        && groupedField(group).equals(Optional.of(fields.get(at).path())))
                .mapToObj(at -> new Rewrite(
                        new PlanNode.FirstPerKey(reverse ? reversed(plan) : plan, at + 1),
                        reverse ? withFirst(group) : group))
                .findFirst();
    }

    /** Whether a plan rejects no key, and picks the documents that a collection scan would: equal keys are in record order. */
    public static boolean replacesNaturalOrder(PlanNode plan, Stage.Group group) {
        return rejectsNoKey(plan)
                && leaf(plan) instanceof PlanNode.IndexScan scan
                && (group.fields().isEmpty()
                        || (!scan.backwards()
                                && scan.multikey() == 0
                                && groupedField(group)
                                        .equals(Optional.of(
                                                scan.index().fields().getLast().path()))));
    }

    private static boolean rejectsNoKey(PlanNode plan) {
        return switch (plan) {
            case PlanNode.Fetch(var input, var filter) -> filter.isEverything() && rejectsNoKey(input);
            case PlanNode.ShardingFilter(var input) -> rejectsNoKey(input);
            case PlanNode.IndexScan scan ->
                scan.filter().isEverything() && !scan.bounds().isSkipScan();
            default -> false;
        };
    }

    private static boolean hasOnly(Stage.Group group, String accumulator) {
        return group.fields().stream().allMatch(field -> field.kind().name().equals(accumulator));
    }

    private static PlanNode reversed(PlanNode plan) {
        return switch (plan) {
            case PlanNode.Fetch(var input, var filter) -> new PlanNode.Fetch(reversed(input), filter);
            case PlanNode.ShardingFilter(var input) -> new PlanNode.ShardingFilter(reversed(input));
            case PlanNode.IndexScan scan ->
                new PlanNode.IndexScan(
                        scan.index(), scan.bounds(), !scan.backwards(), scan.multikey(), scan.covered(), scan.filter());
            default -> throw new IllegalArgumentException("Cannot reverse " + plan);
        };
    }

    /** The last document of a group is the first in the reversed scan. A merging {@code $last} accepts the state of a {@code $first}. */
    private static Stage.Group withFirst(Stage.Group group) {
        BsonDocument source = group.source().clone();
        List<Stage.Accumulated> fields = new ArrayList<>();
        for (Stage.Accumulated field : group.fields()) {
            fields.add(new Stage.Accumulated(
                    field.name(),
                    AccumulatorKind.of("$first").orElseThrow(),
                    field.input(),
                    field.parameter(),
                    field.order()));
            source.put(
                    field.name(),
                    new BsonDocument("$first", source.getDocument(field.name()).get("$last")));
        }
        return new Stage.Group(group.id(), fields, group.part(), source);
    }
}
