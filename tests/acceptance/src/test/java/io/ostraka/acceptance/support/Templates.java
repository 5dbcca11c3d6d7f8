package io.ostraka.acceptance.support;

import java.util.Locale;

/** Fills in command templates independently of the default locale. */
public final class Templates {
    private Templates() {}

    @SuppressWarnings("AnnotateFormatMethod")
    public static String format(String template, Object... values) {
        return String.format(Locale.ROOT, template, values);
    }
}
