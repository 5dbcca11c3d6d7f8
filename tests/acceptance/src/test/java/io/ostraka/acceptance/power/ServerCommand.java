package io.ostraka.acceptance.power;

import io.ostraka.acceptance.support.ChildProcess;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * Builds the command line of a server. Restarts take most of a round's time, so a packaged server gets a startup cache
 * like that of a release. It saves about a third of a start, compared with the class archive of {@link ChildProcess}.
 */
final class ServerCommand {
    private static final String MAIN = "io.ostraka.server.cli.Main";
    private static final Path CACHE = Path.of("target", "power.aot").toAbsolutePath();
    private static final List<String> JARS = Stream.of(ChildProcess.classPath().split(File.pathSeparator, -1))
            .filter(entry -> entry.endsWith(".jar"))
            .toList();
    private static final boolean PACKAGED = JARS.stream().anyMatch(jar -> jar.contains("ostraka-server"));

    private static boolean cacheIsCurrent;

    private ServerCommand() {}

    /** Returns a command for {@code ostraka ARGUMENTS}. The first call may take a minute to create the cache. */
    static synchronized List<String> of(List<String> arguments) {
        if (!PACKAGED) {
            return ChildProcess.command(ChildProcess.classPath(), MAIN, arguments.toArray(String[]::new));
        }
        if (!cacheIsCurrent) {
            updateCache();
            cacheIsCurrent = true;
        }
        return fromJars("-XX:AOTCache=" + CACHE, arguments);
    }

    private static List<String> fromJars(String cacheOption, List<String> arguments) {
        List<String> command =
                ChildProcess.command(String.join(File.pathSeparator, JARS), MAIN, arguments.toArray(String[]::new));
        command.add(1, cacheOption);
        return command;
    }

    /** Trains a new cache unless an earlier run, or another test JVM, created one from the same jars. */
    private static void updateCache() {
        Path stampFile = Path.of(CACHE + ".stamp");
        String stamp = JARS.stream()
                .map(jar -> jar + " " + new File(jar).lastModified())
                .toList()
                .toString();
        try (FileChannel lock = FileChannel.open(
                        Path.of(CACHE + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                var _ = lock.lock()) {
            if (Files.exists(stampFile) && Files.readString(stampFile).equals(stamp)) {
                return;
            }
            Files.deleteIfExists(stampFile);
            File log = new File("target", "power-training.log");
            Process training = new ProcessBuilder(fromJars("-XX:AOTCacheOutput=" + CACHE, List.of("train")))
                    .redirectErrorStream(true)
                    .redirectOutput(log)
                    .start();
            if (training.onExit().join().exitValue() != 0) {
                throw new AssertionError("Training the startup cache failed. See " + log);
            }
            Files.writeString(stampFile, stamp);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
