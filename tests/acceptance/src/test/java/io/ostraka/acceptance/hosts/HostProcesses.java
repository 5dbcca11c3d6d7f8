package io.ostraka.acceptance.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Admin;
import io.ostraka.acceptance.support.ChildProcess;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.server.host.InitClient;
import io.ostraka.server.process.SecuritySettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.Document;

/** Processes of {@code ostraka start} with access control, by number. Not thread-safe. */
public final class HostProcesses implements AutoCloseable {
    private static final String KEY = "aKeyThatAllHostsOfATestShare";

    private final int size;
    private final int firstPort;
    private final Path keyFile;
    private final List<ChildProcess> processes = new ArrayList<>();

    /** Writes the key file to {@code directory}, and starts nothing. */
    public HostProcesses(Path directory, int size) {
        this.size = size;
        firstPort = ChildProcess.freePorts(size * HostGroup.PORTS);
        keyFile = directory.resolve("key");
        try {
            PrivateFiles.write(keyFile, KEY);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private int port(int host) {
        return firstPort + host * HostGroup.PORTS;
    }

    String address(int host) {
        return "127.0.0.1:" + port(host);
    }

    private String addresses() {
        return IntStream.range(0, size).mapToObj(this::address).collect(Collectors.joining(","));
    }

    public String uri() {
        return "mongodb://root:secret@" + addresses() + "/";
    }

    /**
     * Starts a host, and returns its process ID once the router listens.
     *
     * @param launcher turns the arguments of {@code ostraka} into a command
     */
    public long start(int host, Path data, UnaryOperator<List<String>> launcher) {
        List<String> arguments = List.of(
                "start",
                "--data=" + data,
                "--port=" + port(host),
                "--join=" + addresses(),
                "--keyFile=" + keyFile,
                "--wiredTigerCacheSizeGB=0.125",
                "--setParameter=transactionLifetimeLimitSeconds=15");
        processes.add(ChildProcess.startCommand(launcher.apply(arguments), line -> line.contains("\"id\": 23016")));
        return processes.getLast().pid();
    }

    public void init() {
        var cluster = new InitClient(address(0), SecuritySettings.withKey(KEY), Optional.of("secret")).run();
        assertThat(InitClient.isSettled(cluster)).as("%s", cluster).isTrue();
    }

    /** Waits until all hosts run and each replica set has three caught-up voters. Returns the members of each. */
    public List<String> awaitPlacement(Admin admin) {
        return HostGroup.awaitSettled(admin, size, 3).getList("replicaSets", Document.class).stream()
                .map(set -> set.getString("name") + "/" + set.getList("members", String.class))
                .sorted()
                .toList();
    }

    /** Returns the output of all processes so far. */
    public String output() {
        return processes.stream().map(ChildProcess::output).collect(Collectors.joining("\n"));
    }

    /** Kills all hosts, and waits until they have exited. */
    public void kill() {
        processes.forEach(ChildProcess::kill);
    }

    @Override
    public void close() {
        kill();
    }
}
