package io.ostraka.sharding.shard;

import static io.ostraka.core.error.ErrorCode.INDEX_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.key.HashVersion;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.layout.ShardKeyIndex;
import io.ostraka.node.view.Snapshots;
import io.ostraka.sharding.protocol.DdlReplies.HashVersionReply;
import io.ostraka.sharding.protocol.IndexRequests.HashVersionRequest;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * What a member of a shard knows of placement, for administrators who look into a shard itself.
 *
 * <pre>
 * { getShardVersion: "db.coll", fullMetadata: b? }   →  { configServer, global: time | "UNKNOWN", metadata? }
 * { getDatabaseVersion: "db" }                       →  { dbVersion: {uuid, timestamp, lastMod} | "UNKNOWN" }
 * { checkShardingIndex: "db.coll", keyPattern: {} }  →  { }   27 if no index can serve the key
 * </pre>
 *
 * {@code metadata} is empty for a collection that is not tracked; else {@code {collVersion, collVersionEpoch,
 * collVersionTimestamp, shardVersion, shardVersionEpoch, shardVersionTimestamp, keyPattern, chunks: [[min, max] ...]}}, with the
 * chunks this shard owns as the config servers have them.
 */
public final class VersionCommands {
    private static final BsonString UNKNOWN = new BsonString("UNKNOWN");
    /** Chunks shown at the most: they must fit one reply. */
    private static final int CHUNKS_SHOWN = 10_000;

    private final Snapshots snapshots;
    private final ConfigLink config;
    private final ShardGuard guard;
    private final Supplier<Optional<ShardIdentity>> identity;

    /** @param identity of this shard, once it has joined a cluster */
    public VersionCommands(
            Snapshots snapshots, ConfigLink config, ShardGuard guard, Supplier<Optional<ShardIdentity>> identity) {
        this.snapshots = snapshots;
        this.config = config;
        this.guard = guard;
        this.identity = identity;
    }

    public List<Command<?>> all() {
        return List.of(
                CommandSpec.internal(HashVersionRequest.NAME, CommandRequirements.Kind.READ, HashVersionRequest::parse)
                        .handle(this::hashVersion),
                ShardingSpecs.GET_SHARD_VERSION.handle(this::ofCollection),
                ShardingSpecs.GET_DATABASE_VERSION.handle(this::ofDatabase),
                ShardingSpecs.CHECK_SHARDING_INDEX.handle(this::checkIndex));
    }

    private Optional<CollectionEntry> collection(Fields fields) {
        return snapshots.catalog().find(Namespace.parse(fields.ownString()));
    }

    private BsonDocument ofCollection(Fields fields, Operation operation) {
        Optional<Ownership> owned =
                collection(fields).flatMap(CollectionEntry::ownership).filter(found -> !found.isPrepared());
        BsonDocument reply = new BsonDocument(
                        "configServer",
                        new BsonString(identity.get()
                                .map(ShardIdentity::configConnectionString)
                                .orElse("")))
                .append(
                        "global",
                        owned.<BsonValue>map(found -> found.version().toTimestamp())
                                .orElse(UNKNOWN));
        if (fields.bool("fullMetadata", false)) {
            reply.append(
                    "metadata",
                    owned.map(found -> metadata(fields.ownString(), found, operation))
                            .orElseGet(BsonDocument::new));
        }
        return reply;
    }

    private BsonDocument metadata(String namespace, Ownership owned, Operation operation) {
        BsonDocument whole = highest(namespace, operation);
        PlacementVersion mine = owned.version();
        return new BsonDocument("collVersion", whole.get("lastmod", mine.toTimestamp()))
                .append("collVersionEpoch", new BsonObjectId(mine.generation().epoch()))
                .append("collVersionTimestamp", mine.generation().timestamp())
                .append("shardVersion", mine.toTimestamp())
                .append("shardVersionEpoch", new BsonObjectId(mine.generation().epoch()))
                .append("shardVersionTimestamp", mine.generation().timestamp())
                .append("keyPattern", owned.key().pattern())
                .append("chunks", chunks(namespace, operation));
    }

    /** The chunk of a collection that changed last. */
    private BsonDocument highest(String namespace, Operation operation) {
        BsonArray last =
                find(namespace, new BsonDocument(), new BsonDocument("lastmod", new BsonInt32(-1)), 1, operation);
        return last.isEmpty() ? new BsonDocument() : last.get(0).asDocument();
    }

    private BsonArray chunks(String namespace, Operation operation) {
        BsonDocument mine = new BsonDocument(
                "shard", new BsonString(identity.get().orElseThrow().shard().name()));
        BsonArray chunks = new BsonArray();
        find(namespace, mine, new BsonDocument("min", new BsonInt32(1)), CHUNKS_SHOWN, operation)
                .forEach(chunk -> chunks.add(new BsonArray(List.of(
                        chunk.asDocument().get("min"), chunk.asDocument().get("max")))));
        return chunks;
    }

    private BsonArray find(String namespace, BsonDocument filter, BsonDocument sort, int limit, Operation operation) {
        BsonDocument row = new BsonDocument("find", new BsonString("collections"))
                .append("filter", new BsonDocument("_id", new BsonString(namespace)))
                .append("$db", new BsonString("config"));
        BsonArray rows = batch(row, operation);
        if (rows.isEmpty()) {
            return new BsonArray();
        }
        BsonDocument wanted =
                filter.clone().append("uuid", rows.get(0).asDocument().get("uuid"));
        return batch(
                new BsonDocument("find", new BsonString("chunks"))
                        .append("filter", wanted)
                        .append("sort", sort)
                        .append("limit", new BsonInt32(limit))
                        .append("batchSize", new BsonInt32(limit))
                        .append("singleBatch", BsonBoolean.TRUE)
                        .append("$db", new BsonString("config")),
                operation);
    }

    private BsonArray batch(BsonDocument find, Operation operation) {
        return config.ask(find, operation).getDocument("cursor").getArray("firstBatch");
    }

    private BsonDocument ofDatabase(Fields fields, Operation operation) {
        return new BsonDocument(
                "dbVersion",
                guard.databases()
                        .version(fields.ownString())
                        .<BsonValue>map(found -> found)
                        .orElse(UNKNOWN));
    }

    private BsonDocument checkIndex(Fields fields, Operation operation) {
        ShardKey key = ShardKey.parse(fields.requiredDocument("keyPattern"))
                .withHashVersion(
                        collection(fields).flatMap(CollectionEntry::hashVersion).orElse(HashVersion.V1));
        CollectionEntry entry = collection(fields)
                .orElseThrow(() ->
                        NAMESPACE_NOT_FOUND.because("Collection '%s' does not exist on this shard", fields.own()));
        if (ShardKeyIndex.choose(entry, key).isEmpty()) {
            throw INDEX_NOT_FOUND.because(
                    "'%s' has no index that begins with %s, in its order, and is neither sparse, partial, multikey nor hidden",
                    entry.namespace(), key);
        }
        return new BsonDocument();
    }

    private BsonDocument hashVersion(HashVersionRequest request, Operation operation) {
        return new HashVersionReply(
                        snapshots.catalog().find(request.namespace()).flatMap(CollectionEntry::hashVersion))
                .toBson();
    }
}
