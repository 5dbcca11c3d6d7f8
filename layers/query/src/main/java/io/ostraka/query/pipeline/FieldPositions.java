package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.projection.Projector;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.stage.Stage;
import io.ostraka.query.value.Values;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The order of fields between the stages of an update. As in MongoDB, a field that is computed as missing keeps its
 * position for a later stage that sets it. Each stage is therefore also applied to a layout: the document with null in
 * those positions.
 */
@NullMarked
final class FieldPositions {
    private final RunContext context;
    private RawDocument document;
    private RawDocument layout;

    FieldPositions(RawDocument document, RunContext context) {
        this.context = context;
        this.document = document;
        layout = document;
    }

    /** Returns true if a stage may set a field that an earlier stage computes. */
    static boolean areNeeded(List<Stage> stages) {
        if (stages.size() < 2) {
            return false;
        }
        Set<String> computed = new HashSet<>();
        boolean replaced = false;
        for (Stage stage : stages) {
            replaced |= stage instanceof Stage.ReplaceRoot;
            if (stage instanceof Stage.Project project) {
                for (var field : project.projection().root().fields().entrySet()) {
                    boolean sets = field.getValue() instanceof Projection.Computed
                            || field.getValue() instanceof Projection.Branch;
                    if (sets && (replaced || !computed.add(field.getKey()))) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    /** Records the positions after a stage, and returns its output in that order. */
    RawDocument after(Stage stage, RawDocument output) {
        RawDocument order = output;
        if (stage instanceof Stage.Project project) {
            Projection original = project.projection();
            Projection projection =
                    new Projection(original.mode(), forLayout(original.root(), document), original.source());
            order = Projector.of(projection, Filter.And.EVERYTHING, context).apply(layout);
        } else if (stage instanceof Stage.ReplaceRoot replace
                && layoutOf(replace.newRoot()) instanceof BsonDocument root) {
            order = RawDocument.of(root);
        }
        layout = arrange(new RawBuilder(output.size()), output, order, true).build();
        document = arrange(new RawBuilder(output.size()), output, order, false).build();
        return document;
    }

    /** Replaces expressions by their layouts. Including or excluding a field that {@code input} lacks has no effect. */
    private Projection.Branch forLayout(Projection.Branch branch, @Nullable RawDocument input) {
        Map<String, Projection.Node> fields = new LinkedHashMap<>();
        branch.fields().forEach((name, node) -> {
            RawCursor field = input == null ? null : input.find(name);
            if (node instanceof Projection.Computed(var expression)) {
                fields.put(name, new Projection.Computed(new Expression.Literal(layoutOf(expression))));
            } else if (node instanceof Projection.Branch below) {
                fields.put(name, forLayout(below, field != null && field.isDocument() ? field.document() : null));
            } else if (input == null || field != null) {
                fields.put(name, node);
            }
        });
        return new Projection.Branch(fields);
    }

    /** Evaluates no operator: it could fail on the nulls, and its result keeps its own order. */
    private BsonValue layoutOf(Expression expression) {
        return switch (expression) {
            case Expression.ObjectOf(var fields) -> {
                BsonDocument object = new BsonDocument();
                fields.forEach(field -> object.put(field.name(), layoutOf(field.value())));
                yield object;
            }
            case Expression.ArrayOf(var items) ->
                new BsonArray(items.stream().map(this::layoutOf).toList());
            case Expression.Field _, Expression.Variable _ -> {
                BsonValue value = Evaluator.evaluate(expression, layout, context);
                // A path through an array would collect the nulls and shift the elements.
                yield !Values.isMissing(value) && value.isDocument() ? value : BsonNull.VALUE;
            }
            default -> BsonNull.VALUE;
        };
    }

    /** Writes the fields of {@code values} in the given order, optionally with null for those that are missing. */
    private static RawBuilder arrange(RawBuilder out, RawDocument values, RawDocument order, boolean withMissing) {
        if (values.equals(order)) {
            return out.elements(values);
        }
        Map<String, Deque<RawCursor>> remaining = new LinkedHashMap<>();
        for (RawCursor field = values.cursor(); field.next(); ) {
            remaining.computeIfAbsent(field.name(), _ -> new ArrayDeque<>(1)).add(field.copy());
        }
        for (RawCursor position = order.cursor(); position.next(); ) {
            Deque<RawCursor> named = remaining.get(position.name());
            if (named != null && !named.isEmpty()) {
                arrangeValue(out, named.remove(), position, withMissing);
            } else if (withMissing) {
                out.put(position.name(), BsonNull.VALUE);
            }
        }
        remaining.values().forEach(fields -> fields.forEach(out::element));
        return out;
    }

    private static void arrangeValue(RawBuilder out, RawCursor value, RawCursor order, boolean withMissing) {
        if (value.isDocument() && order.isDocument()) {
            arrange(out.openDocument(value.name()), value.document(), order.document(), withMissing)
                    .close();
        } else if (value.isArray() && order.isArray()) {
            out.openArray(value.name());
            RawCursor position = order.document().cursor();
            boolean paired = true;
            for (RawCursor element = value.document().cursor(); element.next(); ) {
                paired = paired && position.next();
                arrangeValue(out, element, paired ? position : element, withMissing);
            }
            out.close();
        } else {
            out.element(value);
        }
    }
}
