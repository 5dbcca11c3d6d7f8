package io.ostraka.acceptance.localities;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A process whose output goes to a file. */
@NullMarked
record Command(Process process, Path outputFile) {
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    record Result(int exitCode, String output) {}

    static Command start(Path directory, List<String> words) {
        try {
            Path file = Files.createTempFile(directory, "output", ".txt");
            return new Command(
                    new ProcessBuilder(words)
                            .redirectErrorStream(true)
                            .redirectOutput(file.toFile())
                            .start(),
                    file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Result await() {
        try {
            if (!process.waitFor(TIMEOUT)) {
                throw new AssertionError("The command did not exit: " + output());
            }
            return new Result(process.exitValue(), output());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    void kill() {
        process.destroyForcibly();
        var _ = await();
    }

    String output() {
        try {
            return Files.readString(outputFile);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
