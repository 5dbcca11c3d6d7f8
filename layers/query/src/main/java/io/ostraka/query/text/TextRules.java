package io.ostraka.query.text;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.time.Cancellation;
import java.nio.CharBuffer;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Which strings of documents a text index is about.
 *
 * @param weights of each path, from 1; {@code $**} is all strings
 * @param language of documents that name none
 * @param override the field in which a document, or one within it, names its language
 */
public record TextRules(Map<String, Integer> weights, String language, String override, Tokenization tokenization) {
    /** The weight of all strings, where there is one. */
    private static final String ALL = "$**";

    private static final int LONG_PATH_LENGTH = 256;

    /** Stands for a path that leads to no weighted field. A field name cannot contain this character. */
    private static final String UNWEIGHTED_PATH = "\0";

    /** What is done with each string. */
    @FunctionalInterface
    public interface Reader {
        /** @param language as the document, or the index, names it */
        void read(String text, int weight, String language);
    }

    public TextRules {
        weights = Collections.unmodifiableMap(new TreeMap<>(weights));
    }

    public TextRules with(Tokenization other) {
        return new TextRules(weights, language, override, other);
    }

    /** Whether a change at a path can affect the indexed strings or their language. */
    public boolean dependsOn(FieldPath changed) {
        return weights.containsKey(ALL)
                || changed.last().equals(override)
                || weights.keySet().stream()
                        .anyMatch(path -> isAtOrBelow(path, changed.text()) || isAtOrBelow(changed.text(), path));
    }

    private static boolean isAtOrBelow(String path, String ancestor) {
        return path.startsWith(ancestor)
                && (path.length() == ancestor.length() || path.charAt(ancestor.length()) == '.');
    }

    /** Reads all strings of a document that count. */
    public void read(RawDocument document, Reader reader) {
        new Walk(reader).document(document, "", language);
    }

    private final class Walk {
        private final Reader reader;
        private final Optional<Integer> all = Optional.ofNullable(weights.get(ALL));

        Walk(Reader reader) {
            this.reader = reader;
        }

        private void document(RawDocument document, CharSequence prefix, String outer) {
            RawCursor named = document.find(override);
            String language = named != null && named.type() == org.bson.BsonType.STRING ? named.string() : outer;
            RawCursor field = document.cursor();
            while (field.next()) {
                Cancellation.checkBefore(prefix.length() + weights.size());
                String path = prefix + field.name();
                Integer weight = weights.getOrDefault(path, all.orElse(null));
                if (weight != null || mayHaveBelow(path)) {
                    value(field, share(shorten(path)), weight, language);
                }
            }
        }

        /** Returns an equivalent path, so that a long name is not copied for each value below it. */
        private String shorten(String path) {
            if (path.length() < LONG_PATH_LENGTH || weights.containsKey(path) || mayHaveBelow(path)) {
                return path;
            }
            return path.endsWith("." + override) || path.equals(override)
                    ? UNWEIGHTED_PATH + "." + override
                    : UNWEIGHTED_PATH;
        }

        /** Returns a long path as a view of a weighted path, so that each level of nesting does not keep a copy. */
        private CharSequence share(String path) {
            if (path.length() >= LONG_PATH_LENGTH) {
                for (String weighted : weights.keySet()) {
                    if (weighted.startsWith(path)) {
                        return CharBuffer.wrap(weighted, 0, path.length());
                    }
                }
            }
            return path;
        }

        private boolean mayHaveBelow(String path) {
            for (String each : weights.keySet()) {
                if (each.length() > path.length() && isAtOrBelow(each, path)) {
                    return true;
                }
            }
            return false;
        }

        private void value(RawCursor value, CharSequence path, Integer weight, String language) {
            if (value.isArray()) {
                RawCursor element = value.document().cursor();
                while (element.next()) {
                    Cancellation.checkBefore(path.length());
                    if (!element.isArray() || (all.isPresent() && tokenization.foldsUnicode())) {
                        value(element, path, weight, language);
                    }
                }
            } else if (value.isDocument()) {
                document(value.document(), share(path + "."), language);
            } else if (weight != null && value.type() == org.bson.BsonType.STRING && !isLanguage(path.toString())) {
                reader.read(value.string(), weight, language);
            }
        }

        private boolean isLanguage(String path) {
            return path.endsWith(override)
                    && !weights.containsKey(path)
                    && FieldPath.of(path).last().equals(override);
        }
    }
}
