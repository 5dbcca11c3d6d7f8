package io.ostraka.server.host;

import io.ostraka.core.bson.Records;
import io.ostraka.core.file.CheckedFile;
import io.ostraka.core.file.Durable;
import io.ostraka.core.file.PrivateFiles;
import io.ostraka.core.time.Ids;
import io.ostraka.server.process.Version;
import io.ostraka.sharding.hosts.HostProfile;
import io.ostraka.storage.directory.DataFolder;
import io.ostraka.storage.directory.FolderRefused;
import io.ostraka.storage.directory.Stamp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** The locked data directory of a host. Thread-safe. */
@NullMarked
public final class HostDirectory implements AutoCloseable {
    private static final String OWN = "host";
    private static final String FILE = "ostraka.host";

    private final Path root;
    private final DataFolder locked;
    private final ReentrantLock writing = new ReentrantLock();
    private volatile HostFile file;

    private HostDirectory(Path root, DataFolder locked, HostFile file) {
        this.root = root;
        this.locked = locked;
        this.file = file;
    }

    /** Creates or opens a directory. Throws {@link FolderRefused} if it holds other data, or belongs to another address. */
    static HostDirectory open(Path root, String address, Ids ids) {
        Optional<HostFile> stored = read(root);
        if (stored.isEmpty()) {
            checkEmpty(root);
        }
        if (stored.filter(found -> found.cluster() != null && !found.address().equals(address))
                .isPresent()) {
            throw new FolderRefused("The directory " + root + " belongs to the host "
                    + stored.orElseThrow().address()
                    + ", and cannot start as " + address
                    + ". Correct --advertise and --port. To change a host's address,"
                    + " start a new host with another directory and --replace "
                    + stored.orElseThrow().address() + ".");
        }
        try {
            PrivateFiles.createDirectory(root);
            Durable.syncParent(root.toRealPath());
        } catch (IOException e) {
            if (!Files.isDirectory(root)) {
                throw new FolderRefused("The directory " + root + " cannot be created: " + e, e);
            }
        }
        DataFolder locked =
                DataFolder.open(own(root), Version.PROGRAM, () -> Stamp.fresh(Version.PROGRAM, ids.uuid(), ids.uuid()));
        // Another process may have changed the file until the lock was taken.
        HostFile file = read(root).orElse(HostFile.empty(address));
        if (file.cluster() == null) {
            // A host without a cluster can still change its address.
            file = HostFile.empty(address).given(HostProfile.OMITTED.over(file.profile()));
        }
        return new HostDirectory(root, locked, file);
    }

    private static void checkEmpty(Path root) {
        if (Stamp.isIn(root) || Files.exists(root.resolve("members"))) {
            throw new FolderRefused("The directory " + root + " holds "
                    + (Stamp.isIn(root)
                            ? "the data of a mongod. Move that data with 'ostraka restore --start-on' or 'ostraka sync'"
                            : "members, but " + own(root).resolve(FILE) + " is missing. Restore that file")
                    + ", or choose an empty directory.");
        }
        if (!Stamp.isIn(own(root))) {
            DataFolder.checkNotForeign(root);
        }
    }

    /** Returns what a host has stored, without locking its directory. */
    public static Optional<HostFile> read(Path root) {
        Path path = own(root).resolve(FILE);
        try {
            return Files.exists(path)
                    ? Optional.of(
                            Records.decode(
                                    HostFile.class,
                                    BsonDocument.parse(
                                            CheckedFile.read(path)
                                                    .orElseThrow(
                                                            () -> new FolderRefused(
                                                                    "The file " + path
                                                                            + " is damaged. Keep this directory, and start the host with a new one; the other hosts then rebuild its members.")))))
                    : Optional.empty();
        } catch (IOException e) {
            throw new FolderRefused("The file " + path + " cannot be read: " + e, e);
        }
    }

    /** Makes a host of a directory whose members {@code ostraka restore} has written. */
    public static void createRestored(Path root, HostFile restored) throws IOException {
        CheckedFile.replace(
                Durable.createDirectories(own(root)).resolve(FILE),
                Records.encode(restored).toJson());
    }

    /** Returns the directory with the host's ID, lock and process ID. */
    public static Path own(Path root) {
        return root.resolve(OWN);
    }

    public static Path member(Path root, String set) {
        return root.resolve("members").resolve(set);
    }

    Path root() {
        return root;
    }

    String hostId() {
        return locked.stamp().memberId().toString();
    }

    HostFile file() {
        return file;
    }

    /** Stores a change durably before any thread sees it. */
    void update(UnaryOperator<HostFile> change) {
        writing.lock();
        try {
            HostFile next = change.apply(file);
            if (!next.equals(file)) {
                CheckedFile.replace(
                        own(root).resolve(FILE), Records.encode(next).toJson());
                file = next;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            writing.unlock();
        }
    }

    @Override
    public void close() {
        locked.close();
    }
}
