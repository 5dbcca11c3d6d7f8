package io.ostraka.console;

import io.ostraka.wire.tls.Tls;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The settings of an HTTP endpoint.
 *
 * @param port 0 for any free port
 * @param hostNames the names accepted in the Host header, in addition to localhost and IP addresses
 * @param authorization whether requests must log in as a database user
 */
@NullMarked
public record HttpSettings(String bindIp, int port, List<String> hostNames, boolean authorization, Optional<Tls> tls) {
    private static final Pattern ADDRESS = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}|\\[[0-9a-fA-F:.]+]");

    /** Prevents DNS rebinding, which needs a host name that another site controls. */
    boolean acceptsHost(String header) {
        String host = header.replaceFirst(":\\d{1,5}$", "");
        return ADDRESS.matcher(host).matches()
                || Stream.concat(Stream.of("localhost", bindIp), hostNames.stream())
                        .anyMatch(host::equalsIgnoreCase);
    }
}
