package io.ostraka.storage.directory;

import org.jspecify.annotations.NullMarked;

/** The disk space that a deletion must leave free, so that a compaction or a drop can follow it. */
@NullMarked
final class DeletionMargin {
    /**
     * A deletion leaves room for this many more keys of its average size. Large keys fill the disk faster than
     * compaction frees it.
     */
    private static final int MARGIN_KEYS = 32 << 10;

    /** Scales the margin down for small deletions, which therefore work on an almost full disk. */
    private static final int MARGIN_FACTOR = 64;

    /** A little more than the smallest compaction needs. */
    private static final long MIN_MARGIN_BYTES = 5 << 20;

    static final long MAX_MARGIN_BYTES = 96 << 20;

    private DeletionMargin() {}

    static long bytes(int keys, long deletionBytes) {
        return Math.clamp(
                Math.min(MARGIN_KEYS * deletionBytes / keys, MARGIN_FACTOR * deletionBytes),
                MIN_MARGIN_BYTES,
                MAX_MARGIN_BYTES);
    }
}
