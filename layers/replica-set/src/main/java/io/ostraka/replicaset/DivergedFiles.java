package io.ostraka.replicaset;

import io.ostraka.core.file.Directories;
import io.ostraka.replication.raft.Divergence;
import io.ostraka.storage.directory.FolderRefused;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/** The files of a member that has diverged. They may hold the only copy of acknowledged writes, so only an operator deletes them. */
@NullMarked
public final class DivergedFiles {
    private static final String PREFIX = "ostraka.diverged-";

    private final List<Path> kept;

    /** Lists the files that a data directory has kept. */
    public DivergedFiles(Path directory) {
        try {
            kept = Directories.list(directory, PREFIX + ".*");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a warning until the files are deleted. */
    public Optional<String> warning() {
        return kept.stream()
                .filter(Files::exists)
                .findFirst()
                .map(path -> "This member had diverged from its primary. Its former files in " + path
                        + " may hold acknowledged writes that the replica set has lost. " + Divergence.REMEDY);
    }

    public static boolean hasDiverged(Path directory) {
        return Divergence.isMarked(RaftFolder.of(directory));
    }

    /** Returns the name of the directory that keeps a member's files. A resynced member has a new ID. */
    static String nameFor(UUID member) {
        return PREFIX + member;
    }

    /** Throws {@link FolderRefused} if a directory holds diverged data. */
    static void checkMayJoin(Path directory) {
        if (hasDiverged(directory)) {
            throw new FolderRefused("The data in " + directory
                    + " has diverged from its replica set. This member resyncs if it starts at its own address while the"
                    + " others have a primary. " + Divergence.REMEDY);
        }
    }
}
