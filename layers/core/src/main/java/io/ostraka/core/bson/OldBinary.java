package io.ostraka.core.bson;

import java.util.Arrays;
import java.util.HexFormat;
import org.bson.BsonBinary;
import org.jspecify.annotations.NullMarked;

/**
 * Binary subtype 2 repeats its length at the start of its content, and a decoded value omits that length. MongoDB also stores
 * values in which it is wrong. Their data is a marker and the whole content, because {@code BsonDocument.clone} would drop a subclass.
 */
@NullMarked
final class OldBinary {
    static final byte SUBTYPE = 2;

    private static final byte[] MARKER = HexFormat.of().parseHex("c1f7a9e05b3d48629e1d07b4f2a6c853");

    private OldBinary() {}

    static BsonBinary decode(byte[] content) {
        boolean valid = content.length >= Integer.BYTES && Bytes.getInt(content, 0) == content.length - Integer.BYTES;
        // Valid data that starts with the marker is marked too, so that encoding is unambiguous.
        if (valid && !hasMarker(content, Integer.BYTES)) {
            return new BsonBinary(SUBTYPE, Arrays.copyOfRange(content, Integer.BYTES, content.length));
        }
        return new BsonBinary(SUBTYPE, prepend(MARKER, content));
    }

    /** Returns the stored content of a binary value of any subtype. The caller must not modify it. */
    static byte[] contentOf(BsonBinary value) {
        byte[] data = value.getData();
        if (value.getType() != SUBTYPE) {
            return data;
        }
        if (hasMarker(data, 0)) {
            return Arrays.copyOfRange(data, MARKER.length, data.length);
        }
        byte[] content = prepend(new byte[Integer.BYTES], data);
        Bytes.putInt(content, 0, data.length);
        return content;
    }

    private static boolean hasMarker(byte[] bytes, int offset) {
        int end = offset + MARKER.length;
        return bytes.length >= end && Arrays.equals(bytes, offset, end, MARKER, 0, MARKER.length);
    }

    private static byte[] prepend(byte[] prefix, byte[] rest) {
        byte[] all = Arrays.copyOf(prefix, prefix.length + rest.length);
        System.arraycopy(rest, 0, all, prefix.length, rest.length);
        return all;
    }
}
