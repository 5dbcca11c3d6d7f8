package io.ostraka.sync.client;

import static io.ostraka.sync.client.Bsons.doc;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.RawBsonDocument;
import org.jspecify.annotations.NullMarked;

/** An {@code _id}, compared by its bytes. */
@NullMarked
public record DocumentId(BsonBinary encoded) {
    private static final int MAX_GROUP_SIZE = 1_000;
    private static final int MAX_GROUP_BYTES = 1 << 20;

    public static DocumentId of(BsonDocument document) {
        ByteBuffer buffer = Bsons.encode(doc("_id", document.get("_id", BsonNull.VALUE)))
                .getByteBuffer()
                .asNIO();
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return new DocumentId(new BsonBinary(bytes));
    }

    public static BsonDocument filter(Collection<DocumentId> ids) {
        return doc(
                "_id",
                doc("$in", ids.stream().map(id -> id.toDocument().get("_id")).toList()));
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

    public BsonDocument toDocument() {
        return new RawBsonDocument(encoded.getData());
    }

    public int size() {
        return encoded.getData().length;
    }

    @Override
    public String toString() {
        return toDocument().toJson();
    }
}
