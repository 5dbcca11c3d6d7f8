package io.ostraka.query.regex;

import com.ibm.icu.text.UnicodeSet;
import org.jspecify.annotations.NullMarked;

/** An immutable set of code points, with a bitmap for ASCII. */
@NullMarked
final class CodePoints {
    static final CodePoints NONE = new CodePoints(new UnicodeSet());
    static final CodePoints ALL = new CodePoints(new UnicodeSet().complement());
    static final CodePoints NOT_NEWLINE = new CodePoints(new UnicodeSet('\n', '\n').complement());

    private final UnicodeSet set;
    private final long[] ascii = new long[2];

    /** Takes ownership of the set. */
    CodePoints(UnicodeSet set) {
        this.set = set;
        for (int range = 0; range < set.getRangeCount() && set.getRangeStart(range) < 0x80; range++) {
            for (int c = set.getRangeStart(range), last = Math.min(0x7F, set.getRangeEnd(range)); c <= last; c++) {
                ascii[c >> 6] |= 1L << c;
            }
        }
    }

    boolean contains(int codePoint) {
        return codePoint < 0x80 ? (ascii[codePoint >> 6] >>> codePoint & 1) != 0 : set.contains(codePoint);
    }

    long heapBytes() {
        return 224 + 24L * set.getRangeCount();
    }
}
