package io.ostraka.replication.raft.patch;

import io.ostraka.core.file.Durable;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.jspecify.annotations.NullMarked;

/**
 * Writes the term and vote to {@code raft-meta}, in Ratis's format. On a full disk, Ratis's own writer replaces the file with
 * an empty one, and does not retry although it has entered the term. Thread-safe.
 */
@NullMarked
public final class TermFile implements RaftStorageMetadataFile {
    private final Path file;
    private RaftStorageMetadata latest = RaftStorageMetadata.getDefault();
    private boolean unsaved;
    private volatile boolean failed;

    public TermFile(Path group) {
        file = group.resolve("current").resolve("raft-meta");
    }

    /** Takes over from Ratis's writer, before the member starts. */
    public synchronized void install(RaftStorage storage) throws IOException {
        latest = storage.getMetadataFile().getMetadata();
        RatisInternals.useMetadataFile(storage, this);
    }

    @Override
    public synchronized RaftStorageMetadata getMetadata() {
        return latest;
    }

    @Override
    public synchronized void persist(RaftStorageMetadata metadata) throws IOException {
        unsaved |= !metadata.equals(latest);
        latest = metadata;
        try {
            flush();
        } catch (IOException e) {
            failed = true;
            throw e;
        }
    }

    /** Whether a write has failed since the last {@link #resumeElections}. */
    public boolean hasFailed() {
        return failed;
    }

    /** Restarts the election timer once the term is stored. In Ratis, a candidate whose write fails never requests votes again. */
    public void resumeElections(RaftServer.Division division) throws IOException {
        synchronized (division) { // Ratis's own lock
            if (division.getInfo().isCandidate()) {
                flush();
                RatisInternals.abandonElection(division);
            }
            failed = false;
        }
    }

    /** Retries a failed write. The term must be durable before the member stores data of that term. */
    public synchronized void flush() throws IOException {
        if (unsaved) {
            Durable.replace(file, "term=" + latest.getTerm() + "\nvotedFor=" + latest.getVotedFor() + "\n");
            unsaved = false;
        }
    }
}
