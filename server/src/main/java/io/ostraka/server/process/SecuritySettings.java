package io.ostraka.server.process;

import io.ostraka.wire.auth.ClusterKey;
import java.nio.file.Path;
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
public record SecuritySettings(boolean authorization, Optional<ClusterKey> key, Optional<Path> auditPath) {
    public static final SecuritySettings NONE = new SecuritySettings(false, Optional.empty(), Optional.empty());

    /** Enables authorization and member authentication, as {@code --keyFile} does. */
    public static SecuritySettings withKey(String key) {
        return new SecuritySettings(true, Optional.of(ClusterKey.of(key)), Optional.empty());
    }

    public SecuritySettings withAuditPath(Path path) {
        return new SecuritySettings(authorization, key, Optional.of(path));
    }
}
