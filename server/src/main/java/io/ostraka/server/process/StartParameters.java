package io.ostraka.server.process;

import io.ostraka.command.admin.Parameters;
import io.ostraka.command.session.Sessions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.bson.BsonBoolean;
import org.bson.BsonInt32;

/**
 * The parameters of {@code --setParameter} that every process obeys from its start on.
 *
 * @param sessionTimeout how long a session may be left unused: {@code localLogicalSessionTimeoutMinutes}
 * @param testCommands whether there are commands for tests of drivers: {@code enableTestCommands}
 * @param others what else was given, by name: the values {@code setParameter} would be sent
 */
public record StartParameters(Duration sessionTimeout, boolean testCommands, Map<String, String> others) {
    public static final StartParameters DEFAULT = new StartParameters(Sessions.TIMEOUT, false, Map.of());

    /** Read elsewhere, before there is a table of parameters. */
    private static final List<String> READ_BEFORE = List.of(
            "localLogicalSessionTimeoutMinutes",
            "enableTestCommands",
            "orphanCleanupDelaySecs",
            "startupVerificationMegabytes");

    public StartParameters {
        others = Map.copyOf(others);
    }

    private static final int MINUTES_MAX = 24 * 60;

    /**
     * Reads those there are among a command line's.
     *
     * @param given {@code name=value}
     * @throws StartRefused for a value that is none
     */
    public static StartParameters of(List<String> given) {
        Map<String, String> values = new HashMap<>();
        for (String each : given) {
            int at = each.indexOf('=');
            values.put(each.substring(0, at), each.substring(at + 1));
        }
        Map<String, String> others = new HashMap<>(values);
        READ_BEFORE.forEach(others::remove);
        return new StartParameters(
                Duration.ofMinutes(minutes(values.getOrDefault(
                        "localLogicalSessionTimeoutMinutes", Long.toString(Sessions.TIMEOUT.toMinutes())))),
                flag("enableTestCommands", values.getOrDefault("enableTestCommands", "0")),
                others);
    }

    private static int minutes(String text) {
        try {
            int minutes = Integer.parseInt(text);
            if (minutes >= 1 && minutes <= MINUTES_MAX) {
                return minutes;
            }
        } catch (NumberFormatException none) {
            // told below
        }
        throw new StartRefused("--setParameter localLogicalSessionTimeoutMinutes takes a number from 1 to "
                + MINUTES_MAX + ", not '" + text + "'.");
    }

    /** Whether new files get the permissions of the inherited umask instead of being private. */
    public static boolean honorsSystemUmask(List<String> given) {
        String name = "honorSystemUmask";
        return given.stream()
                .filter(each -> each.startsWith(name + "="))
                .map(each -> flag(name, each.substring(name.length() + 1)))
                .reduce(false, (_, last) -> last);
    }

    /** Whether a server without a replica set configuration hides its implicit one. */
    public boolean strictStandalone() {
        return flag("strictStandalone", others.getOrDefault("strictStandalone", "0"));
    }

    /** Whether scripts may run. {@code --noscripting} sets this parameter. */
    public boolean javascriptEnabled() {
        return flag("javascriptEnabled", others.getOrDefault("javascriptEnabled", "1"));
    }

    private static boolean flag(String name, String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "1", "true" -> true;
            case "0", "false" -> false;
            default -> throw new StartRefused("--setParameter " + name + " takes 1 or 0, not '" + text + "'.");
        };
    }

    /** As {@code getParameter} shows them. */
    List<Parameters.Parameter> fixed() {
        return List.of(
                Parameters.Parameter.atStartup("javascriptEnabled", javascriptEnabled()),
                Parameters.Parameter.fixed("enableTestCommands", BsonBoolean.valueOf(testCommands)),
                Parameters.Parameter.fixed(
                        "localLogicalSessionTimeoutMinutes", new BsonInt32((int) sessionTimeout.toMinutes())));
    }
}
