package io.ostraka.command.dispatch;

import org.jspecify.annotations.NullMarked;

/** Accepts command options that have no effect. A test requires a reason for each in {@code docs/reference/ignored-options.md}. */
@NullMarked
public final class IgnoredOptions {
    private IgnoredOptions() {}

    /** Accepts an option of any type. */
    public static void accept(Fields fields, String name) {
        var _ = fields.raw(name);
    }

    /** Accepts an option after checking that it is a boolean. */
    public static void acceptBoolean(Fields fields, String name) {
        var _ = fields.bool(name, false);
    }
}
