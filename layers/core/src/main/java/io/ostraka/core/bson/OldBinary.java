package io.ostraka.core.bson;

import java.util.Arrays;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;

/** Binary subtype 2 repeats its length at the start of its content. MongoDB also stores values in which that length is wrong. */
@NullMarked
final class OldBinary {
    static final byte SUBTYPE = 2;

    /** Holds the whole content, where an ordinary value omits the length. */
    private static final class Malformed extends BsonBinary {
        Malformed(byte[] content) {
            super(SUBTYPE, content);
        }
    }

    private OldBinary() {}

    static BsonBinary decode(byte[] content) {
        return content.length >= Integer.BYTES && Bytes.getInt(content, 0) == content.length - Integer.BYTES
                ? new BsonBinary(SUBTYPE, Arrays.copyOfRange(content, Integer.BYTES, content.length))
                : new Malformed(content);
    }

    /** Returns the stored content of a binary value of any subtype. The caller must not modify it. */
    static byte[] contentOf(BsonBinary value) {
        byte[] data = value.getData();
        if (value.getType() != SUBTYPE || value instanceof Malformed) {
            return data;
        }
        byte[] content = new byte[data.length + Integer.BYTES];
        Bytes.putInt(content, 0, data.length);
        System.arraycopy(data, 0, content, Integer.BYTES, data.length);
        return content;
    }
}
