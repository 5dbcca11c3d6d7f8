package io.ostraka.router.watch;

import io.ostraka.command.watch.StreamPlacement;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;

/** A write on the config servers that can change which shards a stream must read. */
@NullMarked
sealed interface PlacementEvent {
    record ShardAdded(ShardId shard, long topologyTime) implements PlacementEvent {
        /** Reads a document of {@code config.shards}. */
        static ShardAdded of(BsonDocument shard) {
            return new ShardAdded(
                    new ShardId(shard.getString("_id").getValue()),
                    shard.get("topologyTime") instanceof BsonTimestamp added ? added.getValue() : 0);
        }

        boolean isAfter(long time) {
            return Long.compareUnsigned(topologyTime, time) > 0;
        }
    }

    record ShardRemoved(ShardId shard) implements PlacementEvent {}

    /** A migration of the collection has committed. */
    record Migrated(ShardId from, ShardId to) implements PlacementEvent {}

    /** The document of the collection's database was written. */
    record PrimaryShardSet(ShardId shard) implements PlacementEvent {}

    /** The collection's document was written. A new generation can have other owners and another shard key. */
    record CollectionWritten(Generation generation) implements PlacementEvent {}

    /**
     * The collection or its database was dropped, renamed or untracked, or such an operation is running.
     *
     * @param starts whether this is the operation's first event
     */
    record Ddl(boolean starts) implements PlacementEvent {}

    /**
     * Returns the stages that select these events from a stream on {@code config}.
     *
     * @param collection empty for a stream that always reads all shards
     */
    static List<RawDocument> stages(Optional<Namespace> collection) {
        List<Document> branches = new ArrayList<>();
        branches.add(new Document("ns.coll", "shards")
                .append("operationType", new Document("$in", List.of("insert", "delete"))));
        collection.ifPresent(namespace -> {
            String name = namespace.toString();
            branches.add(new Document("ns.coll", "collections").append("documentKey._id", name));
            branches.add(new Document("ns.coll", "databases").append("documentKey._id", namespace.database()));
            branches.add(new Document("ns.coll", "movePlans")
                    .append("fullDocument.ns", name)
                    .append("fullDocument.decision", "COMMITTED"));
            branches.add(new Document("ns.coll", "coordinators")
                    .append("documentKey._id.ns", new Document("$in", List.of(name, namespace.database()))));
            branches.add(new Document("ns.coll", "coordinators")
                    .append("documentKey._id.type", StreamPlacement.RENAME)
                    .append("fullDocument.to", name));
        });
        Document fields = new Document("ns", 1).append("documentKey", 1).append("operationType", 1);
        for (String field : List.of("_id", "topologyTime", "from", "to", "primary", "lastmodEpoch", "timestamp")) {
            fields.append("fullDocument." + field, 1);
        }
        return List.of(
                RawDocument.of(new Document("$match", new Document("$or", branches)).toBsonDocument()),
                RawDocument.of(new Document("$project", fields).toBsonDocument()));
    }

    /** Parses an event that has passed the {@link #stages}. Returns empty if it changes nothing for the collection. */
    static Optional<PlacementEvent> parse(RawDocument raw, Optional<Namespace> collection) {
        BsonDocument event = raw.toBson();
        BsonValue id = event.getDocument("documentKey").get("_id", BsonNull.VALUE);
        Optional<BsonDocument> written = Optional.ofNullable(event.getDocument("fullDocument", null));
        return switch (event.getDocument("ns").getString("coll").getValue()) {
            case "shards" ->
                Optional.of(
                        written.isPresent()
                                ? ShardAdded.of(written.get())
                                : new ShardRemoved(new ShardId(id.asString().getValue())));
            case "movePlans" -> written.map(plan -> new Migrated(shard(plan, "from"), shard(plan, "to")));
            case "databases" ->
                Optional.of(
                        written.isPresent() ? new PrimaryShardSet(shard(written.get(), "primary")) : new Ddl(false));
            case "collections" ->
                Optional.of(written.isPresent() ? new CollectionWritten(generation(written.get())) : new Ddl(false));
            default ->
                collection
                        .filter(namespace -> StreamPlacement.writesEvents(
                                id.asDocument(), written.map(coordinator -> coordinator.get("to")), namespace))
                        .map(_ -> new Ddl(new BsonString("insert").equals(event.get("operationType"))));
        };
    }

    private static ShardId shard(BsonDocument document, String field) {
        return new ShardId(document.getString(field).getValue());
    }

    private static Generation generation(BsonDocument collection) {
        return new Generation(collection.getObjectId("lastmodEpoch").getValue(), collection.getTimestamp("timestamp"));
    }
}
