package io.ostraka.undo.plan;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.collation.Collation;
import io.ostraka.undo.source.CollectionInfo;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.bson.BsonNull;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/**
 * Tells the documents of a collection apart: by {@code _id} and, because that can repeat across shards, by shard key. Both
 * compare under the collection's collation, as the filters that find a document do.
 */
@NullMarked
public final class Identity {
    private static final FieldPath ID = FieldPath.of("_id");

    private final Collation collation;
    private final List<FieldPath> keyFields;

    public Identity(CollectionInfo collection) {
        collation = collection.collation();
        keyFields = collection.shardKeyFields().stream()
                .map(FieldPath::of)
                .filter(field -> !field.first().equals("_id"))
                .toList();
    }

    public static RawDocument idDocument(RawDocument document) {
        return new RawBuilder().value("_id", value(ID, document)).build();
    }

    public ByteBuffer id(RawDocument document) {
        return ByteBuffer.wrap(collation.key(value(ID, document)).bytes());
    }

    public ByteBuffer shardKey(RawDocument document) {
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        keyFields.forEach(
                field -> key.writeBytes(collation.key(value(field, document)).bytes()));
        return ByteBuffer.wrap(key.toByteArray());
    }

    /** Whether the {@code _id} and the shard key have the same bytes in both, which an update in place requires. */
    public boolean hasSameAddress(RawDocument one, RawDocument other) {
        return address(one).equals(address(other));
    }

    /** Returns the filter that finds a document on its shard. */
    public RawDocument address(RawDocument document) {
        RawBuilder filter = new RawBuilder()
                .openDocument("_id")
                .value("$eq", value(ID, document))
                .close();
        for (FieldPath field : keyFields) {
            RawCursor value = value(field, document);
            if (isLiteral(value)) {
                filter.openDocument(field.text()).value("$eq", value).close();
            }
        }
        return filter.build();
    }

    /** Returns the values that {@link #lookup} needs, without the rest of the document. */
    RawDocument lookupValues(RawDocument document) {
        RawBuilder values = new RawBuilder().value("id", value(ID, document));
        keyFields.stream().findFirst().ifPresent(field -> values.value("key", value(field, document)));
        return values.build();
    }

    /** Returns a filter for the {@code _id}s of documents. If {@code targeted}, it may miss those with other shard keys. */
    public RawDocument filter(List<RawDocument> documents, boolean targeted) {
        return lookup(documents.stream().map(this::lookupValues).toList(), targeted);
    }

    RawDocument lookup(List<RawDocument> values, boolean targeted) {
        RawBuilder filter = new RawBuilder();
        addIn(filter, "_id", values, "id");
        if (targeted && !keyFields.isEmpty() && values.stream().allMatch(each -> fitsIn(field(each, "key")))) {
            addIn(filter, keyFields.getFirst().text(), values, "key");
        }
        return filter.build();
    }

    private static void addIn(RawBuilder filter, String path, List<RawDocument> values, String name) {
        filter.openDocument(path).openArray("$in");
        for (int i = 0; i < values.size(); i++) {
            filter.value(Integer.toString(i), field(values.get(i), name));
        }
        filter.close().close();
    }

    private static RawCursor field(RawDocument values, String name) {
        return Objects.requireNonNull(values.find(name));
    }

    /** Unlike {@code $eq}, {@code $in} rejects a document that looks like an operator. */
    private static boolean fitsIn(RawCursor value) {
        return isLiteral(value)
                && !(value.type() == BsonType.DOCUMENT
                        && !value.document().isEmpty()
                        && value.document().firstName().startsWith("$"));
    }

    private static boolean isLiteral(RawCursor value) {
        return value.type() != BsonType.UNDEFINED && value.type() != BsonType.REGULAR_EXPRESSION;
    }

    private static RawCursor value(FieldPath field, RawDocument document) {
        RawCursor value = field.find(document);
        return value == null ? RawCursor.of(BsonNull.VALUE) : value;
    }
}
