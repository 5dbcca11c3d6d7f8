package io.ostraka.sharding.config;

import io.ostraka.command.admin.HostPlacement;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.transaction.GlobalIndexWorker;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.task.Task;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.catalog.Changelog;
import io.ostraka.sharding.catalog.ChunkDeletions;
import io.ostraka.sharding.catalog.ChunkSplits;
import io.ostraka.sharding.catalog.ClusterCatalog;
import io.ostraka.sharding.catalog.CollectionChanges;
import io.ostraka.sharding.catalog.GlobalIndexCatalog;
import io.ostraka.sharding.catalog.MovePlan;
import io.ostraka.sharding.catalog.MovePlans;
import io.ostraka.sharding.catalog.Reshardings;
import io.ostraka.sharding.config.balancer.AutoMerger;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.sharding.config.balancer.BalancerCommands;
import io.ostraka.sharding.config.balancer.CollectionBalancingCommands;
import io.ostraka.sharding.config.balancer.Defragmenter;
import io.ostraka.sharding.config.balancer.ExpiredChunkMerger;
import io.ostraka.sharding.config.balancer.LoadCollector;
import io.ostraka.sharding.config.balancer.LoadInputs;
import io.ostraka.sharding.config.balancer.MigrationBlockers;
import io.ostraka.sharding.config.balancer.SplitSettingsPublisher;
import io.ostraka.sharding.config.chunks.ChunkCommands;
import io.ostraka.sharding.config.chunks.ChunkCommitCommands;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.chunks.ChunkQueries;
import io.ostraka.sharding.config.chunks.ShardSizes;
import io.ostraka.sharding.config.collections.ChangeCollectionCommand;
import io.ostraka.sharding.config.collections.ClusterRename;
import io.ostraka.sharding.config.collections.CollectionDdlCommands;
import io.ostraka.sharding.config.collections.GlobalIndexService;
import io.ostraka.sharding.config.collections.GlobalUniqueIndexes;
import io.ostraka.sharding.config.collections.RefineCommand;
import io.ostraka.sharding.config.collections.SetShardKeyCommand;
import io.ostraka.sharding.config.collections.ShardCollectionCommand;
import io.ostraka.sharding.config.collections.TemporaryCollectionLeases;
import io.ostraka.sharding.config.collections.UniqueIds;
import io.ostraka.sharding.config.consistency.CheckMetadataCommand;
import io.ostraka.sharding.config.consistency.IndexConsistencyChecker;
import io.ostraka.sharding.config.databases.MovePrimaryCommand;
import io.ostraka.sharding.config.databases.PrimaryMoves;
import io.ostraka.sharding.config.hosts.HostService;
import io.ostraka.sharding.config.resharding.MoveCollectionCommands;
import io.ostraka.sharding.config.resharding.ReshardCommands;
import io.ostraka.sharding.config.resharding.ReshardingOperations;
import io.ostraka.sharding.config.services.CollectionDrops;
import io.ostraka.sharding.config.services.CollectionLookup;
import io.ostraka.sharding.config.services.CollectionTracker;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.services.MigrationRunner;
import io.ostraka.sharding.config.services.ShardingSettings;
import io.ostraka.sharding.config.shards.AddShardCommand;
import io.ostraka.sharding.config.shards.ClusterUsers;
import io.ostraka.sharding.config.shards.DrainCommands;
import io.ostraka.sharding.config.shards.RejoinCheck;
import io.ostraka.sharding.config.shards.ShardCommands;
import io.ostraka.sharding.config.shards.ShardDrainer;
import io.ostraka.sharding.config.zones.TenantCommands;
import io.ostraka.sharding.config.zones.TenantRulesService;
import io.ostraka.sharding.config.zones.TenantSkips;
import io.ostraka.sharding.config.zones.TenantZoneRecorder;
import io.ostraka.sharding.config.zones.ZoneCommands;
import io.ostraka.sharding.config.zones.ZoneViolations;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.sharding.ddl.CoordinatorDriver;
import io.ostraka.sharding.ddl.DatabaseSteps;
import io.ostraka.sharding.remote.ShardClients;
import io.ostraka.sharding.stats.TransitionCounters;
import io.ostraka.wire.client.ClusterClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonTimestamp;
import org.bson.types.ObjectId;

/**
 * The leader of the config servers, put together: the catalog, running changes and moves, the balancer, and the
 * commands over them.
 */
