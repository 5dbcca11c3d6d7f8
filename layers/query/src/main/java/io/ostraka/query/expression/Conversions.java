package io.ostraka.query.expression;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.CONVERSION_FAILURE;
import static io.ostraka.core.error.ErrorCode.FAILED_TO_PARSE;
import static io.ostraka.core.error.ErrorCode.location;

import io.ostraka.core.error.CommandException;
import io.ostraka.query.date.DateFormat;
import io.ostraka.query.date.DateParser;
import io.ostraka.query.date.DateZone;
import io.ostraka.query.value.Arithmetic;
import io.ostraka.query.value.Decimals;
import io.ostraka.query.value.Values;
import java.math.BigDecimal;
import java.util.List;
import org.bson.BsonBinarySubType;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDecimal128;
import org.bson.BsonDocument;
import org.bson.BsonDouble;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNull;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.bson.types.Decimal128;
import org.bson.types.ObjectId;

/** Conversion between types. Null gives null; what cannot be converted is refused with 241. */
final class Conversions {
    static final List<Function> ALL = List.of(
            Function.named(
                    "$convert",
                    2,
                    List.of("input", "to", "onError", "onNull", "format"),
                    (arguments, _) -> convert(arguments)),
            Function.unary("$isNumber", value -> Values.of(Values.isNumber(value))),
            to("$toBool", "bool"),
            to("$toDate", "date"),
            to("$toDecimal", "decimal"),
            to("$toDouble", "double"),
            to("$toInt", "int"),
            to("$toLong", "long"),
            to("$toObjectId", "objectId"),
            to("$toString", "string"),
            Function.unary("$toUUID", Conversions::toUuid),
            Function.unary("$type", value -> new BsonString(Values.typeName(value))));

    private Conversions() {}

    private static BsonValue toUuid(BsonValue value) {
        return Values.isNullish(value)
                ? BsonNull.VALUE
                : BinaryText.binary(value, BsonBinarySubType.UUID_STANDARD.getValue(), new BsonString("uuid"));
    }

    private static Function to(String name, String type) {
        return Function.unary(name, value -> Values.isNullish(value) ? BsonNull.VALUE : convert(value, type));
    }

    private static BsonValue convert(BsonValue[] arguments) {
        BsonValue input = arguments[0];
        BsonValue format = arguments[4];
        BsonValue to =
                arguments[1] instanceof BsonDocument options ? options.get("type", BsonNull.VALUE) : arguments[1];
        String type = Values.isNullish(to) ? "" : target(to);
        byte subtype = type.equals("binData") ? BinaryText.kind(arguments[1]) : 0;
        if (Values.isNullish(input)) {
            return Function.isOmitted(arguments[3]) ? BsonNull.VALUE : arguments[3];
        }
        if (type.isEmpty()) {
            return BsonNull.VALUE;
        }
        BinaryText.checkFormat(format);
        try {
            if (type.equals("binData")) {
                return BinaryText.binary(input, subtype, format);
            }
            return type.equals("string") && input.isBinary()
                    ? BinaryText.text(input.asBinary(), format)
                    : convert(input, type);
        } catch (CommandException e) {
            if (Function.isOmitted(arguments[2])) {
                throw e;
            }
            return arguments[2];
        }
    }

    private static String target(BsonValue to) {
        if (to.isString()) {
            String name = to.asString().getValue();
            if (Values.typeNumber(name) == 0 && !name.equals("missing")) {
                throw BAD_VALUE.because("Unknown type name: %s", name);
            }
            return name;
        }
        if (!Values.isWholeInt(to) || Values.isTrue(to) && !Values.isTypeNumber((int) Values.toLong(to))) {
            throw FAILED_TO_PARSE.because("$convert's 'to' argument must be a known type, but is %s", Values.show(to));
        }
        return Values.typeName(BsonType.findByValue((int) Values.toLong(to) & 0xFF));
    }

    static BsonValue convert(BsonValue value, String type) {
        return switch (type) {
            case "bool" -> BsonBoolean.valueOf(Values.isTrue(value));
            case "string" -> string(value);
            case "int" -> {
                BsonValue whole = whole(value, type);
                long number = whole.asInt64().getValue();
                if (number != (int) number) {
                    throw failure(value, type);
                }
                yield new BsonInt32((int) number);
            }
            case "long" -> whole(value, type);
            case "double" -> real(value);
            case "decimal" -> decimal(value);
            case "date" -> date(value);
            case "objectId" -> objectId(value);
            default -> throw failure(value, type);
        };
    }

    static CommandException failure(BsonValue value, String type) {
        return CONVERSION_FAILURE.because(
                "Failed to convert %s of type %s to %s in $convert with no onError value",
                Values.show(value), Values.typeName(value), type);
    }

