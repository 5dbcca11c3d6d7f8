package io.ostraka.replication;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** What the entries of a log build. The group calls it from one thread at a time. */
public interface ReplicatedState {
    /**
     * Applies entries in the order given, all visible and as durable as the state's journal says on return. Evaluates
     * nothing and waits for nobody. Entries whose {@link LogEntry#proposalTerm} is not their position's term change
     * nothing but the position.
     *
     * @return one result per entry, which its proposer receives
     * @throws RuntimeException only if storage fails; the group stops then
     */
    List<Long> apply(List<LogEntry> entries);

    /** Reads into the caches what applying these proposals will read. Runs concurrently with the other methods. */
    default void prefetch(List<byte[]> proposals) {}

    /** The position of the last entry applied, as it is stored. */
    LogPosition applied();

    /** The furthest position that this member is known to have applied. After a crash it can exceed {@link #applied}. */
    default LogPosition highestApplied() {
        return applied();
    }

    /**
     * Takes a place in the log of a new incarnation as the one it has reached; what it holds stays. For a group that is
     * made anew from this state.
     */
    void moveTo(LogPosition position);

    /** Makes all applied entries durable without the log. Runs concurrently with the other methods. */
    void flush();

    /**
     * Writes a checkpoint to a directory that does not exist yet, and returns its position. It contains at least the entries
     * that were applied before the call. Runs concurrently with the other methods.
     */
    LogPosition save(Path folder);

    /** Whether the disk has room for an ordinary batch and {@code extraBytes}. Runs concurrently with the other methods, and does not block. */
    default boolean hasRoom(long extraBytes) {
        return true;
    }

    /** Throws if a file that {@link #save} wrote is damaged. Runs concurrently with the other methods. */
    default void verifySaved(Path file) throws IOException {}

    /** Replaces all of it by what {@link #save} wrote; the folder stays as it is. Readers are told that they ended. */
    void restore(Path folder);
}
