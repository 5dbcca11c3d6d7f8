package io.ostraka.server.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ostraka.server.log.ServerLog;
import io.ostraka.server.options.ServerSettings;
import io.ostraka.server.process.RouterProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/** A router that trains in a child process, so that routers and members get separate profiles and startup caches. */
@NullMarked
final class TrainingRouter implements AutoCloseable {

    /** The option of {@code train} that starts the child. */
    static final String OPTION = "--router";

    private static final String CACHE_OUTPUT = "-XX:AOTCacheOutput=";
    private static final String READY = "Training router: ";
    private static final long EXIT_TIMEOUT_MINUTES = 5;

    private final Process process;
    private final String address;

    private TrainingRouter(Process process, String address) {
        this.process = process;
        this.address = address;
    }

    /** Starts the child with this JVM's options. If this JVM creates a cache, the child creates one in the directory. */
    static TrainingRouter start(Console console, Path directory, String configServers) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(ProcessHandle.current().info().command().orElse("java"));
        for (String option : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
            command.add(option.startsWith(CACHE_OUTPUT) ? CACHE_OUTPUT + directory.resolve("mongos.aot") : option);
        }
        command.addAll(List.of("-cp", ManagementFactory.getRuntimeMXBean().getClassPath(), Main.class.getName()));
        command.addAll(List.of("train", OPTION, directory.toString(), configServers));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        BufferedReader output = process.inputReader(UTF_8);
        String last = "";
        for (String line = output.readLine(); line != null; line = output.readLine()) {
            if (line.startsWith(READY)) {
                Thread.ofPlatform()
                        .daemon()
                        .name("training-router")
                        .start(() -> output.lines().forEach(console.err()::println));
                return new TrainingRouter(process, line.substring(READY.length()));
            }
            last = line;
        }
        throw new IOException("The training router did not start: " + last);
    }

    /** Runs the child's router until standard input ends, which also happens if the parent dies. */
    static void serve(Console console, String configServers) {
        List<String> options = List.of("--port", "0", "--configdb", configServers);
        ServerSettings settings =
                ServerSettings.parse("mongos", options).settings().orElseThrow();
        try (ServerLog log = ServerLog.quiet(console.err());
                RouterProcess router = RouterProcess.start(
                        new ServerCommand(console, "mongos").process(settings, log, options), configServers)) {
            console.out().println(READY + router.address());
            console.out().flush();
            var _ = System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String address() {
        return address;
    }

    /** Waits until the child has written its files. */
    @Override
    public void close() throws IOException {
        try {
            process.getOutputStream().close();
            if (!process.waitFor(EXIT_TIMEOUT_MINUTES, TimeUnit.MINUTES) || process.exitValue() != 0) {
                throw new IOException("The training router failed or did not exit");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("Interrupted while waiting for the training router", e);
        } finally {
            process.destroyForcibly();
        }
    }
}
