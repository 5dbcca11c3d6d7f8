package io.ostraka.sync.client;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.bson.BsonBinary;
import org.bson.BsonNull;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** An {@code _id}, as the bytes of a document with only that field. It is never decoded, which could change it. */
@NullMarked
public record DocumentId(BsonBinary encoded) {
    private static final int MAX_GROUP_SIZE = 1_000;
    private static final int MAX_GROUP_BYTES = 1 << 20;

    public static DocumentId of(RawBsonDocument document) {
        RawCursor id = Bsons.raw(document).find("_id");
        RawBuilder key = id == null ? new RawBuilder().put("_id", BsonNull.VALUE) : new RawBuilder().element(id);
        return new DocumentId(new BsonBinary(key.build().toByteArray()));
    }

    public static RawBsonDocument filter(Collection<DocumentId> ids) {
        RawBuilder filter = new RawBuilder().openDocument("_id").openArray("$in");
        int index = 0;
        for (DocumentId id : ids) {
            filter.value(
                    Integer.toString(index++),
                    Objects.requireNonNull(RawDocument.of(id.encoded.getData()).find("_id")));
        }
        return new RawBsonDocument(filter.close().close().build().toByteArray());
    }

    /** Splits the values, in order, into groups that each fit one {@link #filter}. */
    public static List<List<DocumentId>> groups(Collection<DocumentId> ids) {
        List<List<DocumentId>> groups = new ArrayList<>();
        long bytes = 0;
        for (DocumentId id : ids) {
            if (groups.isEmpty() || groups.getLast().size() == MAX_GROUP_SIZE || bytes + id.size() > MAX_GROUP_BYTES) {
                groups.add(new ArrayList<>());
                bytes = 0;
            }
            groups.getLast().add(id);
            bytes += id.size();
        }
        return groups;
    }

    public RawBsonDocument toDocument() {
        return new RawBsonDocument(encoded.getData());
    }

    public int size() {
        return encoded.getData().length;
    }

    @Override
    public String toString() {
        return toDocument().toJson()
                + (Bsons.survivesDecoding(toDocument())
                        ? ""
                        : " (BSON " + HexFormat.of().formatHex(encoded.getData()) + ")");
    }
}
