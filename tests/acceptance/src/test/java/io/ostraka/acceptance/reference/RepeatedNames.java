package io.ostraka.acceptance.reference;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.List;
import java.util.function.UnaryOperator;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Writes and reads BSON with repeated field names. In a {@link BsonDocument}, the second {@code a} is spelled {@code a~2}. */
public final class RepeatedNames {
    private RepeatedNames() {}

    /** Appends a field, numbering its name if the document already has it. */
    public static BsonDocument append(BsonDocument document, String name, BsonValue value) {
        String key = name;
        for (int n = 2; document.containsKey(key); n++) {
            key = name + "~" + n;
        }
        return document.append(key, value);
    }

    /** Encodes a document without the numbering, passing every string value through {@code strings}. */
    public static RawDocument encode(BsonDocument document, UnaryOperator<String> strings) {
        RawBuilder out = new RawBuilder();
        document.forEach((name, value) -> write(out, name, value, strings));
        return out.build();
    }

    private static void write(RawBuilder out, String key, BsonValue value, UnaryOperator<String> strings) {
        String name = key.indexOf('~') < 0 ? key : key.replaceFirst("~\\d+$", "");
        switch (value) {
            case BsonDocument document -> out.put(name, encode(document, strings));
            case BsonArray array -> {
                out.openArray(name);
                for (int i = 0; i < array.size(); i++) {
                    write(out, Integer.toString(i), array.get(i), strings);
                }
                out.close();
            }
            case BsonString string -> out.put(name, strings.apply(string.getValue()));
            default -> out.put(name, value);
        }
    }

    /** Decodes a document, numbering repeated names. */
    public static BsonDocument decode(RawDocument raw) {
        BsonDocument document = new BsonDocument();
        for (RawCursor field = raw.cursor(); field.next(); ) {
            append(document, field.name(), read(field));
        }
        return document;
    }

    private static BsonValue read(RawCursor field) {
        if (field.isArray()) {
            return new BsonArray(List.copyOf(decode(field.document()).values()));
        }
        return field.isDocument() ? decode(field.document()) : field.value();
    }
}
