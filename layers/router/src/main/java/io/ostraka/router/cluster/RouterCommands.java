package io.ostraka.router.cluster;

import static io.ostraka.core.error.ErrorCode.COMMAND_NOT_SUPPORTED_ON_VIEW;
import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_SHARDED;

import io.ostraka.command.admin.ClusterParameters;
import io.ostraka.command.admin.ClusterRules;
import io.ostraka.command.admin.ConnPoolStatsCommand;
import io.ostraka.command.admin.DropConnectionsCommand;
import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.dispatch.IgnoredOptions;
import io.ostraka.command.dispatch.TenantFields;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.command.spec.ShardingSpecs;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import io.ostraka.router.gather.BucketNamespace;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.gather.Forward;
import io.ostraka.router.gather.RulesOfCluster;
import io.ostraka.router.gather.ShardCursor;
import io.ostraka.router.gather.ShardRequest;
import io.ostraka.router.monitor.DirectShardAccess;
import io.ostraka.router.routing.DatabasePlacement;
import io.ostraka.router.routing.Routing;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.replicaset.ReplicaSetClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.Document;

/**
 * What only this router can say.
 *
 * <pre>
 * { isdbgrid: 1 }                                   →  { isdbgrid: 1, hostname }
 * { flushRouterConfig: 1 | true | "db" | "db.coll" } →  { flushed: true }
 * { getShardVersion: "db.coll", fullMetadata: b? }   →  { version, versionEpoch, versionTimestamp, chunks: [[min, max] ...]? }
 * { getShardVersion: "db" }                         →  { primaryShard, version: {…} }
 * { getDefaultRWConcern: 1 }  and  { setDefaultRWConcern: 1, defaultReadConcern?, defaultWriteConcern? }: see ConcernDefaults
 * { netstat: 1 }                                    →  { configserver, isdbgrid: 1 }
 * { connPoolStats: 1 }                              →  { hosts: {address: {inUse, available, …}}, … }
 * </pre>
 */
final class RouterCommands {
    /** Chunks shown by {@code getShardVersion} at the most, and their bytes: they must fit one reply. */
    private static final int CHUNKS_SHOWN = 10_000;

    private static final long CHUNKS_SHOWN_BYTES = 12 << 20;

    private final ClusterServices services;
    private final ClusterClient client;
    private final ProcessInfo process;
    private final ClusterConcerns concerns;
    private final RulesOfCluster settings;

    RouterCommands(
            ClusterServices services,
            ClusterClient client,
            ProcessInfo process,
            ClusterConcerns concerns,
            RulesOfCluster settings) {
        this.settings = settings;
        this.concerns = concerns;
        this.services = services;
        this.client = client;
        this.process = process;
    }

    List<Command<?>> all() {
        return List.of(
                ConnPoolStatsCommand.of(client, this::sets),
                DropConnectionsCommand.of(client),
                ShardingSpecs.FLUSH_ROUTER_CONFIG.handle((fields, _) -> flush(fields)),
                AdminSpecs.GET_DEFAULT_RW_CONCERN.handle(this::showConcerns),
                AdminSpecs.SET_DEFAULT_RW_CONCERN.handle(this::setConcerns),
                AdminSpecs.SET_QUERY_SETTINGS.handle(this::changeOnAllRouters),
                AdminSpecs.SET_CLUSTER_PARAMETER.handle(this::setParameter),
                AdminSpecs.GET_CLUSTER_PARAMETER.handle(this::showParameters),
                AdminSpecs.SET_USER_WRITE_BLOCK_MODE.handle(this::blockWrites),
                AdminSpecs.REMOVE_QUERY_SETTINGS.handle(this::changeOnAllRouters),
                AdminSpecs.CONFIGURE_TENANTS.handle(this::configureTenants),
                ShardingSpecs.GET_SHARD_VERSION.handle(this::version),
                ShardingSpecs.GET_DATABASE_VERSION.handle(
                        (fields, operation) -> databaseVersion(fields.ownString(), "dbVersion", operation)),
                ShardingSpecs.ISDBGRID.handle((_, _) -> isRouter()),
                ShardingSpecs.NETSTAT.handle((_, _) -> state()));
    }

