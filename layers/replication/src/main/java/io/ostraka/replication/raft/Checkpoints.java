package io.ostraka.replication.raft;

import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.file.Directories;
import io.ostraka.core.file.Durable;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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

    /** Names a checkpoint's files, so that an incomplete one is never sent. Earlier releases do not write it. */
    private static final String FILE_LIST = "ostraka.files";

    /** A checkpoint keeps deleted table files on disk. {@link LogRetention} defers the next one during a transfer. */
    private static final int KEPT = 1;

    private volatile Path folder;
    private volatile Latest latest;

    /** One saved state; its files do not change. */
    record Checkpoint(TermIndex at, Path path) {}

    private record Latest(Checkpoint checkpoint, SnapshotInfo files) {
        static Latest of(Checkpoint checkpoint) throws IOException {
            Set<Path> files = new TreeSet<>(Directories.list(checkpoint.path(), ".*"));
            Path list = checkpoint.path().resolve(FILE_LIST);
            if (files.contains(list)) {
                CheckedFile.read(list)
                        .orElse("")
                        .lines()
                        .map(checkpoint.path()::resolve)
                        .forEach(files::add);
            } else if (files.isEmpty()) {
                files.add(list); // An emptied directory must count as incomplete too.
            }
            // No digest: Ratis computes it while it sends.
            List<FileInfo> infos =
                    files.stream().map(file -> new FileInfo(file, null)).toList();
            return new Latest(checkpoint, new FileListSnapshotInfo(infos, checkpoint.at()));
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
        latest = all.isEmpty() ? null : Latest.of(all.getLast());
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
        if (Files.notExists(folder)) {
            Files.createDirectory(folder);
            Durable.sync(folder.getParent());
        }
        save.accept(unfinished);
        CheckedFile.replace(
                unfinished.resolve(FILE_LIST),
                Directories.list(unfinished, ".*").stream()
                        .map(file -> file.getFileName().toString())
                        .collect(Collectors.joining("\n")));
        Path path = folder.resolve("checkpoint_" + at.getTerm() + "_" + at.getIndex());

        Files.move(unfinished, path, StandardCopyOption.ATOMIC_MOVE);
        Durable.sync(folder);
        latest = Latest.of(new Checkpoint(at, path));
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
        return now == null ? null : now.files;
    }

    /** Returns the files that a checkpoint has lost. */
    static List<Path> missingFiles(SnapshotInfo checkpoint) {
        return checkpoint.getFiles().stream()
                .map(FileInfo::getPath)
                .filter(Files::notExists)
                .toList();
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
