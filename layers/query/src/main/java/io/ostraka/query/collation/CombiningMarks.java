package io.ostraka.query.collation;

import com.ibm.icu.lang.UCharacter;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Cancellation;
import java.text.Normalizer;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Handles long runs of combining marks, on which the JDK and ICU take quadratic time. */
@NullMarked
public final class CombiningMarks {
    private static final int SHORT_LENGTH = 256;
    private static final char FIRST_MARK = '\u0300';

    private static final long MAX_INLINE_MARK_PAIRS = 1L << 24;

    /** The pairs in one run of 262,144 combining marks. It limits how long an abandoned call runs. */
    private static final long MAX_MARK_PAIRS = 1L << 35;

    private CombiningMarks() {}

    /** Returns the NFC form in linear time. The JDK orders combining marks by insertion sort, so long runs are sorted first. */
    public static String compose(String text) {
        return Normalizer.normalize(
                markPairs(text) > MAX_INLINE_MARK_PAIRS ? sortMarks(text) : text, Normalizer.Form.NFC);
    }

    private static String sortMarks(String text) {
        StringBuilder sorted = new StringBuilder(text.length());
        Map<Integer, StringBuilder> runByClass = new TreeMap<>();
        text.codePoints().flatMap(CombiningMarks::decomposeMark).forEachOrdered(point -> {
            // ICU can know marks that are newer than the JDK.
            int combiningClass = isMark(point) ? UCharacter.getCombiningClass(point) : 0;
            if (combiningClass == 0) {
                runByClass.values().forEach(sorted::append);
                runByClass.clear();
                sorted.appendCodePoint(point);
            } else {
                runByClass
                        .computeIfAbsent(combiningClass, _ -> new StringBuilder())
                        .appendCodePoint(point);
            }
        });
        runByClass.values().forEach(sorted::append);
        return sorted.toString();
    }

    private static IntStream decomposeMark(int point) {
        Cancellation.check();
        return isMark(point)
                ? Normalizer.normalize(Character.toString(point), Normalizer.Form.NFD)
                        .codePoints()
                : IntStream.of(point);
    }

    /** Whether a collator that compares all pairs of consecutive marks takes long. Throws BadValue if it could take many minutes. */
    static boolean isSlowToCollate(String text) {
        long pairs = markPairs(text);
        if (pairs > MAX_MARK_PAIRS) {
            throw ErrorCode.BAD_VALUE.because("Cannot collate a string: it has too many consecutive combining marks");
        }
        return pairs > MAX_INLINE_MARK_PAIRS;
    }

    private static long markPairs(String text) {
        if (text.length() <= SHORT_LENGTH) {
            return 0;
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
        Cancellation.checkBefore((int) Math.min(pairs, Integer.MAX_VALUE));
        return pairs;
    }

    private static boolean isMark(int point) {
        return point >= FIRST_MARK
                && (Character.getType(point) == Character.NON_SPACING_MARK
                        || Character.getType(point) == Character.COMBINING_SPACING_MARK);
    }
}
