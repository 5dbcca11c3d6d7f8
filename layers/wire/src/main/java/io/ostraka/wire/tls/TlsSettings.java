package io.ostraka.wire.tls;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The TLS options of a process.
 *
 * @param incoming the files for accepted connections
 * @param outgoing the files for connections to other members
 * @param protocols the enabled protocols, by their JDK names
 * @param memberNames the common names that members have besides this process's own, in which {@code *} matches any text
 */
@NullMarked
public record TlsSettings(
        TlsMode mode,
        Endpoint incoming,
        Endpoint outgoing,
        Optional<Path> crlFile,
        List<String> protocols,
        List<String> memberNames,
        boolean allowConnectionsWithoutCertificates,
        boolean allowInvalidCertificates,
        boolean allowInvalidHostnames) {
    /**
     * The files for one direction.
     *
     * @param certificateKeyFile the certificate chain to present, and its private key
     * @param caFile the authorities that validate the peer; empty for the JDK's trust store
     */
    public record Endpoint(Path certificateKeyFile, Optional<String> password, Optional<Path> caFile) {
        /** Omits the password. */
        @Override
        public String toString() {
            return certificateKeyFile.toString();
        }
    }
}
