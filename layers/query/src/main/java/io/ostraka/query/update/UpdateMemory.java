package io.ostraka.query.update;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.query.run.OperatorMemory;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Accounts for what update operators build in one document. The sizes of the request and the document do not bound it:
 * {@code $[]} multiplies them, and an array position adds nulls.
 */
@NullMarked
final class UpdateMemory {
    private static final long PATH_BYTES = 120;
    private static final long PATH_PART_BYTES = 48;
    private static final long FIELD_BYTES = 64;
    private static final long DOCUMENT_BYTES = 160;
    private static final long ELEMENT_BYTES = 8;

    /** The type and the name's terminator. */
    private static final int ENCODED_ELEMENT_BYTES = 2;

    private long heapBytes;
    private long reservedBytes;
    private boolean repeatsOperands;

    /** Counts only bytes that remain in the result, so it is a lower bound of the result's size. */
    private long encodedBytes;

    /** Adds a field of the stored document before it is decoded. */
    void addDecoded(RawCursor field) {
        add(Decoding.heapBytes(field), 0);
    }

    /** Adds a path to which a positional path resolves. */
    void addPath(CharSequence path, int parts) {
        repeatsOperands = true;
        add(PATH_BYTES + parts * PATH_PART_BYTES + 2L * path.length(), 0);
    }

    /** Adds a copy of an operand. Without positional paths there is only one, which the request's estimate covers. */
    void addOperand(BsonValue value) {
        if (repeatsOperands) {
            RawCursor encoded = RawCursor.of(value);
            add(value.isDocument() || value.isArray() ? Decoding.heapBytes(encoded) : 0, encoded.valueSize());
        }
    }

    void addField(String name) {
        add(FIELD_BYTES, ENCODED_ELEMENT_BYTES + name.length());
    }

    void addContainer() {
        add(DOCUMENT_BYTES, 0);
    }

    /** Adds the positions by which an array grows, without their values. */
    void addElements(int oldSize, int newSize) {
        for (int i = oldSize; i < newSize; i++) {
            add(ELEMENT_BYTES, ENCODED_ELEMENT_BYTES + Integer.toString(i).length());
        }
    }

    private void add(long heap, int encoded) {
        encodedBytes += encoded;
        Updater.checkSize(encodedBytes);
        heapBytes += heap + MemoryAccount.COPIES * encoded;
        if (heapBytes >= reservedBytes + OperatorMemory.STEP_BYTES) {
            if (heapBytes > MemoryPool.HEAP.maxBytes()) {
                throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                        "Modifying the document needs more than %d bytes. Change fewer array elements at once, or give the server a larger heap.",
                        MemoryPool.HEAP.maxBytes());
            }
            MemoryAccount.current().hold(MemoryUse.DECODED, heapBytes);
            reservedBytes = heapBytes;
        }
    }
}
