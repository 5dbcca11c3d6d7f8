package io.ostraka.node.index;

import io.ostraka.core.memory.HeapShare;
import org.jspecify.annotations.NullMarked;

/** Sizes index builds and validation from the host. */
@NullMarked
public final class BulkLimits {
    /** Each thread can hold a document of the largest size, and its keys. */
    private static final long HEAP_BYTES_PER_THREAD = 128 << 20;

    private static final int FEW_DOCUMENTS = 8_192;

    private BulkLimits() {}

    /** Returns the size of the entries that a build keeps in memory, for all its indexes together. */
    static int sortBytes() {
        return Math.clamp(
                HeapShare.INDEX_BUILD_SORT.perMember(),
                Math.clamp(HeapShare.SMALL_INDEX_BUILD_SORT.perMember(), 1 << 20, 16 << 20),
                256 << 20);
    }

    /** Returns the number of threads that scan a collection. 1 means the calling thread. */
    public static int threads(long documents) {
        long available = Math.min(
                Runtime.getRuntime().availableProcessors() / 2,
                HeapShare.SCAN_THREADS.perMember() / HEAP_BYTES_PER_THREAD);
        return documents <= FEW_DOCUMENTS ? 1 : (int) Math.max(2, available);
    }
}
