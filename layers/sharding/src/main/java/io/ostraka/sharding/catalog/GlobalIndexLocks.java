package io.ostraka.sharding.catalog;

import io.ostraka.core.placement.Namespace;
import io.ostraka.sharding.lock.LockRequest;
import io.ostraka.sharding.lock.LockTable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Holds a collection's lock for as long as its document lists a global index that is being built, changed or dropped. The lock is
 * inherited from the operation that stores such an index. Thread-safe.
 */
@NullMarked
final class GlobalIndexLocks {
    private final LockTable locks;
    private final Map<Namespace, LockTable.Ticket> held = new ConcurrentHashMap<>();

    GlobalIndexLocks(LockTable locks) {
        this.locks = locks;
    }

    /** Call it after each write of the indexes, under the collection's catalog mutex. A dropped collection has none. */
    void update(Namespace namespace, List<StoredGlobalIndex> indexes) {
        if (indexes.stream().allMatch(StoredGlobalIndex::isSettled)) {
            Optional.ofNullable(held.remove(namespace)).ifPresent(LockTable.Ticket::close);
        } else {
            held.computeIfAbsent(namespace, _ -> locks.inherit(LockRequest.globalIndexChange(namespace)));
        }
    }
}
