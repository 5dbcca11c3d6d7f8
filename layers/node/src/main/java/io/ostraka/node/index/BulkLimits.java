package io.ostraka.node.index;

import org.jspecify.annotations.NullMarked;

/** Sizes index builds and validation from the host. */
@NullMarked
public final class BulkLimits {
    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

    /** Each thread can hold a document of the largest size, and its keys. */
    private static final long HEAP_BYTES_PER_THREAD = 128 << 20;

    private static final int FEW_DOCUMENTS = 8_192;

    /** The entries that a build keeps in memory, for all its indexes together. */
    static final int SORT_BYTES = Math.clamp(HEAP_BYTES / 128, (int) Math.min(16 << 20, HEAP_BYTES / 32), 256 << 20);

    private BulkLimits() {}

    /** Returns the number of threads that scan a collection. 1 means the calling thread. */
    public static int threads(long documents) {
        long available = Math.min(Runtime.getRuntime().availableProcessors() / 2, HEAP_BYTES / HEAP_BYTES_PER_THREAD);
        return documents <= FEW_DOCUMENTS ? 1 : (int) Math.max(2, available);
    }
}
