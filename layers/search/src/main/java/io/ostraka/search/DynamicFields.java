package io.ostraka.search;

import io.ostraka.query.search.Mappings;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The undeclared paths that have Lucene fields of their own. Each field costs memory, and documents can have any number of paths, so
 * later ones use the {@link OverflowFields}. A path changes sides only when the index is rebuilt; see {@link LivePaths}. Thread-safe.
 */
@NullMarked
final class DynamicFields {
    static final int MAX_FIELDS = 1000;

    private static final int MAX_PATH_LENGTH = 512;
    private static final String SEPARATOR = "\0";

    private final Mappings mappings;
    private final Set<String> paths = new HashSet<>();

    /** {@code stored} is the result of {@link #toStored}, or empty. */
    DynamicFields(Mappings mappings, String stored) {
        this.mappings = mappings;
        Pattern.compile(SEPARATOR)
                .splitAsStream(stored)
                .filter(path -> !path.isEmpty())
                .forEach(paths::add);
    }

    Mappings mappings() {
        return mappings;
    }

    /** Gives an undeclared path its own fields, and returns false if none are left. */
    synchronized boolean claim(String path) {
        if (hasRoomFor(path)) {
            paths.add(path);
        }
        return paths.contains(path);
    }

    synchronized boolean overflows(String path) {
        return !hasRoomFor(path) && !paths.contains(path) && mappings.isDynamic(path);
    }

    private boolean hasRoomFor(String path) {
        return paths.size() < MAX_FIELDS && path.length() <= MAX_PATH_LENGTH;
    }

    synchronized int size() {
        return paths.size();
    }

    synchronized List<String> paths() {
        return List.copyOf(paths);
    }

    synchronized String toStored() {
        return String.join(SEPARATOR, paths);
    }
}
