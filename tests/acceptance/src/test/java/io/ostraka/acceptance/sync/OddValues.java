package io.ostraka.acceptance.sync;

import io.ostraka.acceptance.reference.RepeatedNames;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.bson.BsonDocument;
import org.bson.RawBsonDocument;

/** Builds documents that a driver would change by decoding them. */
public final class OddValues {
    private static final Map<String, String> BYTES = Map.of("<1>", "<\u00e9>", "<2>", "<\u00e8>", "<3>", "<\u00ff>");

    private OddValues() {}

    /** Parses shell syntax. {@code <1>} to {@code <3>} become Latin-1 bytes, and {@code a~2} repeats the name {@code a}. */
    public static RawBsonDocument parse(String json) {
        return encode(BsonDocument.parse(json));
    }

    public static RawBsonDocument encode(BsonDocument document) {
        String bytes =
                new String(RepeatedNames.encode(document, text -> text).toByteArray(), StandardCharsets.ISO_8859_1);
        for (Map.Entry<String, String> marker : BYTES.entrySet()) {
            bytes = bytes.replace(marker.getKey(), marker.getValue());
        }
        return new RawBsonDocument(bytes.getBytes(StandardCharsets.ISO_8859_1));
    }
}
