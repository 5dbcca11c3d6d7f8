package io.ostraka.backup.restore;

import io.ostraka.backup.archive.BackupException;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.wire.transport.HostAddresses;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The checked hosts of {@code --start-on}. There are none if a restore is for other kinds of server.
 *
 * @param zones of the hosts for which {@code --zones} was given
 */
@NullMarked
public record NewHosts(List<String> addresses, Map<String, List<String>> zones) {
    /** Takes the values of {@code --start-on}, and those of {@code --zones} as {@code HOST=A,B}. */
    public static NewHosts parse(List<String> startOn, List<String> zoneOptions) {
        List<String> hosts = startOn.stream().map(NewHosts::normalize).toList();
        for (String host : hosts) {
            if (!HostAddresses.isWellFormed(host)
                    || !HostAddresses.isWellFormed(HostRow.memberAddresses(host).getLast())) {
                throw new BackupException("'" + host + "' is not the address of a host, as HOST or HOST:PORT");
            }
            if (HostAddresses.isLoopback(host) != HostAddresses.isLoopback(hosts.getFirst())) {
                throw new BackupException("--start-on cannot mix loopback addresses with others");
            }
            if (Collections.frequency(hosts, host) > 1
                    || HostRow.memberAddresses(host).stream().anyMatch(hosts::contains)) {
                throw new BackupException(
                        "Each host in --start-on needs its own port and the " + HostRow.MAX_MEMBERS + " above it");
            }
        }
        Map<String, List<String>> zones = new HashMap<>();
        for (String option : zoneOptions) {
            String[] sides = option.split("=", 2);
            String host = normalize(sides[0]);
            if (sides.length < 2 || !hosts.contains(host)) {
                throw new BackupException("--zones takes HOST=A,B for a host of --start-on, not '" + option + "'");
            }
            if (zones.put(host, parseZones(sides[1])) != null) {
                throw new BackupException("--zones names " + host + " twice. Separate its zones with commas.");
            }
        }
        return new NewHosts(hosts, Map.copyOf(zones));
    }

    /** Returns the hosts that {@code --only} names. Without {@code --start-on}, that option names none. */
    Set<String> select(Set<String> only) {
        Set<String> chosen = new HashSet<>();
        for (String name : addresses.isEmpty() ? Set.<String>of() : only) {
            if (!addresses.contains(normalize(name))) {
                throw new BackupException("--only must name a host of --start-on, not '" + name + "'");
            }
            chosen.add(normalize(name));
        }
        return chosen;
    }

    private static String normalize(String host) {
        return HostAddresses.withDefaultPort(host.strip()).toLowerCase(Locale.ROOT);
    }

    private static List<String> parseZones(String list) {
        if (list.isBlank()) {
            return List.of();
        }
        List<String> zones =
                Stream.of(list.split(",", -1)).map(String::strip).distinct().toList();
        if (zones.contains("")) {
            throw new BackupException("--zones has an empty name in '" + list + "'");
        }
        return zones;
    }

    List<String> zonesOf(String host) {
        return zones.getOrDefault(host, List.of());
    }
}
