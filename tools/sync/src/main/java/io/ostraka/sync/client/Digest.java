package io.ostraka.sync.client;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** The hash of a multiset of documents: their number, and the sum of 128 bits of each one's SHA-256. */
@NullMarked
public record Digest(long count, long high, long low) {
    public static final Digest EMPTY = new Digest(0, 0, 0);

    public static Digest of(RawBsonDocument document) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            sha.update(document.getByteBuffer().asNIO());
            ByteBuffer hash = ByteBuffer.wrap(sha.digest());
            return new Digest(1, hash.getLong(), hash.getLong());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    public Digest plus(Digest other) {
        return new Digest(count + other.count, high + other.high, low + other.low);
    }
}
