package io.ostraka.query.value;

import org.jspecify.annotations.NullMarked;

/** Substring search in expected linear time. {@link String#indexOf(String)} can take hours on two large, repetitive strings. */
@NullMarked
public final class Substrings {
    /** Up to this length the JDK's search is faster, and its worst case is harmless. */
    private static final int SHORT_PATTERN = 64;

    private static final long PRIME = Integer.MAX_VALUE;
    private static final long BASE = 1_000_003;

    private Substrings() {}

    public static boolean contains(String text, String pattern) {
        return indexOf(text, pattern, 0) >= 0;
    }

    /** Returns the first match at or after {@code from}, or -1. Long patterns use a rolling hash, which needs no memory. */
    public static int indexOf(String text, String pattern, int from) {
        if (pattern.length() <= SHORT_PATTERN || text.length() - from - pattern.length() <= SHORT_PATTERN) {
            return text.indexOf(pattern, from);
        }
        long wanted = 0;
        long window = 0;
        long leading = 1;
        for (int i = 0; i < pattern.length(); i++) {
            wanted = (wanted * BASE + pattern.charAt(i)) % PRIME;
            window = (window * BASE + text.charAt(from + i)) % PRIME;
            leading = leading * BASE % PRIME;
        }
        int at = from;
        while (window != wanted || !text.startsWith(pattern, at)) {
            if (at + pattern.length() == text.length()) {
                return -1;
            }
            window = Math.floorMod(
                    window * BASE + text.charAt(at + pattern.length()) - leading * text.charAt(at), PRIME);
            at++;
        }
        return at;
    }
}
