package io.ostraka.query.value;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Cancellation;
import java.text.BreakIterator;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** Converts the case of long strings, on which the JDK can take quadratic time. */
@NullMarked
public final class LongStrings {
    private static final int SHORT_LENGTH = 256;
    private static final int SIGMA_CONTEXT = 64;
    private static final int MAX_INLINE_CONTEXT = 1 << 10;

    /** Limits how long an abandoned call runs. */
    private static final int MAX_CONTEXT = 1 << 17;

    private LongStrings() {}

    /**
     * Converts to lower case like the JDK. The JDK copies its result for each dotted capital I, and scans the whole word to
     * choose the form of each sigma. Here it sees only the text up to just beyond the nearest cased letters.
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
            Cancellation.check();
            int from = Math.max(0, nearestCased(result, at, -1) - SIGMA_CONTEXT);
            int to = Math.min(result.length, nearestCased(result, at, 1) + SIGMA_CONTEXT);
            result[at] = 'Σ';
            String context = new String(result, from, to - from);
            result[at] = lowerSigma(context, at - from);
        }
        return new String(result).toLowerCase(Locale.ROOT);
    }

    private static char lowerSigma(String context, int at) {
        if (context.length() <= MAX_INLINE_CONTEXT) {
            return context.toLowerCase(Locale.ROOT).charAt(at);
        }
        BreakIterator words = BreakIterator.getWordInstance(Locale.ROOT);
        words.setText(context);
        if (words.following(at) - words.preceding(at + 1) > MAX_CONTEXT) {
            throw ErrorCode.BAD_VALUE.because(
                    "Cannot convert a word to lower case: it has more than %d characters without case around a sigma",
                    MAX_CONTEXT);
        }
        return UninterruptibleCalls.run(() -> context.toLowerCase(Locale.ROOT)).charAt(at);
    }

    private static int nearestCased(char[] text, int from, int step) {
        int at = from + step;
        while (at >= 0
                && at < text.length
                && Character.getType(text[at]) != Character.LOWERCASE_LETTER
                && Character.getType(text[at]) != Character.UPPERCASE_LETTER) {
            at += step;
        }
        return at;
    }
}
