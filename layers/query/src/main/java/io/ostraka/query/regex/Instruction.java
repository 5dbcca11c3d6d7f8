package io.ostraka.query.regex;

import org.jspecify.annotations.NullMarked;

/**
 * One step of a {@link Program}.
 *
 * @param next the instruction to run after success
 * @param first a register, a count or the minimum of a repeat
 * @param second another instruction, or the maximum of a repeat
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent")
record Instruction(Op op, int next, int first, int second, CodePoints set, byte[] literal) {
    private static final byte[] NO_BYTES = {};

    enum Op {
        MATCH,
        FAIL,
        LITERAL,
        /** Repeats a set, longest first, with one backtracking entry for the whole run. */
        GREEDY,
        LAZY,
        /** Tries {@code next}, then {@code second}. */
        SPLIT,
        /** Leaves a loop through {@code second} if the position equals the register. */
        EXIT_IF_EMPTY,
        SAVE_POSITION,
        RESTORE_POSITION,
        STEP_BACK,
        CAPTURE,
        /** Saves the height of the backtracking stack for {@link #CUT}. */
        MARK,
        /** Discards the alternatives added since a {@link #MARK}. */
        CUT,
        CALL,
        RETURN,
        BACKREFERENCE,
        FOLDED_BACKREFERENCE,
        GROUP_IS_SET,
        TEXT_START,
        TEXT_END,
        FINAL_LINE_END,
        LINE_START,
        LINE_END,
        SEARCH_START,
        WORD_BOUNDARY,
        GRAPHEME,
        RESET_START,
        SKIP,
        PRUNE,
        COMMIT
    }

    Instruction(Op op, int next, int first, int second) {
        this(op, next, first, second, CodePoints.NONE);
    }

    Instruction(Op op, int next, int first, int second, CodePoints set) {
        this(op, next, first, second, set, NO_BYTES);
    }
}
