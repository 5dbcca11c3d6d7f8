package io.ostraka.sharding.state;

import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * The subject of a migration, with which its state documents and its range deletion task begin.
 *
 * @param id the migration's ID
 * @param namespace the collection's name when the migration was planned
 * @param collection the collection's UUID, which a rename keeps
 */
@NullMarked
public record MigratedRange(UUID id, Namespace namespace, UUID collection, KeyRange range) {
    static MigratedRange parse(BsonDocument stored) {
        return new MigratedRange(
                stored.getBinary("_id").asUuid(),
                Namespace.parse(stored.getString("ns").getValue()),
                stored.getBinary("uuid").asUuid(),
                new KeyRange(
                        stored.getBinary("min").getData(),
                        stored.getBinary("max").getData()));
    }

    BsonDocument toBson() {
        return new BsonDocument("_id", new BsonBinary(id))
                .append("ns", new BsonString(namespace.toString()))
                .append("uuid", new BsonBinary(collection))
                .append("min", new BsonBinary(range.min()))
                .append("max", new BsonBinary(range.max()));
    }

    public boolean isOf(UUID otherCollection) {
        return collection.equals(otherCollection);
    }

    public boolean overlaps(UUID otherCollection, KeyRange otherRange) {
        return isOf(otherCollection) && range.overlaps(otherRange);
    }
}
