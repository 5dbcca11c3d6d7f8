package io.ostraka.script;

import org.jspecify.annotations.NullMarked;

/** Signals that JavaScript code has thrown. The interpreter holds the thrown value, and remains usable. */
@NullMarked
final class ScriptThrew extends RuntimeException {
    private static final long serialVersionUID = 1;

    ScriptThrew() {
        super("The script's error could not be reported", null, false, false);
    }
}
