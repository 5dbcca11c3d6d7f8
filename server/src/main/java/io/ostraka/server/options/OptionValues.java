package io.ostraka.server.options;

import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Validates an option's value, from the command line or a file, and converts it to its canonical spelling. */
@NullMarked
final class OptionValues {
    private static final Set<String> TRUE = Set.of("true", "yes", "on", "1");
    private static final Set<String> FALSE = Set.of("false", "no", "off", "0");

    private OptionValues() {}

    /**
     * Adds an option. An unsupported feature may be switched off, but not on.
     *
     * @param source the option as the user wrote it, for error messages
     */
    static void add(Given given, Option option, String value, String source) {
        if (value.indexOf('\0') >= 0) {
            throw new OptionError(source + " must not contain a null character.");
        }
        String lower = value.toLowerCase(Locale.ROOT);
        if (option.treatment() == Option.Treatment.REFUSED) {
            boolean off = lower.equals("false")
                    || (option.takes() == Option.Takes.NOTHING
                            ? FALSE.contains(lower)
                            : lower.isEmpty() || (option.flag().endsWith("Mode") && lower.equals("disabled")));
            if (!off) {
                CommandLine.refuse(option, source);
            }
        } else if (option.takes() == Option.Takes.NOTHING) {
            given.add(option, Boolean.toString(isOn(value, source)));
        } else if (SecurityOptions.isSwitchedOff(option, lower)) {
            return;
        } else if (value.isBlank() && HostOptions.REMEMBERED.contains(option.key())) {
            given.add(option, "");
        } else if (value.isBlank() && option.treatment() == Option.Treatment.OBEYED) {
            throw new OptionError(source + " needs a value.");
        } else {
            given.add(option, option.flag().equals("verbose") ? verbosity(lower) : value);
        }
        given.setSource(option, source);
    }

    /** Reads the value of a switch. */
    static boolean isOn(String value, String source) {
        String lower = value.toLowerCase(Locale.ROOT);
        if (!TRUE.contains(lower) && !FALSE.contains(lower)) {
            throw new OptionError(source + " must be true or false, not '" + value + "'.");
        }
        return TRUE.contains(lower);
    }

    /** Returns the opposite of a boolean, for a key that means the opposite of its flag. Other values stay invalid. */
    static String negate(String value) {
        String lower = value.toLowerCase(Locale.ROOT);
        return TRUE.contains(lower) ? "false" : FALSE.contains(lower) ? "true" : value;
    }

    private static String verbosity(String value) {
        if (value.matches("v+")) {
            return Integer.toString(value.length());
        }
        return TRUE.contains(value) ? "1" : FALSE.contains(value) ? "0" : value;
    }
}