public final class ConfigServer implements AutoCloseable {
    /**
     * What it is made of.
     *
     * @param store the config database of this member
     * @param client speaks to the shards; owned by the caller
     * @param address this process, {@code host:port}
     * @param connectionString the config set, {@code set/host:port}, as it is at the moment
     * @param hostCluster the cluster ID of the host on which this member runs, if it runs on one
     */
    public record Parts(
            CatalogStore store,
            ClusterClient client,
            Clock clock,
            Ids ids,
            String address,
            Supplier<String> connectionString,
            Supplier<Balancer.Limits> balancer,
            ClusterUsers users,
            Supplier<GlobalIndexWorker> indexWorkers,
            Optional<String> hostCluster) {}

    private final TaskScope term;
    private final Parts parts;
    private final ConfigServices services;
    private final PendingSteps shards;
    private final Zones zones;
    private final ForeignShards foreign;
    private final ChunkMigrations moves;
    private final CollectionDdlCommands collectionDdl;
    private final LoadInputs loads;
    private final Balancer balancer;
    private final AutoMerger merger;

    private final TransitionCounters transitions = new TransitionCounters();
    private final IndexConsistencyChecker indexLooks;
    private final TemporaryCollectionLeases leases;
    private final GlobalIndexService globalIndexes;
    private final HostService hosts;
    private volatile ObjectId clusterId;

    private ConfigServer(Parts parts, TaskScope term) {
        this.parts = parts;
        this.term = term;
        Operation untilClosed = term.operation();
        Changelog changelog = new Changelog(parts.address(), parts.clock(), parts.ids());
        ClusterCatalog catalog = new ClusterCatalog(parts.store(), changelog, parts.clock(), parts.ids());
        shards = new PendingSteps(
                new ShardClients(parts.client(), id -> catalog.shard(id).connectionString()),
                parts.store(),
                parts.ids());
        CollectionChanges changes = new CollectionChanges(catalog);
        MovePlans plans = new MovePlans(catalog);
        Reshardings reshardings = new Reshardings(catalog);
        CoordinatorDriver driver = new CoordinatorDriver(
                parts.store(),
                catalog,
                new Steps(),
                shards,
                parts.clock(),
                CoordinatorDriver.Limits.DEFAULT,
                this::execute);
        MigrationRunner runner = new MigrationRunner(catalog, plans, shards, parts.clock(), this::execute);
        CollectionLookup lookup = new CollectionLookup(catalog, shards);
        CollectionTracker tracker =
                new CollectionTracker(catalog, parts.store(), driver, shards, parts.clock(), parts.ids());
        CollectionDrops drops = new CollectionDrops(catalog, lookup, driver, parts.ids());
        services = new ConfigServices(
                parts.store(),
                catalog,
                changes,
                reshardings,
                new ChunkSplits(catalog),
                plans,
                changelog,
                new ShardingSettings(parts.store()),
                driver,
                runner,
                shards,
                lookup,
                tracker,
                drops,
                (address, database, command, deadline) -> parts.client()
                        .run(
                                address,
                                database,
                                RawDocument.of(command),
                                Operation.ofProcess(command.getFirstKey(), database, deadline))
                        .toBson(),
                parts.clock(),
                parts.ids());
        foreign = new ForeignShards(services);
        hosts = new HostService(
                services, parts.hostCluster(), parts.address(), this::clusterId, parts.connectionString());
        zones = new Zones(parts.store(), services.splits());
        ShardSizes sizes = new ShardSizes(catalog, shards, parts.clock(), this::execute);
        moves = new ChunkMigrations(
                catalog,
                plans,
                runner,
                services.splits(),
                zones,
                services.settings(),
                driver,
                shards,
                sizes,
                parts.clock());
        ClusterRename rename = new ClusterRename(
                catalog, lookup, tracker, driver, new TenantSkips(services), parts.ids(), untilClosed);
        collectionDdl = new CollectionDdlCommands(catalog, changes, lookup, drops, rename, driver, untilClosed);
        loads = new LoadInputs(services, new LoadCollector(services, parts.client(), this::execute));

        merger = new AutoMerger(services, zones, sizes, parts.balancer());
        indexLooks = new IndexConsistencyChecker(services);
        globalIndexes = new GlobalIndexService(services, parts.indexWorkers(), untilClosed);
        leases = new TemporaryCollectionLeases(services);
        Defragmenter defragmenter = new Defragmenter(
                services, zones, merger, () -> untilClosed.task("defragmentation", Deadline.never(parts.clock())));
        ExpiredChunkMerger expiredChunks =
                new ExpiredChunkMerger(services, zones, merger, moves, parts.balancer(), untilClosed);
        balancer = new Balancer(
                services,
                moves,
                defragmenter,
                expiredChunks,
                loads,
                parts.balancer().get(),
                term);
    }

    /** Binds late, because these steps run coordinators themselves. */
    private final class Steps implements DatabaseSteps {
        @Override
        public void movePrimary(String database, ShardId from, ShardId to, boolean onlyFromThere) {
            new PrimaryMoves(
                            services.catalog(),
                            parts.store(),
                            services.changes(),
                            services.tracker(),
                            moves,
                            shards,
                            term.operation().task("movePrimary", Deadline.never(parts.clock())))
                    .movePrimary(database, from, to, onlyFromThere);
        }

