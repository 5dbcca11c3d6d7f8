package io.ostraka.script;

import org.jspecify.annotations.NullMarked;

/** Makes a recursing script overflow the stack before it calls the server, whose locks and counters an overflow could corrupt. */
@NullMarked
final class StackHeadroom {
    /** At least 16 KB, since a compiled frame takes 16 bytes or more. */
    private static final int FRAMES = 2_048;

    private StackHeadroom() {}

    static void require() {
        descend(FRAMES);
    }

    private static void descend(int frames) {
        if (frames > 0) {
            descend(frames - 1);
        }
    }
}
