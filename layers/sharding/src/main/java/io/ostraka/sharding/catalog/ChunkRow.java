package io.ostraka.sharding.catalog;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.List;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;

/**
 * One chunk as {@code config.chunks} shows it. There may be a million of them in memory: what is seldom asked for is read from the
 * stored bytes each time.
 *
 * @param document as it is stored
 * @param range the bounds as bytes
 * @param shard the owner
 * @param version major and minor of the last change, {@link PlacementVersion#asLong}
 * @param jumbo whether it outgrew the chunk size and cannot be split
 */
public record ChunkRow(RawDocument document, KeyRange range, ShardId shard, long version, boolean jumbo) {

    private static final String HISTORY = "history";
    private static final String FILLED = "splitBySize";

    private static ChunkRow of(
            ObjectId id,
            UUID uuid,
            BsonDocument min,
            BsonDocument max,
            KeyRange range,
            ShardId shard,
            long version,
            BsonTimestamp since,
            boolean jumbo) {
        BsonDocument row = new BsonDocument("_id", new BsonObjectId(id))
                .append("uuid", new BsonBinary(uuid))
                .append("min", min)
                .append("max", max)
                .append("shard", new BsonString(shard.name()))
                .append("lastmod", new BsonTimestamp(version))
                .append("onCurrentShardSince", since)
                .append(HISTORY, history(since, shard));
        if (jumbo) {
            row.append("jumbo", BsonBoolean.TRUE);
        }
        return new ChunkRow(RawDocument.of(row), range, shard, version, jumbo);
    }

    public ObjectId id() {
        return document.get("_id").asObjectId().getValue();
    }

    /** The collection's. */
    public UUID uuid() {
        return document.get("uuid").asBinary().asUuid();
    }

    /** The lower bound. */
    public BsonDocument min() {
        return document.get("min").asDocument();
    }

    /** The upper bound. */
    public BsonDocument max() {
        return document.get("max").asDocument();
    }

    /** When the owner got it. */
    public BsonTimestamp since() {
        return document.get("onCurrentShardSince").asTimestamp();
    }

    /** Returns a chunk of a new collection. */
    public static ChunkRow first(
            ObjectId id,
            UUID uuid,
            ShardKey key,
            BsonDocument min,
            BsonDocument max,
            ShardId shard,
            long version,
            BsonTimestamp since) {
        KeyRange range = new KeyRange(key.bounds().encode(min), key.bounds().encode(max));
        return of(id, uuid, min, max, range, shard, version, since, false);
    }

    /** Lists only the current owner, for tools. Past routing tables come from undo records. */
    private static BsonArray history(BsonTimestamp since, ShardId shard) {
        return new BsonArray(
                List.of(new BsonDocument("validAfter", since).append("shard", new BsonString(shard.name()))));
    }

    /** This with other bounds: a part of a split chunk. */
    public ChunkRow part(ObjectId newId, ShardKey key, BsonDocument newMin, BsonDocument newMax, long newVersion) {
        KeyRange newRange =
                new KeyRange(key.bounds().encode(newMin), key.bounds().encode(newMax));
        return of(newId, uuid(), newMin, newMax, newRange, shard, newVersion, since(), false)
                .filled(wasFilled());
    }

    /** This under another version. */
    public ChunkRow at(long newVersion) {
        return of(id(), uuid(), min(), max(), range, shard, newVersion, since(), jumbo)
                .filled(wasFilled());
    }

    /** This owned by another shard from a time on. It stays jumbo, or the balancer could move it again at once. */
    public ChunkRow movedTo(ShardId to, long newVersion, BsonTimestamp when) {
        return of(id(), uuid(), min(), max(), range, to, newVersion, when, jumbo)
                .filled(wasFilled());
    }

    /** This marked as one that cannot be split, or as one that can. */
    public ChunkRow jumbo(boolean is) {
        return of(id(), uuid(), min(), max(), range, shard, version, since(), is)
                .filled(wasFilled());
    }

    /** Whether this range was split off because of its data, and not in advance by a user. */
    public boolean wasFilled() {
        return document.find(FILLED) != null;
    }

    ChunkRow filled(boolean is) {
        if (is == wasFilled()) {
            return this;
        }
        BsonDocument changed = document.toBson();
        changed.compute(FILLED, (_, _) -> is ? BsonBoolean.TRUE : null);
        return new ChunkRow(RawDocument.of(changed), range, shard, version, jumbo);
    }

    public Chunk toChunk() {
        return new Chunk(range, shard, version);
    }

    /** The document in {@code config.chunks}. */
    public BsonDocument toBson() {
        return document.toBson();
    }

    /** Whether a stored chunk lists its former owners, as releases up to 0.6.0 did without a limit. */
    static boolean hasLongHistory(RawDocument row) {
        RawCursor history = row.find(HISTORY);
        return history != null && history.isArray() && history.document().find("1") != null;
    }

    /** Reads a stored chunk. Bounds from before a refinement of the key are extended, and former owners are left out. */
    public static ChunkRow of(RawDocument row, ShardKey key) {
        if (hasLongHistory(row)) {
            BsonDocument shortened = new BsonDocument();
            for (RawCursor field = row.cursor(); field.next(); ) {
                shortened.put(
                        field.name(),
                        field.nameEquals(HISTORY)
                                ? new BsonArray(List.of(field.document().get("0")))
                                : field.value());
            }
            return of(RawDocument.of(shortened), key);
        }
        BsonDocument min = row.get("min").asDocument();
        if (min.size() < key.size()) {
            BsonDocument extended = row.toBson();
            extended.put("min", key.bounds().extend(min));
            extended.put("max", key.bounds().extend(extended.getDocument("max")));
            return of(RawDocument.of(extended), key);
        }
        RawCursor jumbo = row.find("jumbo");
        return new ChunkRow(
                row,
                new KeyRange(
                        key.bounds().encode(min),
                        key.bounds().encode(row.get("max").asDocument())),
                new ShardId(row.get("shard").asString().getValue()),
                row.get("lastmod").asTimestamp().getValue(),
                jumbo != null && jumbo.value().asBoolean().getValue());
    }

    /** For changelog entries: {@code {min, max, lastmod}}. */
    public BsonDocument brief() {
        return new BsonDocument("min", min()).append("max", max()).append("lastmod", new BsonTimestamp(version));
    }
}
