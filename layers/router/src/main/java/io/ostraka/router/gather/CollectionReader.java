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
        OpenOnShards opener =
                new OpenOnShards(services.gather(), services.shards(), services.threads(), services.clock());
        OpenOnShards.Opened opened = services.retry()
                .run(
                        namespace,
                        operation,
                        routing -> opener.open(
                                namespace.database(),
                                routing.shards(),
                                shard -> routing.addVersions(
                                                new RawBuilder().put("find", namespace.collection()), shard)
                                        .build(),
                                false,
                                operation));
        MergedCursor merged =
                new MergedCursor(opened.cursors(), MergedCursor.Shape.PLAIN, services.threads(), services.clock());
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
