package io.ostraka.query.pipeline;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.query.stage.Stage;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Finds the paths that stages read. It may report too many; empty means that any field may be read. */
@NullMarked
public final class Dependencies {
    /** Operators that read a document without a field path, or whose result depends on how often they run. */
    private static final Set<String> OPAQUE = Set.of(
            "$getField",
            "$meta",
            "$rand",
            "$sampleRate",
            "$jsonSchema",
            "$function",
            "$ostrakaEmit",
            "$text",
            "CURRENT");

    private final Set<String> fields = new TreeSet<>();
    private final Set<FieldPath> paths = new TreeSet<>();
    private boolean known = true;

    private Dependencies() {}

    public static Optional<Set<FieldPath>> ofMatch(BsonDocument match) {
        Dependencies found = new Dependencies();
        found.match(match);
        return found.result().map(_ -> found.paths);
    }

    /** Returns the top-level input fields that determine the output of the stages. */
    public static Optional<Set<String>> of(List<Stage> stages) {
        Dependencies found = new Dependencies();
        for (Stage stage : stages) {
            switch (stage) {
                case Stage.Limit _, Stage.Skip _, Stage.UnionWith _ -> {}
                case Stage.GraphLookup lookup -> {
                    found.path(lookup.as().text());
                    found.expression(lookup.source());
                }
                case Stage.Densify densify -> {
                    found.path(densify.field().text());
                    densify.partitionBy().forEach(path -> found.path(path.text()));
                }
                case Stage.ReplaceRoot _, Stage.BucketAuto _ -> {
                    found.expression(stage.toBson());
                    return found.result();
                }
                case Stage.Match match -> found.match(match.source());
                case Stage.Sort sort -> found.order(sort.by());
                case Stage.Unwind unwind -> {
                    found.fields.add(unwind.path().first());
                    unwind.indexField().ifPresent(path -> found.fields.add(path.first()));
                }
                case Stage.Lookup lookup -> {
                    found.fields.add(lookup.as().first());
                    lookup.equality()
                            .ifPresent(equality ->
                                    found.fields.add(equality.local().first()));
                    found.expression(lookup.source().get("let", BsonNull.VALUE));
                }
                case Stage.WindowFields windows -> {
                    found.expression(windows.source());
                    windows.outputs()
                            .forEach(output -> found.fields.add(output.path().first()));
                }
                case Stage.Project project -> {
                    found.fields.addAll(project.projection().root().fields().keySet());
                    found.expression(project.source());
                    if (project.projection().mode() == Projection.Mode.INCLUSION) {
                        return found.result();
                    }
                }
                case Stage.Group group
                when group.part() != Stage.Group.Part.COMBINE -> {
                    found.expression(group.source());
                    return found.result();
                }
                case Stage.Facet facet -> {
                    facet.pipelines()
                            .values()
                            .forEach(each -> of(((Pipeline) each).stages())
                                    .ifPresentOrElse(found.fields::addAll, () -> found.known = false));
                    return found.result();
                }
                default -> {
                    return Optional.empty();
                }
            }
        }
        return Optional.empty();
    }

    private Optional<Set<String>> result() {
        return known ? Optional.of(fields) : Optional.empty();
    }

    private void order(SortPattern pattern) {
        pattern.parts().forEach(part -> path(part.path().text()));
    }

    private void match(BsonDocument match) {
        match.forEach((name, value) -> {
            switch (name) {
                case "$and", "$or", "$nor" -> value.asArray().forEach(each -> match(each.asDocument()));
                case "$expr" -> expression(value);
                default -> path(name);
            }
        });
    }

    private void expression(BsonValue value) {
        if (value instanceof BsonDocument document) {
            document.forEach((name, inner) -> {
                known &= !OPAQUE.contains(name);
                if (name.equals("sortBy") && inner.isDocument()) {
                    inner.asDocument().keySet().forEach(this::path);
                }
                if (!name.equals("$literal")) {
                    expression(inner);
                }
            });
        } else if (value.isArray()) {
            value.asArray().forEach(this::expression);
        } else if (value instanceof BsonString string && string.getValue().startsWith("$")) {
            String text = string.getValue();
            known &= !text.startsWith("$$ROOT") && !text.startsWith("$$CURRENT");
            if (!text.startsWith("$$")) {
                path(text.substring(1));
            }
        }
    }

    private void path(String path) {
        String first = FieldPath.of(path).first();
        known &= !first.isEmpty() && !first.startsWith("$") && first.indexOf(0) < 0;
        fields.add(first);
        paths.add(FieldPath.of(path));
    }
}
