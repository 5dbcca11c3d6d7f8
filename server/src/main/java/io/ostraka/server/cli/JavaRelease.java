package io.ostraka.server.cli;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Rejects the releases of Java that are known to corrupt data. */
@NullMarked
final class JavaRelease {
    /** Earlier updates move arrays that native code is using (JDK-8377811), which corrupts compressed data without an error. */
    private static final Runtime.Version OLDEST = Runtime.Version.parse("25.0.3");

    private JavaRelease() {}

    static Optional<String> whyUnsafe(Runtime.Version version) {
        // A vendor's build can have a pre-release label, which would sort before the same update.
        boolean older =
                version.feature() == OLDEST.feature() && version.interim() == 0 && version.update() < OLDEST.update();
        return older
                ? Optional.of("Java " + version + " can corrupt compressed data. Install " + OLDEST
                        + " or newer, and name it in OSTRAKA_JAVA_HOME.")
                : Optional.empty();
    }
}
