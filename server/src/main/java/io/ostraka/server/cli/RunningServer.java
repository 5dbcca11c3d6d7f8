package io.ostraka.server.cli;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.file.Directories;
import io.ostraka.core.time.Clock;
import io.ostraka.server.process.StartRefused;
import io.ostraka.storage.directory.DataFolder;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Records which process serves a data directory, so that {@code mongod --shutdown} can stop it. */
@NullMarked
final class RunningServer {
    private static final String FILE = "ostraka.pid";

    /** Replaces {@link #FILE} if that is the {@code --pidfilepath}, which must hold only the process ID. */
    private static final String ALTERNATE_FILE = "ostraka.process";

    private static final long STOP_TIMEOUT_SECONDS = 60;

    /** Start times are derived from the boot time, which moves when the clock is adjusted. */
    private static final long START_TIME_TOLERANCE_SECONDS = 5;

    private RunningServer() {}

    /** Records this process. The start time distinguishes it from a later process with the same id. */
    static void register(Path dbpath, Optional<Path> pidFile) throws IOException {
        ProcessHandle self = ProcessHandle.current();
        Path file = dbpath.resolve(FILE);
        boolean taken = pidFile.filter(Files::exists).isPresent()
                && Files.exists(file)
                && Files.isSameFile(file, pidFile.orElseThrow());
        Directories.delete(dbpath.resolve(ALTERNATE_FILE));
        Files.writeString(taken ? dbpath.resolve(ALTERNATE_FILE) : file, self.pid() + " " + startTime(self));
    }

    /** Creates an empty BSON file, by which the entry points of MongoDB images know not to run their init scripts again. */
    static void markInitialized(Path dbpath) throws IOException {
        Files.write(dbpath.resolve("storage.bson"), RawDocument.EMPTY.toByteArray());
    }

    /** Replaces the process name {@code java} on Linux, for tools that find servers by name. */
    static void rename(String program) {
        try {
            Files.writeString(Path.of("/proc/self/comm"), program, StandardOpenOption.WRITE);
        } catch (IOException notLinux) { // The name stays.
        }
    }

    /** Requests a clean shutdown and waits for it. */
    static void stop(Path dbpath, PrintStream out) {
        try {
            ProcessHandle server = find(dbpath)
                    .orElseThrow(() -> new StartRefused("No server is running with dbpath " + dbpath + "."));
            out.println("Killing process with pid: " + server.pid());
            if (!server.destroy()) {
                throw new StartRefused("Cannot stop process " + server.pid() + ": permission denied.");
            }
            for (long tenths = 0; DataFolder.isLocked(dbpath); tenths++) {
                if (tenths > STOP_TIMEOUT_SECONDS * 10) {
                    throw new StartRefused(
                            "Process " + server.pid() + " did not stop within " + STOP_TIMEOUT_SECONDS + " seconds.");
                }
                Clock.SYSTEM.pause(100_000_000);
            }
        } catch (IOException e) {
            throw new StartRefused("Cannot stop the server with dbpath " + dbpath + ": " + e);
        }
    }

    private static Optional<ProcessHandle> find(Path dbpath) throws IOException {
        Path file = dbpath.resolve(Files.exists(dbpath.resolve(ALTERNATE_FILE)) ? ALTERNATE_FILE : FILE);
        String text = Files.exists(file) && DataFolder.isLocked(dbpath) ? Files.readString(file) : "";
        if (!text.matches("[0-9]{1,18} [0-9]{1,18}")) {
            return Optional.empty();
        }
        String[] fields = text.split(" ", -1);
        return ProcessHandle.of(Long.parseLong(fields[0]))
                .filter(process ->
                        Math.abs(startTime(process) - Long.parseLong(fields[1])) <= START_TIME_TOLERANCE_SECONDS);
    }

    private static long startTime(ProcessHandle process) {
        return process.info().startInstant().map(Instant::getEpochSecond).orElse(0L);
    }
}
