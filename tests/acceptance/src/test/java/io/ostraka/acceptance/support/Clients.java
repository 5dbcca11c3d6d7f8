package io.ostraka.acceptance.support;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;

/** mongosh and Node, as {@code tests/acceptance/package-lock.json} pins them. */
public final class Clients {
    /** What a client printed. */
    public record Ran(int exitCode, String output) {}

    private static final long MINUTES_MAX = 10;

    private Clients() {}

    private static Path modules() {
        return Path.of("node_modules").toAbsolutePath();
    }

    /** Skips a test where the clients are not installed; CI fails before it comes to that. */
    public static void assumePresent() {
        Assumptions.assumeTrue(
                Files.exists(modules().resolve(".bin/mongosh")),
                "mongosh is not installed: run ./ostraka test with Node.js");
    }

    /** Runs a script in mongosh, as if typed, and answers what it printed. */
    public static Ran mongosh(String connectionString, String script) {
        return run(
                List.of(modules().resolve(".bin/mongosh").toString(), "--quiet", "--norc", connectionString), script);
    }

    /** Runs a script in mongosh with {@code --file}. */
    public static Ran mongoshFile(String connectionString, String script) {
        try {
            Path file = Files.createTempFile("ostraka", ".js");
            try {
                Files.writeString(file, script, StandardCharsets.UTF_8);
                return run(
                        List.of(
                                modules().resolve(".bin/mongosh").toString(),
                                "--quiet",
                                "--norc",
                                connectionString,
                                "--file",
                                file.toString()),
                        "");
            } finally {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs a script in Node, with the driver at hand as {@code mongodb}. */
    public static Ran node(String script, String... arguments) {
        List<String> command = new ArrayList<>(List.of("node", "-", "--"));
        command.addAll(List.of(arguments));
        return run(command, script);
    }

    private static Ran run(List<String> command, String input) {
        try {
            ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
            builder.environment().put("NODE_PATH", modules().toString());
            builder.environment()
                    .put(
                            "NODE_COMPILE_CACHE",
                            Path.of("target", "node-cache").toAbsolutePath().toString());
            builder.environment()
                    .put(
                            "HOME",
                            Files.createDirectories(Path.of("target", "home" + Integer.getInteger("ostraka.fork", 0)))
                                    .toAbsolutePath()
                                    .toString());
            builder.directory(new File("."));
            Process process = builder.start();
            Thread feeding = Thread.ofVirtual().start(() -> feed(process, input));
            // Read aside: one who hangs keeps its output open.
            CompletableFuture<String> output = new CompletableFuture<>();
            Thread.ofVirtual().start(() -> output.complete(read(process)));
            if (!process.waitFor(MINUTES_MAX, TimeUnit.MINUTES)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
                throw new AssertionError(command + " did not end: " + output.join());
            }
            feeding.join();
            return new Ran(process.exitValue(), output.join());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private static String read(Process process) {
        try {
            return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            return "its output could not be read: " + e.getMessage();
        }
    }

    private static void feed(Process process, String input) {
        try (var out = process.getOutputStream()) {
            out.write(input.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            // The client ended before it had read everything; what it printed says why.
            return;
        }
    }
}
