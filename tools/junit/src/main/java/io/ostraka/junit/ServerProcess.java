package io.ostraka.junit;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;

/** A packaged server that answers requests on its standard streams. It exits when this JVM does. */
@NullMarked
final class ServerProcess implements UnaryOperator<String>, AutoCloseable {
    private static final System.Logger LOG = System.getLogger(ServerProcess.class.getName());
    private static final String REPLY_PREFIX = "ostraka-reply ";
    private static final int TIMEOUT_SECONDS = 180;
    private static final int MAX_OUTPUT_LENGTH = 8_000;

    private final Process process;
    private final CompletableFuture<String> ended = new CompletableFuture<>();
    private volatile CompletableFuture<String> reply = new CompletableFuture<>();
    private volatile String recentOutput = "";

    ServerProcess(Path home) {
        Path launcher = home.toAbsolutePath().resolve(File.separatorChar == '/' ? "bin/ostraka" : "bin/ostraka.cmd");
        try {
            process = new ProcessBuilder(launcher.toString(), "junit-server")
                    .redirectErrorStream(true)
                    .start();
        } catch (IOException e) {
            throw new IllegalStateException(
                    "Cannot run " + launcher
                            + ". OSTRAKA_HOME or ostraka.home must be the directory of an unpacked Ostraka archive.",
                    e);
        }
        Thread reader = new Thread(this::readOutput, "ostraka-output");
        reader.setDaemon(true);
        reader.start();
    }

    private void readOutput() {
        try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                if (line.startsWith(REPLY_PREFIX)) {
                    reply.complete(line.substring(REPLY_PREFIX.length()));
                } else {
                    LOG.log(System.Logger.Level.DEBUG, line);
                    String text = recentOutput + "\n" + line;
                    recentOutput = text.substring(Math.max(0, text.length() - MAX_OUTPUT_LENGTH));
                }
            }
            ended.completeExceptionally(new IOException("The server closed its output."));
        } catch (IOException e) {
            ended.completeExceptionally(e);
        }
    }

    @Override
    public synchronized String apply(String request) {
        reply = new CompletableFuture<>();
        send(request);
        try {
            // An interrupt, as from @Timeout, must not leave this reply to be read by the next request.
            return reply.applyToEither(ended, Function.identity())
                    .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .join();
        } catch (CompletionException e) {
            close();
            throw new IllegalStateException(
                    "The Ostraka server exited or did not reply within " + TIMEOUT_SECONDS
                            + " seconds. Its last output:" + recentOutput,
                    e.getCause());
        }
    }

    private void send(String request) {
        try {
            process.outputWriter(StandardCharsets.UTF_8)
                    .append(request)
                    .append('\n')
                    .flush();
        } catch (IOException e) {
            // The reader reports the exit once it has the output that explains it.
            LOG.log(System.Logger.Level.DEBUG, "Cannot write to the server", e);
        }
    }

    /** Closes the server's input, which stops it, and waits for the exit. */
    @Override
    public void close() {
        try {
            process.getOutputStream().close();
            process.onExit().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        } catch (IOException | CompletionException e) {
            process.destroyForcibly();
        }
    }
}
