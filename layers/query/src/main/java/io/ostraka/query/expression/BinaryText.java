package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.CONVERSION_FAILURE;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.query.value.Values;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Binary data as text and back, in the formats of {@code $convert}. */
final class BinaryText {
    private static final Pattern UUID_TEXT =
            Pattern.compile("[0-9a-fA-F]{8}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{12}");

    private static final byte UUID_KIND = BsonBinarySubType.UUID_STANDARD.getValue();

    private static final Set<String> FORMATS = Set.of("auto", "base64", "base64url", "hex", "utf8", "uuid");

    private BinaryText() {}

    /** The kind of binary data that {@code to} asks for, 0 where it names none. */
    static byte kind(BsonValue to) {
        if (!(to instanceof BsonDocument words) || !words.containsKey("subtype")) {
            return 0;
        }
        BsonValue kind = words.get("subtype");
        if (!Values.isNumber(kind) || !Values.isWhole(kind) || Values.toLong(kind) < 0 || Values.toLong(kind) > 255) {
            throw location(
                    Values.isNumber(kind) ? 4341107 : 4341108,
                    "In $convert, the 'subtype' must be 0 to 255, not %s",
                    Values.show(kind));
        }
        return (byte) Values.toLong(kind);
    }

    private static String format(BsonValue format, BsonValue input, String to) {
        if (Values.isNullish(format)) {
            throw location(
                    4341115, "Format must be specified when converting from '%s' to '%s'", Values.typeName(input), to);
        }
        return format.isString() ? format.asString().getValue() : Values.show(format);
    }

    /** @param format {@code auto} for that of a UUID or base64, by the kind of the data */
    static BsonValue text(BsonBinary binary, BsonValue format) {
        byte[] data = binary.getData();
        boolean uuid = binary.getType() == UUID_KIND && data.length == 16;
        return new BsonString(
                switch (format(format, binary, "string")) {
                    case "auto" -> uuid ? uuid(data) : Base64.getEncoder().encodeToString(data);
                    case "base64" -> Base64.getEncoder().encodeToString(data);
                    case "base64url" -> Base64.getUrlEncoder().withoutPadding().encodeToString(data);
                    case "hex" -> HexFormat.of().withUpperCase().formatHex(data);
                    case "utf8" -> utf8(binary);
                    case "uuid" -> {
                        if (!uuid) {
                            throw failure(binary, "string");
                        }
                        yield uuid(data);
                    }
                    default -> throw failure(binary, "string");
                });
    }

    private static String uuid(byte[] data) {
        ByteBuffer bytes = ByteBuffer.wrap(data);
        return new UUID(bytes.getLong(), bytes.getLong()).toString();
    }

    private static String utf8(BsonBinary binary) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(binary.getData()))
                    .toString();
        } catch (CharacterCodingException e) {
            throw failure(binary, "string");
        }
    }

    static BsonValue binary(BsonValue value, byte kind, BsonValue format) {
        if (value.isBinary() && (kind != UUID_KIND || value.asBinary().getData().length == 16)) {
            return new BsonBinary(kind, value.asBinary().getData());
        }
        if (!value.isString()) {
            throw failure(value, "binData");
        }
        String text = value.asString().getValue();
        String wanted = format(format, value, "binData");
        if (wanted.equals("uuid") != (kind == UUID_KIND)) {
            throw CONVERSION_FAILURE.because(
                    "$convert requires subtype 4 with format 'uuid', and format 'uuid' with subtype 4");
        }
        try {
            return new BsonBinary(
                    kind,
                    switch (wanted) {
                        case "base64" -> Base64.getDecoder().decode(text);
                        case "base64url" -> Base64.getUrlDecoder().decode(text);
                        case "hex" -> HexFormat.of().parseHex(text);
                        case "utf8" -> text.getBytes(StandardCharsets.UTF_8);
                        case "uuid" -> parsed(value).getData();
                        default -> throw failure(value, "binData");
                    });
        } catch (IllegalArgumentException e) {
            throw failure(value, "binData");
        }
    }

    /** A UUID from its text. */
    static BsonBinary parsed(BsonValue value) {
        if (!value.isString() || !UUID_TEXT.matcher(value.asString().getValue()).matches()) {
            throw failure(value, "binData");
        }
        return new BsonBinary(UUID.fromString(value.asString().getValue()));
    }

    static void checkFormat(BsonValue format) {
        if (Values.isNullish(format)) {
            return;
        }
        if (!format.isString()) {
            throw location(4341114, "$convert requires that 'format' be a string, found: %s", Values.typeName(format));
        }
        if (!FORMATS.contains(format.asString().getValue())) {
            throw location(4341125, "Invalid 'format' argument for $convert: %s", Values.show(format));
        }
    }

    private static RuntimeException failure(BsonValue value, String type) {
        return Conversions.failure(value, type);
    }
}
