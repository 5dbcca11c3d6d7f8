package io.ostraka.wire.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Makes new connections take turns for the key exchange and signature of their handshake. If a thousand computed at once, all would
 * finish last, and would starve the JIT compiler that makes them fast. The turn ends when the handshake has to wait for its peer.
 * Used by the connection's thread.
 */
@NullMarked
final class HandshakeTurn extends InputStream {
    /** The cores belong to the JVM, so its servers share these. */
    private static final Semaphore CORES = new Semaphore(Runtime.getRuntime().availableProcessors(), true);

    private static final long MAX_WAIT_SECONDS = 60;

    private final InputStream consumed;
    private final InputStream socket;
    private boolean hasTurn;

    /** Waits for a turn. The stream then returns {@code consumed} and the socket's bytes that have arrived, and ends with the turn. */
    HandshakeTurn(byte[] consumed, InputStream socket) throws IOException {
        this.consumed = new ByteArrayInputStream(consumed);
        this.socket = socket;
        try {
            hasTurn = CORES.tryAcquire(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        if (!hasTurn) {
            throw new InterruptedIOException("too many TLS handshakes are waiting");
        }
    }

    @Override
    public int read() throws IOException {
        return source().read();
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        return source().read(buffer, offset, length);
    }

    private InputStream source() throws IOException {
        if (consumed.available() > 0) {
            return consumed;
        }
        if (hasTurn && socket.available() > 0) {
            return socket;
        }
        close();
        return nullInputStream();
    }

    /** Ends the turn. */
    @Override
    public void close() {
        if (hasTurn) {
            hasTurn = false;
            CORES.release();
        }
    }
}
