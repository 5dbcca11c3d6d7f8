package io.ostraka.server.options;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.file.TextFiles;
import io.ostraka.security.user.Scram;
import io.ostraka.server.process.SelfAssembly;
import io.ostraka.wire.transport.HostAddresses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The validated options with which a member sets itself up. Only {@link #load} reads the password file. */
@NullMarked
public final class AssemblyOptions {
    private static final int MAX_VOTERS = 7;
    private static final int MAX_PASSWORD_BYTES = 4096;

    private final List<String> peers;
    private final Optional<String> configServers;
    private final List<String> zones;
    private final Optional<Path> passwordFile;

    /** A host takes none of these steps, and its {@code --zones} are its own. */
    static final AssemblyOptions NONE = new AssemblyOptions(new Given());

    AssemblyOptions(Given given) {
        require(given, "peers", "replSet");
        require(given, "registerWith", "shardsvr");
        require(given, "zones", "registerWith");
        require(given, "rootPasswordFile", "keyFile", "auth", "clusterAuthMode");
        peers = given.value("peers")
                .map(list -> hosts(given.source("peers"), list))
                .orElse(List.of());
        if (peers.size() > MAX_VOTERS) {
            throw new OptionError(given.source("peers") + " takes at most " + MAX_VOTERS + " members.");
        }
        if (peers.stream().map(HostAddresses::isLoopback).distinct().count() > 1) {
            throw new OptionError(given.source("peers") + " cannot mix loopback addresses with others.");
        }
        configServers = given.value("registerWith").map(text -> configServers(given, text));
        zones = given.value("zones")
                .map(list -> split(given.source("zones"), list))
                .orElse(List.of());
        passwordFile = given.value("rootPasswordFile").map(Path::of);
    }

    /** Checks that the peers can reach this member, and that it can be one of them. */
    AssemblyOptions listeningOn(List<String> bindIps, int port) {
        if (!peers.isEmpty() && peers.stream().noneMatch(peer -> peer.endsWith(":" + port))) {
            throw new OptionError("--peers must include this member, but no address has its port, " + port + ".");
        }
        if (peers.size() > 1
                && bindIps.stream().allMatch(HostAddresses::isLoopbackHost)
                && peers.stream().anyMatch(HostAddresses::isRemote)) {
            throw new OptionError("--peers names other hosts, but --bind_ip has only loopback addresses.");
        }
        return this;
    }

    private static void require(Given given, String flag, String... anyOf) {
        if (given.value(flag).isPresent() && Stream.of(anyOf).noneMatch(given::has)) {
            throw new OptionError(given.source(flag) + " needs --" + String.join(" or --", anyOf) + ".");
        }
    }

    private String configServers(Given given, String text) {
        String source = given.source("registerWith");
        String[] parts = text.split("/", -1);
        if (parts.length != 2 || parts[0].isEmpty()) {
            throw new OptionError(source + " takes the config servers as SET/HOST:PORT, not '" + text + "'.");
        }
        List<String> hosts = hosts(source, parts[1]);
        if (parts[0].equals(given.value("replSet").orElse("")) || hosts.stream().anyMatch(peers::contains)) {
            throw new OptionError(source + " must name the config servers, not this shard's --replSet or --peers.");
        }
        return parts[0] + "/" + String.join(",", hosts);
    }

    private static List<String> hosts(String source, String list) {
        List<String> hosts = split(source, list);
        for (String host : hosts) {
            if (!host.matches("[^/]+:\\d+") || !HostAddresses.isWellFormed(host)) {
                throw new OptionError(source + " takes addresses as HOST:PORT, not '" + host + "'.");
            }
        }
        return hosts;
    }

    static List<String> split(String source, String list) {
        List<String> items = Stream.of(list.split(",", -1)).map(String::strip).toList();
        if (items.contains("") || Set.copyOf(items).size() < items.size()) {
            throw new OptionError(source + " has an empty or repeated entry: '" + list + "'.");
        }
        return items;
    }

    /** Reads the password. Throws {@link OptionError} if its file is unusable. */
    public SelfAssembly.Settings load() {
        return new SelfAssembly.Settings(peers, configServers, zones, passwordFile.map(AssemblyOptions::readPassword));
    }

    static String readPassword(Path file) {
        try {
            String text = Files.size(file) <= MAX_PASSWORD_BYTES && Files.isRegularFile(file)
                    ? TextFiles.decode(Files.readAllBytes(file))
                    : "";
            List<String> lines = text.lines().filter(line -> !line.isBlank()).toList();
            if (lines.size() != 1) {
                throw new OptionError("--rootPasswordFile " + file + " must be a file with the password on one line.");
            }
            if (lines.getFirst().chars().anyMatch(c -> Character.isISOControl(c) || c == '\uFFFD')) {
                throw new OptionError(
                        "--rootPasswordFile " + file + " must be UTF-8 text without tabs or other control characters.");
            }
            return checkUsable(file, lines.getFirst());
        } catch (IOException e) {
            throw new OptionError("--rootPasswordFile " + file + " cannot be read: " + e);
        }
    }

    private static String checkUsable(Path file, String password) {
        if (!password.equals(password.strip())) {
            throw new OptionError(
                    "--rootPasswordFile " + file + " has spaces before or after the password. Remove them.");
        }
        try {
            var _ = Scram.SHA_256.prepare("root", password);
        } catch (CommandException prohibited) {
            throw new OptionError(
                    "--rootPasswordFile " + file
                            + " has a password with which drivers cannot log in. Remove emoji and other characters that SASLprep prohibits.");
        }
        return password;
    }
}
