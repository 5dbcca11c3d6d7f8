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
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The command line of {@code ostraka recover}.
 *
 * @param lost empty if only the plan is wanted
 * @param timeout the limit for the comparison of the recovered copies
 */
@NullMarked
record RecoverOptions(ConnectionOptions connection, List<String> lost, Duration timeout) {
    /** Exceeds the time that a router gives the shards and then the config servers. */
    private static final Duration REPLY_TIMEOUT = Duration.ofMinutes(25);

    private static final RouterConnection.Tool TOOL =
            new RouterConnection.Tool("recover", "clusterManager", REPLY_TIMEOUT.toMillis());

    static final String HELP = String.format(Locale.ROOT, """
            Usage: ostraka recover URI [--lost NAME[,NAME...]] [OPTION ...]
                   ostraka recover HOST[:PORT][,HOST...] [--lost NAME[,NAME...]] [--keyFile FILE] [OPTION ...]

            Restores every replica set that has lost its majority, from its most recent survivor. Name a surviving host.
            Without --lost, it only prints its plan. It can be repeated after an interruption.

            Options:
              --lost     confirms that these localities or hosts are stopped, and carries out the plan
              --timeout  the longest time in seconds for comparing the copies afterwards; 3600 by default

            %s

            Exit codes: 0 planned or recovered, 1 refused or failed, 2 invalid options,
                        3 recovered, but the copies disagree or were not all compared.""", ConnectionOptions.help(TOOL));

    private static final Duration DEFAULT_TIMEOUT = Duration.ofHours(1);
    private static final Set<String> OWN_FLAGS = Set.of("--lost", "--timeout");

    /** Throws {@link OptionError} for invalid arguments. {@link #connect} checks those of the connection. */
    static RecoverOptions parse(List<String> arguments) {
        Deque<String> rest = new ArrayDeque<>(arguments);
        List<String> others = new ArrayList<>();
        List<String> lost = new ArrayList<>();
        Duration timeout = null;
        while (!rest.isEmpty()) {
            String argument = rest.remove();
            switch (flag(argument)) {
                case "--lost" -> lost.addAll(List.of(value(argument, rest).split(",", -1)));
                case "--timeout" -> timeout = seconds(value(argument, rest));
                default -> others.add(argument);
            }
        }
        if (lost.contains("")) {
            throw new OptionError("--lost takes localities or hosts, separated by commas.");
        }
        if (timeout != null && lost.isEmpty()) {
            throw new OptionError("--timeout needs --lost.");
        }
        return new RecoverOptions(
                ConnectionOptions.parse(TOOL, others), List.copyOf(lost), timeout == null ? DEFAULT_TIMEOUT : timeout);
    }

    /** Reads the files that the options name. Throws {@link OptionError} for anything that cannot be used. */
    RouterConnection connect() {
        return connection.connect(
                new RouterConnection.Tool(
                        TOOL.name(), TOOL.role(), REPLY_TIMEOUT.plus(timeout).toMillis()),
                OWN_FLAGS);
    }
}
