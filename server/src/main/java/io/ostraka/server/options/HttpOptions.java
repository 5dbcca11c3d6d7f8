package io.ostraka.server.options;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The values of {@code --http-port}, {@code --http-bind-ip} and {@code --http-hosts}. */
@NullMarked
public record HttpOptions(int port, String bindIp, List<String> hostNames) {
    /** Checks the options, and returns nothing if there is no port. */
    public static Optional<HttpOptions> of(Optional<String> port, Optional<String> bindIp, Optional<String> hosts) {
        if (port.isEmpty()) {
            if (bindIp.isPresent() || hosts.isPresent()) {
                throw new OptionError("--http-bind-ip and --http-hosts need --http-port.");
            }
            return Optional.empty();
        }
        if (!port.get().matches("\\d{1,5}") || Integer.parseInt(port.get()) > 65_535) {
            throw new OptionError("--http-port must be from 0 to 65535, not '" + port.get() + "'.");
        }
        if (bindIp.filter(address -> !address.matches("[\\w.:%-]+")).isPresent()) {
            throw new OptionError("--http-bind-ip takes one address, not '" + bindIp.get() + "'.");
        }
        List<String> names = hosts.map(list -> List.of(list.split(" *, *", -1))).orElse(List.of());
        if (!names.stream().allMatch(name -> name.matches("[\\w.-]+"))) {
            throw new OptionError("--http-hosts takes comma-separated host names, without ports or wildcards.");
        }
        return Optional.of(new HttpOptions(Integer.parseInt(port.get()), bindIp.orElse("127.0.0.1"), names));
    }
}
