package io.ostraka.sharding.consistency;

import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * Something in the catalog, or on a shard, that should not be. Those MongoDB 8.0 knows, but for
 * {@code CollectionAuxiliaryMetadataMismatch}, which is about buckets of time series that there are not here.
 */
public enum Inconsistency {
    COLLECTION_OPTIONS_MISMATCH("CollectionOptionsMismatch", "The collection's options differ between shards"),
    COLLECTION_UUID_MISMATCH(
            "CollectionUUIDMismatch", "The collection's UUID on a shard differs from the one in config.collections"),
    CORRUPTED_CHUNK_SHARD_KEY(
            "CorruptedChunkShardKey", "The bounds of a chunk do not have the fields of the shard key"),
    CORRUPTED_ZONE_SHARD_KEY(
            "CorruptedZoneShardKey", "The bounds of a zone's range do not begin with the fields of the shard key"),
    HIDDEN_SHARDED_COLLECTION(
            "HiddenShardedCollection", "A collection in config.collections belongs to a database that does not exist"),
    INCONSISTENT_INDEX("InconsistentIndex", "The collection's indexes differ between shards"),
    MISPLACED_COLLECTION(
            "MisplacedCollection",
            "An unsharded collection exists on a shard other than its database's primary shard and is unreachable"),
    MISSING_LOCAL_COLLECTION("MissingLocalCollection", "A shard owns chunks of a collection that it does not have"),
    MISSING_ROUTING_TABLE("MissingRoutingTable", "A tracked collection has no chunks"),
    MISSING_SHARD_KEY_INDEX(
            "MissingShardKeyIndex", "A shard has no index that begins with the shard key, so its chunks cannot move"),
    RANGE_DELETION_MISSING_SHARD_KEY_INDEX(
            "RangeDeletionMissingShardKeyIndex",
            "A shard has no shard key index, so it scans the collection to delete orphaned documents"),
    ROUTING_TABLE_MISSING_MAX_KEY("RoutingTableMissingMaxKey", "No chunk ends at MaxKey"),
    ROUTING_TABLE_MISSING_MIN_KEY("RoutingTableMissingMinKey", "No chunk begins with MinKey"),
    ROUTING_TABLE_RANGE_GAP("RoutingTableRangeGap", "There is a gap between two chunks"),
    ROUTING_TABLE_RANGE_OVERLAP("RoutingTableRangeOverlap", "Two chunks overlap"),
    TRACKED_UNSHARDED_HAS_INVALID_KEY(
            "TrackedUnshardedCollectionHasInvalidKey", "An unsharded collection is tracked with a key other than _id"),
    TRACKED_UNSHARDED_HAS_MULTIPLE_CHUNKS(
            "TrackedUnshardedCollectionHasMultipleChunks", "An unsharded collection has multiple chunks"),
    ZONES_RANGE_OVERLAP("ZonesRangeOverlap", "Two zone ranges overlap");

    private final String type;
    private final String description;

    Inconsistency(String type, String description) {
        this.type = type;
        this.description = description;
    }

    /** Whether a row that {@link #with} has made is of this kind. */
    public boolean is(BsonDocument row) {
        return row.getString("type").getValue().equals(type);
    }

    /** {@code {type, description, details}}, as {@code checkMetadataConsistency} shows it. */
    BsonDocument with(BsonDocument details) {
        return new BsonDocument("type", new BsonString(type))
                .append("description", new BsonString(description))
                .append("details", details);
    }
}
