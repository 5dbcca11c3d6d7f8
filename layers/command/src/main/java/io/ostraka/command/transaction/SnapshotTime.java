package io.ostraka.command.transaction;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Operation;
import java.util.Optional;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Finds the time of a snapshot read outside a transaction. Such a read is routed by the chunk ownership at that time. */
@NullMarked
public final class SnapshotTime {
    private SnapshotTime() {}

    public static Optional<BsonTimestamp> of(Operation operation) {
        return operation.options().readConcern().orElse(RawDocument.EMPTY).get("atClusterTime")
                                instanceof BsonTimestamp time
                        && !operation.isInTransaction()
                ? Optional.of(time)
                : Optional.empty();
    }
}
