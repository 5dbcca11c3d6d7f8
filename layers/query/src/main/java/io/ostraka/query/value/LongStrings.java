package io.ostraka.query.value;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.QueryMemory;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Guards the Unicode functions of the JDK and ICU that can take quadratic time and cannot be interrupted. */
@NullMarked
public final class LongStrings {
    private static final int SHORT_LENGTH = 256;
    private static final int SIGMA_CONTEXT = 64;
    private static final char FIRST_MARK = '\u0300';

    /** The pairs in one run of 16,384 combining marks. */
    private static final long MAX_MARK_PAIRS = 1L << 27;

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

    /** Throws BadValue if normalization, which compares all pairs of consecutive combining marks, would take too long. */
    public static void checkNormalizable(String text) {
        if (text.length() <= SHORT_LENGTH) {
            return;
        }
        long pairs = 0;
        int run = 0;
        for (int i = 0; i < text.length(); ) {
            int point = text.codePointAt(i);
            if (isMark(point)) {
                pairs += run++;
            } else {
                run = 0;
            }
            i += Character.charCount(point);
        }
        if (pairs > MAX_MARK_PAIRS) {
            throw ErrorCode.BAD_VALUE.because(
                    "Cannot normalize a string for a collation or text search: it has too many consecutive combining marks");
        }
        QueryMemory.checkInterruptedBefore((int) pairs);
    }

    private static boolean isMark(int point) {
        return point >= FIRST_MARK
                && (Character.getType(point) == Character.NON_SPACING_MARK
                        || Character.getType(point) == Character.COMBINING_SPACING_MARK);
    }
}
