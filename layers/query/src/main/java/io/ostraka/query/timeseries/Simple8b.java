package io.ostraka.query.timeseries;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads signed deltas from Simple-8b words. The low four bits of a word select how the other 60 are divided into
 * slots. A slot of all ones marks a missing value; any other holds a zigzag-encoded delta of up to 128 bits.
 */
@NullMarked
final class Simple8b {
    private static final int RUN_SELECTOR = 15;
    private static final int RUN_UNIT = 120;
    private static final int[] SLOT_BITS = {0, 1, 2, 3, 4, 5, 6, 7, 8, 10, 12, 15, 20, 30, 60};

    /** Slot widths by extension for selector 7. The low bits of a slot count trailing zero bits. */
    private static final int[] SEVEN_SLOT_BITS = {7, 6, 7, 8, 9, 11, 14, 18, 28, 56};

    /** Slot widths by extension for selector 8. The low bits of a slot count trailing zero nibbles. */
    private static final int[] EIGHT_SLOT_BITS = {8, 8, 9, 11, 14, 18, 28, 56, 9, 11, 14, 18, 28, 56};

    private ByteBuffer words = ByteBuffer.allocate(0);
    private long slots;
    private int remaining;
    private int slotBits;
    private int countBits;
    private int bitsPerCount;
    private boolean run;
    private @Nullable BigInteger last = BigInteger.ZERO;

    /** Continues with more words. A run at their start repeats the last delta of the previous ones. */
    void load(ByteBuffer littleEndianWords) {
        words = littleEndianWords;
    }

    boolean hasNext() {
        return remaining > 0 || words.hasRemaining();
    }

    /** Returns the next delta, or null if the value is missing. */
    @Nullable
    BigInteger next() {
        if (remaining == 0) {
            select(words.getLong());
        }
        remaining--;
        if (!run) {
            long mask = (1L << slotBits) - 1;
            long slot = slots & mask;
            slots >>>= slotBits;
            last = slot == mask ? null : delta(slot);
        }
        return last;
    }

    private BigInteger delta(long slot) {
        int zeros = (int) (slot & ((1L << countBits) - 1)) * bitsPerCount;
        BigInteger zigzag = BigInteger.valueOf(slot >>> countBits).shiftLeft(zeros);
        return zigzag.testBit(0) ? zigzag.shiftRight(1).not() : zigzag.shiftRight(1);
    }

    private void select(long word) {
        int selector = (int) (word & 0xF);
        int extension = (int) ((word >>> 4) & 0xF);
        run = selector == RUN_SELECTOR;
        if (run) {
            remaining = (extension + 1) * RUN_UNIT;
            return;
        }
        boolean extended = selector == 7 || selector == 8;
        int[] widths = selector == 7 ? SEVEN_SLOT_BITS : EIGHT_SLOT_BITS;
        if (selector == 0 || (extended && extension >= widths.length)) {
            throw ColumnInput.malformed("unknown Simple-8b selector");
        }
        int headerBits = extended ? 8 : 4;
        slotBits = extended ? widths[extension] : SLOT_BITS[selector];
        countBits = 0;
        if (extended && extension > 0) {
            countBits = selector == 8 && extension >= 8 ? 5 : 4;
        }
        bitsPerCount = selector == 8 ? 4 : 1;
        slots = word >>> headerBits;
        remaining = (Long.SIZE - headerBits) / slotBits;
    }
}
