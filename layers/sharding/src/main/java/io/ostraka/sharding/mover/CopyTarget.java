package io.ostraka.sharding.mover;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.migration.MigrationWriter;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.SessionRecord;
import io.ostraka.node.write.WriteUnits;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** The data into which a {@link CopyStream} writes documents and session records, except the {@code expired} ones. */
@NullMarked
public record CopyTarget(
        Snapshots snapshots,
        SessionWriter sessions,
        MigrationWriter documents,
        WriteUnits units,
        Predicate<SessionRecord> expired) {
    /** Keeps a clone from outrunning the search indexes of its collection, which must answer as soon as it commits. */
    public void awaitSearchIndexes(Namespace namespace, Operation job) {
        snapshots
                .catalog()
                .find(namespace)
                .filter(CollectionEntry::hasSearchIndexes)
                .ifPresent(collection -> snapshots.search().awaitIndexed(collection, job::checkAlive));
    }
}
