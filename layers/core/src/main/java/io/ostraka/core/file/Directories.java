package io.ostraka.core.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Lists and deletes directories that may not exist. */
@NullMarked
public final class Directories {
    private Directories() {}

    /** Returns the entries whose whole name matches a regular expression, sorted by name. */
    public static List<Path> list(Path directory, String namePattern) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        Predicate<String> matches = Pattern.compile(namePattern).asMatchPredicate();
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry -> matches.test(String.valueOf(entry.getFileName())))
                    .sorted()
                    .toList();
        }
    }

    /** Deletes a file, or a directory with its contents. */
    public static void delete(Path path) throws IOException {
        if (!Files.exists(path)) {
            return;
        }
        try (Stream<Path> entries = Files.walk(path)) {
            for (Path entry : entries.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(entry);
            }
        }
    }
}
