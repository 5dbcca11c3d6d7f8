package io.ostraka.server.options;

import io.ostraka.server.host.HostDirectory;
import io.ostraka.server.host.HostFile;
import io.ostraka.server.process.HostName;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.sharding.hosts.HostRow;
import io.ostraka.wire.transport.HostAddresses;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The validated options of {@code ostraka start}.
 *
 * @param address at which others reach the host's router
 */
@NullMarked
public record HostOptions(String address, List<String> join, HostProfile profile) {
    /** The file keys of the options that a host remembers. */
    static final List<String> REMEMBERED =
            List.of("host.locality", "host.zones", "host.shards", "host.votes", "host.replace");

    private static final int MAX_PORT = 65_535;

    static HostOptions of(Given given, Path directory, int port, Optional<List<String>> bindIps) {
        if (port == 0 || port > MAX_PORT - HostRow.MAX_MEMBERS) {
            throw new OptionError("A host uses --port and the " + HostRow.MAX_MEMBERS
                    + " ports above it, so it must be from 1 to " + (MAX_PORT - HostRow.MAX_MEMBERS) + ".");
        }
        List<String> join = addresses(given, "join");
        String address = given.value("advertise")
                .map(text -> advertised(given.source("advertise"), text, port))
                .or(() -> stored(directory, port))
                .orElseGet(() -> guess(join, port, bindIps));
        if (HostAddresses.isLoopback(address) && join.stream().anyMatch(HostAddresses::isRemote)) {
            throw new OptionError(
                    "--join names other machines, which cannot reach this host at " + address
                            + ". A cluster can grow only if its hosts were first started with a reachable --advertise address and --keyFile.");
        }
        if (!HostAddresses.isLoopback(address)
                && bindIps.filter(ips -> ips.stream().allMatch(HostAddresses::isLoopbackHost))
                        .isPresent()) {
            throw new OptionError("The host's address is " + address + ", but --bind_ip has only loopback addresses.");
        }
        if (join.stream().anyMatch(host -> !host.equals(address)) && new SecurityOptions(given).isUndecided()) {
            throw new OptionError("--join needs --keyFile, with the same key on every host.");
        }
        if (given.has("auth") && !given.has("keyFile") && !given.has("clusterAuthMode")) {
            throw new OptionError("A host with access control needs --keyFile.");
        }
        return new HostOptions(address, join, profile(given, address));
    }

    /** An empty value asks for the default, unlike an omitted option, which keeps the host's stored value. */
    private static HostProfile profile(Given given, String address) {
        List<String> zones = null;
        if (given.value("zones").isPresent()) {
            zones = given.values("zones").equals(List.of("")) ? List.of() : list(given, "zones");
        }
        Integer votes = number(given, "votes", 1, 1);
        boolean voting = votes == null || votes > 0;
        Integer shards = number(given, "shards", voting ? HostProfile.DEFAULT_SHARDS : 0, HostRow.MAX_MEMBERS - 1);
        if (!voting && shards != null && shards > 0) {
            throw new OptionError("A host with --votes 0 asks for no shard. Omit --shards.");
        }
        String replaces = given.value("replace")
                .map(text -> text.isEmpty() ? "" : address(given.source("replace"), text))
                .orElse(null);
        if (address.equals(replaces)) {
            throw new OptionError(
                    "Host " + address
                            + " cannot replace itself. A host that restarts at its address, even with an empty directory, needs no --replace.");
        }
        return new HostProfile(given.value("locality").map(String::strip).orElse(null), zones, shards, votes, replaces);
    }

    private static @Nullable Integer number(Given given, String flag, int ifEmpty, int max) {
        if (given.value(flag).isEmpty()) {
            return null;
        }
        return given.values(flag).equals(List.of("")) ? ifEmpty : given.number(flag, ifEmpty, 0, max);
    }

    /** Returns the checked addresses that an option lists. */
    static List<String> addresses(Given given, String flag) {
        return list(given, flag).stream()
                .map(host -> address(given.source(flag), host))
                .distinct()
                .toList();
    }

    /** A list in a YAML file gives several values. */
    static List<String> list(Given given, String flag) {
        return given.values(flag).stream()
                .flatMap(text -> AssemblyOptions.split(given.source(flag), text).stream())
                .distinct()
                .toList();
    }

    /** Checks the address of a host, and adds the default port. */
    public static String address(String source, String text) {
        String address = HostAddresses.withDefaultPort(text).toLowerCase(Locale.ROOT);
        if (!address.matches("[\\w.:%\\[\\]-]+:\\d{1,5}") || !HostAddresses.isWellFormed(address)) {
            throw new OptionError(source + " takes addresses as HOST or HOST:PORT, not '" + text + "'.");
        }
        return address;
    }

    private static String advertised(String source, String text, int port) {
        String name = HostAddresses.host(address(source, text));
        if (HostAddresses.withDefaultPort(text).equals(text) && HostRow.port(text) != port) {
            throw new OptionError(source + " must have the port " + port + " of --port, or none.");
        }
        if (isWildcard(name)) {
            throw new OptionError(
                    source + " must be an address at which other hosts reach this one, not " + name + ".");
        }
        return HostAddresses.of(name, port);
    }

    private static boolean isWildcard(String name) {
        return List.of("0.0.0.0", "::", "[::]", "*").contains(name);
    }

    /** A directory that was moved to another machine or port gets no stored address, and is then rejected. */
    private static Optional<String> stored(Path directory, int port) {
        return HostDirectory.read(directory)
                .filter(file -> file.cluster() != null)
                .map(HostFile::address)
                .filter(address -> HostRow.port(address) == port && !HostAddresses.isRemote(address));
    }

    private static String guess(List<String> join, int port, Optional<List<String>> bindIps) {
        String shared = null;
        for (String hint : join) {
            if (HostRow.port(hint) == port && HostAddresses.isLocal(hint)) {
                if (HostAddresses.namesOnlyThisMachine(hint)) {
                    return hint;
                }
                shared = hint;
            }
        }
        String name = bindIps.map(ips -> ips.stream()
                        .min(Comparator.comparing(HostAddresses::isLoopbackHost))
                        .orElseThrow())
                // Hosts on one machine use the same name for it, which is the one in their certificate.
                .orElse(
                        join.stream().allMatch(HostAddresses::isLoopback)
                                ? join.stream()
                                        .findFirst()
                                        .map(HostAddresses::host)
                                        .orElse("localhost")
                                : "*");
        if (shared != null && isWildcard(name)) {
            throw new OptionError("The name " + HostAddresses.host(shared) + " in --join has several addresses, so it"
                    + " cannot be this host's own. Give its own name or address with --advertise.");
        }
        return HostAddresses.of(isWildcard(name) ? HostName.local() : name, port)
                .toLowerCase(Locale.ROOT);
    }

    /** Returns the addresses to listen on where no option names them. */
    List<String> defaultBindIps() {
        String name = HostAddresses.host(address);
        if (HostAddresses.isLoopbackHost(name)) {
            return List.of(name.equals("localhost") ? "127.0.0.1" : name);
        }
        return List.of(name.contains(":") ? "::" : "0.0.0.0");
    }
}
