package io.ostraka.server.options;

import io.ostraka.wire.tls.TlsMode;
import io.ostraka.wire.tls.TlsSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Validates the {@code --tls*} options and their older {@code --ssl*} names. */
@NullMarked
final class TlsOptions {
    private final Given given;

    TlsOptions(Given given) {
        this.given = given;
    }

    /** Returns the settings, or empty if TLS is disabled. */
    Optional<TlsSettings> parse() {
        if (has("tlsOnNormalPorts") && value("tlsMode").isPresent()) {
            throw new OptionError("--tlsOnNormalPorts and --tlsMode are mutually exclusive.");
        }
        String name = value("tlsMode").orElse(has("tlsOnNormalPorts") ? "requireTLS" : "disabled");
        if (name.equalsIgnoreCase("disabled")) {
            for (String flag : given.flags()) {
                if (flag.matches("(tls|ssl)(?!Mode).*") && given.has(flag)) {
                    throw new OptionError(given.source(flag) + " requires TLS. Enable it with --tlsMode.");
                }
            }
            return Optional.empty();
        }
        String source = given.source(spelling("tlsMode"));
        TlsMode mode = TlsMode.parse(name)
                .orElseThrow(() -> new OptionError(
                        source + " must be disabled, allowTLS, preferTLS or requireTLS, not '" + name + "'."));
        Path certificate = path("tlsCertificateKeyFile")
                .orElseThrow(() -> new OptionError(source + " requires --tlsCertificateKeyFile."));
        Optional<Path> authorities = path("tlsCAFile");
        boolean systemAuthorities = given.values("setParameter").stream()
                .anyMatch(parameter -> parameter.matches("tlsUseSystemCA=(true|1)"));
        if (authorities.isPresent() == systemAuthorities) {
            throw new OptionError(
                    source + " requires exactly one of --tlsCAFile and --setParameter tlsUseSystemCA=true.");
        }
        Optional<String> password = value("tlsCertificateKeyFilePassword");
        Optional<Path> member = path("tlsClusterFile");
        return Optional.of(new TlsSettings(
                mode,
                new TlsSettings.Endpoint(
                        certificate, password, path("tlsClusterCAFile").or(() -> authorities)),
                new TlsSettings.Endpoint(
                        member.orElse(certificate),
                        member.isPresent() ? value("tlsClusterPassword") : password,
                        authorities),
                path("tlsCRLFile"),
                protocols(),
                HostOptions.list(given, "tlsClusterCommonNames"),
                has("tlsAllowConnectionsWithoutCertificates"),
                has("tlsAllowInvalidCertificates"),
                has("tlsAllowInvalidHostnames")));
    }

    private List<String> protocols() {
        List<String> enabled = new ArrayList<>(List.of("TLSv1.3", "TLSv1.2"));
        for (String name : value("tlsDisabledProtocols").orElse("none").split(",", -1)) {
            switch (name.strip().replace("noTLS", "TLS")) {
                case "none", "TLS1_0", "TLS1_1" -> {}
                case "TLS1_2" -> enabled.remove("TLSv1.2");
                case "TLS1_3" -> enabled.remove("TLSv1.3");
                default ->
                    throw new OptionError(
                            "--tlsDisabledProtocols takes TLS1_0, TLS1_1, TLS1_2 or TLS1_3, not '" + name + "'.");
            }
        }
        if (enabled.isEmpty()) {
            throw new OptionError("--tlsDisabledProtocols must leave TLS1_2 or TLS1_3 enabled.");
        }
        return List.copyOf(enabled);
    }

    /** Returns the name under which an option was given. */
    private String spelling(String flag) {
        String older = switch (flag) {
            case "tlsCertificateKeyFile" -> "sslPEMKeyFile";
            case "tlsCertificateKeyFilePassword" -> "sslPEMKeyPassword";
            default -> flag.replace("tls", "ssl");
        };
        if (given.value(older).isEmpty()) {
            return flag;
        }
        if (given.value(flag).isPresent() && !given.value(flag).equals(given.value(older))) {
            throw new OptionError(
                    given.source(flag) + " and " + given.source(older) + " are the same option. Remove one.");
        }
        return older;
    }

    private boolean has(String flag) {
        return given.has(spelling(flag));
    }

    private Optional<String> value(String flag) {
        return given.value(spelling(flag));
    }

    private Optional<Path> path(String flag) {
        return value(flag).map(Path::of);
    }
}
