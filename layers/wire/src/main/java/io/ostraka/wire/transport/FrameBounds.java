package io.ostraka.wire.transport;

import io.ostraka.core.error.ErrorCode;

/**
 * Bounds of frames.
 *
 * @param maxBytes of a frame with its header
 */
public record FrameBounds(int maxBytes) {
    /** Bytes of every frame's header. */
    public static final int HEADER = 16;

    /** What clients are told: 48 000 000 bytes. */
    public static final FrameBounds DEFAULT = new FrameBounds(48_000_000);

    /** Fits a handshake or login. Before a login, only messages up to this size are exempt from the memory pool. */
    public static final int HANDSHAKE_BYTES = 4 << 10;

    /** Room for the header and the generic fields around a body. */
    private static final int ENVELOPE_BYTES = 1 << 10;

    int check(int length) throws FrameException {
        if (length < HEADER || length > maxBytes) {
            throw new FrameException("message length " + length + " is not between " + HEADER + " and " + maxBytes);
        }
        return length;
    }

    /** Throws BSONObjectTooLarge for a body at which the receiver would close the connection, which others may share. */
    public static void checkFits(String what, int bodyBytes) {
        if (bodyBytes > DEFAULT.maxBytes() - ENVELOPE_BYTES) {
            throw ErrorCode.BSON_OBJECT_TOO_LARGE.because(
                    "%s has %d bytes, but a message is limited to %d.", what, bodyBytes, DEFAULT.maxBytes());
        }
    }
}
