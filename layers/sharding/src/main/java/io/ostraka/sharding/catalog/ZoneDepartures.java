package io.ostraka.sharding.catalog;

import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;

/**
 * Records in {@code config.zoneDepartures} when zoned data last left a shard outside its zone. That shard's history, oplog and files
 * keep the data until {@code deletedDataRetention} has erased it.
 */
@NullMarked
public final class ZoneDepartures {
    public static final String COLLECTION = "zoneDepartures";

    private ZoneDepartures() {}

    /** Returns the changes for data of these zones that is leaving a shard now. */
    static List<CatalogStore.Change> of(
            ClusterCatalog catalog, Namespace namespace, Stream<String> zones, ShardId from) {
        ShardRow shard = catalog.shard(from);
        return zones.distinct()
                .filter(zone -> !shard.mayKeepHistory(zone))
                .<CatalogStore.Change>map(zone -> new CatalogStore.Change.Put(
                        COLLECTION,
                        new BsonDocument(
                                        "_id",
                                        new BsonDocument("ns", new BsonString(namespace.toString()))
                                                .append("zone", new BsonString(zone))
                                                .append("shard", new BsonString(from.name())))
                                .append(
                                        "leftAt",
                                        new BsonDateTime(catalog.clock().wallMillis()))))
                .toList();
    }
}
