package io.ostraka.query.schema;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.memory.MemoryAccount;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the decoded size of one validation error's details, which repeat a value for each rule that it breaks and a rule for each
 * value. They also end when memory is short. Not thread-safe.
 */
@NullMarked
public final class DetailBudget {
    private static final long MAX_BYTES = 12 << 20;
    private static final long OBJECT_BYTES = 64;

    /** The details are also encoded, or printed for the log. */
    private static final long COPIES = 2;

    private long bytes;
    private boolean truncated;

    /** Whether a value or an entry was omitted. */
    public boolean isTruncated() {
        return truncated;
    }

    /** Counts a value of this decoded size. Returns false if it must be omitted. */
    public boolean tryReserve(long heapBytes) {
        if (bytes + heapBytes > MAX_BYTES || !tryCharge(bytes + heapBytes)) {
            truncated = true;
            return false;
        }
        bytes += heapBytes;
        return true;
    }

    /** The request holds the room until its reply is sent. */
    private static boolean tryCharge(long total) {
        return total <= MemoryAccount.EXEMPT_BYTES || MemoryAccount.current().tryHoldExpansion(COPIES * total);
    }

    /** Builds and adds an entry, unless the limit has been reached. */
    public void add(BsonArray list, Supplier<BsonValue> entry) {
        if (tryReserve(0)) {
            long before = bytes;
            list.add(entry.get());
            // The entry's size includes the parts that were counted while it was built.
            bytes = Math.max(bytes, before + sizeOf(list.getLast()));
        }
    }

    private static long sizeOf(BsonValue value) {
        return switch (value) {
            case BsonDocument document ->
                OBJECT_BYTES
                        + document.entrySet().stream()
                                .mapToLong(
                                        field -> OBJECT_BYTES + field.getKey().length() + sizeOf(field.getValue()))
                                .sum();
            case BsonArray array ->
                OBJECT_BYTES + array.stream().mapToLong(DetailBudget::sizeOf).sum();
            case BsonString text -> OBJECT_BYTES + text.getValue().length();
            default -> Decoding.heapBytes(RawCursor.of(value));
        };
    }
}
