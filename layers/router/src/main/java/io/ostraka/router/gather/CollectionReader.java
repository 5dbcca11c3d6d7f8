package io.ostraka.router.gather;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.run.DocumentStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reads a whole collection from the primaries of its shards, for a process that is not a router. */
@NullMarked
public final class CollectionReader {
    private CollectionReader() {}

    /** The caller closes the stream. A collection that does not exist is empty. */
    public static DocumentStream open(ClusterServices services, Namespace namespace, Operation operation) {
        PlanExecutor executor = services.executor();
        OpenOnShards.Opened opened = executor.onAllShards(
                namespace,
                operation,
                plan -> executor.open(
                        plan, () -> new RawBuilder().put("find", namespace.collection()), false, operation));
        MergedCursor merged = executor.merge(opened.cursors(), MergedCursor.Shape.PLAIN);
        return new DocumentStream() {
            @Override
            public @Nullable RawDocument next() {
                return merged.take(operation);
            }

            @Override
            public void close() {
                merged.close();
            }
        };
    }
}
