package io.ostraka.command.admin;

import io.ostraka.command.dispatch.TypeNames;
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
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.codecs.BsonDocumentCodec;
import org.bson.codecs.EncoderContext;
import org.bson.json.JsonWriter;

/** The query shape of a find, distinct or aggregate: the command with filter values replaced by their types. */
record CommandShape(BsonDocument document) {
    private static final List<String> OF_FIND =
            List.of("filter", "sort", "projection", "skip", "limit", "collation", "let", "min", "max");
    private static final List<String> OF_DISTINCT = List.of("key", "query", "collation");
    private static final List<String> OF_AGGREGATE = List.of("pipeline", "collation", "let");

    /** Returns the shape of a find, distinct or aggregate. */
    static Optional<CommandShape> of(String database, RawDocument command) {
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
            BsonValue value = command.get(field);
            if (value != null && !(value.isDocument() && value.asDocument().isEmpty())) {
                shape.append(field, part(field, value));
            }
        }
        return Optional.of(new CommandShape(shape));
    }

    private static BsonValue part(String field, BsonValue value) {
        return switch (field) {
            case "filter", "query", "skip", "limit", "min", "max", "let" -> typed(value);
            case "pipeline" -> stages(value);
            default -> value;
        };
    }

    private static BsonValue stages(BsonValue value) {
        if (value instanceof BsonArray array) {
            return new BsonArray(array.stream().map(CommandShape::stages).toList());
        }
        if (value instanceof BsonDocument document) {
            BsonDocument shape = new BsonDocument();
            document.forEach((name, inner) -> shape.append(
                    name,
                    switch (name) {
                        case "$match", "$limit", "$skip" -> typed(inner);
                        default -> stages(inner);
                    }));
            return shape;
        }
        return value;
    }

    private static BsonValue typed(BsonValue value) {
        if (value instanceof BsonDocument document) {
            BsonDocument shape = new BsonDocument();
            document.forEach((name, inner) -> shape.append(name, name.equals("$expr") ? stages(inner) : typed(inner)));
            return shape;
        }
        if (value instanceof BsonArray array) {
            boolean clauses = !array.isEmpty() && array.stream().allMatch(BsonValue::isDocument);
            return clauses
                    ? new BsonArray(array.stream().map(CommandShape::typed).toList())
                    : new BsonString("?array<>");
        }
        return new BsonString("?" + (value.isNumber() ? "number" : TypeNames.of(value.getBsonType())));
    }

    /** The shape's hash, as 64 hexadecimal digits. */
    String hash() {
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
