package io.ostraka.sharding.config;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.request.cluster.RoutingRequests.CreateDatabaseRequest;
import io.ostraka.command.request.cluster.RoutingRequests.GetDatabaseRequest;
import io.ostraka.command.request.cluster.RoutingRequests.GetRoutingRequest;
import io.ostraka.command.request.cluster.RoutingRequests.GetShardVersionRequest;
import io.ostraka.command.request.cluster.RoutingRequests.GetShardsRequest;
import io.ostraka.command.request.cluster.RoutingRequests.RouterPingRequest;
import io.ostraka.command.watch.StreamPlacement;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.SharedCall;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.catalog.DatabaseRow;
import io.ostraka.sharding.catalog.PastTables;
import io.ostraka.sharding.catalog.ShardRow;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.ddl.Coordinator;
import io.ostraka.sharding.ddl.MovePrimary;
import io.ostraka.sharding.ddl.RenameCollection;
import io.ostraka.sharding.protocol.MembershipRequests.ConfirmRequest;
import io.ostraka.sharding.protocol.MembershipRequests.IsChangingRequest;
import io.ostraka.sharding.protocol.Replies.IsChangingReply;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * What routers and shards ask to learn about placement.
 *
 * <pre>
 * { _configsvrGetRouting: "db.coll", since: {e, t, v}?, at: Timestamp?, paged: b?, from: BinData? }  →
 *     { database: {primary, version}?, tracked: false }
 *   | { database, tracked: true, uuid, key, unique, unsplittable, epoch, timestamp, full: bool, chunks: BinData(ChunkCodec),
 *       highest, more, chunkBytes, clusterChunkBytes, autosplit, formerly: [uuid ...], defaultCollation? }
 * { _configsvrGetShardVersion: "db.coll", shard }  →  { version: {e, t, v} }
 * { _configsvrGetDatabase: "db", collections: b? } →  { database: {primary, version}?, closed?, collections: {name: shard ...}? }
 * { _configsvrCreateDatabase: "db", primaryShard? } →  { database: {primary, version} }
 * { _configsvrGetShards: 1, only? }               →  { shards: [row ...], chunkBytes, dataFormat }
 * { _configsvrGetStreamPlacement: "db.coll" }     →  { time, inDdl, version?, primary? }
 * { _configsvrRouterPing: "host:port", row }      →  { }
 * { _configsvrConfirm: 1 }                        →  { dataFormat }   only from the config servers' primary
 * { _configsvrIsChanging: "db.coll" }             →  { changing: b }   whether a change has it, or may have it yet
 * </pre>
 *
 * What a primary says of placement is never older than anything the asker, or who sent it, has heard from a config server ({@code $configTime}).
 * The collections of a database are those that are tracked, each with a shard that has some of it. Without {@code full} the chunks are those changed since the version named, which the caller lays over what it has.
 */
final class RoutingCommands {
    static final String ROUTERS = "mongos";

    private final ConfigServices services;
    private final ForeignShards foreign;
    private final PastTables pastTables;
    private final Map<String, BsonDocument> pendingPings = new ConcurrentHashMap<>();
    private final SharedCall<String, Boolean> pingCommits = new SharedCall<>();

    RoutingCommands(ConfigServices services, ForeignShards foreign) {
        this.services = services;
        this.foreign = foreign;
        pastTables = new PastTables(services.store());
    }

    List<Command<?>> all() {
        return List.of(
                CommandSpec.internal(GetRoutingRequest.NAME, CommandRequirements.Kind.READ, GetRoutingRequest::parse)
                        .handle((request, operation) -> withTopologyTime(routing(request, operation))),
                CommandSpec.internal(
                                GetShardVersionRequest.NAME,
                                CommandRequirements.Kind.READ,
                                GetShardVersionRequest::parse)
                        .handle(this::shardVersion),
                CommandSpec.internal(GetDatabaseRequest.NAME, CommandRequirements.Kind.READ, GetDatabaseRequest::parse)
                        .handle((request, operation) -> withTopologyTime(database(request, operation))),
                CommandSpec.internal(
                                CreateDatabaseRequest.NAME,
                                CommandRequirements.Kind.WRITE,
                                CreateDatabaseRequest::parse)
                        .handle((request, operation) -> withTopologyTime(create(request, operation))),
                CommandSpec.internal(GetShardsRequest.NAME, CommandRequirements.Kind.READ, GetShardsRequest::parse)
                        .handle(this::shards),
                CommandSpec.internal(
                                StreamPlacement.COMMAND,
                                CommandRequirements.Kind.READ,
                                fields -> Namespace.parse(fields.ownString()))
                        .handle((namespace, operation) -> {
                            foreign.checkLookup(namespace.database(), operation);
                            services.store().checkPresent();
                            return withTopologyTime(services.catalog()
                                    .streamPlacement(namespace)
                                    .toBson());
                        }),
                CommandSpec.internal(RouterPingRequest.NAME, CommandRequirements.Kind.WRITE, RouterPingRequest::parse)
                        .handle(this::ping),
                CommandSpec.internal(ConfirmRequest.NAME, CommandRequirements.Kind.CONTROL, ConfirmRequest::parse)
                        .handle((_, _) -> {
                            services.store().confirm();
                            return withDataFormat(new BsonDocument());
                        }),
                CommandSpec.internal(IsChangingRequest.NAME, CommandRequirements.Kind.CONTROL, IsChangingRequest::parse)
                        .handle((request, _) -> {
                            // Whoever leads no more knows nothing of the changes that began since.
                            services.store().confirm();
                            return new IsChangingReply(services.driver().isChanging(request.namespace())).toBson();
                        }));
    }

