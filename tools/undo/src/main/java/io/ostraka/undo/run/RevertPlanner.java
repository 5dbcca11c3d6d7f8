package io.ostraka.undo.run;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.undo.apply.Applier;
import io.ostraka.undo.apply.Journal;
import io.ostraka.undo.plan.CollectionPlan;
import io.ostraka.undo.plan.Plan;
import io.ostraka.undo.plan.SchemaPlan;
import io.ostraka.undo.source.CollectionInfo;
import io.ostraka.undo.source.Scope;
import io.ostraka.undo.source.StateReader;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/** Plans to put back the documents that an earlier undo replaced or deleted, and to delete those that it inserted. */
@NullMarked
public record RevertPlanner(Context context, Plan reverted) implements Planner {
    @Override
    public List<CollectionPlan> plan(Path directory) {
        Applier.abortInterrupted(context.deployment(), reverted);
        return reverted.collections().stream()
                .filter(Journal::exists)
                .flatMap(applied -> plan(directory, applied).stream())
                .toList();
    }

    private Optional<CollectionPlan> plan(Path directory, CollectionPlan applied) {
        Scope scope = new Scope(List.of(applied.namespace()), RawDocument.EMPTY);
        Optional<CollectionInfo> present = context.deployment().present(scope).read(StateReader::collections).stream()
                .filter(each -> !each.isView())
                .findFirst();
        if (present.isEmpty()) {
            context.output().warn(applied.namespace() + " no longer exists. It is left as it is.");
        }
        context.meter().begin("Comparing " + applied.namespace(), applied.bytes());
        return present.map(collection -> context.writeUnlessChanged(
                new CollectionPlan(directory, collection, SchemaPlan.NOTHING), scope, sink -> {
                    AtomicLong position = new AtomicLong();
                    try (Journal journal = new Journal(applied)) {
                        journal.forEachApplied(change -> {
                            sink.add(change.inverse(), position.getAndIncrement());
                            context.meter().transfer(change.bytes());
                        });
                    }
                }));
    }

    /** An interrupted undo must not resume after it has been reverted. */
    @Override
    public void beforeApplying() {
        Workspace.finish(reverted);
    }
}
