package io.ostraka.core.bson;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A string that is not valid UTF-8, which MongoDB stores as it is. Its text has U+FFFD for the invalid bytes, but it is
 * compared and encoded by its original bytes, so that decoding never changes a key or a document.
 */
@NullMarked
final class MalformedString extends BsonString {
    private static final char REPLACEMENT_CHARACTER = 0xFFFD;

    private final byte[] utf8;

    private MalformedString(String text, byte[] utf8) {
        super(text);
        this.utf8 = utf8;
    }

    static BsonString decode(byte[] bytes, int offset, int length) {
        String text = new String(bytes, offset, length, StandardCharsets.UTF_8);
        if (text.indexOf(REPLACEMENT_CHARACTER) < 0) {
            return new BsonString(text);
        }
        byte[] utf8 = Arrays.copyOfRange(bytes, offset, offset + length);
        return Arrays.equals(utf8, text.getBytes(StandardCharsets.UTF_8))
                ? new BsonString(text)
                : new MalformedString(text, utf8);
    }

    /** Returns the bytes of any string or symbol. The caller must not modify them. */
    static byte[] bytesOf(BsonValue value) {
        if (value instanceof MalformedString malformed) {
            return malformed.utf8;
        }
        return (value instanceof BsonString text
                        ? text.getValue()
                        : value.asSymbol().getSymbol())
                .getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MalformedString that && Arrays.equals(utf8, that.utf8);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(utf8);
    }
}
