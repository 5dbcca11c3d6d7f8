package io.ostraka.sync.client;

import io.ostraka.core.bson.RawDocument;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonNumber;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.RawBsonDocument;
import org.bson.codecs.BsonDocumentCodec;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Builds and reads command documents. */
@NullMarked
public final class Bsons {
    private Bsons() {}

    /** Builds a document from alternating names and values. */
    public static BsonDocument doc(Object... pairs) {
        BsonDocument document = new BsonDocument();
        for (int i = 0; i < pairs.length; i += 2) {
            document.put((String) pairs[i], value(pairs[i + 1]));
        }
        return document;
    }

    public static BsonDocument merge(BsonDocument first, BsonDocument second) {
        BsonDocument merged = new BsonDocument();
        merged.putAll(first);
        merged.putAll(second);
        return merged;
    }

    public static BsonDocument without(BsonDocument document, Collection<String> names) {
        BsonDocument copy = merge(document, doc());
        names.forEach(copy::remove);
        return copy;
    }

    /** Returns a string field, or the empty string. */
    public static String text(BsonDocument document, String name) {
        return document.get(name) instanceof BsonString string ? string.getValue() : "";
    }

    public static boolean flag(BsonDocument document, String name) {
        return document.get(name) instanceof BsonNumber number
                ? number.doubleValue() != 0
                : BsonBoolean.TRUE.equals(document.get(name));
    }

    /** Returns a numeric field, or 0. */
    public static long number(BsonDocument document, String name) {
        return document.get(name) instanceof BsonNumber number ? number.longValue() : 0;
    }

    public static List<BsonDocument> documents(BsonDocument document, String name) {
        return document.getArray(name, new BsonArray()).stream()
                .map(BsonValue::asDocument)
                .toList();
    }

    public static List<String> strings(BsonDocument document, String name) {
        return document.getArray(name, new BsonArray()).stream()
                .map(value -> value.asString().getValue())
                .toList();
    }

    public static RawBsonDocument encode(BsonDocument document) {
        return new RawBsonDocument(document, new BsonDocumentCodec());
    }

    /** Returns a view of the same bytes for the server's parser, which can copy a field without decoding it. */
    public static RawDocument raw(RawBsonDocument document) {
        return RawDocument.at(document.getBackingArray(), document.getByteOffset());
    }

    /** Returns whether decoding keeps the bytes. It changes invalid UTF-8 and repeated field names. */
    public static boolean survivesDecoding(RawBsonDocument document) {
        return encode(document.decode(new BsonDocumentCodec()))
                .getByteBuffer()
                .asNIO()
                .equals(document.getByteBuffer().asNIO());
    }

    /** Whether two definitions are equal apart from field order and numeric types. */
    public static boolean equivalent(@Nullable BsonValue one, @Nullable BsonValue other) {
        if (one instanceof BsonNumber a && other instanceof BsonNumber b) {
            return a.longValue() == b.longValue() && Double.compare(a.doubleValue(), b.doubleValue()) == 0;
        }
        if (one instanceof BsonDocument a && other instanceof BsonDocument b) {
            return a.size() == b.size() && a.keySet().stream().allMatch(name -> equivalent(a.get(name), b.get(name)));
        }
        return Objects.equals(one, other);
    }

    private static BsonValue value(Object value) {
        return switch (value) {
            case BsonValue bson -> bson;
            case String string -> new BsonString(string);
            case Integer number -> new BsonInt32(number);
            case Long number -> new BsonInt64(number);
            case Boolean bool -> BsonBoolean.valueOf(bool);
            case Collection<?> items ->
                new BsonArray(items.stream().map(Bsons::value).toList());
            default -> throw new IllegalArgumentException("No BSON type for " + value.getClass());
        };
    }
}
