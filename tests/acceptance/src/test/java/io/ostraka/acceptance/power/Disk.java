package io.ostraka.acceptance.power;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.acceptance.support.Awaiting;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.stream.Collectors;

/**
 * A real file system on a disk with a volatile write cache, served by {@code power/disk.py}. That process unmounts the
 * disk when its input closes, and so also when this JVM dies. Not thread-safe.
 */
final class Disk implements AutoCloseable {
    private static final Duration MAX_STALL = Duration.ofMinutes(2);
    private static final String REPLY_PREFIX = "ok ";

    private final Path directory;
    private final Process process;
    private final Writer commands;
    private final BufferedReader replies;

    Disk(Path directory, FileSystem fileSystem) {
        this(directory, fileSystem, MAX_STALL);
    }

    /** Creates and mounts a disk on which every stall ends after {@code maxStall}. */
    Disk(Path directory, FileSystem fileSystem, Duration maxStall) {
        this.directory = directory;
        ProcessBuilder builder = new ProcessBuilder(
                "python3",
                "power/disk.py",
                directory.toString(),
                fileSystem.toString(),
                Long.toString(maxStall.toSeconds()));
        builder.environment().put("PYTHONPATH", "../../target/components/disk");
        builder.environment().put("FUSE_LIBRARY_NAME", "fuse3");
        try {
            run("bash", "../deployment/components.sh", "disk");
            process = builder.redirectErrorStream(true).start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        commands = process.outputWriter(UTF_8);
        replies = process.inputReader(UTF_8);
        send("create");
    }

    private static void run(String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.onExit().join().exitValue()).as(output).isZero();
    }

    /** Returns the mount point. */
    Path root() {
        return directory.resolve("files");
    }

    /** Makes the disk kill a process before it unmounts for the last time. */
    void killOnClose(long pid) {
        send("kill_on_exit " + pid);
    }

    /** Accepts writes into the cache, but completes no flush. */
    void stallFlushes() {
        send("stall flushes");
    }

    /** Completes neither writes nor flushes. */
    void stallWrites() {
        send("stall writes");
    }

    void delayFlushes(int millis) {
        send("delay_flushes " + millis);
    }

    /** Ends a stall or a delay. */
    void resume() {
        send("resume");
    }

    /** Fails the next write that contains {@code marker}, which is one word or empty. */
    void failNextWrite(String marker) {
        send("fail_write " + marker);
    }

    /** Returns true until the write of {@link #failNextWrite} has failed. */
    boolean isFailurePending() {
        return Boolean.parseBoolean(send("is_failure_pending"));
    }

    boolean isFlushPending() {
        return Boolean.parseBoolean(send("is_flush_pending"));
    }

    /** Returns false if the file system has shut down, as it does after a failed write of its journal. */
    boolean isWritable() {
        try {
            Path probe = root().resolve("probe");
            Files.writeString(probe, "probe", StandardOpenOption.CREATE, StandardOpenOption.SYNC);
            Files.delete(probe);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Cuts the power: the disk stops replying, and nothing persists from now on. The caller then kills the processes
     * that use the disk, calls {@link #resume} so that they can exit, and calls {@link #powerOn} once they have.
     */
    void powerOff() {
        send("power_off");
    }

    /**
     * Mounts what survived the cut, and describes the loss.
     *
     * @param survivingShare the probability that a page survives which was written but not flushed
     */
    String powerOn(double survivingShare, long seed) {
        return send("power_on " + survivingShare + " " + seed);
    }

    private String send(String command) {
        StringBuilder output = new StringBuilder();
        try {
            commands.write(command + "\n");
            commands.flush();
            for (String line = replies.readLine(); line != null; line = replies.readLine()) {
                if (line.startsWith(REPLY_PREFIX)) {
                    return line.substring(REPLY_PREFIX.length());
                }
                output.append('\n').append(line);
            }
        } catch (IOException e) {
            output.append('\n').append(e);
        }
        throw new AssertionError("The command '" + command + "' failed on the disk " + directory + ":" + output);
    }

    @Override
    public void close() {
        try (replies) {
            commands.close();
            Awaiting.await(MAX_STALL, () -> !process.isAlive());
            String output = replies.lines().collect(Collectors.joining("\n"));
            assertThat(process.exitValue()).as(output).isZero();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            unmountLeftovers();
        }
    }

    /** The disk's process leaves its mounts behind if it is killed. */
    private void unmountLeftovers() {
        try {
            String mounts = Files.readString(Path.of("/proc/self/mounts"));
            for (Path mountPoint : new Path[] {root(), directory.resolve("device")}) {
                if (mounts.contains(" " + mountPoint + " ")) {
                    run("umount", "--lazy", "--no-canonicalize", mountPoint.toString());
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
