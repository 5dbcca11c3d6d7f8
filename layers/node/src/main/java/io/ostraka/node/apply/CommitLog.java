package io.ostraka.node.apply;

import io.ostraka.replication.LogEntry;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Engine;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Makes entries durable before their batch becomes visible. A replica group chooses one before its first write. */
@NullMarked
interface CommitLog {
    /** Announces the entries of the next {@link #commit}. */
    default void begin(List<LogEntry> entries) {}

    /** Writes the batch of the announced entries once they are durable, and returns its sequence number. */
    long commit(Batch batch);

    /** Writes a batch that belongs to no entry, and that a crash may lose. Returns its sequence number. */
    default long writeDerived(Batch batch) {
        return commit(batch);
    }

    /** Withdraws the announced entries after a failure, unless their batch may be visible. The member must stop. */
    default void abort(Throwable cause) {}

    /** Frees the disk space that is kept only for reuse. Unlike the other methods, it is thread-safe. */
    default void trim() {}

    /** Flushes the store and deletes this log's files. The next batch starts new ones. */
    default void restart() {}

    /** Makes the store independent of this log. */
    default void close() {}

    /** Returns the log of entries that are durable when they arrive: from Raft, or from a replayed file. */
    static CommitLog external(Engine engine) {
        return engine::writeUnlogged;
    }
}
