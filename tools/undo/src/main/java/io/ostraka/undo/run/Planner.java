package io.ostraka.undo.run;

import io.ostraka.undo.plan.CollectionPlan;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Decides what an undo writes. */
@NullMarked
public interface Planner {
    /** Writes the files of each collection's plan into a directory. */
    List<CollectionPlan> plan(Path directory);

    /** Runs before the first write. */
    default void beforeApplying() {}
}
