package io.ostraka.replication.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A channel to a real file that reports its writes to a {@link Mount}. Its syncs go to the emulated disk only. */
@NullMarked
final class RecordingChannel extends FileChannel {
    private static final int TRANSFER_BYTES = 1 << 20;

    private final FileChannel real;
    private final Mount mount;
    private final @Nullable CachedFile file;
    private final Path name;
    private final boolean syncsEachWrite;

    RecordingChannel(
            FileChannel real, Mount mount, @Nullable CachedFile file, Path name, Set<? extends OpenOption> options) {
        this.real = real;
        this.mount = mount;
        this.file = file;
        this.name = name;
        syncsEachWrite = options.contains(StandardOpenOption.SYNC) || options.contains(StandardOpenOption.DSYNC);
    }

    @Override
    public synchronized int write(ByteBuffer source) throws IOException {
        long position = real.position();
        return record(source, position, () -> real.write(source));
    }

    @Override
    public int write(ByteBuffer source, long position) throws IOException {
        return record(source, position, () -> real.write(source, position));
    }

    private int record(ByteBuffer source, long position, Mount.Operation<Integer> write) throws IOException {
        ByteBuffer bytes = source.duplicate();
        int written =
                mount.apply(write, _ -> Objects.requireNonNull(file).write(position, bytes.limit(source.position())));
        if (syncsEachWrite) {
            force(false);
        }
        return written;
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
        long written = 0;
        for (int i = offset; i < offset + length; i++) {
            while (sources[i].hasRemaining()) {
                written += write(sources[i]);
            }
        }
        return written;
    }

    @Override
    public long transferFrom(ReadableByteChannel source, long position, long count) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(count, TRANSFER_BYTES));
        return source.read(bytes) <= 0 ? 0 : write(bytes.flip(), position);
    }

    @Override
    public FileChannel truncate(long size) throws IOException {
        var _ = mount.apply(() -> real.truncate(size), tree -> tree.truncate(Objects.requireNonNull(file), size, name));
        return this;
    }

    @Override
    public void force(boolean metadata) throws IOException {
        if (!real.isOpen()) {
            throw new ClosedChannelException();
        }
        mount.sync(file);
    }

    @Override
    public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
        if (mode.equals(MapMode.READ_WRITE)) {
            throw new UnsupportedOperationException("The emulated disk cannot see writes to mapped memory");
        }
        return real.map(mode, position, size);
    }

    @Override
    public int read(ByteBuffer target) throws IOException {
        return real.read(target);
    }

    @Override
    public long read(ByteBuffer[] targets, int offset, int length) throws IOException {
        return real.read(targets, offset, length);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        return real.read(target, position);
    }

    @Override
    public long position() throws IOException {
        return real.position();
    }

    @Override
    public FileChannel position(long position) throws IOException {
        real.position(position);
        return this;
    }

    @Override
    public long size() throws IOException {
        return real.size();
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
        return real.transferTo(position, count, target);
    }

    @Override
    public FileLock lock(long position, long size, boolean shared) throws IOException {
        return real.lock(position, size, shared);
    }

    @Override
    public FileLock tryLock(long position, long size, boolean shared) throws IOException {
        return real.tryLock(position, size, shared);
    }

    @Override
    protected void implCloseChannel() throws IOException {
        real.close();
    }
}
