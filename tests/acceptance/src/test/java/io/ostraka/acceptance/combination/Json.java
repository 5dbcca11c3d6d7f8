package io.ostraka.acceptance.combination;

import io.ostraka.acceptance.support.Templates;
import java.util.Arrays;
import java.util.Collection;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;

/** Builds commands from templates, and abbreviates values for failure reports. */
final class Json {
    private static final JsonWriterSettings EXACT =
            JsonWriterSettings.builder().outputMode(JsonMode.EXTENDED).build();
    private static final int MAX_CHARACTERS = 400;

    private Json() {}

    /** Parses a template. An argument that is a BSON value keeps its type. */
    static BsonDocument json(String template, Object... arguments) {
        return BsonDocument.parse(Templates.format(
                template,
                Arrays.stream(arguments)
                        .map(each -> each instanceof BsonValue value ? exact(value) : each)
                        .toArray()));
    }

    private static String exact(BsonValue value) {
        String wrapped = new BsonDocument("v", value).toJson(EXACT);
        return wrapped.substring(wrapped.indexOf(':') + 1, wrapped.length() - 1);
    }

    static BsonArray array(Collection<? extends BsonValue> values) {
        return new BsonArray(values.stream().toList());
    }

    /** Returns a document with only the first element of long arrays, and without its padding. */
    static String brief(BsonDocument document) {
        String text = shorten(document).asDocument().toJson().replaceAll("\"pad\": \"[^\"]{9,}\"", "\"pad\": …");
        return text.length() <= MAX_CHARACTERS ? text : text.substring(0, MAX_CHARACTERS) + "…";
    }

    private static BsonValue shorten(BsonDocument document) {
        BsonDocument shortened = new BsonDocument();
        document.forEach((name, value) -> {
            if (value instanceof BsonArray array && array.size() > 3) {
                shortened.put(name + " (first of " + array.size() + ")", array.getFirst());
            } else if (!name.equals("lsid")) {
                shortened.put(name, value);
            }
        });
        return shortened;
    }
}
