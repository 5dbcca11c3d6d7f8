package io.ostraka.sharding.reshard;

import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.SpillSpace;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/** The memory and the temporary files that the sorted clones of one primary share. Thread-safe. */
@NullMarked
public final class SortSpace {
    /** A larger run would hold up the donors while it is written. */
    private static final long MAX_MEMORY_BYTES = 256 << 20;

    private final SpillSpace spill;
    private final long memoryBytes;
    private final Set<SortedClone> users = ConcurrentHashMap.newKeySet();

    public SortSpace(SpillSpace spill) {
        this(spill, Math.min(MAX_MEMORY_BYTES, HeapShare.RESHARDING_SORT.bytes()));
    }

    SortSpace(SpillSpace spill, long memoryBytes) {
        this.spill = spill;
        this.memoryBytes = memoryBytes;
    }

    SpillSpace spill() {
        return spill;
    }

    /** Returns the memory of one clone. */
    long memoryBytes() {
        return Math.min(memoryBytes, HeapShare.RESHARDING_SORT.perMember()) / Math.max(1, users.size());
    }

    void join(SortedClone clone) {
        users.add(clone);
    }

    void leave(SortedClone clone) {
        users.remove(clone);
    }
}
