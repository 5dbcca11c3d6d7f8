package io.ostraka.replication.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The directories of a disk and their journal. As in ext4 and XFS, a power cut keeps a prefix of the journal. Any sync
 * commits all of it, so this model cannot show that a directory lacks a sync of its own. Paths are relative to the root.
 * Guarded by its {@link EmulatedDisk}.
 */
@NullMarked
final class FileTree {
    sealed interface Node permits Directory, CachedFile {}

    static final class Directory implements Node {
        private final Map<String, Node> entries = new TreeMap<>();
    }

    /** An operation in the journal, with the actions that make it durable and that take it back. */
    record Change(String description, Runnable commit, Runnable undo) {}

    private final Directory root = new Directory();
    private final List<Change> journal = new ArrayList<>();

    @Nullable
    Node find(@Nullable Path path) {
        if (path == null || path.toString().isEmpty()) {
            return root;
        }
        return find(path.getParent()) instanceof Directory parent ? parent.entries.get(name(path)) : null;
    }

    void link(Path path, Node node) {
        journal.add(new Change("creation of " + name(path), () -> {}, set(path, node)));
    }

    void delete(Path path) {
        journal.add(new Change("deletion of " + name(path), () -> {}, set(path, null)));
    }

    void rename(Path from, Path to) {
        Node node = find(from);
        Runnable restoreSource = set(from, null);
        Runnable restoreTarget = set(to, node);
        journal.add(new Change("rename of " + name(from) + " to " + name(to), () -> {}, () -> {
            restoreTarget.run();
            restoreSource.run();
        }));
    }

    void truncate(CachedFile file, long length, Path path) {
        if (length < file.size()) {
            journal.add(file.truncate(length, name(path)));
        }
    }

    /** Changes a directory entry, and returns the action that restores it. */
    private Runnable set(Path path, @Nullable Node node) {
        if (!(find(path.getParent()) instanceof Directory parent)) {
            throw new IllegalStateException("The directory of " + path + " was not created through java.nio.file");
        }
        Node previous = parent.entries.get(name(path));
        parent.entries.compute(name(path), (_, _) -> node);
        return () -> parent.entries.compute(name(path), (_, _) -> previous);
    }

    private static String name(Path path) {
        return String.valueOf(path.getFileName());
    }

    void commit() {
        journal.forEach(change -> change.commit().run());
        journal.clear();
    }

    /** Keeps a prefix of the journal, and some of each file's unsynced data. */
    void cut(PowerCut cut) {
        int kept = 0;
        while (kept < journal.size()
                && !cut.losesMetadata(
                        "the journal from the " + journal.get(kept).description())) {
            kept++;
        }
        while (journal.size() > kept) {
            journal.removeLast().undo().run();
        }
        commit();
        cutFiles(root, cut, new HashSet<>());
    }

    private static void cutFiles(Directory directory, PowerCut cut, Set<CachedFile> seen) {
        directory.entries.forEach((name, node) -> {
            if (node instanceof Directory child) {
                cutFiles(child, cut, seen);
            } else if (node instanceof CachedFile file && seen.add(file)) {
                file.cut(cut, name);
            }
        });
    }

    /** Creates a real directory with the cached contents. */
    void writeTo(Path directory) throws IOException {
        write(root, directory, new HashMap<>());
    }

    private static void write(Node node, Path path, Map<CachedFile, Path> written) throws IOException {
        switch (node) {
            case Directory directory -> {
                Files.createDirectory(path);
                for (Map.Entry<String, Node> entry : directory.entries.entrySet()) {
                    write(entry.getValue(), path.resolve(entry.getKey()), written);
                }
            }
            case CachedFile file -> {
                Path first = written.putIfAbsent(file, path);
                if (first == null) {
                    file.writeTo(path);
                } else {
                    Files.createLink(path, first);
                }
            }
        }
    }
}
