package io.ostraka.lab.input;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bson.BsonDocument;
import org.bson.BsonType;
import org.bson.codecs.BsonDocumentCodec;
import org.bson.codecs.DecoderContext;
import org.bson.json.JsonParseException;
import org.bson.json.JsonReader;
import org.jspecify.annotations.NullMarked;

/** Parses Extended JSON and the output of the mongo and mongosh shells. */
@NullMarked
public final class ShellJson {
    private static final BsonDocumentCodec CODEC = new BsonDocumentCodec();
    private static final String STRING = "\"(?:[^\"\\\\]++|\\\\.)*+\"|'(?:[^'\\\\]++|\\\\.)*+'";
    private static final Pattern CONSTRUCTOR = Pattern.compile(STRING
            + "|\\b(?:new )?(Long|Int32|Double|Decimal128|Timestamp|Date|Binary\\.createFromBase64)\\(([^()]*+)\\)");

    private static final Pattern DATE = Pattern.compile(
            "(\\$date[\"']?\\s*:\\s*|Date\\(\\s*)([\"'])(\\d{4}-\\d\\d-\\d\\d)[T ]([\\d:.]+) ?(?:Z|([+-]\\d\\d):?(\\d\\d))?\\2");

    private ShellJson() {}

    /** Parses exactly one document, or throws {@link JsonParseException}. */
    public static BsonDocument parse(String text) {
        try {
            return decode(text);
        } catch (JsonParseException e) {
            return decode(CONSTRUCTOR
                    .matcher(normalizeDates(text))
                    .replaceAll(match -> Matcher.quoteReplacement(
                            match.group(1) == null
                                    ? match.group()
                                    : translate(match.group(1), match.group(2).strip()))));
        }
    }

    private static BsonDocument decode(String text) {
        try (JsonReader reader = new JsonReader(text)) {
            BsonDocument document =
                    CODEC.decode(reader, DecoderContext.builder().build());
            if (reader.readBsonType() != BsonType.END_OF_DOCUMENT) {
                throw new JsonParseException("unexpected text after the document");
            }
            return document;
        } catch (RuntimeException e) {
            // The reader reports bad numbers, dates and ObjectIds with unrelated exception types.
            throw new JsonParseException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Accepts a space before the time and an offset without a colon. As in mongosh, no offset means UTC. */
    private static String normalizeDates(String text) {
        return DATE.matcher(text).replaceAll(date -> "$1$2$3T$4" + (date.group(5) == null ? "Z" : "$5:$6") + "$2");
    }

    /** Rewrites a mongosh constructor that the BSON library does not know. */
    private static String translate(String name, String arguments) {
        return switch (name) {
            case "Long" -> "NumberLong(" + arguments + ")";
            case "Int32" -> "NumberInt(" + arguments + ")";
            case "Decimal128" -> "NumberDecimal(" + arguments + ")";
            case "Double" -> "{$numberDouble: '" + arguments.replaceAll("['\"]", "") + "'}";
            case "Timestamp" -> "Timestamp(" + arguments.replaceAll("[^\\d,]", "") + ")";
            case "Date" -> (arguments.matches("-?\\d+") ? "new Date(" : "ISODate(") + arguments + ")";
            default -> {
                int comma = arguments.indexOf(',');
                yield comma < 0
                        ? "BinData(0, " + arguments + ")"
                        : "BinData(" + arguments.substring(comma + 1) + ", " + arguments.substring(0, comma) + ")";
            }
        };
    }
}