    /** Returns the commands that a secondary runs. Each reads one snapshot, whose time {@code applied} supplies. */
    List<Command<?>> onSecondary(Supplier<BsonTimestamp> applied) {
        return List.of(
                CommandSpec.internal(GetRoutingRequest.NAME, CommandRequirements.Kind.READ, GetRoutingRequest::parse)
                        .handle((request, _) ->
                                withTopologyTime(routingAt(request.at().orElseGet(applied), request, Optional::empty))),
                CommandSpec.internal(GetShardsRequest.NAME, CommandRequirements.Kind.READ, GetShardsRequest::parse)
                        .handle((request, _) -> shards(request)));
    }

    private BsonDocument routing(GetRoutingRequest request, Operation operation) {
        foreign.checkLookup(request.namespace().database(), operation);
        services.store().checkPresent();
        if (request.at().isPresent()) {
            return routingAt(
                    request.at().get(), request, () -> services.catalog().appliedTable(request.namespace()));
        }
        return routing(request, services.catalog(), services.catalog().table(request.namespace()), Optional.empty());
    }

    private BsonDocument routingAt(
            BsonTimestamp time, GetRoutingRequest request, Supplier<Optional<RoutingTable>> latest) {
        ClusterCatalog then = services.catalog().at(time); // The store has now reached that time.
        // The first shard can have had data as a replica set, and this catalog would report none.
        if (request.at().isPresent()
                && then.database(request.namespace().database()).isEmpty()
                && then.shards().isEmpty()
                && !services.catalog().shards().isEmpty()) {
            throw ErrorCode.SNAPSHOT_TOO_OLD.because(
                    "Cannot read '%s' at a time before the cluster's first shard was added. Start a new snapshot.",
                    request.namespace());
        }
        Optional<CollectionRow> row = then.collection(request.namespace());
        Optional<RoutingTable> current = row.flatMap(_ -> latest.get());
        return routing(request, then, row.map(found -> pastTables.at(time, found, current)), current);
    }

    private BsonDocument shardVersion(GetShardVersionRequest request, Operation operation) {
        foreign.checkLookup(request.namespace().database(), operation);
        services.store().checkPresent();
        PlacementVersion version = services.catalog()
                .table(request.namespace())
                .map(table -> table.versionOf(request.shard()))
                .orElse(PlacementVersion.UNTRACKED);
        return new BsonDocument(GetShardVersionRequest.VERSION, version.toRaw().toBson());
    }

    private BsonDocument withDataFormat(BsonDocument reply) {
        return reply.append(
                GetShardsRequest.DATA_FORMAT, new BsonInt32(services.store().formatVersion()));
    }

    private BsonDocument routing(
            GetRoutingRequest request,
            ClusterCatalog catalog,
            Optional<RoutingTable> table,
            Optional<RoutingTable> current) {
        BsonDocument reply = withDataFormat(new BsonDocument());
        catalog.database(request.namespace().database()).ifPresent(row -> reply.append("database", brief(row)));
        reply.append("tracked", BsonBoolean.valueOf(table.isPresent()));
        if (table.isEmpty()) {
            BsonDocument rename =
                    Coordinator.id(RenameCollection.TYPE, request.namespace().toString());
            return reply.append(
                    "renaming",
                    BsonBoolean.valueOf(services.store()
                            .get(ClusterCatalog.COORDINATORS, rename)
                            .isPresent()));
        }
        RoutingTable.Head head = table.get().head();
        reply.putAll(RoutingPage.of(request, table.get(), current));
        Optional<CollectionRow> row = catalog.collection(request.namespace());
        long chunkBytes = row.map(found -> services.settings().chunkBytes(found))
                .orElseGet(() -> services.settings().chunkBytes());
        boolean autosplit = services.settings().autosplit() && head.splittable();
        GlobalIndex.putInto(reply, head.globalIndexes());
        row.ifPresent(found -> reply.append("formerly", found.formerly()));
        row.map(found -> found.document().get("timeseriesFields"))
                .ifPresent(fields -> reply.append("timeseriesFields", fields));
        row.filter(found -> found.document().isDocument("defaultCollation"))
                .ifPresent(found ->
                        reply.append("defaultCollation", found.document().get("defaultCollation")));
        return reply.append("uuid", new BsonBinary(head.uuid()))
                .append("key", head.key().toBson())
                .append("unique", BsonBoolean.valueOf(head.unique()))
                .append("unsplittable", BsonBoolean.valueOf(!head.splittable()))
                .append("epoch", new BsonObjectId(head.generation().epoch()))
                .append("timestamp", head.generation().timestamp())
                .append("chunkBytes", new BsonInt64(chunkBytes))
                .append("clusterChunkBytes", new BsonInt64(services.settings().chunkBytes()))
                .append("autosplit", BsonBoolean.valueOf(autosplit));
    }

