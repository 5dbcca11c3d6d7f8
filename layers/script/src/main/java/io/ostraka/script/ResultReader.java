package io.ostraka.script;

import static io.ostraka.core.error.ErrorCode.BSON_OBJECT_TOO_LARGE;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.time.Cancellation;
import java.util.Base64;
import java.util.Map;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDecimal128;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonJavaScript;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonNull;
import org.bson.BsonObjectId;
import org.bson.BsonRegularExpression;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonUndefined;
import org.bson.BsonValue;
import org.bson.types.Decimal128;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/**
 * Reads a value that {@code runtime.js} has encoded. Each value starts with a letter for its type. A number ends with a semicolon,
 * and a string follows its length. A script can tamper with the encoder, so any text must be safe to read.
 */
@NullMarked
final class ResultReader {
    /** The size of the largest document, with the room that MongoDB adds to it. */
    static final int MAX_BYTES = (16 << 20) + (16 << 10);

    private static final int MAX_DEPTH = 150;
    private static final int VALUES_PER_CHARGE = 1_024;
    private static final int HEAP_BYTES_PER_VALUE = 100;

    private final String text;
    private final Map<Integer, RawDocument> originals;
    private int at;
    private long values;

    private ResultReader(String text, Map<Integer, RawDocument> originals) {
        this.text = text;
        this.originals = originals;
    }

    /** Reads one value. As in MongoDB, a top-level {@code undefined} is null and a new object starts with its {@code _id}. */
    static BsonValue read(String text, Map<Integer, RawDocument> originals) {
        BsonValue value = new ResultReader(text, originals).value(0);
        return value instanceof BsonUndefined ? BsonNull.VALUE : value;
    }

    static void checkSize(long bytes) {
        if (bytes > MAX_BYTES) {
            throw BSON_OBJECT_TOO_LARGE.because(
                    "A script returned %d bytes, but the limit is %d bytes", bytes, MAX_BYTES);
        }
    }

    private BsonValue value(int depth) {
        if (depth > MAX_DEPTH) {
            throw location(17279, "A script returned a value that is nested more than %d levels deep", MAX_DEPTH);
        }
        if (++values % VALUES_PER_CHARGE == 0) {
            Cancellation.check();
            MemoryAccount.current().holdDecoded(values * HEAP_BYTES_PER_VALUE);
        }
        char type = text.charAt(at++);
        return switch (type) {
            case 'd' -> new BsonDouble(Double.parseDouble(token()));
            case 's' -> new BsonString(string());
            case 't', 'f' -> BsonBoolean.valueOf(type == 't');
            case 'n' -> BsonNull.VALUE;
            case 'u' -> new BsonUndefined();
            case '{' -> document(depth);
            case '[' -> array(depth);
            case 'i' -> new BsonInt32(Integer.parseInt(token()));
            case 'l' -> new BsonInt64(Long.parseLong(token()));
            case 'm' -> new BsonDecimal128(Decimal128.parse(token()));
            case 'D' -> new BsonDateTime(Long.parseLong(token()));
            case 'o' -> new BsonObjectId(new ObjectId(token()));
            case 'T' -> new BsonTimestamp(Integer.parseUnsignedInt(token()), Integer.parseUnsignedInt(token()));
            case 'b' ->
                new BsonBinary(
                        (byte) Integer.parseInt(token()), Base64.getDecoder().decode(token()));
            case 'r' -> new BsonRegularExpression(name(), name());
            case 'c' -> new BsonJavaScript(string());
            case '<' -> new BsonMinKey();
            case '>' -> new BsonMaxKey();
            default -> throw new IllegalArgumentException("Unknown type " + type);
        };
    }

    private BsonDocument document(int depth) {
        RawDocument original = originals.get(Integer.parseInt(token()));
        BsonDocument fields = new BsonDocument();
        while (!consume('}')) {
            fields.put(name(), value(depth + 1));
        }
        if (original != null) {
            BsonDocument restored = OriginalTypes.restore(fields, original);
            return depth == 0 && OriginalTypes.isUnchanged(restored, original) ? original.toBson() : restored;
        }
        if (depth > 0 || !fields.containsKey("_id")) {
            return fields;
        }
        BsonDocument idFirst = new BsonDocument("_id", fields.get("_id"));
        idFirst.putAll(fields);
        return idFirst;
    }

    private BsonArray array(int depth) {
        BsonArray elements = new BsonArray();
        while (!consume(']')) {
            elements.add(value(depth + 1));
        }
        return elements;
    }

    private boolean consume(char end) {
        boolean found = text.charAt(at) == end;
        at += found ? 1 : 0;
        return found;
    }

    private String token() {
        String token = text.substring(at, text.indexOf(';', at));
        at += token.length() + 1;
        return token;
    }

    private String string() {
        int length = Integer.parseInt(token());
        at += length;
        return text.substring(at - length, at);
    }

    private String name() {
        String name = string();
        if (name.indexOf(0) >= 0) {
            throw location(16985, "A script returned a field name or pattern with a null character");
        }
        return name;
    }
}
