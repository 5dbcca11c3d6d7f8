package io.ostraka.server.options;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.wire.auth.ClusterAuthMode;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.auth.KeyRing;
import io.ostraka.wire.tls.Tls;
import io.ostraka.wire.tls.TlsSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The validated options for access control, TLS and auditing. Only {@link #load} reads the files that they name. */
@NullMarked
public final class SecurityOptions {
    static final String REDACTED = "<password>";

    private final boolean auth;
    private final boolean noauth;
    private final boolean transition;
    private final Optional<Path> keyFile;
    private final Optional<ClusterAuthMode> mode;
    private final Optional<TlsSettings> tlsSettings;
    private final boolean tlsDecided;
    private final Optional<Path> auditPath;

    SecurityOptions(Given given) {
        auth = given.has("auth") || given.value("noauth").equals(Optional.of("false"));
        noauth = given.has("noauth");
        transition = given.has("transitionToAuth");
        keyFile = given.value("keyFile").map(Path::of);
        mode = given.value("clusterAuthMode")
                .map(SecurityOptions::parseMode)
                .or(() -> keyFile.map(_ -> ClusterAuthMode.KEY_FILE));
        tlsSettings = new TlsOptions(given).parse();
        tlsDecided = tlsSettings.isPresent()
                || given.value("tlsMode").isPresent()
                || given.value("sslMode").isPresent();
        auditPath = auditPath(given);
        if (auth && (noauth || transition)) {
            throw new OptionError(
                    "--auth and " + (transition ? "--transitionToAuth" : "--noauth") + " are mutually exclusive.");
        }
        if (mode.isEmpty() && transition) {
            throw new OptionError("--transitionToAuth requires --keyFile or --clusterAuthMode x509.");
        }
        if (mode.isEmpty()
                && auth
                && (given.value("replSet").isPresent()
                        || given.value("configdb").isPresent())) {
            throw new OptionError("security.keyFile is required when authorization is enabled with replica sets.");
        }
        if (mode.orElse(ClusterAuthMode.KEY_FILE) != ClusterAuthMode.KEY_FILE
                && tlsSettings.flatMap(tls -> tls.incoming().caFile()).isEmpty()) {
            throw new OptionError("x.509 member authentication requires --tlsMode and --tlsCAFile.");
        }
    }

    private static ClusterAuthMode parseMode(String name) {
        return ClusterAuthMode.parse(name)
                .orElseThrow(() -> new OptionError(
                        "--clusterAuthMode must be keyFile, sendKeyFile, sendX509 or x509, not '" + name + "'."));
    }

    private static Optional<Path> auditPath(Given given) {
        if (Stream.of("auditDestination", "auditFormat", "auditPath").noneMatch(given::has)) {
            return Optional.empty();
        }
        if (!given.value("auditDestination").orElse("").equals("file")
                || !given.value("auditFormat").orElse("").equals("JSON")
                || !given.has("auditPath")) {
            throw new OptionError(
                    "The audit log requires --auditDestination file, --auditFormat JSON and --auditPath FILE.");
        }
        return given.value("auditPath").map(Path::of);
    }

    /** Whether a lowercase value leaves a security option unset, as configuration templates do. */
    static boolean isSwitchedOff(Option option, String value) {
        return option.flag().matches("(tls|ssl|audit).*|keyFile|clusterAuthMode")
                && (value.isEmpty()
                        || (value.equals("false") && !option.isSecret())
                        || (value.equals("disabled") && option.flag().equals("clusterAuthMode")));
    }

    /** Whether the options turn access control on, or start the transition to it. */
    public boolean hasAccessControl() {
        return auth || mode.isPresent();
    }

    /** Whether the options neither ask for access control nor decline it. */
    public boolean isUndecided() {
        return !hasAccessControl() && !noauth;
    }

    /**
     * Throws {@link OptionError} if traffic beyond loopback could be read without the operator having chosen that, or if the key
     * could be guessed.
     *
     * @param action what the program is about to do, such as "listen on 10.0.0.1"
     */
    public void requireSafeBeyondLoopback(String action) {
        if (!tlsDecided) {
            throw new OptionError(
                    "Cannot " + action
                            + " without TLS, because the network could read passwords and data. Use --tlsMode"
                            + " requireTLS with --tlsCertificateKeyFile and --tlsCAFile, or pass --tlsMode disabled on a network that you trust.");
        }
        // A list that also has a long key is a rotation away from the short one.
        if (keyFile.isPresent() && KeyFile.read(keyFile.get()).stream().allMatch(ClusterKey::isShort)) {
            throw new OptionError(
                    "Cannot " + action + " with the short key in " + keyFile.get()
                            + ", because it can be guessed. Use a key from 'openssl rand -base64 756'. To rotate, list both keys in the file first.");
        }
    }

    /** Reads the keys and certificates. Throws {@link OptionError} if one is unusable. */
    public SecuritySettings load() {
        try {
            Optional<Tls> tls = tlsSettings.map(Tls::new);
            if (mode.isEmpty() && !auth) {
                return new SecuritySettings(false, Optional.empty(), auditPath, tls);
            }
            // A standalone server has no peers, so it uses a key that no other process knows.
            List<String> withoutFile = mode.isEmpty() ? List.of(SecuritySettings.randomSecret()) : List.of();
            KeyRing keys = new KeyRing(() -> keyFile.isPresent() ? readKeys(keyFile.get()) : withoutFile);
            ClusterKey key = ClusterKey.secured(mode.orElse(ClusterAuthMode.KEY_FILE), keys, tls);
            return new SecuritySettings(
                    !transition, Optional.of(transition ? key.inTransition() : key), auditPath, tls);
        } catch (CommandException e) {
            throw new OptionError(e.getMessage());
        }
    }

    private static List<String> readKeys(Path file) {
        try {
            return KeyFile.read(file);
        } catch (OptionError e) {
            throw ErrorCode.BAD_VALUE.because("%s", String.valueOf(e.getMessage()));
        }
    }

    /** Returns a command line with its passwords replaced. */
    public static List<String> redact(List<String> arguments) {
        List<String> redacted = new ArrayList<>();
        boolean secret = false;
        for (String argument : arguments) {
            redacted.add(secret ? REDACTED : argument.replaceFirst("(?s)^(--\\w+Password=).*", "$1" + REDACTED));
            secret = argument.matches("--\\w+Password");
        }
        return redacted;
    }
}