    private BsonDocument database(GetDatabaseRequest request, Operation operation) {
        foreign.checkLookup(request.database(), operation);
        services.store().checkPresent();
        Optional<DatabaseRow> found = services.catalog().database(request.database());
        BsonDocument reply = new BsonDocument();
        found.ifPresent(row -> reply.append("database", brief(row)));
        // One that was left closed by a move that is no more is open.
        if (found.filter(DatabaseRow::closed).isPresent() && isMoved(request.database())) {
            reply.append("closed", BsonBoolean.TRUE);
        }
        if (found.isPresent() && request.collections()) {
            reply.append("collections", tracked(found.get()));
        }
        return reply;
    }

    private boolean isMoved(String database) {
        return services.store()
                .get(ClusterCatalog.COORDINATORS, Coordinator.id(MovePrimary.TYPE, database))
                .isPresent();
    }

    private BsonDocument tracked(DatabaseRow database) {
        BsonDocument all = new BsonDocument();
        for (CollectionRow row : services.catalog().collections(Optional.of(database.name()))) {
            services.catalog().table(row.namespace()).ifPresent(table -> {
                ShardId shard = table.shards().contains(database.primary())
                        ? database.primary()
                        : table.shards().stream().sorted().findFirst().orElseThrow();
                all.append(row.namespace().collection(), new BsonString(shard.name()));
            });
        }
        return all;
    }

    private static BsonDocument brief(DatabaseRow row) {
        return new BsonDocument("primary", new BsonString(row.primary().name())).append("version", row.version());
    }

    private BsonDocument create(CreateDatabaseRequest request, Operation operation) {
        DatabaseRow row = services.createDatabase(request.database(), request.primaryShard(), operation);
        return new BsonDocument("database", brief(row));
    }

    private BsonDocument shards(GetShardsRequest request, Operation operation) {
        services.store().checkPresent();
        foreign.checkNotEmptied();
        return shards(request);
    }

    private BsonDocument shards(GetShardsRequest request) {
        List<ShardRow> shards = services.catalog().shards();
        BsonArray rows = new BsonArray();
        shards.stream()
                .filter(shard -> request.only().map(shard.id()::equals).orElse(true))
                .map(ShardRow::document)
                .forEach(rows::add);
        return withDataFormat(new BsonDocument("shards", rows))
                .append(GetShardsRequest.TOPOLOGY_TIME, topologyTime(shards))
                .append("chunkBytes", new BsonInt64(services.settings().chunkBytes()));
    }

    /** Reads the shards after the placement, so that the time covers every shard that the reply names. */
    private BsonDocument withTopologyTime(BsonDocument reply) {
        return reply.append(
                GetShardsRequest.TOPOLOGY_TIME, topologyTime(services.catalog().shards()));
    }

    private static BsonTimestamp topologyTime(List<ShardRow> shards) {
        return shards.stream()
                .map(ShardRow::topologyTime)
                .max(Comparator.naturalOrder())
                .orElseGet(BsonTimestamp::new);
    }

    private BsonDocument ping(RouterPingRequest request, Operation operation) {
        BsonDocument row = new BsonDocument("_id", new BsonString(request.router()));
        row.putAll(request.row());
        row.put("ping", new BsonDateTime(services.clock().wallMillis()));
        pendingPings.put(request.router(), row);
        var _ = pingCommits.run(ROUTERS, operation, _ -> commitPings());
        return new BsonDocument();
    }

    /** Commits lock the collection, so distant config servers could store only a few single pings per second. */
    private boolean commitPings() {
        Map<String, BsonDocument> batch = new TreeMap<>(pendingPings);
        services.store()
                .commit(batch.values().stream()
                        .<CatalogStore.Change>map(row -> new CatalogStore.Change.Put(ROUTERS, row))
                        .toList());
        batch.forEach(pendingPings::remove);
        return true;
    }
}
