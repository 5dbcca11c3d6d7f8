package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The order of top-level fields between the stages of an update. As in MongoDB, a field that is computed as missing
 * keeps its position for a later stage that sets it.
 */
@NullMarked
final class FieldPositions {
    private List<String> order;

    FieldPositions(RawDocument document) {
        order = names(document);
    }

    /** Returns true if a stage names a field that an earlier stage computes. */
    static boolean areNeeded(List<Stage> stages) {
        if (stages.size() < 2) {
            return false;
        }
        Set<String> computed = new HashSet<>();
        for (Stage stage : stages) {
            if (stage instanceof Stage.Project project) {
                for (var field : project.projection().root().fields().entrySet()) {
                    if (computed.contains(field.getKey()) && !(field.getValue() instanceof Projection.Drop)) {
                        return true;
                    }
                    if (field.getValue() instanceof Projection.Computed) {
                        computed.add(field.getKey());
                    }
                }
            }
        }
        return false;
    }

    /** Records the positions after a stage, and returns its output in that order. */
    RawDocument after(Stage stage, RawDocument output) {
        if (!(stage instanceof Stage.Project project)) {
            order = names(output);
            return output;
        }
        Map<String, Projection.Node> fields = project.projection().root().fields();
        if (project.projection().mode() == Projection.Mode.INCLUSION) {
            order = names(output);
            insertMissing(fields);
            return output;
        }
        fields.forEach((name, node) -> {
            if (node instanceof Projection.Drop) {
                order.remove(name);
            } else if (!order.contains(name) && (node instanceof Projection.Computed || output.find(name) != null)) {
                order.add(name);
            }
        });
        return reordered(output);
    }

    /** An inclusion appends its computed fields in the order of its specification. */
    private void insertMissing(Map<String, Projection.Node> fields) {
        int position = order.size();
        for (String name : List.copyOf(fields.keySet()).reversed()) {
            Projection.Node node = fields.get(name);
            if (node instanceof Projection.Computed && !order.contains(name)) {
                order.add(position, name);
            } else if (!(node instanceof Projection.Keep)
                    && position > 0
                    && order.get(position - 1).equals(name)) {
                position--;
            }
        }
    }

    private RawDocument reordered(RawDocument document) {
        Map<String, List<RawDocument>> byName = new LinkedHashMap<>();
        order.forEach(name -> byName.put(name, new ArrayList<>()));
        for (RawCursor field = document.cursor(); field.next(); ) {
            byName.computeIfAbsent(field.name(), _ -> new ArrayList<>())
                    .add(new RawBuilder().element(field).build());
        }
        RawBuilder result = new RawBuilder(document.size());
        byName.values().forEach(elements -> elements.forEach(result::elements));
        return result.build();
    }

    private static List<String> names(RawDocument document) {
        List<String> names = new ArrayList<>();
        for (RawCursor field = document.cursor(); field.next(); ) {
            names.add(field.name());
        }
        return names;
    }
}
