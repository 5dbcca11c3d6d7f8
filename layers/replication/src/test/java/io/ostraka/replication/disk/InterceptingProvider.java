package io.ostraka.replication.disk;

import static io.ostraka.replication.disk.WrappedPath.unwrap;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.spi.FileSystemProvider;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The default file system of this module's test JVM. It reports the changes under a {@link Mount}, and passes everything
 * on to the JDK's provider. Ratis gets its paths from {@code java.io.File}, so no other file system would see them.
 */
@NullMarked
public final class InterceptingProvider extends FileSystemProvider {
    private static final Map<Path, Mount> MOUNTS = new ConcurrentHashMap<>();

    private interface Action {
        void run() throws IOException;
    }

    private final FileSystemProvider real;
    private final WrappedFileSystem fileSystem;

    /** The JDK calls this constructor. */
    public InterceptingProvider(FileSystemProvider real) {
        this.real = real;
        fileSystem = new WrappedFileSystem(this, real.getFileSystem(URI.create("file:///")));
    }

    static void checkInstalled() {
        if (!(FileSystems.getDefault().provider() instanceof InterceptingProvider)) {
            throw new IllegalStateException("The emulated disk needs the JVM option"
                    + " -Djava.nio.file.spi.DefaultFileSystemProvider=" + InterceptingProvider.class.getName());
        }
    }

    static void add(Mount mount) {
        MOUNTS.put(unwrap(mount.directory()), mount);
    }

    static void removeAll(EmulatedDisk disk) {
        MOUNTS.values().removeIf(mount -> mount.disk().equals(disk));
    }

    private static @Nullable Mount mountOf(Path path) {
        for (Path at = unwrap(path).toAbsolutePath().normalize(); at != null; at = at.getParent()) {
            Mount mount = MOUNTS.get(at);
            if (mount != null) {
                return mount;
            }
        }
        return null;
    }

    private static void change(Path path, Action action, BiConsumer<Mount, FileTree> record) throws IOException {
        Mount mount = mountOf(path);
        if (mount == null) {
            action.run();
            return;
        }
        var _ = mount.apply(
                () -> {
                    action.run();
                    return path;
                },
                tree -> record.accept(mount, tree));
    }

    private static void checkSameMount(Path first, Path second) throws IOException {
        if (!Objects.equals(mountOf(first), mountOf(second))) {
            throw new IOException(first + " and " + second + " are on different disks");
        }
    }

    @Override
    public FileChannel newFileChannel(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        Mount mount = mountOf(path);
        Mount.Operation<FileChannel> open = () -> real.newFileChannel(unwrap(path), options, attributes);
        return mount == null ? open.run() : mount.open(path, options, open);
    }

    @Override
    public SeekableByteChannel newByteChannel(
            Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes) throws IOException {
        return mountOf(path) == null
                ? real.newByteChannel(unwrap(path), options, attributes)
                : newFileChannel(path, options, attributes);
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
        change(
                path,
                () -> real.createDirectory(unwrap(path), attributes),
                (mount, tree) -> tree.link(mount.relative(path), new FileTree.Directory()));
    }

    @Override
    public void createLink(Path link, Path existing) throws IOException {
        checkSameMount(link, existing);
        change(
                link,
                () -> real.createLink(unwrap(link), unwrap(existing)),
                (mount, tree) ->
                        tree.link(mount.relative(link), Objects.requireNonNull(tree.find(mount.relative(existing)))));
    }

    @Override
    public void delete(Path path) throws IOException {
        change(path, () -> real.delete(unwrap(path)), (mount, tree) -> tree.delete(mount.relative(path)));
    }

    @Override
    public void move(Path from, Path to, CopyOption... options) throws IOException {
        checkSameMount(from, to);
        change(
                to,
                () -> real.move(unwrap(from), unwrap(to), options),
                (mount, tree) -> tree.rename(mount.relative(from), mount.relative(to)));
    }

    @Override
    public void copy(Path from, Path to, CopyOption... options) throws IOException {
        if (mountOf(to) == null) {
            real.copy(unwrap(from), unwrap(to), options);
        } else if (Files.isDirectory(from)) {
            createDirectory(to);
        } else {
            try (InputStream bytes = newInputStream(from)) {
                Files.copy(
                        bytes,
                        to,
                        Arrays.stream(options)
                                .filter(StandardCopyOption.REPLACE_EXISTING::equals)
                                .toArray(CopyOption[]::new));
            }
        }
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(Path directory, DirectoryStream.Filter<? super Path> filter)
            throws IOException {
        @SuppressWarnings("StreamResourceLeak") // The returned stream closes it.
        DirectoryStream<Path> entries =
                real.newDirectoryStream(unwrap(directory), entry -> filter.accept(fileSystem.wrap(entry)));
        return new DirectoryStream<>() {
            @Override
            public Iterator<Path> iterator() {
                return StreamSupport.stream(entries.spliterator(), false)
                        .map(fileSystem::wrap)
                        .iterator();
            }

            @Override
            public void close() throws IOException {
                entries.close();
            }
        };
    }

    @Override
    public InputStream newInputStream(Path path, OpenOption... options) throws IOException {
        return real.newInputStream(unwrap(path), options);
    }

    @Override
    public String getScheme() {
        return real.getScheme();
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> environment) throws IOException {
        return real.newFileSystem(uri, environment);
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
        return fileSystem;
    }

    @Override
    public Path getPath(URI uri) {
        return fileSystem.wrap(real.getPath(uri));
    }

    @Override
    public void createSymbolicLink(Path link, Path target, FileAttribute<?>... attributes) throws IOException {
        if (mountOf(link) != null) {
            throw new UnsupportedOperationException("The emulated disk has no symbolic links");
        }
        real.createSymbolicLink(unwrap(link), unwrap(target), attributes);
    }

    @Override
    public Path readSymbolicLink(Path link) throws IOException {
        return fileSystem.wrap(real.readSymbolicLink(unwrap(link)));
    }

    @Override
    public boolean isSameFile(Path first, Path second) throws IOException {
        return real.isSameFile(unwrap(first), unwrap(second));
    }

    @Override
    public boolean isHidden(Path path) throws IOException {
        return real.isHidden(unwrap(path));
    }

    @Override
    public FileStore getFileStore(Path path) throws IOException {
        return real.getFileStore(unwrap(path));
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
        real.checkAccess(unwrap(path), modes);
    }

    @Override
    public boolean exists(Path path, LinkOption... options) {
        return real.exists(unwrap(path), options);
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(Path path, Class<V> type, LinkOption... options) {
        return real.getFileAttributeView(unwrap(path), type, options);
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(Path path, Class<A> type, LinkOption... options)
            throws IOException {
        return real.readAttributes(unwrap(path), type, options);
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options) throws IOException {
        return real.readAttributes(unwrap(path), attributes, options);
    }

    @Override
    public void setAttribute(Path path, String attribute, Object value, LinkOption... options) throws IOException {
        real.setAttribute(unwrap(path), attribute, value, options);
    }
}
