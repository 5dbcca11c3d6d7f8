package io.ostraka.sharding.catalog;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;

import io.ostraka.core.placement.Namespace;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * Changes of a tracked collection's indexes or options, from before the first shard does its part until all have. Meanwhile
 * nobody becomes an owner of it: no chunk begins to move, and no copy of it is begun.
 */
public final class ShapeChanges {
    /** The type of their coordinators. */
    public static final String TYPE = "changeCollection";
    /** The collection of running changes of all types. */
    public static final String COORDINATORS = "coordinators";

    private ShapeChanges() {}

    /** The id of the one that may run of a collection. */
    public static BsonDocument id(Namespace namespace) {
        return new BsonDocument("type", new BsonString(TYPE)).append("ns", new BsonString(namespace.toString()));
    }

    /** Asked under the collection's lock. @throws io.ostraka.core.error.CommandException 117 while one runs */
    static void refuseDuring(CatalogStore store, Namespace namespace) {
        store.get(ClusterCatalog.COLLECTIONS, new BsonString(namespace.toString()))
                .ifPresent(StoredGlobalIndex::checkSettled);
        if (store.get(COORDINATORS, id(namespace)).isPresent()) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "The indexes or options of '%s' are being changed. Retry when that finishes.", namespace);
        }
    }
}
