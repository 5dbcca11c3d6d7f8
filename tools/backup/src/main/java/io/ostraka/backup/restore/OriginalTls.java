package io.ostraka.backup.restore;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Carries the TLS mode of a backed-up deployment into the output of its restore. No certificate is in a backup.
 *
 * @param mode as in the manifest
 */
@NullMarked
record OriginalTls(Optional<String> mode) {
    private boolean wasEnabled() {
        return mode.isPresent() && !mode.get().equals("disabled");
    }

    /** Returns the text to append to the command of a server. */
    String options() {
        if (wasEnabled()) {
            return " --tlsMode " + mode.orElseThrow() + " --tlsCertificateKeyFile FILE --tlsCAFile FILE";
        }
        // If the mode is unknown, a host beyond loopback asks the operator for it.
        return mode.isPresent() ? " --tlsMode disabled" : "";
    }

    /** Returns what the operator must know. {@code embedded} is true for {@code ostraka cluster}, which has no TLS. */
    String note(boolean embedded) {
        String remedy = "'ostraka cluster' has no TLS; to keep it, restore with --start-on or --host.";
        if (mode.isEmpty()) {
            return "This backup does not record whether the original used TLS. "
                    + (embedded
                            ? remedy
                            : "If it did, add its TLS options, or the servers accept passwords without TLS.");
        }
        if (wasEnabled()) {
            return "The original used TLS. " + (embedded ? remedy : "Add its other TLS options, if any.");
        }
        return "The original had no TLS when this backup started.";
    }
}
