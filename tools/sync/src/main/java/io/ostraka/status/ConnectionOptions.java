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
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The arguments with which {@code status} and {@code recover} reach a cluster.
 *
 * @param target a connection string, {@code @FILE}, or addresses
 * @param arguments those that say how to connect to the target
 */
@NullMarked
record ConnectionOptions(String target, List<String> arguments) {
    private static final Set<String> URI_FLAGS =
            Set.of("--tlsCAFile", "--tlsCertificateKeyFile", "--tlsCertificateKeyFilePassword");

    /** Returns the part of a tool's help that describes these options. */
    static String help(RouterConnection.Tool tool) {
        return String.format(Locale.ROOT, """
            With a URI, or @FILE for a file that holds one. Its user needs the role %s:
              --tlsCAFile                      use TLS and trust these authorities
              --tlsCertificateKeyFile          use TLS and present this certificate
              --tlsCertificateKeyFilePassword  decrypts the certificate's key

            With addresses, which needs no user:
              --keyFile  the hosts' key
              --config   a host's configuration file, from which the key and TLS settings are read
              --tlsMode, --tlsCertificateKeyFile, --tlsCAFile, --clusterAuthMode and the other TLS options, as for a host""", tool.role());
    }

    /** Takes the arguments that are not the tool's own. Throws {@link OptionError} unless they start with the target. */
    static ConnectionOptions parse(RouterConnection.Tool tool, List<String> arguments) {
        if (arguments.isEmpty() || arguments.getFirst().startsWith("-")) {
            throw new OptionError(
                    "Give a URI or the address of a host first, as in 'ostraka " + tool.name() + " localhost'.");
        }
        return new ConnectionOptions(arguments.getFirst(), List.copyOf(arguments.subList(1, arguments.size())));
    }

    /** Reads the files that the options name. Throws {@link OptionError} for anything that cannot be used. */
    RouterConnection connect(RouterConnection.Tool tool, Set<String> ownFlags) {
        if (target.contains("://") || target.contains("@")) {
            return new UserConnection(tool, target, tlsFlags(tool.name(), ownFlags));
        }
        return new MemberConnection(tool, MemberLogin.parse(tool.name(), target, arguments));
    }

    private Map<String, String> tlsFlags(String tool, Set<String> ownFlags) {
        Map<String, String> flags = new HashMap<>();
        Deque<String> rest = new ArrayDeque<>(arguments);
        while (!rest.isEmpty()) {
            String argument = rest.remove();
            String flag = flag(argument);
            if (!flag.startsWith("-")) {
                throw new OptionError("Give only one URI, with all hosts in it.");
            }
            if (flag.matches("--(keyFile|config|clusterAuthMode|tlsMode)")) {
                throw new OptionError(
                        flag + " needs addresses instead of a URI, as in 'ostraka " + tool + " db1,db2'.");
            }
            if (!URI_FLAGS.contains(flag)) {
                List<String> known = new ArrayList<>(URI_FLAGS);
                known.addAll(ownFlags);
                throw new OptionError(
                        flag + " is not an option of " + tool + " with a URI." + Spelling.suggest(flag, known));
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

    static String flag(String argument) {
        return argument.split("=", 2)[0];
    }

    static String value(String argument, Deque<String> rest) {
        if (argument.contains("=")) {
            return argument.substring(argument.indexOf('=') + 1);
        }
        if (rest.isEmpty() || rest.element().startsWith("--")) {
            throw new OptionError(argument + " needs a value.");
        }
        return rest.remove();
    }

    static Duration seconds(String text) {
        if (!text.matches("[1-9][0-9]{0,5}")) {
            throw new OptionError("--timeout takes 1 to 999999 seconds, not '" + text + "'.");
        }
        return Duration.ofSeconds(Long.parseLong(text));
    }

    /** Omits the arguments, which can hold passwords. */
    @Override
    public String toString() {
        return "ConnectionOptions";
    }
}
