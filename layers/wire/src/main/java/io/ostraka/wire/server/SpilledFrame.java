package io.ostraka.wire.server;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.wire.transport.Link;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A reply that has no room on the heap, and is sent from a temporary file at its client's pace. */
@NullMarked
final class SpilledFrame implements AutoCloseable {
    /** The JDK keeps a native buffer of the largest write for each thread. */
    private static final int PIECE_BYTES = 64 << 10;

    private final SpillSpace.Run file;

    SpilledFrame(List<ByteBuffer> parts, SpillSpace space) throws IOException {
        try (SpillSpace.Writer writer = space.begin()) {
            for (ByteBuffer part : parts) {
                int end = part.arrayOffset() + part.limit();
                for (int at = part.arrayOffset() + part.position(); at < end; at += PIECE_BYTES) {
                    writer.add(Arrays.copyOfRange(part.array(), at, Math.min(end, at + PIECE_BYTES)));
                }
            }
            file = writer.end();
        } catch (CommandException | UncheckedIOException e) {
            throw new IOException("A reply fits neither in memory nor on disk", e);
        }
    }

    @SuppressWarnings("StreamToIterable") // The link iterates once, so only one piece is on the heap.
    void sendTo(Link link) throws IOException {
        link.send(Stream.generate(file::next).takeWhile(Objects::nonNull).map(ByteBuffer::wrap)::iterator);
    }

    @Override
    public void close() {
        file.close();
    }
}
