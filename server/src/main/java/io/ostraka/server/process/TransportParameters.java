package io.ostraka.server.process;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;

import io.ostraka.command.admin.Parameters;
import io.ostraka.wire.auth.ClusterAuthMode;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.tls.Tls;
import io.ostraka.wire.tls.TlsMode;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** The server parameters that move a running process to TLS and to x.509 member authentication. */
@NullMarked
final class TransportParameters {
    private TransportParameters() {}

    static List<Parameters.Parameter> of(Optional<Tls> tls, ClusterKey key) {
        Supplier<String> tlsMode =
                () -> tls.map(enabled -> enabled.mode().toString()).orElse("disabled");
        Consumer<TlsMode> setTlsMode = mode -> tls.orElseThrow(() -> BAD_VALUE.because(
                        "Illegal state transition for tlsMode, attempt to change from disabled to %s", mode))
                .advanceTo(mode);
        return List.of(
                mode("tlsMode", tlsMode, TlsMode::parse, setTlsMode),
                mode("sslMode", () -> tlsMode.get().replace("TLS", "SSL"), TlsMode::parse, setTlsMode),
                mode(
                        "clusterAuthMode",
                        () -> key.mode().map(ClusterAuthMode::toString).orElse("undefined"),
                        ClusterAuthMode::parse,
                        key::advanceTo));
    }

    private static <T> Parameters.Parameter mode(
            String name, Supplier<String> get, Function<String, Optional<T>> parse, Consumer<T> set) {
        return new Parameters.Parameter(name, () -> new BsonString(get.get()), value -> {
            if (!(value instanceof BsonString text)) {
                throw BAD_VALUE.because("parameter %s must be a string", name);
            }
            if (!text.getValue().equals(get.get())) {
                set.accept(parse.apply(text.getValue())
                        .orElseThrow(() ->
                                BAD_VALUE.because("Invalid value for parameter %s: '%s'", name, text.getValue())));
            }
            return value;
        });
    }
}
