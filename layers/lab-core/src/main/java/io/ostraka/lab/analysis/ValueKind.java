package io.ostraka.lab.analysis;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import org.bson.BsonDateTime;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** What the form of a value says about when it was created. */
@NullMarked
enum ValueKind {
    /** A date, or a string or number that spells one. */
    DATE,
    /** An identifier that starts with its creation time: an ObjectId, a ULID, or a UUID of version 6 or 7. */
    TIME_ID,
    /** A UUID of version 1. It starts with the low bits of the time, so a sample looks random although neighbors in time are adjacent. */
    CYCLIC_ID,
    /** A UUID of version 3, 4 or 5. */
    RANDOM_ID,
    /** A name, an address or a flag. */
    TEXT,
    /** A number or an opaque identifier, which may come from a counter or a clock. */
    UNKNOWN;

    private static final Pattern ISO_DATE =
            Pattern.compile("(?s)(19|20)\\d\\d[-/](0[1-9]|1[0-2]|W\\d\\d|Q\\d)([-/]\\d\\d.*)?");
    private static final Pattern COMPACT_DATE = Pattern.compile("20[0-4]\\d(0[1-9]|1[0-2])([0-3]\\d(\\d\\d){0,3})?");
    private static final Pattern UUID_TEXT =
            Pattern.compile("(?i)(?:[a-z]+[_:-])?(\\p{XDigit}{8}(-?\\p{XDigit}{4}){3}-?\\p{XDigit}{12})");
    private static final Pattern OBJECT_ID_TEXT = Pattern.compile("(?i)[4-7]\\p{XDigit}{23}");
    private static final Pattern ULID = Pattern.compile("(?i)(?:[a-z]+[_:-])?(0[12][0-9A-HJKMNP-TV-Z]{24})");
    private static final Pattern WORDS = Pattern.compile("(?s)\\D{0,15}|\\D* \\D*|.*@.*");
    private static final String BASE32 = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    private static final long EARLIEST_MILLIS =
            Instant.parse("2009-01-01T00:00:00Z").toEpochMilli();
    private static final long GREGORIAN_OFFSET_MILLIS = 12_219_292_800_000L;

    static ValueKind of(BsonValue value) {
        Optional<UUID> uuid = uuid(value);
        if (uuid.isPresent()) {
            return switch (uuid.get().version()) {
                case 1 -> CYCLIC_ID;
                case 3, 4, 5 -> RANDOM_ID;
                case 6, 7 -> TIME_ID;
                default -> UNKNOWN;
            };
        }
        String text = value.isString()
                ? value.asString().getValue()
                : value.isInt32() || value.isInt64()
                        ? Long.toString(value.asNumber().longValue())
                        : "";
        if (value.isDateTime()
                || value.isTimestamp()
                || ISO_DATE.matcher(text).matches()
                || COMPACT_DATE.matcher(text).matches()) {
            return DATE;
        }
        if (millis(value).orElse(0) >= EARLIEST_MILLIS) {
            return TIME_ID;
        }
        return value.isBoolean() || (value.isString() && WORDS.matcher(text).matches()) ? TEXT : UNKNOWN;
    }

    /** Returns the time in a date or an identifier. */
    static OptionalLong millis(BsonValue value) {
        Optional<UUID> uuid = uuid(value);
        if (uuid.isPresent()) {
            long high = uuid.get().getMostSignificantBits();
            return switch (uuid.get().version()) {
                case 1 -> OptionalLong.of(uuid.get().timestamp() / 10_000 - GREGORIAN_OFFSET_MILLIS);
                case 6 -> OptionalLong.of(((high >>> 16) << 12) / 10_000 - GREGORIAN_OFFSET_MILLIS);
                case 7 -> OptionalLong.of(high >>> 16);
                default -> OptionalLong.empty();
            };
        }
        return switch (value) {
            case BsonDateTime date -> OptionalLong.of(date.getValue());
            case BsonObjectId id -> OptionalLong.of(id.getValue().getTimestamp() * 1_000L);
            case BsonString text -> millis(text.getValue());
            default -> OptionalLong.empty();
        };
    }

    /** Returns the time in a field that is known to be a clock, which can also be an ISO string or a Unix time in any unit. */
    static OptionalLong clockMillis(BsonValue value) {
        if (value.isNumber() && of(value) != DATE) {
            return DoubleStream.of(1e3, 1, 1e-3, 1e-6)
                    .mapToLong(unit -> (long) (unit * value.asNumber().doubleValue()))
                    .filter(millis -> millis > EARLIEST_MILLIS / 2 && millis < EARLIEST_MILLIS * 3)
                    .findFirst();
        }
        if (value instanceof BsonString text && of(value) == DATE) {
            try {
                return OptionalLong.of(
                        LocalDateTime.parse(text.getValue().replace(' ', 'T'), DateTimeFormatter.ISO_DATE_TIME)
                                .toInstant(ZoneOffset.UTC)
                                .toEpochMilli());
            } catch (DateTimeParseException _) {
                return OptionalLong.empty();
            }
        }
        return value instanceof BsonTimestamp time ? OptionalLong.of(time.getTime() * 1_000L) : millis(value);
    }

    private static OptionalLong millis(String text) {
        if (OBJECT_ID_TEXT.matcher(text).matches()) {
            return OptionalLong.of(Long.parseLong(text, 0, 8, 16) * 1_000);
        }
        Matcher ulid = ULID.matcher(text);
        return ulid.matches()
                ? ulid.group(1)
                        .chars()
                        .limit(10)
                        .mapToLong(digit -> BASE32.indexOf(Character.toUpperCase(digit)))
                        .reduce((high, low) -> high * 32 + low)
                : OptionalLong.empty();
    }

    static Optional<UUID> uuid(BsonValue value) {
        byte[] bytes = value.isBinary() ? value.asBinary().getData() : new byte[0];
        if (value.isString()) {
            Matcher text = UUID_TEXT.matcher(value.asString().getValue());
            bytes = text.matches() ? HexFormat.of().parseHex(text.group(1).replace("-", "")) : bytes;
        }
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        return bytes.length == 16
                ? Optional.of(new UUID(buffer.getLong(), buffer.getLong())).filter(uuid -> uuid.variant() == 2)
                : Optional.empty();
    }
}
