package io.ostraka.script;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Finds the top-level fields that a script reads from its document, so that the others need not be converted. */
@NullMarked
final class FieldsUsed {
    /** Words through which a script can reach its document without naming it. */
    private static final Pattern INDIRECT =
            Pattern.compile("eval|Function|globalThis|prototype|constructor|getPrototypeOf|__|\\\\u");

    /** The document, and the field if nothing else is done with it. A method call would receive the whole document. */
    private static final Pattern USE = Pattern.compile(
            "(?<![\\w$])(?:this|obj)(?![\\w$])(?:\\s*+\\.\\s*+([\\w$]++)(?![^\\p{ASCII}]|[\\s)]*+(?:[(`]|/[/*]|\\?\\.\\s*+\\()))?");

    private FieldsUsed() {}

    /** Returns empty if the script may read any field. */
    static Optional<Set<String>> of(String source) {
        if (INDIRECT.matcher(source).find()) {
            return Optional.empty();
        }
        Set<String> fields = new HashSet<>();
        for (Matcher use = USE.matcher(source); use.find(); ) {
            String field = use.group(1);
            // In a nested function, this.obj is the global variable.
            if (field == null || field.equals("obj")) {
                return Optional.empty();
            }
            fields.add(field);
        }
        return Optional.of(fields);
    }
}
