package io.ostraka.core.check;

import com.google.errorprone.annotations.FormatMethod;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * Compares derived state with its source in Ostraka's own tests. Callers test {@link #ENABLED} or {@link #samples} first, so
 * the JIT compiler removes their checks everywhere else.
 */
@NullMarked
public final class CheckedMode {
    /** The system property that enables the checks. */
    public static final String PROPERTY = "ostraka.checked";

    /** The system property that names a file for failed checks, because a retry or a background task can hide their errors. */
    public static final String REPORT_PROPERTY = "ostraka.checked.report";

    public static final boolean ENABLED = Boolean.getBoolean(PROPERTY);

    private static final int SAMPLE_BITS = 3;
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    private CheckedMode() {}

    /** Selects one value in eight for a frequent check. It has no state, so a simulation still replays from its seed. */
    public static boolean samples(long value) {
        return ENABLED && (value * GOLDEN_RATIO) >>> (Long.SIZE - SAMPLE_BITS) == 0;
    }

    /** Reports and throws IllegalStateException unless a condition holds. The message says what is wrong. */
    @FormatMethod
    public static void that(boolean holds, String message, Object... arguments) {
        if (holds) {
            return;
        }
        IllegalStateException failure =
                new IllegalStateException("Checked mode: " + String.format(Locale.ROOT, message, arguments));
        String report = System.getProperty(REPORT_PROPERTY);
        if (report != null) {
            try {
                Files.writeString(
                        Path.of(report), describe(failure), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
        }
        throw failure;
    }

    private static String describe(Throwable failure) {
        StringBuilder text = new StringBuilder(String.valueOf(failure.getMessage())).append('\n');
        for (StackTraceElement frame : failure.getStackTrace()) {
            text.append("\tat ").append(frame).append('\n');
        }
        return text.toString();
    }
}
