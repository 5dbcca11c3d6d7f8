package io.ostraka.wire.server;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.SpillSpace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A message that waits for memory in a temporary file, or on the heap if no file can be written. */
@NullMarked
final class ParkedFrame implements AutoCloseable {
    /** The JDK keeps a native buffer of the largest write for each thread. */
    private static final int PIECE_BYTES = 64 << 10;

    private final int length;
    private final SpillSpace.@Nullable Run file;
    private final byte[] unspilled;

    ParkedFrame(byte[] frame, SpillSpace space) {
        length = frame.length;
        file = space.isThere() ? tryWrite(frame, space) : null;
        unspilled = file == null ? frame : new byte[0];
    }

    private static SpillSpace.@Nullable Run tryWrite(byte[] frame, SpillSpace space) {
        try (SpillSpace.Writer writer = space.begin()) {
            for (int offset = 0; offset < frame.length; offset += PIECE_BYTES) {
                writer.add(Arrays.copyOfRange(frame, offset, Math.min(frame.length, offset + PIECE_BYTES)));
            }
            return writer.end();
        } catch (CommandException | UncheckedIOException unwritable) {
            return null;
        }
    }

    boolean isOnDisk() {
        return file != null;
    }

    /** Returns the message. Call it at most once. */
    byte[] read() throws IOException {
        if (file == null) {
            return unspilled;
        }
        ByteBuffer frame = ByteBuffer.allocate(length);
        for (byte[] piece = file.next(); piece != null; piece = file.next()) {
            frame.put(piece);
        }
        if (frame.hasRemaining()) {
            throw new IOException("The temporary file of a waiting message was truncated");
        }
        return frame.array();
    }

    @Override
    public void close() {
        if (file != null) {
            file.close();
        }
    }
}
