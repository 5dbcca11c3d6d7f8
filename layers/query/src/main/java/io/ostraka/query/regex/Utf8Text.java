package io.ostraka.query.regex;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Matcher;
import org.jspecify.annotations.NullMarked;

/** A range of UTF-8 bytes, addressed by offsets into the array. Malformed input is never read past the range. */
@NullMarked
@SuppressWarnings("ArrayRecordComponent")
record Utf8Text(byte[] bytes, int begin, int end) {
    private static final java.util.regex.Pattern GRAPHEME = java.util.regex.Pattern.compile("\\X");
    private static final int MAX_GRAPHEME_BYTES = 256;

    int after(int at) {
        int next = at + 1;
        while (next < end && (bytes[next] & 0xC0) == 0x80) {
            next++;
        }
        return next;
    }

    int before(int at) {
        int previous = at - 1;
        while (previous > begin && (bytes[previous] & 0xC0) == 0x80) {
            previous--;
        }
        return previous;
    }

    int codePoint(int at) {
        if (bytes[at] >= 0) {
            return bytes[at];
        }
        int length = Math.min(4, after(at) - at);
        int c = bytes[at] & 0x7F >> length;
        for (int i = 1; i < length; i++) {
            c = (c << 6) | (bytes[at + i] & 0x3F);
        }
        return length > 1 && c <= Character.MAX_CODE_POINT ? c : 0xFFFD;
    }

    boolean has(int at, CodePoints set) {
        return at >= begin && at < end && set.contains(codePoint(at));
    }

    boolean has(int at, byte[] literal) {
        return literal.length <= end - at
                && bytes[at] == literal[0]
                && Arrays.equals(bytes, at, at + literal.length, literal, 0, literal.length);
    }

    /** Returns the offset after at most {@code max} characters of the set, or -1 if there are fewer than {@code min}. */
    int span(int from, CodePoints set, int min, int max) {
        int at = from;
        int count = 0;
        for (; count < max && at < end && set.contains(codePoint(at)); count++) {
            at = after(at);
        }
        return count < min ? -1 : at;
    }

    int afterGrapheme(int at) {
        Matcher grapheme =
                GRAPHEME.matcher(new String(bytes, at, Math.min(MAX_GRAPHEME_BYTES, end - at), StandardCharsets.UTF_8));
        return grapheme.lookingAt()
                ? span(at, CodePoints.ALL, 1, grapheme.group().codePointCount(0, grapheme.end()))
                : -1;
    }
}
