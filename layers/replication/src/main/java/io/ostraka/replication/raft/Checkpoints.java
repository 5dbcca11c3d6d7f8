package io.ostraka.replication.raft;

import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;

/**
 * The saved states of one member, in folders {@code checkpoint_TERM_INDEX} below the folder that Ratis replaces as a whole
 * when it receives another member's.
 */
final class Checkpoints implements StateMachineStorage {
    private static final Pattern NAME = Pattern.compile("checkpoint_(\\d+)_(\\d+)");
    private static final String UNFINISHED = "unfinished";

    /** A checkpoint keeps deleted table files on disk. {@link LogRetention} defers the next one during a transfer. */
    private static final int KEPT = 1;

    private volatile Path folder;
    private volatile Latest latest;

    /** One saved state; its files do not change. */
    record Checkpoint(TermIndex at, Path path) {}

    private static final class Latest {
        private final Checkpoint checkpoint;
        /** Looked up once: Ratis asks for each message it sends. */
        private volatile SnapshotInfo files;

        Latest(Checkpoint checkpoint) {
            this.checkpoint = checkpoint;
        }
    }

    @Override
    public void init(RaftStorage storage) throws IOException {
        folder = storage.getStorageDir().getStateMachineDir().toPath();
        find();
    }

    /** Looks again what there is: Ratis may have replaced it. */
    void find() throws IOException {
        Files.createDirectories(folder);
        List<Checkpoint> all = list(folder);
        latest = all.isEmpty() ? null : new Latest(all.getLast());
    }

    Optional<Checkpoint> latest() {
        return Optional.ofNullable(latest).map(now -> now.checkpoint);
    }

    /** Saves a state. It is found by the next start only once it is complete. */
    void take(TermIndex at, Consumer<Path> save) throws IOException {
        if (latest().filter(existing -> existing.at().equals(at)).isPresent()) {
            return;
        }
        Directories.delete(folder.resolve(UNFINISHED + ".tmp"));
        Path unfinished = folder.resolve(UNFINISHED);
        Directories.delete(unfinished);
        save.accept(unfinished);
        Path path = folder.resolve("checkpoint_" + at.getTerm() + "_" + at.getIndex());

        Files.move(unfinished, path, StandardCopyOption.ATOMIC_MOVE);
        Durable.sync(folder);
        latest = new Latest(new Checkpoint(at, path));
    }

    static List<Checkpoint> list(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        List<Checkpoint> found = new ArrayList<>();
        try (Stream<Path> entries = Files.list(folder)) {
            for (Path entry : entries.toList()) {
                Matcher name = NAME.matcher(entry.getFileName().toString());
                if (name.matches()) {
                    long term = Long.parseLong(name.group(1));
                    long index = Long.parseLong(name.group(2));
                    found.add(new Checkpoint(TermIndex.valueOf(term, index), entry));
                }
            }
        }
        found.sort(Comparator.comparing(Checkpoint::at));
        return found;
    }

    @Override
    public SnapshotInfo getLatestSnapshot() {
        Latest now = latest;
        if (now == null || now.files != null) {
            return now == null ? null : now.files;
        }
        try (Stream<Path> walk = Files.walk(now.checkpoint.path())) {
            // No digest: Ratis computes it while it sends.
            List<FileInfo> infos = walk.filter(Files::isRegularFile)
                    .map(file -> new FileInfo(file, null))
                    .toList();
            now.files = new FileListSnapshotInfo(infos, now.checkpoint.at());
            return now.files;
        } catch (IOException | UncheckedIOException gone) {
            return null; // a newer one has taken its place; asked again soon
        }
    }

    @Override
    public void format() {
        // Nothing to prepare.
    }

    @Override
    public File getSnapshotDir() {
        return folder.toFile();
    }

    @Override
    public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) throws IOException {
        deleteOld();
    }

    void deleteOld() throws IOException {
        List<Checkpoint> all = list(folder);
        for (Checkpoint old : all.subList(0, Math.max(0, all.size() - KEPT))) {
            Directories.delete(old.path());
        }
    }
}
