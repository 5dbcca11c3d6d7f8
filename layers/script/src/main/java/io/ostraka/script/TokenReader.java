package io.ostraka.script;

import static io.ostraka.core.error.ErrorCode.JS_INTERPRETER_FAILURE;
import static io.ostraka.core.error.ErrorCode.location;

import java.util.Base64;
import org.bson.BsonBinary;
import org.bson.BsonDecimal128;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonJavaScript;
import org.bson.BsonMaxKey;
import org.bson.BsonMinKey;
import org.bson.BsonObjectId;
import org.bson.BsonRegularExpression;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.bson.types.Decimal128;
import org.bson.types.ObjectId;
import org.jspecify.annotations.NullMarked;

/**
 * Reads a value that {@code encodeSpecial} of {@code runtime.js} has encoded. It starts with a letter for its type. A number ends
 * with a semicolon, and a string follows its length. A script can tamper with the encoder, so any text must be safe to read.
 */
@NullMarked
final class TokenReader {
    private final String text;
    private int at;

    private TokenReader(String text) {
        this.text = text;
    }

    static BsonValue read(String text) {
        try {
            return new TokenReader(text).value();
        } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
            throw JS_INTERPRETER_FAILURE.because("A script returned a value that is not valid BSON");
        }
    }

    /** Rejects a field name or pattern that BSON cannot hold. */
    static String checkName(String name) {
        if (name.indexOf(0) >= 0) {
            throw location(16985, "A script returned a field name or pattern with a null character");
        }
        return name;
    }

    private BsonValue value() {
        char type = text.charAt(at++);
        return switch (type) {
            case 'i' -> new BsonInt32(Integer.parseInt(token()));
            case 'l' -> new BsonInt64(Long.parseLong(token()));
            case 'm' -> new BsonDecimal128(Decimal128.parse(token()));
            case 'o' -> new BsonObjectId(new ObjectId(token()));
            case 'T' -> new BsonTimestamp(Integer.parseUnsignedInt(token()), Integer.parseUnsignedInt(token()));
            case 'b' ->
                new BsonBinary(
                        (byte) Integer.parseInt(token()), Base64.getDecoder().decode(token()));
            case 'r' -> new BsonRegularExpression(checkName(string()), checkName(string()));
            case 'c' -> new BsonJavaScript(string());
            case '<' -> new BsonMinKey();
            case '>' -> new BsonMaxKey();
            default -> throw new IllegalArgumentException("Unknown type " + type);
        };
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
}
