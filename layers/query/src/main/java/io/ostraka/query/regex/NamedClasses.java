package io.ostraka.query.regex;

import com.ibm.icu.text.UnicodeSet;
import io.ostraka.query.value.LongStrings;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The sets behind {@code \d}, {@code [:alpha:]} and {@code \p{L}}. Every call returns a new set. */
@NullMarked
final class NamedClasses {
    /** Pairs of the first and last character of each range. */
    private static final Map<String, String> ASCII = Map.ofEntries(
            Map.entry("alnum", "09AZaz"),
            Map.entry("alpha", "AZaz"),
            Map.entry("ascii", "\0\177"),
            Map.entry("blank", "\t\t  "),
            Map.entry("cntrl", "\0\37\177\177"),
            Map.entry("digit", "09"),
            Map.entry("graph", "!~"),
            Map.entry("lower", "az"),
            Map.entry("print", " ~"),
            Map.entry("punct", "!/:@[`{~"),
            Map.entry("space", "\t\r  "),
            Map.entry("upper", "AZ"),
            Map.entry("word", "09AZ__az"),
            Map.entry("xdigit", "09AFaf"));

    private static final Map<String, String> UNICODE = Map.ofEntries(
            Map.entry("alnum", "[[:L:][:N:]]"),
            Map.entry("alpha", "[:L:]"),
            Map.entry("blank", "[[:Zs:]\\t\\u180e]"),
            Map.entry("cntrl", "[:Cc:]"),
            Map.entry("digit", "[:Nd:]"),
            Map.entry("graph", "[[^[:Z:][:C:]][:Cf:]]"),
            Map.entry("lower", "[:Ll:]"),
            Map.entry("print", "[[^[:Z:][:C:]][:Cf:][:Zs:]]"),
            Map.entry("punct", "[[:P:][[:S:]&[:ASCII:]]]"),
            Map.entry("space", "[[:Z:]\\t-\\r\\u0085\\u180e]"),
            Map.entry("upper", "[:Lu:]"),
            Map.entry("word", "[[:L:][:N:]_]"));

    private NamedClasses() {}

    /** @param unicode whether the pattern starts with {@code (*UCP)} */
    static UnicodeSet posix(String name, boolean unicode) {
        String definition = UNICODE.get(name);
        if (unicode && definition != null) {
            return new UnicodeSet(definition);
        }
        String ranges = ASCII.get(name);
        if (ranges == null) {
            throw Pattern.invalid("unknown POSIX class name");
        }
        UnicodeSet set = new UnicodeSet();
        for (int i = 0; i < ranges.length(); i += 2) {
            set.add(ranges.charAt(i), ranges.charAt(i + 1));
        }
        return set;
    }

    static UnicodeSet verticalSpace() {
        return new UnicodeSet('\n', '\r', 0x85, 0x85, 0x2028, 0x2029);
    }

    static UnicodeSet property(String name) {
        String key = LongStrings.toLowerCase(name);
        return switch (key) {
            case "xan" -> posix("alnum", true);
            case "xsp", "xps" -> posix("space", true);
            case "xwd", "word" -> posix("word", true);
            case "xuc" -> new UnicodeSet(0xA0, Character.MAX_CODE_POINT).addAll("$@`");
            case "l&" -> property("LC");
            default -> unicodeProperty(key);
        };
    }

    private static UnicodeSet unicodeProperty(String name) {

        try {
            return new UnicodeSet("\\p{" + name.replace(':', '=') + "}");
        } catch (IllegalArgumentException e) {
            if (name.startsWith("in")) {
                return unicodeProperty("block=" + name.substring(2));
            }
            throw Pattern.invalid("unknown property after \\P or \\p");
        }
    }
}
