package io.ostraka.sharding.config.balancer;

import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.balancer.ClusterLoad.MovedRange;
import io.ostraka.sharding.catalog.CatalogStore.Change;
import io.ostraka.sharding.config.services.ConfigServices;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/** Keeps the ranges that moved for their load in {@code config.loadMoves}, for the next config server primary. */
@NullMarked
final class StoredLoadMoves {
    private static final String COLLECTION = "loadMoves";

    private final ConfigServices services;

    StoredLoadMoves(ConfigServices services) {
        this.services = services;
    }

    /** Returns the stored ranges, oldest first. */
    List<MovedRange> read() {
        return documents().stream().map(StoredLoadMoves::parse).toList();
    }

    /** Replaces the stored ranges, writing only the differences. */
    void write(List<MovedRange> ranges) {
        Set<MovedRange> missing = new LinkedHashSet<>(ranges);
        List<Change> changes = new ArrayList<>();
        for (BsonDocument stored : documents()) {
            if (!missing.remove(parse(stored))) {
                changes.add(new Change.Delete(COLLECTION, stored.getObjectId("_id")));
            }
        }
        missing.forEach(moved -> changes.add(new Change.Put(COLLECTION, toBson(moved))));
        if (!changes.isEmpty()) {
            services.store().commit(changes);
        }
    }

    private List<BsonDocument> documents() {
        return services.store().find(COLLECTION, new BsonDocument());
    }

    private BsonDocument toBson(MovedRange moved) {
        return new BsonDocument("_id", new BsonObjectId(services.ids().objectId()))
                .append("uuid", new BsonBinary(moved.collection()))
                .append("min", new BsonBinary(moved.range().min()))
                .append("max", new BsonBinary(moved.range().max()))
                .append("origin", new BsonString(moved.origin().name()))
                .append("bytes", new BsonInt64(moved.bytes()));
    }

    private static MovedRange parse(BsonDocument stored) {
        return new MovedRange(
                stored.getBinary("uuid").asUuid(),
                new KeyRange(
                        stored.getBinary("min").getData(),
                        stored.getBinary("max").getData()),
                new ShardId(stored.getString("origin").getValue()),
                stored.getNumber("bytes").longValue());
    }
}
