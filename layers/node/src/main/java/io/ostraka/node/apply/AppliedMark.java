package io.ostraka.node.apply;

import io.ostraka.core.log.LogEvent;
import io.ostraka.replication.LogPosition;
import io.ostraka.storage.directory.FolderRefused;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file outside the store that names the last applied batch, so that startup detects a store or log that has gone back.
 * It is written after the batch is durable and is not synced: it is exact after a process crash, and can lag after a
 * power failure. Not thread-safe.
 */
@NullMarked
public final class AppliedMark implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AppliedMark.class);
    private static final int BODY_BYTES = 40;
    private static final int FILE_BYTES = BODY_BYTES + Integer.BYTES;

    private final Path path;

    /** Unlike a channel, it is not closed by an interrupt. */
    private final RandomAccessFile file;

    private LogPosition position = LogPosition.start(new UUID(0, 0));
    private long time;

    /** Opens the file, or creates an empty one. */
    public AppliedMark(Path path) {
        this.path = path;
        try {
            byte[] stored = Files.exists(path) ? Files.readAllBytes(path) : new byte[0];
            ByteBuffer fields = ByteBuffer.wrap(stored);
            if (stored.length >= FILE_BYTES && fields.getInt(BODY_BYTES) == checksum(stored)) {
                position = new LogPosition(
                        new UUID(fields.getLong(), fields.getLong()), fields.getLong(), fields.getLong());
                time = fields.getLong();
            } else if (stored.length > 0) {
                LogEvent.log(
                        LOG.atWarn(),
                        20_000_900,
                        "{file} is damaged, so this start cannot check the store for lost writes",
                        path);
            }
            file = new RandomAccessFile(path.toFile(), "rw");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    LogPosition position() {
        return position;
    }

    /** Throws {@link FolderRefused} if a recovered store lacks writes that it had applied. */
    void check(AppliedState recovered, Path store) {
        if (Long.compareUnsigned(recovered.time(), time) < 0) {
            throw new FolderRefused("The store in " + store + " ends at entry "
                    + recovered.position().index()
                    + ", but according to " + path + " this member had applied entry " + position.index()
                    + ". That directory, its journal (*.journal, *.log) or the Raft log in raft/ is missing, damaged or an older copy."
                    + " Put the files back, or see docs/runbooks/damaged-file.md.");
        }
    }

    /** Records a durable state. Replaying a log does not move the mark back. */
    void advance(AppliedState state) {
        if (Long.compareUnsigned(state.time(), time) <= 0) {
            return;
        }
        position = state.position();
        time = state.time();
        ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES)
                .putLong(position.incarnation().getMostSignificantBits())
                .putLong(position.incarnation().getLeastSignificantBits())
                .putLong(position.term())
                .putLong(position.index())
                .putLong(time);
        try {
            file.seek(0);
            file.write(bytes.putInt(checksum(bytes.array())).array());
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot write " + path, e);
        }
    }

    private static int checksum(byte[] bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, 0, BODY_BYTES);
        return (int) checksum.getValue();
    }

    @Override
    public void close() {
        try {
            file.close();
        } catch (IOException e) {
            LogEvent.log(LOG.atWarn(), 20_000_901, "Cannot close {file}", path, e);
        }
    }
}