    private BsonDocument showConcerns(Fields fields, Operation operation) {
        IgnoredOptions.acceptBoolean(fields, "inMemory");
        BsonDocument shown =
                services.config().ask(new BsonDocument("getDefaultRWConcern", new BsonInt32(1)), operation);
        concerns.take(shown);
        return Forward.reply(RawDocument.of(shown)).toBson();
    }

    private BsonDocument setConcerns(Fields fields, Operation operation) {
        fields.ignoreUnknown();
        RawDocument reply = services.config().run("admin", Forward.of(operation).build(), true, operation);
        BsonDocument shown = Forward.reply(reply).toBson();
        concerns.take(shown);
        return shown;
    }

    private BsonDocument changeSettings(Fields fields, Operation operation) {
        fields.ignoreUnknown();
        RawDocument reply = services.config().run("admin", Forward.of(operation).build(), true, operation);
        ClusterRules unused = settings.read(operation);
        return Forward.reply(reply).toBson();
    }

    /** A client gets the reply of the config servers, because only they know the defaults of their data format. */
    private BsonDocument showParameters(Fields fields, Operation operation) {
        if (operation.client().ofCluster()) {
            return settings.confirm(operation).shown(fields.own());
        }
        var _ = settings.read(operation);
        BsonDocument request = new BsonDocument("getClusterParameter", fields.own());
        return Forward.reply(RawDocument.of(services.config().ask(request, operation)))
                .toBson();
    }

    private BsonDocument setParameter(Fields fields, Operation operation) {
        BsonDocument reply = changeSettings(fields, operation);
        if (fields.own() instanceof BsonDocument parameter
                && parameter.containsKey(ClusterParameters.DIRECT_SHARD_ACCESS)) {
            reply.putAll(DirectShardAccess.synchronize(services, client, operation));
        }
        return reply;
    }

    private BsonDocument configureTenants(Fields fields, Operation operation) {
        TenantFields.Change wanted = TenantFields.Change.parse(fields);
        String present = settings.read(operation).tenants().byDatabase().get(wanted.database());
        if (present != null
                && !wanted.field().equals(Optional.of(present))
                && hasMovedTenants(wanted.database(), operation)) {
            throw ILLEGAL_OPERATION.because(
                    "Cannot change or remove the tenant field of '%s', because it keeps moved tenants in their zones. Run releaseTenant first for those in config.tenantZones and config.tags.",
                    wanted.database());
        }
        return changeOnAllRouters(fields, operation);
    }

    /** Returns once every reachable router applies the change. */
    private BsonDocument changeOnAllRouters(Fields fields, Operation operation) {
        BsonDocument reply = changeSettings(fields, operation);
        settings.tellOthers(operation);
        return reply;
    }

    /** Before data format 12, a moved tenant has only its zone ranges. */
    private boolean hasMovedTenants(String database, Operation operation) {
        Document ofDatabase = new Document("$gte", database + ".").append("$lt", database + "/");
        Document ranges = new Document("ns", ofDatabase).append("tenant", new Document("$exists", true));
        return configHas("tenantZones", new Document("_id.db", database), operation)
                || configHas("tags", ranges, operation);
    }

    private boolean configHas(String collection, Document filter, Operation operation) {
        Document count = new Document("count", collection).append("query", filter);
        RawDocument reply = services.config().run("config", RawDocument.of(count.toBsonDocument()), true, operation);
        return reply.toBson().getNumber("n").longValue() > 0;
    }

    private BsonDocument blockWrites(Fields fields, Operation operation) {

        BsonDocument reply = changeSettings(fields, operation);
        settings.publishWriteBlock(operation);
        return reply;
    }

    private BsonDocument isRouter() {
        return new BsonDocument("isdbgrid", new BsonInt32(1)).append("hostname", new BsonString(process.host()));
    }

