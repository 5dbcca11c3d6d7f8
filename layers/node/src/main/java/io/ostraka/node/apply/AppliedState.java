package io.ostraka.node.apply;

import io.ostraka.node.catalog.Catalog;
import io.ostraka.replication.LogPosition;
import java.util.List;

/**
 * What stands beside the store's rows at one moment.
 *
 * @param position of the last entry applied
 * @param time the cluster time of the last proposal applied, 0 before the first
 */
public record AppliedState(LogPosition position, long time, Catalog catalog, List<PreparedTransaction> prepared) {
    /** Returns the total size of the prepared transactions. */
    public long preparedBytes() {
        long bytes = 0;
        for (PreparedTransaction transaction : prepared) {
            bytes += transaction.bytes();
        }
        return bytes;
    }
}