        @Override
        public void dropDatabase(String database) {
            var _ = collectionDdl.runDropSteps(database);
        }
    }

    private void execute(Runnable job) {
        task("config-job").execute(job);
    }

    /** These tasks need not be awaited, because the store rejects their writes after the term. */
    private Task task(String name) {
        return term.task(name).interruptible();
    }

    /** Throws unless the stored catalog is as recent as the shards. */
    public void checkRejoin(Operation operation) {
        RejoinCheck.run(freshCatalog(), parts.client(), operation);
    }

    /** Returns the catalog as this member stores it now, without a primary's caches. */
    public ClusterCatalog freshCatalog() {
        return new ClusterCatalog(parts.store(), services.changelog(), parts.clock(), parts.ids());
    }

    /** Throws unless every shard and host supports the newest data format. */
    public void checkFormatUpgrade(Operation operation) {
        ShardFormatCheck.run(
                new ClusterCatalog(parts.store(), services.changelog(), parts.clock(), parts.ids()),
                parts.client(),
                operation);
        if (parts.hostCluster().isPresent()) {
            HostFormatCheck.run(parts.client(), parts.connectionString().get(), operation);
        }
    }

    /** Throws unless the cluster parameter {@code placement} may be set. */
    public void checkPlacement(HostPlacement wanted) {
        hosts.checkPlacement(wanted);
    }

    /** Takes over: goes on with what another leader left, and starts the balancer. */
    public static ConfigServer start(Parts parts, TaskScope term) {
        ConfigServer server = new ConfigServer(parts, term);
        SplitSettingsPublisher splitSettings = new SplitSettingsPublisher(server.services);
        server.clusterId = clusterId(parts);
        // A failed start is retried, so it must not leave threads behind: all reads come before the first one starts.
        List<MovePlan> migrations = server.services.plans().restoreLocks();
        new GlobalIndexCatalog(server.services.catalog()).restoreLocks();
        server.hosts.load();
        server.services.driver().resume();
        server.services.moves().resume(migrations);
        server.balancer.start();
        server.hosts.start(term);
        Balancer.Limits limits = parts.balancer().get();
        server.task("auto-merger").every(limits.idle(), server.merger::roundIfDue);
        server.task("catalog-cleaner")
                .start(Trigger.after(CatalogCleaner.INTERVAL), new CatalogCleaner(server.services));
        server.task("split-settings").every(SplitSettingsPublisher.INTERVAL, splitSettings::round);
        server.task("temporary-collection-leases").every(TemporaryCollectionLeases.INTERVAL, server.leases::expire);
        server.task("chunk-deletions")
                .every(ChunkDeletions.INTERVAL, server.services.catalog().chunkDeletions()::round);
        server.task("index-consistency").every(limits.indexLooks(), server.indexLooks::round);
        server.task("tenant-zones").start(Trigger.NOW, new TenantZoneRecorder(server.services)::run);
        server.globalIndexes.start(server.task("global-indexes"));
        server.task("config-addresses")
                .start(
                        Trigger.NOW,
                        new ConfigAddressPublisher(server.services, server.clusterId, parts.connectionString()));
        return server;
    }

    private static Optional<ObjectId> storedClusterId(Parts parts) {
        return parts.store()
                .get("version", new BsonInt32(1))
                .map(row -> row.getObjectId("clusterId").getValue());
    }

    private static ObjectId clusterId(Parts parts) {
        return storedClusterId(parts).orElseGet(() -> {
            ObjectId made = parts.ids().objectId();
            parts.store()
                    .commit(List.of(
                            new CatalogStore.Change.Put(
                                    "version",
                                    new BsonDocument("_id", new BsonInt32(1))
                                            .append("clusterId", new BsonObjectId(made))),
                            ShardingSettings.enableBalanceByLoad()));
            return made;
        });
    }

    /** The cluster's own id. */
    public ObjectId clusterId() {
        return clusterId;
    }

    /** What runs here for the cluster, for {@code $currentOp}. */
    public List<BsonDocument> running() {
        return new RunningDdlOperations(parts.store(), services.locks(), services.driver(), shards, parts.clock())
                .describe();
    }

    /** What a config server's primary adds to {@code serverStatus.shardingStatistics}. */
    public BsonDocument statistics() {
        BsonDocument all = services.driver().copies().toBson();
        all.putAll(transitions.toBson());
        BsonDocument localityLoss = hosts.localityLoss();
        if (!localityLoss.isEmpty()) {
            all.append("localityLoss", localityLoss);
        }
        boolean isShard = services.catalog().shards().stream()
                .anyMatch(shard -> shard.id().equals(ShardId.CONFIG));
        return all.append("configServerInShardCache", BsonBoolean.valueOf(isShard));
    }

