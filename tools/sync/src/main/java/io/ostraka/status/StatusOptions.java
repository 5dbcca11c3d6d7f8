package io.ostraka.status;

import io.ostraka.server.options.MemberLogin;
import io.ostraka.server.options.OptionError;
import io.ostraka.server.options.Spelling;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The command line of {@code ostraka status}.
 *
 * @param target a connection string, {@code @FILE}, or addresses
 * @param patience how long to wait for the problems to end; empty without {@code --wait}
 * @param connection the arguments that say how to connect to the target
 */
@NullMarked
record StatusOptions(String target, boolean json, Optional<Duration> patience, List<String> connection) {
    static final String HELP = """
            Usage: ostraka status URI [--json] [--wait [--timeout SECONDS]] [OPTION ...]
                   ostraka status HOST[:PORT][,HOST...] [--keyFile FILE] [OPTION ...]

            Prints a cluster's hosts, replica sets, moves and problems. One running host is enough.

            Options:
              --json     print one JSON document instead of tables
              --wait     wait until there is no problem
              --timeout  the longest wait in seconds; 300 by default

            With a URI, or @FILE for a file that holds one. Its user needs the role clusterMonitor:
              --tlsCAFile                      use TLS and trust these authorities
              --tlsCertificateKeyFile          use TLS and present this certificate
              --tlsCertificateKeyFilePassword  decrypts the certificate's key

            With addresses, which needs no user:
              --keyFile  the hosts' key
              --config   a host's configuration file, from which the key and TLS settings are read
              --tlsMode, --tlsCertificateKeyFile, --tlsCAFile, --clusterAuthMode and the other TLS options, as for a host

            Exit codes: 0 no problem, 1 no status could be read, 2 invalid options, 3 problems.""";

    private static final Duration DEFAULT_PATIENCE = Duration.ofMinutes(5);
    private static final Set<String> URI_FLAGS =
            Set.of("--tlsCAFile", "--tlsCertificateKeyFile", "--tlsCertificateKeyFilePassword");
    private static final Set<String> OWN_FLAGS = Set.of("--json", "--wait", "--timeout");

    /** Throws {@link OptionError} for invalid arguments. {@link #connect} checks those of the connection. */
    static StatusOptions parse(List<String> arguments) {
        Deque<String> rest = new ArrayDeque<>(arguments);
        List<String> others = new ArrayList<>();
        boolean json = false;
        boolean wait = false;
        Duration timeout = null;
        while (!rest.isEmpty()) {
            String argument = rest.remove();
            if (argument.equals("--json")) {
                json = true;
            } else if (argument.equals("--wait")) {
                wait = true;
            } else if (flag(argument).equals("--timeout")) {
                timeout = seconds(value(argument, rest));
            } else if (OWN_FLAGS.contains(flag(argument))) {
                throw new OptionError(flag(argument) + " takes no value.");
            } else {
                others.add(argument);
            }
        }
        if (others.isEmpty() || others.getFirst().startsWith("-")) {
            throw new OptionError("Give a URI or the address of a host first, as in 'ostraka status localhost'.");
        }
        if (timeout != null && !wait) {
            throw new OptionError("--timeout needs --wait.");
        }
        return new StatusOptions(
                others.getFirst(),
                json,
                wait ? Optional.of(timeout == null ? DEFAULT_PATIENCE : timeout) : Optional.empty(),
                List.copyOf(others.subList(1, others.size())));
    }

    /** Reads the files that the options name. Throws {@link OptionError} for anything that cannot be used. */
    OverviewSource connect() {
        if (target.contains("://") || target.contains("@")) {
            return new UserSource(target, tlsFlags());
        }
        return new MemberSource(MemberLogin.parse("status", target, connection));
    }

    private Map<String, String> tlsFlags() {
        Map<String, String> flags = new HashMap<>();
        Deque<String> rest = new ArrayDeque<>(connection);
        while (!rest.isEmpty()) {
            String argument = rest.remove();
            String flag = flag(argument);
            if (!flag.startsWith("-")) {
                throw new OptionError("Give only one URI, with all hosts in it.");
            }
            if (flag.matches("--(keyFile|config|clusterAuthMode|tlsMode)")) {
                throw new OptionError(flag + " needs addresses instead of a URI, as in 'ostraka status db1,db2'.");
            }
            if (!URI_FLAGS.contains(flag)) {
                List<String> known = new ArrayList<>(URI_FLAGS);
                known.addAll(OWN_FLAGS);
                throw new OptionError(flag + " is not an option of status with a URI." + Spelling.suggest(flag, known));
            }
            if (flags.put(flag.substring(2), value(argument, rest)) != null) {
                throw new OptionError(flag + " is given twice.");
            }
        }
        if (flags.containsKey("tlsCertificateKeyFilePassword") && !flags.containsKey("tlsCertificateKeyFile")) {
            throw new OptionError("--tlsCertificateKeyFilePassword needs --tlsCertificateKeyFile.");
        }
        return flags;
    }

    private static String flag(String argument) {
        return argument.split("=", 2)[0];
    }

    private static String value(String argument, Deque<String> rest) {
        if (argument.contains("=")) {
            return argument.substring(argument.indexOf('=') + 1);
        }
        if (rest.isEmpty() || rest.element().startsWith("--")) {
            throw new OptionError(argument + " needs a value.");
        }
        return rest.remove();
    }

    private static Duration seconds(String text) {
        if (!text.matches("[1-9][0-9]{0,5}")) {
            throw new OptionError("--timeout takes 1 to 999999 seconds, not '" + text + "'.");
        }
        return Duration.ofSeconds(Long.parseLong(text));
    }

    /** Omits the arguments, which can hold passwords. */
    @Override
    public String toString() {
        return "StatusOptions";
    }
}
