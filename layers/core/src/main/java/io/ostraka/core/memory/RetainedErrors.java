package io.ostraka.core.memory;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Bounds the write errors that one request collects. Each can quote a whole document or validator. Thread-safe. */
@NullMarked
public final class RetainedErrors {
    /** Leaves room in one message for 100,000 shortened errors. */
    private static final long MAX_ENCODED_BYTES = 30 << 20;

    /** A router decodes a shard's reply. */
    private static final long MAX_DECODED_BYTES = HeapShare.WRITE_ERRORS.bytes();

    private long encodedBytes;
    private long decodedBytes;
    private boolean full;

    RetainedErrors() {}

    /** Encodes an error of this thread's request. Past the limits, it loses its message and the values that it quotes. */
    public static RawDocument encode(BsonDocument error) {
        return retain(RawDocument.of(error));
    }

    /** Like {@link #encode}, for an error that is already encoded. */
    public static RawDocument retain(RawDocument whole) {
        MemoryAccount request = MemoryAccount.current();
        return request.errors().tryAdd(whole, request) ? whole : shorten(whole);
    }

    /**
     * Applies the limits to a shard's reply as it arrives, so that a router never holds the full errors of every shard. The
     * reply's first error stays whole, because it may be the first of the batch.
     */
    public static RawDocument limitReply(RawDocument reply, MemoryAccount request) {
        if (reply.size() <= MemoryAccount.EXEMPT_BYTES || reply.find("writeErrors") == null) {
            return reply;
        }
        RawBuilder limited = new RawBuilder();
        for (RawCursor field = reply.cursor(); field.next(); ) {
            if (!field.nameEquals("writeErrors")) {
                limited.element(field);
                continue;
            }
            limited.openArray("writeErrors");
            for (RawCursor error = field.document().cursor(); error.next(); ) {
                boolean whole = request.receivedErrors().tryAdd(error.document(), request) || error.nameEquals("0");
                limited.put(error.name(), whole ? error.document() : shorten(error.document()));
            }
            limited.close();
        }
        return limited.build();
    }

    private static RawDocument shorten(RawDocument whole) {
        RawBuilder shortened = new RawBuilder();
        for (RawCursor field = whole.cursor(); field.next(); ) {
            if (field.nameEquals("errmsg")) {
                shortened.put("errmsg", "Details omitted: the batch's errors are too large");
            } else if (!isDetail(field)) {
                shortened.element(field);
            }
        }
        return shortened.build().compact();
    }

    private synchronized boolean tryAdd(RawDocument error, MemoryAccount request) {
        if (!request.isCharged()) {
            return true;
        }
        if (full) {
            return false;
        }
        boolean first = encodedBytes == 0;
        encodedBytes += error.size();
        for (RawCursor field = error.cursor(); field.next(); ) {
            decodedBytes += isDetail(field) ? Decoding.heapBytes(field) : 0;
        }
        long charged = encodedBytes + decodedBytes / MemoryAccount.COPIES;
        full = encodedBytes > MAX_ENCODED_BYTES
                || decodedBytes > MAX_DECODED_BYTES
                || (encodedBytes > MemoryAccount.EXEMPT_BYTES && !request.tryHoldReply((int) charged));
        return first || !full;
    }

    private static boolean isDetail(RawCursor field) {
        return field.nameEquals("errInfo") || field.nameEquals("keyPattern") || field.nameEquals("keyValue");
    }
}
