package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.jspecify.annotations.NullMarked;

/** A checkpoint that exists only while one follower needs it, and the progress of its transfer. Thread-safe. */
@NullMarked
final class OutgoingCheckpoint {
    /** A checkpoint keeps deleted tables on disk, and a newer one may fit on a follower that has no room for this one. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final String follower;
    private final TermIndex at;
    private final Path directory;
    private final Clock clock;
    private final List<FileInfo> files = new ArrayList<>();
    private final List<FileChunkProto> tables = new ArrayList<>();
    private final long totalBytes;
    private final long createdNanos;
    private volatile long progressNanos;
    private volatile long remainingBytes;

    OutgoingCheckpoint(String follower, TermIndex at, Path directory, Clock clock) throws IOException {
        this.follower = follower;
        this.at = at;
        this.directory = directory;
        this.clock = clock;
        for (Path file : Directories.list(directory, ".*")) {
            files.add(new FileInfo(file, null)); // Ratis computes the digest while it reads.
            if (IncomingCheckpoint.isTable(file)) {
                tables.add(FileChunkProto.newBuilder()
                        .setFilename(remotePath(at, file).toString())
                        .setFileDigest(IncomingCheckpoint.identity(file))
                        .build());
            }
        }
        totalBytes = files.stream().mapToLong(FileInfo::getFileSize).sum();
        remainingBytes = totalBytes;
        createdNanos = clock.nanos();
        progressNanos = createdNanos;
    }

    /** Returns where the follower stores a file, relative to its group's directory. */
    static Path remotePath(TermIndex at, Path file) {
        return Path.of("sm", LogBase.checkpointName(at), String.valueOf(file.getFileName()));
    }

    String follower() {
        return follower;
    }

    TermIndex at() {
        return at;
    }

    Path directory() {
        return directory;
    }

    List<FileInfo> files() {
        return files;
    }

    /** Returns the name and identity of each table. */
    List<FileChunkProto> tables() {
        return tables;
    }

    void recordProgress(long unsentBytes) {
        remainingBytes = unsentBytes;
        progressNanos = clock.nanos();
    }

    boolean isAbandoned() {
        return clock.nanos() - progressNanos > IDLE_NANOS;
    }

    /** Uses the field names of MongoDB's {@code initialSyncStatus}. */
    BsonDocument progress() {
        return new BsonDocument("approxTotalDataSize", new BsonInt64(totalBytes))
                .append("approxTotalBytesCopied", new BsonInt64(totalBytes - remainingBytes))
                .append(
                        "totalInitialSyncElapsedMillis",
                        new BsonInt64(TimeUnit.NANOSECONDS.toMillis(clock.nanos() - createdNanos)));
    }
}
