package io.ostraka.command.request.write;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.MemoryAccount;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Bounds the upserted {@code _id} values that a request collects from several commands. Not thread-safe. */
@NullMarked
public final class UpsertedIdLimit {
    /** A pipeline can compute values that are far larger than its request. More than this fits in no reply. */
    public static final int MAX_BYTES = 48_000_000;

    /** More than the ordinary values of a full batch. */
    public static final int EXEMPT_BYTES = 8 << 20;

    private int bytes;

    /** Counts a value, and charges the request for it. Throws BSONObjectTooLarge past the limit. */
    public void add(BsonValue id) {
        bytes += RawCursor.of(id).valueSize();
        if (bytes > MAX_BYTES) {
            throw ErrorCode.BSON_OBJECT_TOO_LARGE.because(
                    "The batch stopped because its upserted _id values do not fit in a reply. Send smaller batches.");
        }
        if (bytes > EXEMPT_BYTES) {
            MemoryAccount.current().holdReply(bytes);
        }
    }
}
