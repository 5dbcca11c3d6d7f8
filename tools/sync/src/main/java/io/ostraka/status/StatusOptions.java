package io.ostraka.status;

import static io.ostraka.status.ConnectionOptions.flag;
import static io.ostraka.status.ConnectionOptions.seconds;
import static io.ostraka.status.ConnectionOptions.value;

import io.ostraka.server.options.OptionError;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The command line of {@code ostraka status}.
 *
 * @param patience how long to wait for the problems to end; empty without {@code --wait}
 */
@NullMarked
record StatusOptions(ConnectionOptions connection, boolean json, Optional<Duration> patience) {
    /** Its timeout exceeds the sum of those with which a router probes frozen processes. */
    private static final RouterConnection.Tool TOOL = new RouterConnection.Tool("status", "clusterMonitor", 30_000);

    static final String HELP = String.format(Locale.ROOT, """
            Usage: ostraka status URI [--json] [--wait [--timeout SECONDS]] [OPTION ...]
                   ostraka status HOST[:PORT][,HOST...] [--keyFile FILE] [OPTION ...]

            Prints a cluster's hosts, replica sets, moves and problems. One running host is enough.

            Options:
              --json     print one JSON document instead of tables
              --wait     wait until there is no problem
              --timeout  the longest wait in seconds; 300 by default

            %s

            Exit codes: 0 no problem, 1 no status could be read, 2 invalid options, 3 problems.""", ConnectionOptions.help(TOOL));

    private static final Duration DEFAULT_PATIENCE = Duration.ofMinutes(5);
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
        ConnectionOptions connection = ConnectionOptions.parse(TOOL, others);
        if (timeout != null && !wait) {
            throw new OptionError("--timeout needs --wait.");
        }
        return new StatusOptions(
                connection, json, wait ? Optional.of(timeout == null ? DEFAULT_PATIENCE : timeout) : Optional.empty());
    }

    /** Reads the files that the options name. Throws {@link OptionError} for anything that cannot be used. */
    RouterConnection connect() {
        return connection.connect(TOOL, OWN_FLAGS);
    }
}
