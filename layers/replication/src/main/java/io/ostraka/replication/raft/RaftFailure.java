package io.ostraka.replication.raft;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The library failed where it must not: this member can take no part any more. */
public final class RaftFailure extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** What to do about a member whose files are damaged. */
    static final String FILL_AGAIN = "See docs/runbooks/damaged-file.md before you change any file.";

    RaftFailure(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** A member's part of a set cannot be opened. The library's first cause says why, but not of which file. */
    static RaftFailure opening(String set, Path folder, Throwable failed) {
        Throwable root = failed;
        while (root.getCause() != null && !(root instanceof RaftFailure)) {
            root = root.getCause();
        }
        String why = root.getMessage() == null ? root.toString() : root.getMessage();
        return new RaftFailure("replica set " + set + " cannot be opened from " + folder + ": " + why, failed);
    }

    static RaftFailure damaged(Path file, String problem) {
        return new RaftFailure(file + " " + problem + ". " + FILL_AGAIN, null);
    }
}
