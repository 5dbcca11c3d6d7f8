package io.ostraka.server.cli;

import io.ostraka.server.options.ServerSettings;
import io.ostraka.server.training.SynchronousC1;
import io.ostraka.server.training.TrainedClasses;
import io.ostraka.storage.NativeLibrary;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Starts the background compilation of the code that a server's role needs, if the launcher has enabled it. */
@NullMarked
final class Precompilation {

    /** The property that names the list of trained classes. */
    private static final String CLASS_LIST = "ostraka.precompile";

    /** Long enough for the JVM to request all compilations, even on busy processors. */
    private static final Duration QUEUEING_TIME = Duration.ofSeconds(15);

    private Precompilation() {}

    static void start(Console console, ServerSettings settings) {
        String list = console.property(CLASS_LIST, "");
        // Config servers get few requests, so compiled code would mostly waste their memory.
        if (list.isEmpty() || settings.role() == ServerSettings.Role.CONFIG) {
            return;
        }
        if (settings.role() != ServerSettings.Role.ROUTER) {
            // RocksDB's classes would otherwise load the library themselves and leave its file behind.
            NativeLibrary.load();
        }
        SynchronousC1.enableFor(QUEUEING_TIME);
        var _ = TrainedClasses.initialize(Path.of(list));
    }
}
