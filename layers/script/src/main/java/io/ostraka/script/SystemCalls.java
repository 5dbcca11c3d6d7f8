package io.ostraka.script;

import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import run.endive.runtime.Memory;

/** The interpreter's WASI system calls. It gets the time, an empty environment and no file descriptor. */
@NullMarked
final class SystemCalls {
    private static final long SUCCESS = 0;
    private static final long BAD_FILE_DESCRIPTOR = 8;

    private SystemCalls() {}

    /** Returns the call's error number. */
    static long call(String name, long[] arguments, Memory memory, LongSupplier wallMillis) {
        switch (name) {
            case "clock_time_get" -> memory.writeLong((int) arguments[2], wallMillis.getAsLong() * 1_000_000);
            case "environ_sizes_get" -> {
                memory.writeI32((int) arguments[0], 0);
                memory.writeI32((int) arguments[1], 0);
            }
            // Random bytes seed only internal hash tables. Math.random asks the server.
            case "environ_get", "random_get" -> {}
            case "proc_exit" -> throw new IllegalStateException("The interpreter exited");
            default -> {
                return BAD_FILE_DESCRIPTOR;
            }
        }
        return SUCCESS;
    }
}
