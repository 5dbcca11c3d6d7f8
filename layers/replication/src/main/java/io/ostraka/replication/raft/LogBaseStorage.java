package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Holds the current {@link LogBase}, in the directory that Ratis replaces when it receives a checkpoint. Thread-safe. */
@NullMarked
final class LogBaseStorage implements StateMachineStorage {
    private final Path group;
    private final Path directory;
    private volatile Optional<LogBase> current = Optional.empty();
    private boolean installing;

    LogBaseStorage(Path group) {
        this.group = group;
        directory = group.resolve("sm");
    }

    @Override
    public synchronized void init(RaftStorage storage) throws IOException {
        Files.createDirectories(directory);
        current = LogBase.newest(group);
        deleteOthers();
    }

    Optional<LogBase> current() {
        return current;
    }

    /** Leaves the directory to Ratis until {@link #endInstallation}. */
    synchronized void beginInstallation() {
        installing = true;
    }

    synchronized LogBase findReceived() throws IOException {
        current = LogBase.newest(group);
        return current.orElseThrow(() -> new IOException("The received checkpoint is missing"));
    }

    synchronized void endInstallation() {
        installing = false;
    }

    /** Renames a complete directory to become the base, unless the current base is as new or is being replaced. */
    synchronized void advance(Path prepared, String name) throws IOException {
        LogBase next = LogBase.of(directory.resolve(name));
        if (installing
                || Files.exists(next.path())
                || current.filter(base -> base.at().compareTo(next.at()) > 0).isPresent()) {
            return;
        }
        if (Files.notExists(directory)) {
            Files.createDirectory(directory);
            Durable.sync(group);
        }
        Files.move(prepared, next.path(), StandardCopyOption.ATOMIC_MOVE);
        Durable.sync(directory);
        current = Optional.of(next);
        deleteOthers();
    }

    private void deleteOthers() throws IOException {
        for (Path entry : Directories.list(directory, ".*")) {
            if (current.filter(base -> !base.path().equals(entry)).isPresent()) {
                Directories.delete(entry);
            }
        }
    }

    /** Lists no files, because followers receive an {@link OutgoingCheckpoint} instead. */
    @Override
    public @Nullable SnapshotInfo getLatestSnapshot() {
        return current.map(base -> new FileListSnapshotInfo(List.of(), base.at()))
                .orElse(null);
    }

    @Override
    public File getSnapshotDir() {
        return directory.toAbsolutePath().toFile();
    }

    @Override
    public void format() {}

    @Override
    public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {}
}
