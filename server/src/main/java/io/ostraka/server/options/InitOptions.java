package io.ostraka.server.options;

import io.ostraka.server.host.InitClient;
import io.ostraka.wire.transport.HostAddresses;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The options of {@code ostraka init}: the credentials of a host, and the password of the first user. */
@NullMarked
public final class InitOptions {
    public static final String HELP = """
            Usage: ostraka init HOST[:PORT] [--keyFile FILE --rootPasswordFile FILE] [OPTION ...]

            Creates a cluster on a host that 'ostraka start' has started. The other hosts then join it.

            Options:
              --keyFile           the key with which the hosts were started
              --rootPasswordFile  a file with the password of the first user, root
              --absentHosts       the hosts of --join that are down and hold no data; init refuses unless all others reply
              --config            a host's configuration file, from which the key and TLS settings are read
              --tlsMode, --tlsCertificateKeyFile, --tlsCAFile, --clusterAuthMode and the other TLS options, as for a host
            """;

    private static final String OWN_FLAGS = MemberLogin.FLAGS + "|rootPasswordFile|absentHosts";

    private InitOptions() {}

    /** Reads the files that the arguments name. Throws {@link OptionError} for anything that cannot be used. */
    public static InitClient parse(List<String> arguments) {
        if (arguments.isEmpty() || arguments.getFirst().startsWith("-")) {
            throw new OptionError("init takes the address of a host first, as in 'ostraka init localhost'.");
        }
        OptionTable table = new OptionTable("init");
        Given given = CommandLine.read(table, arguments.subList(1, arguments.size()));
        for (String flag : given.flags()) {
            if (!flag.matches(OWN_FLAGS)) {
                throw new OptionError("--" + flag + " is an option of 'ostraka start', not of init.");
            }
        }
        given.value("config").ifPresent(file -> given.addMissing(SettingsFile.read(table, Path.of(file))));
        SecurityOptions security = new SecurityOptions(given);
        Optional<Path> passwordFile = given.value("rootPasswordFile").map(Path::of);
        if (passwordFile.isPresent() != security.hasAccessControl()) {
            throw new OptionError(
                    passwordFile.isPresent()
                            ? "--rootPasswordFile needs the hosts' --keyFile."
                            : "A cluster with access control needs --rootPasswordFile, for its first user.");
        }
        String address = HostOptions.address("init", arguments.getFirst());
        if (HostAddresses.firstExposed(List.of(HostAddresses.host(address))).isPresent()) {
            security.requireSafeBeyondLoopback("connect to " + address);
        }
        return new InitClient(
                address,
                security.load(),
                passwordFile.map(AssemblyOptions::readPassword),
                HostOptions.addresses(given, "absentHosts"),
                InitClient.DEFAULT_PATIENCE);
    }
}
