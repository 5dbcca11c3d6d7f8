package io.ostraka.query.pipeline;

import io.ostraka.core.path.FieldPath;
import io.ostraka.query.projection.Projection;
import io.ostraka.query.stage.Stage;
import org.jspecify.annotations.NullMarked;

/** What a stage that handles each document separately does to the values at a path. */
@NullMarked
enum PathEffect {
    UNCHANGED,
    /** The values stay, but the stage rebuilds their parents, so that the path can become missing or cease to be. */
    VALUES_KEPT,
    CHANGED;

    static PathEffect of(Stage stage, FieldPath path) {
        return switch (stage) {
            case Stage.Match _ -> UNCHANGED;
            case Stage.Sort sort -> sort.limit() == 0 ? UNCHANGED : CHANGED;
            case Stage.Project project -> projected(project.projection(), path);
            case Stage.Unwind unwind ->
                unwind.indexField()
                                        .filter(index -> setting(index, path) == CHANGED)
                                        .isPresent()
                                || overlap(unwind.path(), path)
                        ? CHANGED
                        : UNCHANGED;
            case Stage.Lookup lookup -> setting(lookup.as(), path);
            case Stage.GraphLookup lookup -> setting(lookup.as(), path);
            default -> CHANGED;
        };
    }

    /** Setting a dotted path replaces any array on it, with all its fields. */
    private static PathEffect setting(FieldPath target, FieldPath path) {
        return target.first().equals(path.first()) ? CHANGED : UNCHANGED;
    }

    private static boolean overlap(FieldPath one, FieldPath other) {
        return one.equals(other)
                || one.isPrefixOf(other)
                || other.isPrefixOf(one)
                || (one.hasIndex() && one.first().equals(other.first()));
    }

    private static PathEffect projected(Projection projection, FieldPath path) {
        Projection.Branch branch = projection.root();
        for (int part = 0; part < path.length(); part++) {
            Projection.Node node = branch.fields().get(path.part(part));
            if (node == null ? projection.mode() == Projection.Mode.EXCLUSION : node instanceof Projection.Keep) {
                return part == 0 ? UNCHANGED : VALUES_KEPT;
            }
            if (!(node instanceof Projection.Branch below) || path.hasIndex()) {
                break;
            }
            branch = below;
        }
        return CHANGED;
    }
}
