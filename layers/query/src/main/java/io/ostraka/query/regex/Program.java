package io.ostraka.query.regex;

import org.jspecify.annotations.NullMarked;

/**
 * A compiled pattern. The registers start with the two below and three for each group, group 0 being the whole match.
 *
 * @param start the index of the first instruction to run
 * @param groups the number of groups, including group 0
 * @param startsWith for each ASCII character, whether a match may start with it
 */
@NullMarked
@SuppressWarnings("ArrayRecordComponent")
record Program(Instruction[] code, int start, int groups, int registers, boolean[] startsWith, long heapBytes) {
    /** The stack offset of the caller's registers during a subroutine call. */
    static final int FRAME = 0;

    static final int RETURN_ADDRESS = 1;

    /** The register with a group's start. The next two hold its end, and its start while it is still open. */
    static int register(int group) {
        return 2 + 3 * group;
    }
}
