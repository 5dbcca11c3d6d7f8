package io.ostraka.server.process;

import io.ostraka.command.admin.Health;
import io.ostraka.command.admin.Health.Problem;
import io.ostraka.core.task.TaskScope;
import java.time.Duration;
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
                    .filter(expiry ->
                            expiry.time().toEpochMilli() < settings.clock().wallMillis())
                    .map(expiry -> Problem.warning(
                            "certificateExpired",
                            "New TLS connections fail, because " + expiry.subject() + " expired at " + expiry.time()
                                    + ". Replace its file.")));
        });
    }
}
