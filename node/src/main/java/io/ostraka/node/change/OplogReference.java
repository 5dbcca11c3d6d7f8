package io.ostraka.node.change;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of an insert's oplog entry that leaves its document in the record. It is an {@link OplogRun} of one
 * entry, cut off before the document.
 */
@NullMarked
public final class OplogReference {
    /** The first data format that has references. */
    public static final int FORMAT = 4;

    private static final byte VERSION = 4;

    /** The version, the collection's ident, the record's number and the document's size. */
    private static final int HEADER_BYTES = 17;

    private static final int SIZE_OFFSET = HEADER_BYTES - Integer.BYTES;

    private OplogReference() {}

    /** Encodes the entry of an insert, which has neither an update nor a document before. */
    public static byte[] encode(long term, Change.DocumentRow row, Change.PutRecord record) {
        OplogRun run = new OplogRun(term, row, Optional.empty());
        // The run ends with two flags: no document after, and none before.
        int kept = run.size() - 2;
        return ByteBuffer.allocate(HEADER_BYTES + kept + 1)
                .put(VERSION)
                .putInt(record.collection())
                .put(record.id().toByteArray())
                .putInt(record.document().size())
                .put(run.array(), 0, kept)
                .put((byte) 1)
                .array();
    }

    public static boolean isOne(byte[] stored) {
        return stored[0] == VERSION;
    }

    /** Returns the key of the record that holds the document. */
    public static byte[] recordKey(byte[] reference) {
        return Arrays.copyOfRange(reference, 1, SIZE_OFFSET);
    }

    /** Returns the size of {@link #expand}'s result, which is what the entry counts towards the oplog's size. */
    public static int expandedSize(byte[] reference) {
        return reference.length - HEADER_BYTES + documentSize(reference) + 1;
    }

    /** Returns the run that contains the document. */
    public static byte[] expand(byte[] reference, byte @Nullable [] record) {
        if (record == null || record.length != documentSize(reference)) {
            throw new IllegalStateException("The record that an oplog entry refers to is missing or has changed");
        }
        return ByteBuffer.allocate(expandedSize(reference))
                .put(reference, HEADER_BYTES, reference.length - HEADER_BYTES)
                .put(record)
                .array();
    }

    private static int documentSize(byte[] reference) {
        return ByteBuffer.wrap(reference).getInt(SIZE_OFFSET);
    }
}
