package io.ostraka.core.error;

import java.io.StringWriter;
import java.nio.BufferOverflowException;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.bson.codecs.BsonDocumentCodec;
import org.bson.codecs.EncoderContext;
import org.bson.json.JsonWriter;
import org.bson.json.JsonWriterSettings;
import org.jspecify.annotations.NullMarked;

/** Prints documents for messages. The whole JSON of a client's document can take twelve times its size. */
@NullMarked
public final class MessageJson {
    private static final int MAX_LENGTH = 64 << 10;
    private static final BsonDocumentCodec CODEC = new BsonDocumentCodec();
    private static final JsonWriterSettings SETTINGS =
            JsonWriterSettings.builder().build();

    private MessageJson() {}

    /** Returns the JSON of a document, or its start and an ellipsis. */
    public static String of(BsonDocument document) {
        String json = prefix(document, MAX_LENGTH);
        return json.length() < MAX_LENGTH ? json : json + "...";
    }

    /** Returns the JSON of any value, or its start and an ellipsis. */
    public static String ofValue(BsonValue value) {
        return ofValue(value, MAX_LENGTH);
    }

    /** Returns the JSON of a value, or its first {@code length} characters and an ellipsis. */
    public static String ofValue(BsonValue value, int length) {
        int start = "{\"\": ".length();
        String json = prefix(new BsonDocument("", value), start + length + 2);
        String text = json.substring(start, json.length() - 1);
        return text.length() > length ? text.substring(0, length) + "..." : text;
    }

    /** Returns at most {@code length} characters of a document's JSON. */
    public static String prefix(BsonDocument document, int length) {
        StringWriter text = new BoundedWriter(length);
        try {
            CODEC.encode(
                    new JsonWriter(text, SETTINGS),
                    document,
                    EncoderContext.builder().build());
            return text.toString();
        } catch (BufferOverflowException full) {
            return text.getBuffer().substring(0, length);
        }
    }

    /** Stops the encoder, whose own {@code maxLength} setting would spend seconds on the rest of a long string. */
    private static final class BoundedWriter extends StringWriter {
        private final int limit;

        BoundedWriter(int limit) {
            this.limit = limit;
        }

        @Override
        public void write(int character) {
            super.write(character);
            checkLength();
        }

        @Override
        public void write(String text) {
            super.write(text);
            checkLength();
        }

        private void checkLength() {
            if (getBuffer().length() > limit) {
                throw new BufferOverflowException();
            }
        }
    }
}
