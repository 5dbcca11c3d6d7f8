package io.ostraka.node.command.maintenance;

import io.ostraka.node.catalog.IndexEntry;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The first errors of a validation, or of one of its scans. Not thread-safe. */
@NullMarked
final class Findings {
    private static final int MAX_ERRORS = 100;
    private static final int MAX_ERROR_LENGTH = 2_000;

    private final List<String> errors = new ArrayList<>();
    private final Set<String> invalidIndexes = new HashSet<>();

    void report(IndexEntry index, String error) {
        invalidIndexes.add(index.name());
        report(error);
    }

    void report(String error) {
        if (errors.size() < MAX_ERRORS) {
            errors.add(error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH)));
        }
    }

    void addAll(Findings other) {
        invalidIndexes.addAll(other.invalidIndexes);
        other.errors.forEach(this::report);
    }

    boolean isValid(IndexEntry index) {
        return !invalidIndexes.contains(index.name());
    }

    List<String> errors() {
        return List.copyOf(errors);
    }
}
