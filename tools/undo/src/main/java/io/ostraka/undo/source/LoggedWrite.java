package io.ostraka.undo.source;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.WriteId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A write to one document, as {@code listWrites} returns it. */
@NullMarked
public record LoggedWrite(RawDocument stored) {
    /** The size of {@link #order}, which starts with the cluster time. */
    public static final int ORDER_BYTES = Long.BYTES + 2 * Integer.BYTES;

    public String kind() {
        return field("op").string();
    }

    public Optional<WriteId> id() {
        return stored.get("writeId") instanceof BsonBinary id
                ? Optional.of(WriteId.of(id.getData()))
                : Optional.empty();
    }

    /** The UUID of its collection. */
    public BsonValue uuid() {
        return field("uuid").value();
    }

    /** Returns bytes whose unsigned order is that of the writes to one document. */
    public ByteBuffer order() {
        return ByteBuffer.allocate(ORDER_BYTES)
                .putLong(field("time").value().asTimestamp().getValue())
                .putInt(field("step").int32())
                .putInt(field("number").int32())
                .flip();
    }

    /** Empty for a delete. */
    public Optional<RawDocument> document() {
        return Optional.ofNullable(stored.find("document")).map(RawCursor::document);
    }

    /** Returns the {@code _id} and shard key of the previous or inserted version, with dotted names as nested fields. */
    public RawDocument key() {
        RawBuilder document = new RawBuilder();
        BsonDocument nested = new BsonDocument();
        for (RawCursor field = field("documentKey").document().cursor(); field.next(); ) {
            List<String> path = List.of(field.name().split("[.]", -1));
            if (path.size() == 1) {
                document.element(field);
            } else if (!path.getFirst().equals("_id")) {
                BsonDocument parent = nested;
                for (String name : path.subList(0, path.size() - 1)) {
                    parent = parent.computeIfAbsent(name, _ -> new BsonDocument())
                            .asDocument();
                }
                parent.put(path.getLast(), field.value());
            }
        }
        return document.elements(RawDocument.of(nested)).build();
    }

    private RawCursor field(String name) {
        return Objects.requireNonNull(stored.find(name));
    }
}
