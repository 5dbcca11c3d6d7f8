package io.ostraka.server.process;

import io.ostraka.command.admin.Health;
import io.ostraka.command.admin.Health.Problem;
import io.ostraka.core.task.TaskScope;
import io.ostraka.wire.auth.KeyRing;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Loads a changed key file, and reports failed loads. */
@NullMarked
final class KeyFileWatch {
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private KeyFileWatch() {}

    /** The router of a host does this for the host's members too, as they share its keys. */
    static void start(ProcessSettings settings, TaskScope tasks, Health health) {
        if (settings.key().keyCount() > 0) {
            KeyRing ring = settings.key().ring();
            tasks.task("key-file-reload").every(INTERVAL, _ -> ring.reloadIfChanged());
            health.add(() -> ring.reloadFailure().map(reason -> Problem.warning("keyFileNotLoaded", reason)));
        }
    }
}
