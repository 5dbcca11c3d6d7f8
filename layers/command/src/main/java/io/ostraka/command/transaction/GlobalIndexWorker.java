package io.ostraka.command.transaction;

import io.ostraka.command.transaction.GlobalIndexRequests.ExpireRequest;
import io.ostraka.command.transaction.GlobalIndexRequests.ScanPosition;
import io.ostraka.command.transaction.GlobalIndexRequests.ScanRequest;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import org.jspecify.annotations.NullMarked;

/** The routed transactions that the config server primary runs for global indexes. The router module implements them. */
@NullMarked
public interface GlobalIndexWorker extends AutoCloseable {
    /** Indexes the next batch of a shard's documents. Returns the new position, which is unchanged after a conflict. */
    ScanPosition index(ScanRequest batch, ShardId shard, Operation operation);

    /** Returns the number of deleted documents. */
    long expire(ExpireRequest request, Operation operation);

    @Override
    void close();
}
