package io.ostraka.node.legacy;

import io.ostraka.node.change.OplogRun;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of an insert's oplog entry that leaves its document in the record. It is an {@link OplogRun} of one
 * entry, cut off before the document.
 */
@NullMarked
public final class OplogReference {

    private static final byte VERSION = 4;

    /** The version, the collection's ident, the record's number and the document's size. */
    private static final int HEADER_BYTES = 17;

    private static final int SIZE_OFFSET = HEADER_BYTES - Integer.BYTES;

    private OplogReference() {}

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
