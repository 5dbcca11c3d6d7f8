package io.ostraka.wire.auth;

import static io.ostraka.core.error.ErrorCode.TIME_PROOF_MISMATCH;

import io.ostraka.core.bson.Bytes;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.Arrays;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/** Signs cluster times with a random key of this process, so that a signature reveals nothing about the key file. Thread-safe. */
@NullMarked
public final class ClusterTimeSigner {
    /** The times of one second share a signature, so most replies reuse the cached one. */
    private static final long RANGE_MASK = 0xFFFF_FFFFL;

    private static final int HASH_BYTES = 20;
    private static final int KEY_ID_BITS = 62;

    private record SignedRange(long end, RawDocument field) {}

    private final SharedSecret key = new SharedSecret(SharedSecret.randomBytes());
    private final long keyId;
    private volatile SignedRange cached = new SignedRange(0, RawDocument.EMPTY);

    ClusterTimeSigner() {
        // The top bits are fixed: JavaScript drivers would echo a small ID as a double.
        keyId = (Bytes.getLong(key.sign("keyId"), 0) >>> 2) | (1L << KEY_ID_BITS);
    }

    /** Returns a document that holds the {@code signature} field for a time. */
    public RawDocument sign(BsonTimestamp time) {
        long end = time.getValue() | RANGE_MASK;
        SignedRange range = cached;
        if (range.end() != end) {
            range = new SignedRange(
                    end,
                    RawDocument.of(new BsonDocument(
                            "signature",
                            new BsonDocument("hash", new BsonBinary(hash(key, end)))
                                    .append("keyId", new BsonInt64(keyId)))));
            cached = range;
        }
        return range.field();
    }

    /**
     * Verifies the signature in a {@code $clusterTime} document. Throws TimeProofMismatch if it is wrong.
     *
     * <p>Another process's signature cannot be verified. Its time is accepted, as causal consistency requires, and the
     * clock limits how far it advances.
     *
     * @return false if the time is unsigned, which is normal during a transition to authentication
     */
    public boolean verify(BsonTimestamp time, RawDocument gossip) {
        RawCursor field = gossip.find("signature");
        RawDocument signature = field != null && field.isDocument() ? field.document() : RawDocument.EMPTY;
        if (!(signature.get("keyId") instanceof BsonInt64 id)) {
            return false;
        }
        if (id.getValue() != keyId) {
            return id.getValue() >>> KEY_ID_BITS == 1;
        }
        if (!SharedSecret.matches(hash(key, time.getValue() | RANGE_MASK), signature.get("hash"))) {
            throw TIME_PROOF_MISMATCH.because("Proof does not match the cluster time");
        }
        return true;
    }

    private static byte[] hash(SharedSecret key, long rangeEnd) {
        byte[] time = new byte[Long.BYTES];
        Bytes.putLong(time, 0, rangeEnd);
        return Arrays.copyOf(key.sign("time", time), HASH_BYTES);
    }
}
