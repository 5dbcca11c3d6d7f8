package io.ostraka.router.transaction;

import io.ostraka.core.operation.Operation;
import java.util.OptionalLong;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * The beginning of a transaction whose time the cluster chooses.
 *
 * @param earliest the earliest time of its snapshot
 * @param unverifiedNanos when it began on the router's monotonic clock, or empty if that time covers the writes of every shard
 */
@NullMarked
public record TransactionStart(BsonTimestamp earliest, OptionalLong unverifiedNanos) {
    /** Chooses the start for a transaction's first statement. */
    @FunctionalInterface
    public interface Source {
        TransactionStart of(Operation firstStatement);
    }
}
