package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import io.ostraka.core.log.LogEvent;
import io.ostraka.replication.ReplicatedState;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Syncs, reuses and cleans up the files of a checkpoint being received, which Ratis does not. Thread-safe. */
@NullMarked
final class IncomingCheckpoint {
    private static final Logger LOG = LoggerFactory.getLogger(IncomingCheckpoint.class);

    /** A table ends with its properties, which include a unique ID. */
    private static final int IDENTITY_BYTES = 64 << 10;

    private final Path group;
    private final Path staging;

    /** Links to the complete tables of unfinished transfers, named by their identity. */
    private final Path received;

    private final ReplicatedState state;

    /** Lets a verification that outlasts its request continue with the next one. */
    private final Set<Path> verified = new HashSet<>();

    /** The files of the current transfer that are durable. */
    private final Set<Path> synced = ConcurrentHashMap.newKeySet();

    /** The checkpoint index of each staged transfer that a full disk ended. */
    private final Map<Path, Long> aborted = new HashMap<>();

    /** The term of the primary that started each transfer. */
    private final Map<Path, Long> terms = new ConcurrentHashMap<>();

    private int listedTablesHash;
    private volatile boolean mayHaveTables = true;

    IncomingCheckpoint(Path group, ReplicatedState state) {
        this.state = state;
        this.group = group;
        staging = group.resolve("tmp");
        received = staging.resolve("received");
    }

    /** Syncs each file as it completes, so that publishing takes about the same time for any size. */
    synchronized void chunkReceived(SnapshotChunkProto chunk) throws IOException {
        if (chunk.getRequestIndex() == 0) {
            synced.clear();
            deleteOtherTransfers(chunk);
        }
        for (FileChunkProto part : chunk.getFileChunksList()) {
            Path file = staged(chunk, part);
            if (part.getDone() && Files.exists(file)) {
                Durable.sync(file);
                synced.add(file);
                if (isTable(file)) {
                    mayHaveTables = true;
                    link(received(identity(file)), file);
                }
            }
        }
    }

    /**
     * Records that a full disk ended a transfer. Its space is freed when another checkpoint arrives, which may be
     * smaller. Freeing it earlier would make the primary resend the same file continuously.
     */
    synchronized void chunkRejected(SnapshotChunkProto chunk) throws IOException {
        long index = chunk.getTermIndex().getIndex();
        List<Path> transfers = Directories.list(staging, "snapshot-.*");
        aborted.put(transfer(chunk), index);
        aborted.keySet().retainAll(transfers);
        for (Map.Entry<Path, Long> transfer : aborted.entrySet()) {
            if (transfer.getValue() != index) {
                Directories.delete(transfer.getKey());
            }
        }
    }

    /** Returns the listed tables that were received earlier, and deletes all others. A list marked done adds them to its transfer. */
    synchronized SnapshotChunkProto resume(SnapshotChunkProto tables) throws IOException {
        if (listedTablesHash != tables.getFileChunksList().hashCode()) {
            // After a compaction, a checkpoint can be smaller than one with the same index that filled the disk.
            listedTablesHash = tables.getFileChunksList().hashCode();
            deleteOtherTransfers(tables);
        }
        SnapshotChunkProto.Builder kept = SnapshotChunkProto.newBuilder();
        Set<Path> obsolete = new HashSet<>(Directories.list(received, ".*"));
        for (FileChunkProto table : tables.getFileChunksList()) {
            Path earlier = received(table.getFileDigest());
            if (obsolete.contains(earlier) && isIntact(earlier)) {
                obsolete.remove(earlier);
                if (tables.getDone()) {
                    link(staged(tables, table), earlier);
                    synced.add(staged(tables, table));
                }
                kept.addFileChunks(table);
            }
        }
        for (Path file : obsolete) {
            Files.delete(file);
            verified.remove(file);
        }
        return kept.build();
    }

    private boolean isIntact(Path table) {
        try {
            if (!verified.contains(table)) {
                state.verifySaved(table);
                verified.add(table);
            }
            return true;
        } catch (IOException e) {
            LogEvent.log(
                    LOG.atWarn(),
                    20_001_020,
                    "{file} is damaged and will be received again: {reason}",
                    table,
                    e.getMessage());
            return false;
        }
    }

    /** Deletes what was staged before a restart, except complete tables. */
    static void deleteTransfers(Path group) throws IOException {
        for (Path transfer : Directories.list(group.resolve("tmp"), "snapshot-.*")) {
            Directories.delete(transfer);
        }
    }

    private void deleteOtherTransfers(SnapshotChunkProto chunk) throws IOException {
        for (Path other : Directories.list(staging, "snapshot-.*")) {
            if (!other.equals(transfer(chunk))) {
                Directories.delete(other);
            }
        }
    }

    private Path transfer(SnapshotChunkProto chunk) {
        return staging.resolve("snapshot-" + chunk.getRequestId());
    }

    private Path staged(SnapshotChunkProto chunk, FileChunkProto part) throws IOException {
        Path file = transfer(chunk)
                .resolve(group.resolve("sm").relativize(group.resolve(part.getFilename())))
                .normalize();
        if (!file.startsWith(staging.normalize())) {
            throw new IOException("The file " + part.getFilename() + " is not part of a checkpoint");
        }
        return file;
    }

    private Path received(ByteString identity) {
        return received.resolve(HexFormat.of().formatHex(identity.toByteArray()) + ".sst");
    }

    private static void link(Path link, Path existing) throws IOException {
        Files.createDirectories(link.getParent());
        Files.deleteIfExists(link);
        Files.createLink(link, existing);
    }

    static boolean isTable(Path file) {
        return file.toString().endsWith(".sst");
    }

    /** Identifies a table's contents without reading all of it. */
    static ByteString identity(Path table) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(table.toFile(), "r")) {
            byte[] tail = new byte[(int) Math.min(IDENTITY_BYTES, file.length())];
            file.seek(file.length() - tail.length);
            file.readFully(tail);
            return ByteString.copyFromUtf8(table.getFileName() + ":" + file.length())
                    .concat(ByteString.copyFrom(MD5FileUtil.newMD5().digest(tail)));
        }
    }

    /** Makes all received files durable. Called before Ratis renames them into place. */
    void beforePublish() throws IOException {
        try (Stream<Path> files = Files.walk(staging)) {
            for (Path file : files.toList()) {
                // Nothing reads Ratis's digest files.
                if (!synced.contains(file.normalize())
                        && !file.startsWith(received)
                        && !file.toString().endsWith(".md5")) {
                    Durable.sync(file);
                }
            }
        }
    }

    synchronized void afterPublish() throws IOException {
        Durable.sync(group);
        deleteReceived();
        synced.clear();
    }

    /** Records the term of a transfer's sender, and forgets the transfers that it has replaced. */
    void startedIn(long term, SnapshotChunkProto chunk) {
        terms.keySet().removeIf(Files::notExists);
        terms.put(transfer(chunk), term);
    }

    /** A member that follows the log resumes no transfer, so it frees the tables that a crash or a failover left. */
    void entriesStored(long term) throws IOException {
        if (mayHaveTables) {
            deleteReceived();
        }
        for (Map.Entry<Path, Long> transfer : Map.copyOf(terms).entrySet()) {
            if (transfer.getValue() < term && terms.remove(transfer.getKey()) != null) {
                Directories.delete(transfer.getKey());
            }
        }
    }

    private synchronized void deleteReceived() throws IOException {
        mayHaveTables = false;
        verified.clear();
        Directories.delete(received);
    }
}
