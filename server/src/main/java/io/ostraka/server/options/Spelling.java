package io.ostraka.server.options;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Suggests corrections for mistyped names. */
@NullMarked
public final class Spelling {
    private Spelling() {}

    /** Returns " Did you mean ...?" with the closest known name, or an empty string if none is close. */
    public static String suggest(String name, Collection<String> known) {
        return nearest(name, known).map(best -> " Did you mean " + best + "?").orElse("");
    }

    /** Returns a suggestion for the first unknown long option of a command line, or an empty string. */
    public static String suggestOption(List<String> arguments, Collection<String> known) {
        return arguments.stream()
                .map(argument -> argument.split("=", 2)[0])
                .filter(name -> name.startsWith("--") && !known.contains(name))
                .findFirst()
                .map(name -> suggest(name, known))
                .orElse("");
    }

    static Optional<String> nearest(String name, Collection<String> known) {
        Optional<String> best = Optional.empty();
        int least = Math.max(2, name.length() / 3) + 1;
        for (String candidate : known) {
            int distance = distance(name.toLowerCase(Locale.ROOT), candidate.toLowerCase(Locale.ROOT));
            if (distance < least) {
                least = distance;
                best = Optional.of(candidate);
            }
        }
        return best;
    }

    /** Levenshtein's distance. */
    private static int distance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int above = row[j];
                int change = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(change, Math.min(row[j], row[j - 1]) + 1);
                diagonal = above;
            }
        }
        return row[b.length()];
    }
}
