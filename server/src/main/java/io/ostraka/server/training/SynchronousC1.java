package io.ostraka.server.training;

import io.ostraka.core.log.LogEvent;
import io.ostraka.core.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes threads wait for the quick C1 compilations that they request. The JVM drops the request to optimize a trained
 * method while that method is still in C1's queue, which loses about a fifth of them during precompilation.
 */
@NullMarked
public final class SynchronousC1 {

    private static final Logger LOG = LoggerFactory.getLogger(SynchronousC1.class);
    private static final String DIRECTIVE = "[{match: \"*.*\", c1: {BackgroundCompilation: false}}]";

    private SynchronousC1() {}

    /** Applies the setting for a limited time. A failure only slows the warm-up. */
    public static void enableFor(Duration duration) {
        try {
            Path file = Files.createTempFile("ostraka-directives", ".json");
            try {
                JvmCommands.run("compilerDirectivesAdd", "\"" + Files.writeString(file, DIRECTIVE) + "\"");
            } finally {
                Files.delete(file);
            }
            Thread.ofPlatform().daemon().name("precompilation").start(() -> disableAfter(duration));
        } catch (IOException e) {
            LOG.debug("Cannot add a compiler directive", e);
        }
    }

    private static void disableAfter(Duration duration) {
        Clock.SYSTEM.pause(duration.toNanos());
        try {
            JvmCommands.run("compilerDirectivesRemove");
        } catch (IOException e) {
            LogEvent.log(LOG.atWarn(), 20_000_484, "Cannot remove a compiler directive", e);
        }
    }
}
