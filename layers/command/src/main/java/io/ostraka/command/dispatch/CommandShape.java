package io.ostraka.command.dispatch;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.io.BufferedWriter;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.nio.charset.StandardCharsets;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.codecs.BsonDocumentCodec;
import org.bson.codecs.EncoderContext;
import org.bson.json.JsonWriter;

/** The query shape of a find, distinct or aggregate: the command with filter values replaced by their types. */
public record CommandShape(BsonDocument document) {
    private static final List<String> OF_FIND =
            List.of("filter", "sort", "projection", "skip", "limit", "collation", "let", "min", "max");
    private static final List<String> OF_DISTINCT = List.of("key", "query", "collation");
    private static final List<String> OF_AGGREGATE = List.of("pipeline", "collation", "let");

    /** Returns the shape of a find, distinct or aggregate. */
    public static Optional<CommandShape> of(String database, RawDocument command) {
        String name = String.valueOf(command.firstName());
        List<String> fields = switch (name) {
            case "find" -> OF_FIND;
            case "distinct" -> OF_DISTINCT;
            case "aggregate" -> OF_AGGREGATE;
            default -> List.of();
        };
        if (fields.isEmpty()) {
            return Optional.empty();
        }
        BsonDocument shape = new BsonDocument(
                        "cmdNs", new BsonDocument("db", new BsonString(database)).append("coll", command.get(name)))
                .append("command", new BsonString(name));
        for (String field : fields) {
            RawCursor value = command.find(field);
            if (value != null && !(value.isDocument() && value.document().isEmpty())) {
                shape.append(field, part(field, value));
            }
        }
        return Optional.of(new CommandShape(shape));
    }

    private static BsonValue part(String field, RawCursor value) {
        return switch (field) {
            case "filter", "query", "skip", "limit", "min", "max", "let" -> typed(value);
            case "pipeline" -> stages(value);
            default -> value.value();
        };
    }

    private static BsonValue stages(RawCursor value) {
        if (!value.isDocument() && !value.isArray()) {
            return value.value();
        }
        return children(value, child -> switch (child.name()) {
            case "$match", "$limit", "$skip" -> typed(child);
            default -> stages(child);
        });
    }

    private static BsonValue typed(RawCursor value) {
        if (value.isDocument() || (value.isArray() && hasOnlyDocuments(value.document()))) {
            return children(value, child -> child.nameEquals("$expr") ? stages(child) : typed(child));
        }
        return new BsonString(
                value.isArray() ? "?array<>" : "?" + (value.isNumber() ? "number" : TypeNames.of(value.type())));
    }

    private static boolean hasOnlyDocuments(RawDocument array) {
        for (RawCursor element = array.cursor(); element.next(); ) {
            if (!element.isDocument()) {
                return false;
            }
        }
        return !array.isEmpty();
    }

    /** Returns a document or array with the shapes of its values. */
    private static BsonValue children(RawCursor container, Function<RawCursor, BsonValue> shape) {
        BsonDocument fields = new BsonDocument();
        BsonArray elements = new BsonArray();
        for (RawCursor child = container.document().cursor(); child.next(); ) {
            if (container.isArray()) {
                elements.add(shape.apply(child));
            } else {
                fields.put(child.name(), shape.apply(child));
            }
        }
        return container.isArray() ? elements : fields;
    }

    /** The shape's hash, as 64 hexadecimal digits. */
    public String hash() {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            // The JSON of long field names may not fit in the heap.
            JsonWriter json = new JsonWriter(new BufferedWriter(
                    new OutputStreamWriter(
                            new DigestOutputStream(OutputStream.nullOutputStream(), digest), StandardCharsets.UTF_8),
                    256));
            new BsonDocumentCodec()
                    .encode(json, document, EncoderContext.builder().build());
            json.flush();
            return HexFormat.of().withUpperCase().formatHex(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
