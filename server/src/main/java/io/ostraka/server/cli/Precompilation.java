package io.ostraka.server.cli;

import io.ostraka.server.options.ServerSettings;
import io.ostraka.server.training.SynchronousC1;
import io.ostraka.server.training.TrainedClasses;
import io.ostraka.storage.NativeLibrary;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Starts the background compilation of the code that a server's role needs, if the launcher has enabled it. */
@NullMarked
final class Precompilation {

    /** The property that names the list of trained classes. */
    private static final String CLASS_LIST = "ostraka.precompile";

    /** Long enough for the JVM to request all compilations, even on busy processors. */
    private static final Duration QUEUEING_TIME = Duration.ofSeconds(15);

    private static final List<String> MEMBER_PACKAGES = List.of(
            "io.ostraka.node.",
            "io.ostraka.storage.",
            "io.ostraka.replication.",
            "io.ostraka.sharding.",
            "org.rocksdb.",
            "org.apache.ratis.");

    private Precompilation() {}

    static void start(Console console, ServerSettings settings) {
        String list = console.property(CLASS_LIST, "");
        if (list.isEmpty()) {
            return;
        }
        List<String> unused = switch (settings.role()) {
            case ROUTER -> MEMBER_PACKAGES;
            case ALONE, SHARD, CONFIG -> List.of("io.ostraka.router.");
        };
        if (settings.role() != ServerSettings.Role.ROUTER) {
            // RocksDB's classes would otherwise load the library themselves and leave its file behind.
            NativeLibrary.load();
        }
        SynchronousC1.enableFor(QUEUEING_TIME);
        var _ = TrainedClasses.initialize(Path.of(list), name -> unused.stream().noneMatch(name::startsWith));
    }
}