    /** The section {@code shardedIndexConsistency} of {@code serverStatus}. */
    public BsonDocument indexConsistency() {
        return indexLooks.toBson();
    }

    /** One that never starts, for the names and the grammar of its commands. */
    public static ConfigServer unstarted(Parts parts, TaskScope ended) {
        return new ConfigServer(parts, ended);
    }

    /** Returns the problem if these config servers seem to have been emptied. */
    public Optional<String> whyEmptied() {
        return foreign.problem();
    }

    /** The commands with which a secondary supplies routing while there is no primary. {@code applied} is its cluster time. */
    public List<Command<?>> secondaryCommands(Supplier<BsonTimestamp> applied) {
        return ClusterIdReporter.around(
                new RoutingCommands(services, foreign).onSecondary(applied),
                () -> storedClusterId(parts).orElseThrow(() -> ErrorCode.NOT_WRITABLE_PRIMARY.because("not primary")));
    }

    /** The commands of a config server, for its command table. */
    public List<Command<?>> commands() {
        List<Command<?>> all = new ArrayList<>();
        all.addAll(new RoutingCommands(services, foreign).all());
        TenantRulesService tenantRules = new TenantRulesService(services);
        all.add(tenantRules.command());
        all.add(foreign.command(() -> clusterId, tenantRules::versions));
        all.addAll(new ChunkCommitCommands(services, moves, balancer::wake).all());
        all.addAll(ChunkQueries.commands(services));
        all.addAll(new ChunkCommands(services, moves).all());
        all.addAll(collectionDdl.all());
        all.addAll(hosts.commands());
        all.add(leases.command());
        all.add(shards.command());
        MigrationBlockers blockers = new MigrationBlockers(services, moves, balancer);
        all.addAll(new BalancerCommands(services, balancer, moves, loads, blockers).all());
        ZoneCommands ranges = new ZoneCommands(services, zones, balancer::wake);
        all.addAll(ranges.all());
        all.add(new ZoneViolations(services, hosts::settledState).command());
        all.addAll(new TenantCommands(services, zones, tenantRules, balancer::wake).all());
        all.addAll(new HandWrittenRows(services, ranges).all());
        all.addAll(new ShardCommands(services, parts.connectionString()).all());
        GlobalUniqueIndexes uniqueIndexes = new GlobalUniqueIndexes(services, globalIndexes);
        UniqueIds uniqueIds = new UniqueIds(services, globalIndexes);
        all.add(uniqueIds.createEntriesCommand());
        ShardCollectionCommand sharding = new ShardCollectionCommand(services, zones, uniqueIndexes, uniqueIds, moves);
        all.add(sharding);
        ReshardingOperations copies = new ReshardingOperations(
                services.catalog(),
                parts.store(),
                services.reshardings(),
                services.driver(),
                parts.clock(),
                parts.ids());
        ReshardCommands resharding = new ReshardCommands(services, uniqueIndexes, uniqueIds, copies);
        all.add(new SetShardKeyCommand(services, sharding, resharding, copies));
        all.addAll(new CollectionBalancingCommands(services, zones).all());
        all.add(new RefineCommand(
                services.catalog(),
                parts.store(),
                services.lookup(),
                services.driver(),
                shards,
                parts.ids(),
                uniqueIndexes,
                uniqueIds));
        all.add(new MovePrimaryCommand(services));
        all.addAll(new MoveCollectionCommands(services, moves, copies).all());
        all.addAll(resharding.all());
        all.add(new ChangeCollectionCommand(
                        services.catalog(),
                        services.changes(),
                        services.lookup(),
                        services.driver(),
                        shards,
                        globalIndexes)
                .command());
        all.add(globalIndexes.expireCommand());
        all.add(CheckMetadataCommand.of(services));
        AddShardCommand adding = new AddShardCommand(
                services, () -> clusterId, parts.connectionString(), balancer::wake, foreign::awaitNotEmptied);
        all.add(adding);
        all.add(adding.withUsers(parts.users()));
        all.addAll(
                new DrainCommands(services, new ShardDrainer(services, blockers, balancer), adding, transitions).all());
        all.add(RejoinCheck.command(services.catalog()));
        all.replaceAll(ShardOutageReporter::of);
        return ClusterIdReporter.around(all, () -> clusterId);
    }

    /** Stops; what runs stays stored for the next leader. */
    @Override
    public void close() {
        services.driver().close();
        balancer.close();
        services.moves().close();
        term.close();
        globalIndexes.close();
    }
}
