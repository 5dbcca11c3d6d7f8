package io.ostraka.script;

import static io.ostraka.core.error.ErrorCode.JS_INTERPRETER_FAILURE;

import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Bounds the time and memory of one request's scripts. Not thread-safe. */
@NullMarked
final class ScriptLimits {
    /** MongoDB's limit for one call. It also bounds how long a write's script can hold the lock of a document. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(60);

    private static final long SLEEP_CHECK_NANOS = 100_000_000;

    private final Operation operation;
    private final Runnable requestCheck;
    private final long maxBytes;
    private Deadline callDeadline;
    private long reservedBytes;

    ScriptLimits(Operation operation, Runnable requestCheck) {
        this.operation = operation;
        this.requestCheck = requestCheck;
        maxBytes = Math.min(MeteredMemory.MAX_BYTES, operation.memory().pool().capacity() / 4);
        callDeadline = operation.deadline();
    }

    void startCall() {
        callDeadline = Deadline.in(operation.deadline().clock(), CALL_TIMEOUT.toMillis());
        // A statement that is repeated has rolled the account back.
        operation.memory().hold(MemoryUse.SCRIPTS, reservedBytes);
    }

    /** Also lets other long operations take their turn. */
    void check() {
        operation.checkAlive();
        requestCheck.run();
        if (callDeadline.hasPassed()) {
            throw JS_INTERPRETER_FAILURE.because(
                    "A script was stopped because one call ran for more than %d seconds", CALL_TIMEOUT.toSeconds());
        }
    }

    void sleep(double millis) {
        for (long left = (long) (millis * 1e6); left > 0; left -= SLEEP_CHECK_NANOS) {
            operation.sleep(Duration.ofNanos(Math.min(left, SLEEP_CHECK_NANOS)));
            check();
        }
    }

    /** Changes the memory of the request's interpreters. A negative amount always succeeds. */
    void reserve(long bytes) {
        if (reservedBytes + bytes > maxBytes) {
            throw JS_INTERPRETER_FAILURE.because(
                    "Out of memory: the scripts of a request may use %d MB", maxBytes >> 20);
        }
        if (bytes > 0) {
            operation.memory().hold(MemoryUse.SCRIPTS, reservedBytes + bytes);
        }
        reservedBytes += bytes;
    }

    long maxBytes() {
        return maxBytes;
    }

    long wallMillis() {
        return operation.deadline().clock().wallMillis();
    }
}
