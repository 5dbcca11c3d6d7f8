package io.ostraka.sharding.shard;

import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.change.DocumentSum;
import java.util.List;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** The names and the shared fields of a shard's stored moves. */
public final class MoveRows {
    /** Moves out of this shard: {@code {_id, ns, uuid, min, max, state, plan, documents, bytes ...}}. */
    public static final Namespace DONATIONS = new Namespace("config", "donations");
    /** Moves to this shard: the same fields, and how far they are. */
    public static final Namespace RECEIPTS = new Namespace("config", "receipts");
    /** Ranges to clean up: {@code {_id, ns, uuid, min, max, notBefore}}. */
    public static final Namespace RANGE_DELETIONS = new Namespace("config", "rangeDeletions");

    /** The bounds as documents, for people. Tasks of earlier releases and of aborted migrations lack them. */
    public static final String BOUNDS = "range";

    /** A second copy of larger bounds might not fit in the document. */
    public static final int MAX_SHOWN_BOUNDS_BYTES = 1 << 20;

    private MoveRows() {}

    /** Returns the range deletion task for a migration. It repeats some fields under the names that MongoDB's tools read. */
    static BsonDocument rangeDeletion(BsonDocument migration, long notBeforeMillis) {
        BsonDocument task = new BsonDocument();
        for (String name : List.of("_id", "ns", "uuid", "min", "max", BOUNDS)) {
            if (migration.containsKey(name)) {
                task.put(name, migration.get(name));
            }
        }
        return task.append("nss", migration.get("ns"))
                .append("collectionUuid", migration.get("uuid"))
                .append("notBefore", new BsonDateTime(notBeforeMillis));
    }

    /** The fields that say what is moved; the bounds are key bytes. */
    public static BsonDocument of(UUID plan, Namespace namespace, UUID collection, KeyRange range) {
        BsonDocument row = new BsonDocument("_id", new BsonBinary(plan))
                .append("ns", new BsonString(namespace.toString()))
                .append("uuid", new BsonBinary(collection))
                .append("min", new BsonBinary(range.min()))
                .append("max", new BsonBinary(range.max()));
        return DocumentSum.NONE.putInto(row);
    }

    public static KeyRange range(BsonDocument row) {
        return new KeyRange(row.getBinary("min").getData(), row.getBinary("max").getData());
    }

    public static UUID uuid(BsonDocument row) {
        return row.getBinary("uuid").asUuid();
    }

    public static Namespace namespace(BsonDocument row) {
        return Namespace.parse(row.getString("ns").getValue());
    }

    /** What is moved, as far as it is known. */
    public static DocumentSum documents(BsonDocument row) {
        return DocumentSum.in(row);
    }
}
