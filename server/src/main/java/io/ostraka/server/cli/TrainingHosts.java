package io.ostraka.server.cli;

import io.ostraka.core.operation.Async;
import io.ostraka.core.time.Ids;
import io.ostraka.server.host.Host;
import io.ostraka.server.host.InitClient;
import io.ostraka.server.log.ServerLog;
import io.ostraka.server.options.ServerSettings;
import io.ostraka.server.process.FreePorts;
import io.ostraka.server.process.SecuritySettings;
import io.ostraka.sharding.hosts.HostRow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** The cluster of a training run: three hosts in this JVM, each a leader of some replica sets and a follower of others. */
@NullMarked
final class TrainingHosts implements AutoCloseable {
    private static final int COUNT = 3;
    private static final int PORTS = HostRow.MAX_MEMBERS + 1;

    private final List<Host> hosts = new ArrayList<>();

    /** Starts the hosts and creates their cluster. Returns the address of a router. */
    String start(Console console, ServerLog log, Path directory) {
        int first = FreePorts.find(COUNT * PORTS, Ids.system());
        List<String> addresses = IntStream.range(0, COUNT)
                .mapToObj(i -> "127.0.0.1:" + (first + i * PORTS))
                .toList();
        for (int i = 0; i < COUNT; i++) {
            List<String> options = List.of(
                    "--data=" + directory.resolve("training-host-" + i),
                    "--port=" + (first + i * PORTS),
                    "--join=" + String.join(",", addresses),
                    "--wiredTigerCacheSizeGB=0.125",
                    "--noauth");
            ServerSettings settings =
                    ServerSettings.parse("start", options).settings().orElseThrow();
            hosts.add(Host.start(
                    ServerCommand.host(new ServerCommand(console, "start").process(settings, log, options), settings)));
        }
        var _ = new InitClient(addresses.getFirst(), SecuritySettings.NONE, Optional.empty()).run();
        return addresses.getFirst();
    }

    @Override
    public void close() {
        hosts.stream()
                .map(host -> CompletableFuture.runAsync(host::close, Async.platformExecutor("training")))
                .toList()
                .forEach(CompletableFuture::join);
    }
}
