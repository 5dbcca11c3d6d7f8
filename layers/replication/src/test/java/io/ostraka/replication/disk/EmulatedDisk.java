package io.ostraka.replication.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A disk that stalls, fails and loses what was not synced. It sees the operations of {@code java.nio.file} under the
 * directory that {@link #mount} returns, and none of {@code java.io}. Thread-safe.
 *
 * <p>Each process gets a directory of its own. After {@link #cut} or {@link #kill}, its threads may keep running there:
 * their writes no longer count, and their syncs fail.
 */
@NullMarked
public final class EmulatedDisk implements AutoCloseable {
    private final Path parent;
    private final SplittableRandom random;
    private final FileTree tree = new FileTree();
    private @Nullable Mount mount;
    private int mounts;
    private boolean stalled;
    private long delayMillis;
    private boolean failsNextSync;
    private boolean ignoresLateSyncs;
    private int failedSyncs;
    private int waitingSyncs;

    /** Creates an empty disk, whose mounts are subdirectories of {@code parent}. */
    public EmulatedDisk(Path parent, long seed) {
        InterceptingProvider.checkInstalled();
        this.parent = parent.toAbsolutePath().normalize();
        random = new SplittableRandom(seed);
    }

    /** Returns a new directory with the files that a starting process finds. It ends an earlier mount as a kill does. */
    public synchronized Path mount() {
        kill();
        Path directory = parent.resolve("mount-" + ++mounts);
        try {
            Files.createDirectories(parent);
            tree.writeTo(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        mount = new Mount(this, tree, directory);
        InterceptingProvider.add(mount);
        return directory;
    }

    /** Lets the syncs of an ended process return without effect, so that it closes cleanly. The test must drop its replies. */
    public synchronized void ignoreLateSyncs() {
        ignoresLateSyncs = true;
    }

    /** Blocks all syncs until {@link #resume} or a cut. Writes still reach the page cache. */
    public synchronized void stall() {
        stalled = true;
    }

    public synchronized void resume() {
        stalled = false;
        notifyAll();
    }

    /** Makes each later sync take this long. */
    public synchronized void delaySyncs(long millis) {
        delayMillis = millis;
    }

    /** Fails the next sync. As on Linux, the pages that it did not write stay readable, and later syncs skip them. */
    public synchronized void failNextSync() {
        failsNextSync = true;
    }

    /** Ends a stall and a delay, and cancels a failure that has not happened yet. */
    public synchronized void heal() {
        delayMillis = 0;
        failsNextSync = false;
        resume();
    }

    /** Returns how many syncs {@link #failNextSync} has failed. */
    public synchronized int failedSyncs() {
        return failedSyncs;
    }

    /** Returns how many syncs are stalled or delayed now. */
    public synchronized int waitingSyncs() {
        return waitingSyncs;
    }

    /** Ends the process but keeps the page cache, which a later cut can still lose. */
    public synchronized void kill() {
        if (mount != null) {
            mount.detach();
            mount = null;
            notifyAll();
        }
    }

    /** Cuts the power, with a loss drawn from the seed. Returns a description of the loss. */
    public synchronized String cut() {
        return cut(Loss.draw(random));
    }

    /** Cuts the power, which also ends a stall. Returns a description of the loss. */
    public synchronized String cut(Loss loss) {
        kill();
        resume();
        PowerCut cut = new PowerCut(loss, random.split());
        tree.cut(cut);
        return cut.toString();
    }

    /** Waits as the disk's faults require, and then makes a file durable. A directory has no {@code file}. */
    synchronized void sync(Mount caller, @Nullable CachedFile file) throws IOException {
        awaitDisk(caller);
        if (caller.isDetached()) {
            if (ignoresLateSyncs) {
                return;
            }
            throw new IOException("The process has ended before its sync");
        }
        if (failsNextSync) {
            failsNextSync = false;
            failedSyncs++;
            if (file != null) {
                file.dropDirtyPages(random);
            }
            throw new IOException("Input/output error (injected)");
        }
        tree.commit();
        if (file != null) {
            file.sync();
        }
    }

    /** Ignores interrupts, as the system call does. */
    private void awaitDisk(Mount caller) {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMillis);
        boolean interrupted = false;
        waitingSyncs++;
        while (!caller.isDetached() && (stalled || end - System.nanoTime() > 0)) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, stalled ? TimeUnit.DAYS.toNanos(1) : end - System.nanoTime());
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        waitingSyncs--;
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Stops intercepting. The directories stay. */
    @Override
    public synchronized void close() {
        kill();
        InterceptingProvider.removeAll(this);
    }
}
