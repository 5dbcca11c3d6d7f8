package io.ostraka.core.bson;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonJavaScriptWithScope;
import org.bson.BsonNull;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;
import org.bson.types.ObjectId;

/** Decodes single values: the common types by hand, the rest by the library. Every value that passes {@link BsonCheck} can be decoded. */
public final class RawValues {
    private RawValues() {}

    /** Decodes a string so that encoding it gives the same bytes, even if they are not valid UTF-8. */
    public static BsonString string(byte[] utf8) {
        return MalformedString.decode(utf8, 0, utf8.length);
    }

    /** Returns the bytes by which a string is encoded. The caller must not modify them. */
    public static byte[] utf8(BsonString text) {
        return MalformedString.bytesOf(text);
    }

    /** Decodes a binary value from its stored content, which it takes over. */
    public static BsonBinary binary(byte subtype, byte[] content) {
        return subtype == OldBinary.SUBTYPE ? OldBinary.decode(content) : new BsonBinary(subtype, content);
    }

    /** Whether a value differs once decoded: by invalid UTF-8 in a name or a rare type, or by the order of its regex options. */
    public static boolean changesWhenDecoded(RawCursor value) {
        return switch (value.type()) {
            case DOCUMENT, ARRAY -> {
                for (RawCursor field = value.document().cursor(); field.next(); ) {
                    if (hasInvalidName(field) || changesWhenDecoded(field)) {
                        yield true;
                    }
                }
                yield false;
            }
            case REGULAR_EXPRESSION, SYMBOL, JAVASCRIPT, JAVASCRIPT_WITH_SCOPE, DB_POINTER ->
                ValueOrder.compare(value, RawCursor.of(value.value())) != 0;
            default -> false;
        };
    }

    static boolean hasInvalidName(RawCursor field) {
        return MalformedString.decode(field.array(), field.nameOffset(), field.nameLength()) instanceof MalformedString;
    }

    /** Whether a value contains a string that is not valid UTF-8. */
    public static boolean hasInvalidText(BsonValue value) {
        return switch (value) {
            case BsonArray array -> array.stream().anyMatch(RawValues::hasInvalidText);
            case BsonDocument document -> document.values().stream().anyMatch(RawValues::hasInvalidText);
            default -> value instanceof MalformedString;
        };
    }

    /** Returns a copy in which strings have U+FFFD for invalid UTF-8. */
    public static BsonValue withValidText(BsonValue value) {
        return switch (value) {
            case MalformedString text -> new BsonString(text.getValue());
            case BsonArray array ->
                new BsonArray(array.stream().map(RawValues::withValidText).toList());
            case BsonDocument document -> {
                RawBuilder copy = new RawBuilder();
                document.entrySet().forEach(field -> copy.put(field.getKey(), withValidText(field.getValue())));
                yield copy.build().decode();
            }
            default -> value;
        };
    }

    static BsonValue decode(byte[] bytes, byte type, int at, int size) {
        return switch (type) {
            case 0x01 -> new BsonDouble(Bytes.getDouble(bytes, at));
            case 0x02 -> MalformedString.decode(bytes, at + 4, Bytes.getInt(bytes, at) - 1);
            case 0x03 -> RawDocument.at(bytes, at).decode();
            case 0x04 -> array(bytes, at);
            case 0x05 -> binary(bytes[at + 4], Arrays.copyOfRange(bytes, at + 5, at + size));
            case 0x07 -> new BsonObjectId(new ObjectId(Arrays.copyOfRange(bytes, at, at + 12)));
            case 0x08 -> BsonBoolean.valueOf(bytes[at] != 0);
            case 0x09 -> new BsonDateTime(Bytes.getLong(bytes, at));
            case 0x0A -> BsonNull.VALUE;
            case 0x0F -> {
                int codeBytes = Bytes.getInt(bytes, at + 4);
                yield new BsonJavaScriptWithScope(
                        new String(bytes, at + 8, codeBytes - 1, StandardCharsets.UTF_8),
                        RawDocument.at(bytes, at + 8 + codeBytes).decode());
            }
            case 0x10 -> new BsonInt32(Bytes.getInt(bytes, at));
            case 0x11 -> new BsonTimestamp(Bytes.getLong(bytes, at));
            case 0x12 -> new BsonInt64(Bytes.getLong(bytes, at));
            default -> byLibrary(bytes, type, at, size);
        };
    }

    private static BsonArray array(byte[] bytes, int at) {
        BsonArray array = new BsonArray();
        RawCursor cursor = RawDocument.at(bytes, at).cursor();
        while (cursor.next()) {
            array.add(cursor.decode());
        }
        return array;
    }

    private static BsonValue byLibrary(byte[] bytes, byte type, int at, int size) {
        byte[] document = new byte[size + 8];
        Bytes.putInt(document, 0, document.length);
        document[4] = type;
        document[5] = 'v';
        System.arraycopy(bytes, at, document, 7, size);
        return new RawBsonDocument(document).get("v");
    }
}
