package io.ostraka.query.plan;

import io.ostraka.query.accumulator.AccumulatorKind;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.index.Multikey;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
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

    /** Whether the query and the stage allow skipping, given a suitable index. */
    public static boolean accepts(FindQuery query, Stage.Group group) {
        return query.collation().isSimple() && query.metadata().isEmpty() && picksOneDocument(group);
    }

    /** Whether the stage groups by one field and has only {@code $first} or only {@code $last} accumulators. */
    public static boolean picksOneDocument(Stage.Group group) {
        return group.part() != Stage.Group.Part.COMBINE
                && group.id() instanceof Expression.Field(var path)
                && !path.hasIndex()
                && (hasOnly(group, "$first") || hasOnly(group, "$last"));
    }

    /** Rewrites the query's plan, if it is a suitable index scan. Requires {@link #accepts}. */
    public static Optional<Rewrite> rewrite(PlanNode plan, Stage.Group group) {
        boolean reverse = !hasOnly(group, "$first");
        PlanNode leaf = plan;
        while (leaf instanceof PlanNode.Fetch || leaf instanceof PlanNode.ShardingFilter) {
            leaf = leaf.children().getFirst();
        }
        if (!(leaf instanceof PlanNode.IndexScan scan)
                || (reverse && scan.multikey() != 0)
                || !scan.index().isOrdered()
                || !scan.index().collation().isSimple()) {
            return Optional.empty();
        }
        List<IndexField> fields = scan.index().fields();
        return IntStream.range(0, Math.min(fields.size(), scan.bounds().leadingPoints() + 1))
                .filter(at -> !Multikey.isSet(scan.multikey(), at))
                .filter(at -> fields.get(at).isValue()
                        && group.id().equals(new Expression.Field(fields.get(at).path())))
                .mapToObj(at -> new Rewrite(
                        new PlanNode.FirstPerKey(reverse ? reversed(plan) : plan, at + 1),
                        reverse ? withFirst(group) : group))
                .findFirst();
    }

    /** Whether a plan rejects no key, and picks the documents that a collection scan would: equal keys are in record order. */
    public static boolean replacesNaturalOrder(PlanNode plan, Stage.Group group) {
        return switch (plan) {
            case PlanNode.Fetch(var input, var filter) -> filter.isEverything() && replacesNaturalOrder(input, group);
            case PlanNode.ShardingFilter(var input) -> replacesNaturalOrder(input, group);
            case PlanNode.IndexScan scan ->
                scan.filter().isEverything()
                        && !scan.bounds().isSkipScan()
                        && (group.fields().isEmpty()
                                || (!scan.backwards()
                                        && scan.multikey() == 0
                                        && group.id()
                                                .equals(new Expression.Field(scan.index()
                                                        .fields()
                                                        .getLast()
                                                        .path()))));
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
