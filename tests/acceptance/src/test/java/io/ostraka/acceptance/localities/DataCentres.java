package io.ostraka.acceptance.localities;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.ostraka.acceptance.localities.Command.Result;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.core.file.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Processes of {@code ostraka start} in the sites of a {@link Network}. Site 1 is the locality {@code dc1}. Not thread-safe. */
@NullMarked
final class DataCentres {
    private static final String MAIN = "io.ostraka.server.cli.Main";

    private final Network network;
    private final Path directory;
    private final int localities;
    private final int hostsEach;
    private final Map<String, Command> running = new HashMap<>();

    DataCentres(Network network, Path directory, int localities, int hostsEach) {
        this.network = network;
        this.directory = directory;
        this.localities = localities;
        this.hostsEach = hostsEach;
    }

    /** Starts all hosts, and creates a cluster of two shards. */
    void create() {
        try {
            PrivateFiles.write(directory.resolve("key"), "aKeyThatAllHostsOfATestShare");
            PrivateFiles.write(directory.resolve("password"), "secret");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        for (int site = 1; site <= localities; site++) {
            start(site);
        }
        Result created = ostraka(1, "init", "--rootPasswordFile=" + directory.resolve("password"));
        assertThat(created.exitCode()).as(created.output()).isZero();
    }

    int hostCount() {
        return localities * hostsEach;
    }

    List<String> addresses(int... sites) {
        List<String> addresses = new ArrayList<>();
        for (int site : sites) {
            for (int machine = 1; machine <= hostsEach; machine++) {
                addresses.add(Network.address(site, machine));
            }
        }
        return addresses;
    }

    /** Returns a client of the routers in these sites. */
    MongoClient client(Duration timeout, int... sites) {
        return MongoClients.create("mongodb://root:secret@" + String.join(",", addresses(sites))
                + "/?connectTimeoutMS=3000&heartbeatFrequencyMS=2000&socketTimeoutMS=" + timeout.toMillis()
                + "&serverSelectionTimeoutMS=" + timeout.toMillis());
    }

    /** Starts the hosts of a site with the data that they had. */
    void start(int site) {
        network.reconnect(site);
        StringJoiner join = new StringJoiner(",");
        for (int each = 1; each <= localities; each++) {
            addresses(each).forEach(join::add);
        }
        for (String address : addresses(site)) {
            boolean asksForShard = site <= 2 && address.equals(Network.address(site, 1));
            List<String> command = ChildProcess.command(
                    ChildProcess.classPath(),
                    MAIN,
                    "start",
                    "--data=" + directory.resolve(address),
                    "--bind_ip=" + address,
                    "--advertise=" + address,
                    "--join=" + join,
                    "--locality=dc" + site,
                    "--shards=" + (asksForShard ? 1 : 0),
                    "--keyFile=" + directory.resolve("key"),
                    "--logpath=" + directory.resolve(address + ".log"),
                    "--logappend",
                    "--slowms=2000",
                    "--tlsMode=disabled",
                    "--wiredTigerCacheSizeGB=0.125",
                    "--setParameter=transactionLifetimeLimitSeconds=15");
            running.put(address, network.start(site, command));
        }
    }

    /** Returns the directories of the members that the hosts of these sites have set aside. */
    List<Path> keptCopies(int... sites) {
        List<Path> copies = new ArrayList<>();
        for (String address : addresses(sites)) {
            for (Path replicaSet : children(directory.resolve(address).resolve("kept"))) {
                copies.addAll(children(replicaSet));
            }
        }
        return copies;
    }

    private static List<Path> children(Path parent) {
        if (!Files.isDirectory(parent)) {
            return List.of();
        }
        try (Stream<Path> found = Files.list(parent)) {
            return found.filter(Files::isDirectory).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops a site as a power failure does, except that its page cache survives. */
    void kill(int site) {
        network.disconnect(site);
        for (String address : addresses(site)) {
            running.remove(address).kill();
        }
    }

    /** Runs a command of {@code ostraka} in a site, with the key file and the address of the site's first host. */
    Result ostraka(int site, String command, String... options) {
        List<String> words = ChildProcess.command(
                ChildProcess.classPath(),
                MAIN,
                command,
                Network.address(site, 1),
                "--tlsMode=disabled",
                "--keyFile=" + directory.resolve("key"));
        words.addAll(List.of(options));
        Result result = network.start(site, words).await();
        System.out.printf(
                Locale.ROOT,
                "dc%d$ ostraka %s %s%n%sExit code %d%n",
                site,
                command,
                String.join(" ", options),
                result.output(),
                result.exitCode());
        return result;
    }

    /** Returns what the running hosts have printed outside their logs. */
    String output() {
        StringBuilder output = new StringBuilder();
        running.values().forEach(process -> output.append(process.output()));
        return output.toString();
    }
}
