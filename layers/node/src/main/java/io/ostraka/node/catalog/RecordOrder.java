package io.ostraka.node.catalog;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.format.DataFormat;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.storage.IndexStore;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.jspecify.annotations.NullMarked;

/** The key by which a collection's records are sorted on disk; see decision 73. */
@NullMarked
public record RecordOrder(ShardKey key) {
    /** The order of a clustered collection. */
    public static final RecordOrder BY_ID = new RecordOrder(ShardKey.parse(new BsonDocument("_id", new BsonInt32(1))));

    /** Returns the order of a collection that is empty and gets a shard key, or none. Empty stands for insertion order. */
    public static Optional<RecordOrder> choose(ReadableCollection collection, Optional<ShardKey> shardKey, int format) {
        if (!DataFormat.ORDERED_RECORDS.isAllowedIn(format)
                || collection.isTimeSeries()
                || collection.capped().isPresent()) {
            return Optional.empty();
        }
        // Collation keys change with the ICU release, so they cannot order records.
        boolean byId = collection.isClustered() && collection.collation().isSimple();
        return shardKey.filter(key -> key.layoutFields() > 0)
                .map(key -> new RecordOrder(key.prefix(key.layoutFields())))
                .or(() -> Optional.of(BY_ID).filter(_ -> byId));
    }

    static Optional<RecordOrder> read(BsonDocument stored) {
        return Optional.ofNullable(stored.get("order")).map(order -> new RecordOrder(ShardKey.of(order.asDocument())));
    }

    void write(BsonDocument stored) {
        stored.put("order", key.toBson());
    }

    /** Throws ShardKeyNotFound if one of the fields holds an array. */
    public KeyString keyOf(RawDocument document) {
        return key.indexKeyOf(document);
    }

    /** Whether the records can serve as an index. A padded one stays stored, because each insert consults its Bloom filter. */
    boolean replaces(IndexEntry index) {
        IndexDefinition definition = index.definition();
        return (index.ident() & IndexStore.PADDED) == 0
                && definition.fields().size() == key.size()
                && definition.collation().isSimple()
                && definition.withHidden(false).supports(key);
    }
}
