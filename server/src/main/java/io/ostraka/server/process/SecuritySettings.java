package io.ostraka.server.process;

import io.ostraka.core.check.Check;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.wire.auth.ClusterAuthMode;
import io.ostraka.wire.auth.ClusterKey;
import io.ostraka.wire.client.ClientLimits;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.tls.Tls;
import io.ostraka.wire.transport.FrameBounds;
import io.ostraka.wire.transport.Sockets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The security settings of a process.
 *
 * @param authorization whether clients must authenticate and hold privileges
 * @param key the member credentials, which replace {@link ProcessSettings#key()}
 * @param auditPath the JSON audit log
 */
@NullMarked
public record SecuritySettings(
        boolean authorization, Optional<ClusterKey> key, Optional<Path> auditPath, Optional<Tls> tls) {
    public static final SecuritySettings NONE =
            new SecuritySettings(false, Optional.empty(), Optional.empty(), Optional.empty());

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int SECRET_BYTES = 24;

    public SecuritySettings {
        Check.that(
                authorization == key.filter(ClusterKey::isEnforced).isPresent(),
                "authorization and member authentication must be enabled together");
    }

    /** Generates a key or password of 192 random bits. */
    public static String randomSecret() {
        byte[] secret = new byte[SECRET_BYTES];
        RANDOM.nextBytes(secret);
        return HexFormat.of().formatHex(secret);
    }

    /** Enables authorization and member authentication, as {@code --keyFile} does. */
    public static SecuritySettings withKey(String key) {
        return new SecuritySettings(
                true,
                Optional.of(ClusterKey.secured(ClusterAuthMode.KEY_FILE, List.of(key), Optional.empty())),
                Optional.empty(),
                Optional.empty());
    }

    public SecuritySettings withAuditPath(Path path) {
        return new SecuritySettings(authorization, key, Optional.of(path), tls);
    }

    /** Creates a client with a member's credentials, for a command line tool. The caller closes it. */
    public ClusterClient newClient() {
        return newClient(ClientLimits.DEFAULT);
    }

    public ClusterClient newClient(ClientLimits limits) {
        return new ClusterClient(new ClusterClient.Parts(
                new Sockets(FrameBounds.DEFAULT, Clock.SYSTEM, tls),
                key.orElse(ProcessSettings.OPEN_KEY),
                new HybridClock(Clock.SYSTEM),
                Clock.SYSTEM,
                Ids.system(),
                limits));
    }
}
