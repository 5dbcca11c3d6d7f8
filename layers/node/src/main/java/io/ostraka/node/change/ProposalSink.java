package io.ostraka.node.change;

import io.ostraka.core.bson.RawDocument;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Bytes being written, in the forms of the package page. One thread. */
final class ProposalSink {
    /** Smaller documents are cheaper to copy twice than to remember. */
    private static final int DEFERRED_BYTES = 256;

    @SuppressWarnings("ArrayRecordComponent")
    private record Deferred(int offset, byte[] source, int from, int size) {}

    private final List<Deferred> deferred = new ArrayList<>();
    private byte[] bytes;
    private int length;
    private int deferredBytes;

    ProposalSink(int expected) {
        bytes = new byte[expected];
    }

    void reserve(int more) {
        if (bytes.length - length < more) {
            bytes = Arrays.copyOf(bytes, Math.max(bytes.length * 2, length + more));
        }
    }

    void raw(byte value) {
        reserve(1);
        bytes[length++] = value;
    }

    void eight(long value) {
        reserve(8);
        for (int shift = 56; shift >= 0; shift -= 8) {
            bytes[length++] = (byte) (value >>> shift);
        }
    }

    void number(long value) {
        reserve(10);
        long left = value;
        while ((left & ~0x7FL) != 0) {
            bytes[length++] = (byte) (left & 0x7F | 0x80);
            left >>>= 7;
        }
        bytes[length++] = (byte) left;
    }

    void signed(long value) {
        number(value << 1 ^ value >> 63);
    }

    void bytes(byte[] value) {
        number(value.length);
        append(value, 0, value.length);
    }

    void document(RawDocument document) {
        append(document.array(), document.offset(), document.size());
    }

    /** Adds a document that is copied only by {@link #toByteArray}, unless it is small. */
    void defer(RawDocument document) {
        if (document.size() < DEFERRED_BYTES) {
            document(document);
        } else {
            deferred.add(new Deferred(length, document.array(), document.offset(), document.size()));
            deferredBytes = Math.addExact(deferredBytes, document.size());
        }
    }

    /** Adds a length and bytes, which are copied only by {@link #toByteArray}. */
    void defer(ByteBuffer value) {
        number(value.remaining());
        deferred.add(new Deferred(length, value.array(), value.arrayOffset() + value.position(), value.remaining()));
        deferredBytes = Math.addExact(deferredBytes, value.remaining());
    }

    /** Returns the buffer space that {@link #defer} needs. */
    static int bufferedBytes(RawDocument document) {
        return document.size() < DEFERRED_BYTES ? document.size() : 0;
    }

    void optional(Optional<RawDocument> document) {
        raw((byte) (document.isPresent() ? 1 : 0));
        document.ifPresent(this::document);
    }

    private void append(byte[] from, int at, int size) {
        reserve(size);
        System.arraycopy(from, at, bytes, length, size);
        length += size;
    }

    byte[] toByteArray() {
        if (deferred.isEmpty()) {
            return bytes.length == length ? bytes : Arrays.copyOf(bytes, length);
        }
        ByteBuffer all = ByteBuffer.allocate(Math.addExact(length, deferredBytes));
        int from = 0;
        for (Deferred each : deferred) {
            all.put(bytes, from, each.offset() - from).put(each.source(), each.from(), each.size());
            from = each.offset();
        }
        return all.put(bytes, from, length - from).array();
    }

    int size() {
        return length;
    }

    /** Returns the buffer, which may be longer than {@link #size}. Both omit deferred documents. */
    byte[] array() {
        return bytes;
    }
}
