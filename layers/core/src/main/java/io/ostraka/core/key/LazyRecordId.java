package io.ostraka.core.key;

import org.jspecify.annotations.NullMarked;

/** A record ID that may still have to be computed. Until then it keeps its document in memory. Not thread-safe. */
@NullMarked
public interface LazyRecordId {
    RecordId resolve();
}