    /** {@code {set: {hosts: [{addr, ok, ismaster, hidden, secondary, pingTimeMillis, tags?} …]}}}. */
    private BsonDocument sets(Operation operation) {
        BsonDocument sets = new BsonDocument();
        List<ReplicaSetClient> all = new ArrayList<>(List.of(services.config().set()));
        services.shards()
                .known(operation)
                .forEach(shard -> all.add(services.shards().get(shard, operation)));
        all.forEach(set -> sets.append(set.name(), new BsonDocument("hosts", set.describeMembers(operation))));
        return sets;
    }

    private BsonDocument flush(Fields fields) {
        BsonValue what = fields.own();
        if (!what.isString()) {
            services.cache().flush();
            services.shards().flush();
        } else if (what.asString().getValue().indexOf('.') < 0) {
            services.cache().forgetDatabase(what.asString().getValue());
        } else {
            services.cache().forget(Namespace.parse(what.asString().getValue()));
        }
        return new BsonDocument("flushed", BsonBoolean.TRUE);
    }

    private BsonDocument version(Fields fields, Operation operation) {
        String name = fields.ownString();
        if (name.indexOf('.') < 0) {
            return databaseVersion(name, "version", operation);
        }
        Namespace namespace = BucketNamespace.seriesOrSelf(services, Namespace.parse(name), operation);
        // Who was sent to the right shard has had no reason to ask for the newest version, which is what this command
        // is for.
        services.cache().forget(namespace);
        Routing routing = services.cache().get(namespace, operation);
        RoutingTable table = routing.table()
                .orElseThrow(
                        () -> services.retry().run(routing.namespace(), operation, now -> untracked(now, operation)));
        PlacementVersion highest = table.highest();
        BsonDocument reply = new BsonDocument("version", highest.toTimestamp())
                .append("versionEpoch", new BsonObjectId(highest.generation().epoch()))
                .append("versionTimestamp", highest.generation().timestamp());
        if (fields.bool("fullMetadata", false)) {
            reply.append("chunks", chunks(table, operation));
        }
        return reply;
    }

    /**
     * Why there is no version of a collection.
     *
     * @throws CommandException 26 if its database's primary has no such collection
     */
    private CommandException untracked(Routing routing, Operation operation) {
        Namespace namespace = routing.namespace();
        if (routing.isNowhere()) {
            throw NAMESPACE_NOT_FOUND.because("Collection %s not found", namespace);
        }
        RawBuilder list = new RawBuilder().put("listIndexes", namespace.collection());
        RawDocument command = routing.addVersions(list, routing.primary()).build();
        try {
            List<RawDocument> unused = services.gather()
                    .replies(namespace.database(), List.of(ShardRequest.order(routing.primary(), command)), operation);
        } catch (CommandException other) {
            if (other.code() != COMMAND_NOT_SUPPORTED_ON_VIEW) {
                throw other;
            }
        }
        return NAMESPACE_NOT_SHARDED.because("Collection %s is not sharded.", namespace);
    }

    /** Bounds as they were written: the table knows only how they are ordered. */
    private BsonArray chunks(RoutingTable table, Operation operation) {
        RawDocument find = new RawBuilder()
                .put("find", "chunks")
                .put(
                        "filter",
                        new BsonDocument("uuid", new BsonBinary(table.head().uuid())))
                .put("sort", new BsonDocument("min", new BsonInt32(1)))
                .put("limit", CHUNKS_SHOWN)
                .build();
        ShardCursor cursor = ShardCursor.onConfig(services.config(), "config", find, operation);
        BsonArray chunks = new BsonArray();
        AtomicLong bytes = new AtomicLong();
        cursor.forEach(operation, row -> {
            if (bytes.addAndGet(row.size()) < CHUNKS_SHOWN_BYTES) {
                chunks.add(new BsonArray(List.of(row.get("min"), row.get("max"))));
            }
        });
        return chunks;
    }

    private BsonDocument state() {
        return new BsonDocument(
                        "configserver", new BsonString(services.config().set().connectionString()))
                .append("isdbgrid", new BsonInt32(1));
    }

    private BsonDocument databaseVersion(String name, String field, Operation operation) {
        DatabasePlacement database = services.cache()
                .database(name, operation)
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("Database %s not found", name));
        return new BsonDocument(
                        "primaryShard", new BsonString(database.primary().name()))
                .append(field, database.version().toBson());
    }
}