    private static BsonValue string(BsonValue value) {
        return switch (value.getBsonType()) {
            case STRING -> value;
            case BOOLEAN -> new BsonString(value.asBoolean().getValue() ? "true" : "false");
            case OBJECT_ID -> new BsonString(value.asObjectId().getValue().toHexString());
            case DATE_TIME ->
                new BsonString(DateFormat.ISO.format(value.asDateTime().getValue(), DateZone.UTC));
            case INT32, INT64, DOUBLE, DECIMAL128 -> new BsonString(NumberText.shortest(value));
            case BINARY -> BinaryText.text(value.asBinary(), new BsonString("auto"));
            default -> throw failure(value, "string");
        };
    }

    /** Truncates an operand that must be a number in the range of a long. */
    static long coerceToLong(BsonValue value) {
        if (!Values.isNumber(value)) {
            throw location(16004, "can't convert from BSON type %s to long", Values.typeName(value));
        }
        if (value.isDouble() && !Values.isWhole(value) && !(Math.abs(Values.toDouble(value)) < 0x1p63)) {
            throw location(31109, "Can't coerce out of range value %s to long", Values.show(value));
        }
        return Values.toLong(value);
    }

    private static BsonInt64 whole(BsonValue value, String type) {
        switch (value.getBsonType()) {
            case BOOLEAN:
                return new BsonInt64(value.asBoolean().getValue() ? 1 : 0);
            case INT32, INT64:
                return new BsonInt64(value.asNumber().longValue());
            case DOUBLE, DECIMAL128:
                BigDecimal exact = Arithmetic.isFinite(value)
                        ? value.isDouble()
                                ? new BigDecimal(value.asDouble().getValue())
                                : Arithmetic.toBigDecimal(value)
                        : null;
                if (exact == null
                        || exact.signum() != 0 && exact.precision() - exact.scale() > 20
                        || exact.toBigInteger().bitLength() > 63) {
                    throw failure(value, type);
                }
                return new BsonInt64(exact.longValue());
            case DATE_TIME:
                if (type.equals("long")) {
                    return new BsonInt64(value.asDateTime().getValue());
                }
                throw failure(value, type);
            case STRING:
                try {
                    return new BsonInt64(NumberText.parseLong(value.asString().getValue()));
                } catch (NumberFormatException e) {
                    throw failure(value, type);
                }
            default:
                throw failure(value, type);
        }
    }

    private static BsonValue real(BsonValue value) {
        return switch (value.getBsonType()) {
            case DOUBLE -> value;
            case BOOLEAN -> new BsonDouble(value.asBoolean().getValue() ? 1 : 0);
            case INT32, INT64, DECIMAL128 -> {
                double number = Values.toDouble(value);
                if (Double.isInfinite(number) && Arithmetic.isFinite(value) || number == 0 && Values.isTrue(value)) {
                    throw failure(value, "double");
                }
                yield new BsonDouble(number);
            }
            case DATE_TIME -> new BsonDouble(value.asDateTime().getValue());
            case STRING -> {
                String text = value.asString().getValue();
                try {
                    yield new BsonDouble(NumberText.parseDouble(text));
                } catch (NumberFormatException e) {
                    throw failure(value, "double");
                }
            }
            default -> throw failure(value, "double");
        };
    }

    private static BsonValue decimal(BsonValue value) {
        return switch (value.getBsonType()) {
            case DECIMAL128 -> value;
            case BOOLEAN -> new BsonDecimal128(new Decimal128(value.asBoolean().getValue() ? 1 : 0));
            case INT32, INT64 ->
                new BsonDecimal128(new Decimal128(value.asNumber().longValue()));
            case DOUBLE -> Decimals.of(value);
            case DATE_TIME ->
                new BsonDecimal128(new Decimal128(value.asDateTime().getValue()));
            case STRING -> {
                try {
                    yield NumberText.parseDecimal(value.asString().getValue());
                } catch (NumberFormatException e) {
                    throw failure(value, "decimal");
                }
            }
            default -> throw failure(value, "decimal");
        };
    }

    private static BsonValue date(BsonValue value) {
        return switch (value.getBsonType()) {
            case DATE_TIME -> value;
            case INT64, DOUBLE, DECIMAL128 ->
                new BsonDateTime(whole(value, "date").getValue());
            case TIMESTAMP, OBJECT_ID -> new BsonDateTime(DateArguments.millis(value));
            case STRING ->
                new BsonDateTime(DateParser.parse(value.asString().getValue(), DateZone.UTC)
                        .orElseThrow(() -> failure(value, "date")));
            default -> throw failure(value, "date");
        };
    }

    private static BsonValue objectId(BsonValue value) {
        if (value.isObjectId()) {
            return value;
        }
        if (value.isString() && ObjectId.isValid(value.asString().getValue())) {
            return new BsonObjectId(new ObjectId(value.asString().getValue()));
        }
        throw failure(value, "objectId");
    }
}
