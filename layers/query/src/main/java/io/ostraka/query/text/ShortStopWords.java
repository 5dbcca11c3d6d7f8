package io.ostraka.query.text;

import org.apache.lucene.analysis.CharArraySet;
import org.jspecify.annotations.NullMarked;

/** Recognizes the short stop words of ASCII letters by a number, which takes a fraction of the time to hash and compare them. Immutable. */
@NullMarked
final class ShortStopWords {
    static final int MAX_LENGTH = 9;

    private static final int BITS_PER_CHARACTER = 7;
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    /** Open addressing, at most an eighth full. Zero marks a free slot. */
    private final long[] table;

    ShortStopWords(CharArraySet stopWords) {
        table = new long[Integer.highestOneBit(Math.max(1, stopWords.size())) * 16];
        for (Object each : stopWords) {
            String word = new String((char[]) each);
            if (!word.isEmpty()
                    && word.length() <= MAX_LENGTH
                    && word.chars().allMatch(ShortStopWords::isLowerCaseOrDigit)) {
                long code = code(word, 0, word.length());
                table[slotOf(code)] = code;
            }
        }
    }

    private static boolean isLowerCaseOrDigit(int c) {
        return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
    }

    /** Takes a word of at most {@link #MAX_LENGTH} ASCII letters and digits, in any case. */
    boolean contains(String text, int start, int end) {
        return table[slotOf(code(text, start, end))] != 0;
    }

    private int slotOf(long code) {
        int slot = (int) ((code * MULTIPLIER) >>> Integer.SIZE) & (table.length - 1);
        while (table[slot] != 0 && table[slot] != code) {
            slot = (slot + 1) & (table.length - 1);
        }
        return slot;
    }

    private static long code(String text, int start, int end) {
        long code = 0;
        for (int i = start; i < end; i++) {
            code = (code << BITS_PER_CHARACTER) | (text.charAt(i) | 0x20);
        }
        return code;
    }
}
