package io.ostraka.script;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.time.Ids;
import java.math.BigDecimal;
import java.math.MathContext;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.types.Decimal128;
import org.jspecify.annotations.NullMarked;

/** The parts of the global functions that Java computes. Each returns a string, and none has an effect. */
@NullMarked
final class HostFunctions {
    private static final int MAX_DECIMAL_LENGTH = 10_000;

    private final Ids ids;
    private final String version;

    HostFunctions(Ids ids, String version) {
        this.ids = ids;
        this.version = version;
    }

    String call(String name, long[] arguments, ResultReader reader) {
        return switch (name) {
            case "random" -> Double.toString(ids.fraction());
            case "objectId" -> ids.objectId().toHexString();
            case "uuid" -> ids.uuid().toString();
            case "version" -> version;
            case "md5" -> md5(reader.readText(arguments[0]));
            case "toHex" -> HexFormat.of().formatHex(Base64.getDecoder().decode(reader.readText(arguments[0])));
            case "toBase64" ->
                Base64.getEncoder().encodeToString(HexFormat.of().parseHex(reader.readText(arguments[0])));
            case "decimal" -> decimal(reader.readText(arguments[0]));
            case "size" -> Integer.toString(size(reader.read(arguments[0], 0)));
            case "compare" ->
                Integer.toString(Integer.signum(
                        ValueOrder.ORDER.compare(reader.read(arguments[0], 1), reader.read(arguments[1], 1))));
            case "equal" ->
                Boolean.toString(encoded(reader.read(arguments[0], 1)).equals(encoded(reader.read(arguments[1], 1))));
            default -> throw new IllegalArgumentException("Unknown host function " + name);
        };
    }

    private static int size(BsonValue value) {
        if (!value.isDocument() && !value.isArray()) {
            throw BAD_VALUE.because("Object.bsonsize takes a document or an array");
        }
        return RawCursor.of(value).valueSize();
    }

    private static RawDocument encoded(BsonValue value) {
        return RawDocument.of(new BsonDocument("", value));
    }

    private static String md5(String text) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(text.getBytes(UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String decimal(String text) {
        if (text.length() > MAX_DECIMAL_LENGTH) {
            throw BAD_VALUE.because("NumberDecimal takes at most %d characters", MAX_DECIMAL_LENGTH);
        }
        try {
            boolean mayNeedRounding = text.length() > MathContext.DECIMAL128.getPrecision();
            return (mayNeedRounding
                            ? new Decimal128(new BigDecimal(text, MathContext.DECIMAL128))
                            : Decimal128.parse(text))
                    .toString();
        } catch (NumberFormatException | ArithmeticException _) {
            throw BAD_VALUE.because("Input is not a valid Decimal128 value: %s", text);
        }
    }
}
