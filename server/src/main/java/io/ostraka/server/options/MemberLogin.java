package io.ostraka.server.options;

import io.ostraka.server.process.SecuritySettings;
import io.ostraka.wire.transport.HostAddresses;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The routers that a tool contacts, and the member credentials and TLS settings that it uses, as {@code init} does. */
@NullMarked
public record MemberLogin(List<String> addresses, SecuritySettings security) {
    static final String FLAGS = "(tls|ssl).*|keyFile|clusterAuthMode|config";

    /**
     * Reads the files that the arguments name. Throws {@link OptionError} for anything that cannot be used.
     *
     * @param hosts addresses, separated by commas
     */
    public static MemberLogin parse(String tool, String hosts, List<String> arguments) {
        OptionTable table = new OptionTable("init");
        Given given = CommandLine.read(table, arguments);
        for (String flag : given.flags()) {
            if (!flag.matches(FLAGS)) {
                throw new OptionError("--" + flag + " is not an option of " + tool + ".");
            }
        }
        given.value("config").ifPresent(file -> given.addMissing(SettingsFile.read(table, Path.of(file))));
        SecurityOptions security = new SecurityOptions(given);
        List<String> addresses = new ArrayList<>();
        for (String host : hosts.split(",", -1)) {
            String address = HostOptions.address(tool, host);
            if (HostAddresses.firstExposed(List.of(HostAddresses.host(address))).isPresent()) {
                security.requireSafeBeyondLoopback("connect to " + address);
            }
            addresses.add(address);
        }
        return new MemberLogin(List.copyOf(addresses), security.load());
    }
}
