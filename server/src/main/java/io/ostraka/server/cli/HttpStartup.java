package io.ostraka.server.cli;

import io.ostraka.command.admin.MonitoredProcess;
import io.ostraka.console.HttpEndpoint;
import io.ostraka.console.HttpSettings;
import io.ostraka.core.time.Clock;
import io.ostraka.server.options.HttpOptions;
import io.ostraka.server.process.StartRefused;
import io.ostraka.wire.tls.Tls;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Starts the HTTP endpoint. Its libraries are loaded only when this class is used. */
@NullMarked
final class HttpStartup {
    private HttpStartup() {}

    static HttpEndpoint start(
            HttpOptions options, boolean authorization, Optional<Tls> tls, Supplier<List<MonitoredProcess>> processes) {
        try {
            return new HttpEndpoint(
                    new HttpSettings(options.bindIp(), options.port(), options.hostNames(), authorization, tls),
                    processes,
                    Clock.SYSTEM);
        } catch (IOException e) {
            throw StartRefused.port(options.bindIp(), options.port(), "--http-port", e);
        }
    }
}
