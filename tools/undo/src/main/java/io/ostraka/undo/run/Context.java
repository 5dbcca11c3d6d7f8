package io.ostraka.undo.run;

import io.ostraka.sync.client.Output;
import io.ostraka.undo.plan.ChangeSink;
import io.ostraka.undo.plan.ChangeWriter;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.ConflictFilter;
import io.ostraka.undo.plan.Meter;
import io.ostraka.undo.source.Deployment;
import io.ostraka.undo.source.Scope;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** What the steps of an undo work with. */
@NullMarked
public record Context(Deployment deployment, Workspace workspace, Meter meter, Output output) {
    /** Writes the files of one collection's plan, from the changes that {@code compare} reports. */
    CollectionPlan write(CollectionPlan plan, Consumer<ChangeSink> compare) {
        try (ChangeWriter writer = new ChangeWriter(plan, workspace.scratch().resolve("order"))) {
            compare.accept(writer);
            writer.finish();
        }
        return plan;
    }

    /** Like {@link #write}, for changes that expect an earlier state than the present one. */
    CollectionPlan writeUnlessChanged(CollectionPlan plan, Scope scope, Consumer<ChangeSink> compare) {
        return write(plan, writer -> {
            ConflictFilter filter = new ConflictFilter(plan.collection(), deployment.present(scope), writer);
            compare.accept(filter);
            filter.flush();
        });
    }
}
