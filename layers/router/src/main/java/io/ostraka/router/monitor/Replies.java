package io.ostraka.router.monitor;

import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBinarySubType;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** Reads optional fields of replies, and writes values as mongosh accepts them. */
@NullMarked
final class Replies {
    /** Also matches an escaped backslash, so that the text after it is not taken for an escape. */
    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:\\\\|u(\\p{XDigit}{4}))");

    private static final Pattern PRINTABLE = Pattern.compile("[\\p{L}\\p{M}\\p{Cs}]");
    private static final JsonWriterSettings SHELL = JsonWriterSettings.builder()
            .outputMode(JsonMode.SHELL)
            .int64Converter((value, writer) -> writer.writeRaw("Long(\"" + value + "\")"))
            .build();
    private static final JsonWriterSettings LABEL = JsonWriterSettings.builder()
            .outputMode(JsonMode.SHELL)
            .int64Converter((value, writer) -> writer.writeRaw(value.toString()))
            .decimal128Converter((value, writer) -> writer.writeRaw(value.toString()))
            .binaryConverter((value, writer) -> writer.writeRaw(binary(value)))
            .dateTimeConverter((value, writer) ->
                    writer.writeRaw(Instant.ofEpochMilli(value).toString()))
            .build();

    private Replies() {}

    static String text(BsonDocument document, String name) {
        return document.get(name) instanceof BsonString text ? text.getValue() : "";
    }

    static long number(BsonDocument document, String name) {
        return document.get(name) instanceof BsonNumber number ? number.longValue() : 0;
    }

    static boolean flag(BsonDocument document, String name) {
        return BsonBoolean.TRUE.equals(document.get(name));
    }

    static BsonDocument section(BsonDocument document, String name) {
        return document.getDocument(name, new BsonDocument());
    }

    static List<BsonDocument> list(BsonDocument document, String name) {
        return document.getArray(name, new BsonArray()).stream()
                .map(BsonValue::asDocument)
                .toList();
    }

    static String adminCommand(Document command) {
        return "db.adminCommand(" + command.toBsonDocument().toJson(SHELL) + ")";
    }

    /** Returns a document as text for reading. */
    static String shell(BsonDocument document) {
        return unescapePrintable(document.toJson(LABEL));
    }

    /** Returns a key's values as text, because JSON numbers cannot hold a hashed key. */
    static String label(BsonDocument key) {
        return key.values().stream()
                .map(value -> new BsonDocument("", value).toJson(LABEL))
                .map(Replies::unescapePrintable)
                .map(json -> json.substring("{\"\": ".length(), json.length() - 1))
                .collect(Collectors.joining(", "));
    }

    /** Uses hexadecimal digits, which sort as the bytes do. */
    private static String binary(BsonBinary value) {
        return value.getType() == BsonBinarySubType.UUID_STANDARD.getValue() && value.getData().length == 16
                ? "UUID(\"" + value.asUuid() + "\")"
                : "HexData(" + Byte.toUnsignedInt(value.getType()) + ", \""
                        + HexFormat.of().formatHex(value.getData()) + "\")";
    }

    /** The JSON writer escapes emoji and combining marks, which makes scripts such as Thai unreadable. */
    private static String unescapePrintable(String json) {
        return ESCAPE.matcher(json).replaceAll(escape -> {
            String character = escape.group(1) == null ? "" : Character.toString(Integer.parseInt(escape.group(1), 16));
            return Matcher.quoteReplacement(PRINTABLE.matcher(character).matches() ? character : escape.group());
        });
    }

    static Document range(BsonDocument min, BsonDocument max) {
        return new Document("min", min)
                .append("max", max)
                .append("from", label(min))
                .append("to", label(max));
    }

    /** Describes a problem and the mongosh command that fixes it. The command is empty if the remedy is outside the database. */
    static Document problem(String code, String title, String detail, String command) {
        return new Document("code", code)
                .append("title", title)
                .append("detail", detail)
                .append("command", command);
    }
}
