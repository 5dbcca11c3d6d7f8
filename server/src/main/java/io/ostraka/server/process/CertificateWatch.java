package io.ostraka.server.process;

import io.ostraka.command.admin.Health;
import io.ostraka.command.admin.Health.Problem;
import io.ostraka.core.task.TaskScope;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Loads renewed certificates, and reports their expiry and failed loads. */
@NullMarked
final class CertificateWatch {
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private CertificateWatch() {}

    static void start(ProcessSettings settings, Supplier<String> address, TaskScope tasks, Health health) {
        settings.security().tls().ifPresent(tls -> {
            tasks.task("certificate-reload")
                    .every(INTERVAL, _ -> tls.reloadIfChanged(address.get().replaceAll(":\\d+$|[\\[\\]]", "")));
            health.setCertificateExpiry(tls::expiry);
            health.add(() -> tls.reloadFailure().map(reason -> Problem.warning("certificateNotLoaded", reason)));
            health.add(() -> Optional.of(tls.expiry())
                    .filter(Instant.ofEpochMilli(settings.clock().wallMillis())::isAfter)
                    .map(expiry -> Problem.warning(
                            "certificateExpired",
                            "The TLS certificate expired at " + expiry
                                    + ", so new connections fail. Replace its file.")));
        });
    }
}
