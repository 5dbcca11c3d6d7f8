package io.ostraka.core.error;

import org.bson.BsonDocument;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** Prints documents for messages. The whole JSON of a client's document can take twelve times its size. */
@NullMarked
public final class MessageJson {
    private static final int MAX_LENGTH = 64 << 10;
    private static final JsonWriterSettings SETTINGS =
            JsonWriterSettings.builder().maxLength(MAX_LENGTH).build();

    private MessageJson() {}

    /** Returns the JSON of a document, or its start and an ellipsis. */
    public static String of(BsonDocument document) {
        String json = document.toJson(SETTINGS);
        return json.length() < MAX_LENGTH ? json : json + "...";
    }
}
