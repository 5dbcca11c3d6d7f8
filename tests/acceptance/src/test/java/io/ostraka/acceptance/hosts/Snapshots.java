package io.ostraka.acceptance.hosts;

import io.ostraka.acceptance.support.Awaiting;
import io.ostraka.core.file.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Copies directories as a snapshot of their machine does. */
final class Snapshots {
    private Snapshots() {}

    /** Copies the directory of a running host, and repeats that until no file has changed meanwhile. */
    static Path take(Path directory, Path target) {
        Awaiting.await(Duration.ofMinutes(2), () -> {
            try {
                Map<Path, Object> before = describe(directory);
                Directories.delete(target);
                copy(directory, target);
                return before.equals(describe(directory));
            } catch (IOException | UncheckedIOException changedMeanwhile) {
                return false;
            }
        });
        return target;
    }

    /** Replaces the directory of a stopped host. */
    static void putBack(Path snapshot, Path directory) {
        try {
            Directories.delete(directory);
            copy(snapshot, directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Map<Path, Object> describe(Path directory) throws IOException {
        Map<Path, Object> files = new TreeMap<>();
        for (Path file : walk(directory)) {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            files.put(file, List.of(attributes.size(), attributes.lastModifiedTime()));
        }
        return files;
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectories(to.getParent());
        for (Path file : walk(from)) {
            Files.copy(file, to.resolve(from.relativize(file).toString()));
        }
    }

    /** Omits the ballast, which is large and holds nothing. */
    private static List<Path> walk(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> !file.getFileName().toString().contains("ballast"))
                    .toList();
        }
    }
}
