package io.ostraka.query.regex;

import io.ostraka.core.memory.HeapShare;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the most recently compiled large programs reachable, up to a size. Patterns refer to them weakly, so no query,
 * cursor or cached plan can retain more. Thread-safe.
 */
@NullMarked
final class LargePrograms {
    /** Shared like the heap. */
    static final LargePrograms RECENT = new LargePrograms();

    private final Deque<Program> programs = new ArrayDeque<>();
    private long bytes;

    private LargePrograms() {}

    synchronized void add(Program program) {
        programs.add(program);
        bytes += program.heapBytes();
        while (bytes > HeapShare.REGULAR_EXPRESSIONS.bytes()) {
            bytes -= programs.remove().heapBytes();
        }
    }
}
