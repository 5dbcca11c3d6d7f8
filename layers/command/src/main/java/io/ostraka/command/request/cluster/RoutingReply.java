package io.ostraka.command.request.cluster;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.ChunkCodec;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonNumber;
import org.jspecify.annotations.NullMarked;

/**
 * The config servers' reply to {@link RoutingRequests.GetRoutingRequest}, as routers and shards read it.
 *
 * @param database empty if the database does not exist
 * @param table empty if the collection is not tracked
 * @param renaming whether the name is untracked because of a rename that has not reached every shard
 * @param formerUuids the UUIDs that the collection had before its reshardings
 * @param chunkBytes the collection's chunk size, or 0 if it is not tracked
 * @param clusterChunkBytes the cluster's default chunk size, which only the reply for a tracked collection has
 * @param autosplit whether shards split the collection's chunks
 */
@NullMarked
public record RoutingReply(
        Optional<Database> database,
        Optional<RoutingTable> table,
        boolean renaming,
        Optional<BsonDocument> defaultCollation,
        Set<UUID> formerUuids,
        Optional<BsonDocument> timeSeriesFields,
        long chunkBytes,
        OptionalLong clusterChunkBytes,
        boolean autosplit) {
    /** A database's primary shard and version. */
    public record Database(ShardId primary, BsonDocument version) {
        /** Reads the database of a routing reply, or of a reply about a database. */
        public static Optional<Database> in(BsonDocument reply) {
            return Optional.ofNullable(reply.getDocument("database", null))
                    .map(database -> new Database(
                            new ShardId(database.getString("primary").getValue()), database.getDocument("version")));
        }
    }

    /**
     * Parses a reply.
     *
     * @param previous the table whose version the request named; a partial reply holds only the chunks that changed since
     */
    public static RoutingReply parse(Namespace namespace, BsonDocument reply, Optional<RoutingTable> previous) {
        return of(
                reply,
                flag(reply, "tracked")
                        ? Optional.of(table(namespace, reply, chunks(reply), previous))
                        : Optional.empty());
    }

    static RoutingReply of(BsonDocument reply, Optional<RoutingTable> table) {
        return new RoutingReply(
                Database.in(reply),
                table,
                flag(reply, "renaming"),
                Optional.ofNullable(reply.getDocument("defaultCollation", null)),
                reply.getArray("formerly", new BsonArray()).stream()
                        .map(uuid -> uuid.asBinary().asUuid())
                        .collect(Collectors.toSet()),
                Optional.ofNullable(reply.getDocument("timeseriesFields", null)),
                reply.getInt64("chunkBytes", new BsonInt64(0)).getValue(),
                reply.get("clusterChunkBytes") instanceof BsonNumber bytes
                        ? OptionalLong.of(bytes.longValue())
                        : OptionalLong.empty(),
                flag(reply, "autosplit"));
    }

    static List<Chunk> chunks(BsonDocument reply) {
        return ChunkCodec.decode(reply.getBinary("chunks").getData());
    }

    static RoutingTable table(
            Namespace namespace, BsonDocument reply, List<Chunk> chunks, Optional<RoutingTable> previous) {
        if (!reply.getBoolean("full").getValue()) {
            return previous.orElseThrow().with(chunks);
        }
        return RoutingTable.of(
                new RoutingTable.Head(
                        namespace,
                        reply.getBinary("uuid").asUuid(),
                        ShardKey.of(reply.getDocument("key")),
                        flag(reply, "unique"),
                        !flag(reply, "unsplittable"),
                        new Generation(reply.getObjectId("epoch").getValue(), reply.getTimestamp("timestamp")),
                        GlobalIndex.allIn(reply)),
                chunks);
    }

    static boolean flag(BsonDocument reply, String name) {
        return reply.getBoolean(name, BsonBoolean.FALSE).getValue();
    }

    /** Whether the name belongs to the tracked collection with this UUID. */
    public boolean tracks(UUID collection) {
        return table.filter(found -> found.head().uuid().equals(collection)).isPresent();
    }
}
