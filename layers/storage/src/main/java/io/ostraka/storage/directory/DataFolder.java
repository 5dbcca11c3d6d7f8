package io.ostraka.storage.directory;

import io.ostraka.core.file.Durable;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.core.file.Volume;
import io.ostraka.core.log.LogEvent;
import io.ostraka.storage.Engine;
import io.ostraka.storage.StorageResources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A folder held by this process alone until it is closed. The lock is the file's lock of the operating system, so it
 * goes with the process, however that ends.
 */
public final class DataFolder implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DataFolder.class);
    private static final String LOCK = "ostraka.lock";

    /** Exists once a store has been created, so that a lost store is not mistaken for a new member. */
    private static final String STORE_CREATED = "ostraka.created";

    /** Entries of a member, its store, an embedded cluster, a backup, an unfinished restore, or MongoDB. */
    private static final Pattern DATA_FILES = Pattern.compile(
            "(db|local)(\\.previous|\\.next)?|raft(\\.recover|\\.applied)?|spill|CURRENT|cluster\\.properties|\\d{8}"
                    + "|unfinished-restore|WiredTiger.*|.*\\.wt|storage\\.bson");

    /** This process's locks, by file. It must not open such a file again: closing any descriptor releases a POSIX lock. */
    private static final Map<Object, FileLock> HELD = new ConcurrentHashMap<>();

    private final Path path;
    private final FileChannel channel;
    private final FileLock lock;
    private volatile Stamp stamp;

    private DataFolder(Path path, FileChannel channel, FileLock lock, Stamp stamp) {
        this.path = path;
        this.channel = channel;
        this.lock = lock;
        this.stamp = stamp;
    }

    /**
     * Locks a folder, made if it is not there, and checks its stamp.
     *
     * @param program this program's version
     * @param fresh the stamp of a folder that has none yet
     * @throws FolderRefused if another instance uses it, its format is not ours, or it holds something else
     */
    public static DataFolder open(Path path, String program, Supplier<Stamp> fresh) {
        FileChannel channel = null;
        try {
            PrivateFiles.createDirectory(path);
            if (isHeld(path)) {
                throw inUse(path);
            }
            checkNotForeign(path);
            channel = FileChannel.open(path.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            FileLock lock = tryLock(path, channel);
            Stamp stamp = stamp(path, program, fresh);
            HELD.put(lockKey(path), lock);
            return new DataFolder(path, channel, lock, stamp);
        } catch (IOException e) {
            closeQuietly(channel, e);
            throw new FolderRefused("The directory " + path + " cannot be used: " + e.getMessage(), e);
        } catch (RuntimeException e) {
            closeQuietly(channel, e);
            throw e;
        }
    }

    private static Object lockKey(Path path) throws IOException {
        Path file = path.resolve(LOCK).toRealPath();
        return Objects.requireNonNullElse(
                Files.readAttributes(file, BasicFileAttributes.class).fileKey(), file);
    }

    private static boolean isHeld(Path path) throws IOException {
        return Files.exists(path.resolve(LOCK)) && HELD.containsKey(lockKey(path));
    }

    /** Throws {@link FolderRefused} if a process has the directory open. Creates nothing. */
    public static void checkUnused(Path path) throws IOException {
        if (Files.exists(path.resolve(LOCK)) && isLocked(path)) {
            throw inUse(path);
        }
    }

    /** Whether any process has the directory open. */
    public static boolean isLocked(Path path) throws IOException {
        if (isHeld(path)) {
            return true;
        }
        try (FileChannel file = FileChannel.open(path.resolve(LOCK), StandardOpenOption.WRITE);
                FileLock held = file.tryLock()) {
            return held == null;
        } catch (OverlappingFileLockException e) {
            return true;
        }
    }

    private static FileLock tryLock(Path path, FileChannel channel) throws IOException {
        FileLock lock;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            lock = null;
        }
        if (lock == null) {
            throw inUse(path);
        }
        return lock;
    }

    private static FolderRefused inUse(Path path) {
        return new FolderRefused("The directory " + path
                + " is in use by another instance. Stop that one first, or choose another directory.");
    }

    private static Stamp stamp(Path path, String program, Supplier<Stamp> fresh) throws IOException {
        if (Stamp.isIn(path)) {
            Stamp found = Stamp.read(path);
            if (found.program().equals(program)) {
                return found;
            }
            Stamp updated = new Stamp(found.format(), program, found.clusterId(), found.memberId(), found.icu());
            updated.write(path);
            return updated;
        }
        syncName(path);
        Stamp made = fresh.get();
        made.write(path);
        return made;
    }

    /** A start script may have just created the directory. */
    private static void syncName(Path path) {
        try {
            Durable.syncParent(path.toRealPath());
        } catch (IOException _) {
            // The parent of a mount point can be on a file system that does not support syncs.
        }
    }

    /** Throws {@link FolderRefused} if the directory holds data that is not a member's. Changes nothing. */
    public static void checkNotForeign(Path path) {
        if (!Files.isDirectory(path) || Stamp.isIn(path)) {
            return;
        }
        if (Files.exists(path.resolve("WiredTiger"))) {
            throw new FolderRefused("The directory " + path + " holds MongoDB's files, which Ostraka cannot read."
                    + " They were not changed. Choose an empty directory, and copy the data as"
                    + " docs/guides/migrating-from-mongodb.md describes.");
        }
        if (Files.exists(path.resolve("cluster.properties"))) {
            throw new FolderRefused(
                    "The directory " + path + " holds a whole cluster, as its 'cluster.properties' shows."
                            + " Choose an empty directory, or start it with 'ostraka cluster'.");
        }
        try (Stream<Path> files = Files.list(path)) {
            Optional<String> foreign = files.filter(DataFolder::holdsData)
                    .map(file -> file.getFileName().toString())
                    .min(Comparator.naturalOrder());
            if (foreign.isPresent()) {
                throw new FolderRefused("The directory " + path
                        + " holds files of another program, or its ostraka.stamp is missing. It contains '"
                        + foreign.get() + "'. Choose an empty directory.");
            }
        } catch (IOException e) {
            throw new FolderRefused("The directory " + path + " cannot be read: " + e, e);
        }
    }

    /** Whether starting empty beside this entry would hide data. Logs, keys and other files may share the directory. */
    private static boolean holdsData(Path entry) {
        String name = entry.getFileName().toString();
        return DATA_FILES.matcher(name).matches()
                || (!name.startsWith("ostraka.") && (Stamp.isIn(entry) || Files.exists(entry.resolve("WiredTiger"))));
    }

    private static void closeQuietly(FileChannel channel, Exception because) {
        if (channel != null) {
            try {
                channel.close();
            } catch (IOException e) {
                because.addSuppressed(e);
            }
        }
    }

    public Path path() {
        return path;
    }

    /**
     * Opens the store in this directory.
     *
     * @param recoverable whether a missing store can be rebuilt from a Raft log
     */
    public Engine openStore(StorageResources resources, boolean recoverable) {
        Path store = path.resolve("db");
        boolean created = Files.exists(path.resolve(STORE_CREATED));
        if (created && !recoverable && !Files.exists(store.resolve("CURRENT"))) {
            throw new FolderRefused(
                    store.resolve("CURRENT") + " is missing. Keep " + path
                            + ", which may hold the only copy of its data. Put the file back, restore a backup, or start on a new directory.");
        }
        Engine engine = Engine.open(store, resources);
        try {
            if (!created) {
                Durable.sync(path);
                Files.writeString(path.resolve(STORE_CREATED), "");
            }
            return engine;
        } catch (IOException e) {
            engine.close();
            throw new UncheckedIOException(e);
        }
    }

    /** Records that the data may use a newer format, so that older releases refuse to open it. */
    public synchronized void raiseFormat(int format) {
        if (format > stamp.format()) {
            write(new Stamp(format, stamp.program(), stamp.clusterId(), stamp.memberId(), stamp.icu()));
        }
    }

    public Stamp stamp() {
        return stamp;
    }

    private void write(Stamp next) {
        try {
            next.write(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        stamp = next;
    }

    /** Warns if the store or the Raft log is on another volume, whose free space nothing measures. */
    public void warnIfSplit() {
        for (String name : List.of("db", "raft")) {
            if (Volume.differs(path.resolve(name), path)) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_001_161,
                        "{directory} is on another volume than its data directory. The member stops if that volume fills up. Keep the data directory on one volume",
                        path.resolve(name));
            }
        }
    }

    @Override
    public void close() {
        HELD.values().remove(lock);
        try {
            lock.release();
            channel.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
