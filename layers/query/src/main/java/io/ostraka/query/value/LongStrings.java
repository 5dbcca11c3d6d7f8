package io.ostraka.query.value;

import io.ostraka.core.memory.QueryMemory;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Converts the case of long strings, on which the JDK can take quadratic time. */
@NullMarked
public final class LongStrings {
    private static final int SHORT_LENGTH = 256;
    private static final int SIGMA_CONTEXT = 64;

    private LongStrings() {}

    /**
     * Converts to lower case in linear time. The JDK copies its result for each dotted capital I, and scans the whole word to
     * choose the form of each sigma. In a long string, only the nearby characters decide that here.
     */
    public static String toLowerCase(String text) {
        if (text.length() <= SHORT_LENGTH) {
            return text.toLowerCase(Locale.ROOT);
        }
        String dotted = text.replace("İ", "i\u0307");
        if (dotted.indexOf('Σ') < 0) {
            return dotted.toLowerCase(Locale.ROOT);
        }
        char[] result = dotted.replace('Σ', 'σ').toCharArray();
        for (int at = dotted.indexOf('Σ'); at >= 0; at = dotted.indexOf('Σ', at + 1)) {
            QueryMemory.current().checkInterrupted();
            int from = Math.max(0, at - SIGMA_CONTEXT);
            result[at] = 'Σ';
            String context = new String(result, from, Math.min(result.length, at + SIGMA_CONTEXT) - from);
            result[at] = context.toLowerCase(Locale.ROOT).charAt(at - from);
        }
        return new String(result).toLowerCase(Locale.ROOT);
    }
}
