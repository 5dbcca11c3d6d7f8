package io.ostraka.sync.check;

import io.ostraka.sync.client.Output;
import io.ostraka.sync.client.SyncException;
import org.jspecify.annotations.NullMarked;

/** Prints and counts the results of a check. Thread-safe. */
@NullMarked
public final class Findings {
    private final Output output;
    private int errors;
    private int warnings;

    public Findings(Output output) {
        this.output = output;
    }

    public synchronized void error(String message) {
        errors++;
        output.result("error: " + message);
    }

    public synchronized void warning(String message) {
        warnings++;
        output.result("warning: " + message);
    }

    public synchronized boolean hasErrors() {
        return errors > 0;
    }

    public synchronized void requireNoErrors() {
        if (errors > 0) {
            throw new SyncException("Nothing was changed, because of the errors above.");
        }
    }

    /** Prints the totals, and returns whether there was no error. */
    public synchronized boolean summarize() {
        output.result("Errors: " + errors + ". Warnings: " + warnings + ".");
        return errors == 0;
    }
}
