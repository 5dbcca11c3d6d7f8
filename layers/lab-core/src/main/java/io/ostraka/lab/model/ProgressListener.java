package io.ostraka.lab.model;

import org.jspecify.annotations.NullMarked;

/** Receives the progress of long steps, possibly from several threads. */
@NullMarked
public interface ProgressListener {
    ProgressListener NONE = (_, _, _) -> {};

    /** Reports progress; {@code total} is zero if unknown. */
    void update(String step, long done, long total);
}
