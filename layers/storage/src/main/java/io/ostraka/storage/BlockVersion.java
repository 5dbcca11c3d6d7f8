package io.ostraka.storage;

import org.jspecify.annotations.NullMarked;

/**
 * Identifies the contents of a block of consecutive record numbers. Snapshots with equal versions hold the same records.
 *
 * @param store distinguishes the stores of a process, whose sequence numbers are unrelated
 */
@NullMarked
public record BlockVersion(long store, long sequence) {

    /** Block n holds the record numbers from n times this. */
    public static final int RECORDS = 4_096;
}
