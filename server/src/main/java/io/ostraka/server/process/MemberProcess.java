package io.ostraka.server.process;

import io.ostraka.command.admin.CommonCommands;
import io.ostraka.command.admin.ConnPoolStatsCommand;
import io.ostraka.command.admin.DropConnectionsCommand;
import io.ostraka.command.admin.Health;
import io.ostraka.command.admin.MonitoredProcess;
import io.ostraka.command.admin.Parameters;
import io.ostraka.command.admin.RefreshCounters;
import io.ostraka.command.admin.Role;
import io.ostraka.command.diagnosis.BlockedWrites;
import io.ostraka.command.diagnosis.Overload;
import io.ostraka.command.diagnosis.ProcessPlace;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandTable;
import io.ostraka.command.dispatch.Usage;
import io.ostraka.command.sampling.QueryAnalyzer;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.Async;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.task.Closer;
import io.ostraka.core.task.ThreadOwner;
import io.ostraka.core.time.Clock;
import io.ostraka.node.apply.FailedEntries;
import io.ostraka.node.command.NodeCommands;
import io.ostraka.node.command.index.MissingIndexes;
import io.ostraka.node.command.replication.MemberRole;
import io.ostraka.node.command.replication.MemberSections;
import io.ostraka.node.disk.Scrubber;
import io.ostraka.node.expiry.OplogTruncator;
import io.ostraka.node.member.FormatRaise;
import io.ostraka.node.member.HistoryRetention;
import io.ostraka.node.member.Member;
import io.ostraka.node.member.MemberSettings;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.transaction.Transactions;
import io.ostraka.replicaset.DamagedMember;
import io.ostraka.replicaset.DivergedFiles;
import io.ostraka.replicaset.RaftFolder;
import io.ostraka.replicaset.SetOpening;
import io.ostraka.replication.FlowControl;
import io.ostraka.replication.LocalGroup;
import io.ostraka.replication.ReplicationLimits;
import io.ostraka.replication.raft.RaftLimits;
import io.ostraka.replication.raft.RaftTimes;
import io.ostraka.router.gather.ClusterServices;
import io.ostraka.router.write.RoutedIndexWorker;
import io.ostraka.search.LuceneSearch;
import io.ostraka.search.SearchParts;
import io.ostraka.sharding.ShardServer;
import io.ostraka.sharding.catalog.CatalogStore;
import io.ostraka.sharding.config.ConfigServer;
import io.ostraka.sharding.config.balancer.Balancer;
import io.ostraka.sharding.shard.ShardGuard;
import io.ostraka.sharding.stats.ShardCounters;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.directory.Stamp;
import io.ostraka.wire.client.ClusterClient;
import io.ostraka.wire.common.ProcessHooks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A {@code mongod}: one member of a set, alone, as a shard, or as a config server. */
public final class MemberProcess implements AutoCloseable {
    /** What the member is for. */
    public enum Kind {
        ALONE,
        SHARD,
        CONFIG
    }

    /**
     * What a member needs beside what every process needs.
     *
     * @param folder its data
     * @param setName its replica set
     * @param waits whether an empty member waits to be initiated or added; otherwise it is a set of its own at once
     * @param resources shared by all members of the JVM; owned by the caller
     * @param oplog how much of the oplog is kept
     * @param orphanDelayMillis how long orphaned documents stay, or {@link #DEFAULT_ORPHAN_DELAY}
     * @param balancer pauses of the balancer, on a config server
     * @param alone how the group of a member that is a set of its own is opened
     */
    public record Settings(
            Kind kind,
            Path folder,
            String setName,
            boolean waits,
            StorageResources resources,
            OplogTruncator.Limits oplog,
            long orphanDelayMillis,
            Balancer.Limits balancer,
            SetOpening.Alone alone,
            FormatRaise.Consent consent) {
        /** The same with the group every program has. */
        public Settings(
                Kind kind,
                Path folder,
                String setName,
                boolean waits,
                StorageResources resources,
                OplogTruncator.Limits oplog,
                long orphanDelayMillis,
                Balancer.Limits balancer) {
            this(
                    kind,
                    folder,
                    setName,
                    waits,
                    resources,
                    oplog,
                    orphanDelayMillis,
                    balancer,
                    LocalGroup::open,
                    FormatRaise.Consent.NONE);
        }

        /** Returns these settings with the right to raise data of an old format. */
        public Settings withConsent(FormatRaise.Consent given) {
            return new Settings(
                    kind, folder, setName, waits, resources, oplog, orphanDelayMillis, balancer, alone, given);
        }

        /** Leaves {@code orphanCleanupDelaySecs} unset, so that the delay follows the snapshot history. */
        public static final long DEFAULT_ORPHAN_DELAY = HistoryRetention.UNSET;
    }

    /** The parameter that says how many megabytes of the disk are kept free: below, writes are refused (14031). */
    public static final String DISK_RESERVE = "diskReserveMegabytes";

    /** An exabyte: more than any disk has, so that writes can be stopped by hand. */
    private static final long MAX_DISK_RESERVE = 1L << 40;

    private static final Logger LOG = LoggerFactory.getLogger("CONTROL");

    private final Foundation foundation;
    private final ThreadOwner threads;
    private final Settings settings;
    private final Member member;
    private final Health health = new Health();
    private final LuceneSearch search;
    private final SynonymCollections synonyms;
    private final UserPublisher users;
    private final ClusterRole cluster;
    private final Overload overload;
    private final MissingIndexes missingIndexes;
    private final boolean strictStandalone;
    private volatile Balancer.Limits balancerLimits;
    private volatile Throwable failure;
    private boolean stopping;
    private boolean closed;

    private MemberProcess(
            ProcessSettings process,
            Settings settings,
            Foundation foundation,
            ThreadOwner threads,
            Consumer<Member> dataCheck) {
        this.settings = settings;
        this.foundation = foundation;
        this.threads = threads;
        balancerLimits = settings.balancer;
        CompletableFuture<ClusterClient> client = new CompletableFuture<>();
        Closer opened = new Closer();
        try {
            ShardGuard guard = new ShardGuard(settings.kind == Kind.CONFIG);
            member = Member.openOrResync(
                    memberSettings(process, guard, client),
                    () -> Stamp.fresh(
                            Version.PROGRAM, process.ids().uuid(), process.ids().uuid()),
                    // A host reopens a member by itself, and must not wipe one that an operator has to look at.
                    // It also decides itself whether a diverged member or its primary has the cluster's history.
                    error -> !(process.host().isPresent()
                                    && (hasFailedEntry(settings.folder) || DivergedFiles.hasDiverged(settings.folder)))
                            && canResync(error, process.clock()));
            opened.add(member::close);
            dataCheck.accept(member);
            synonyms = new SynonymCollections(member, this::configServers, config -> clusterServices(process, config));
            opened.add(synonyms::close);
            search = new LuceneSearch(new SearchParts(
                    settings.folder.resolve("search"),
                    member.snapshots(),
                    member::truncate,
                    synonyms::open,
                    member.diskMonitor(),
                    member.taskRunner(),
                    process.clock()));
            opened.add(search::close);
            member.snapshots().useSearch(search);
            member.erasure()
                    .limitBy(
                            process.parameters().sessionTimeout(),
                            process.parameters().testCommands());
            member.history().setOrphanDelayMillis(settings.orphanDelayMillis);
            client.complete(foundation.client(member.clock()));
            foundation.slow().profileTo(member.profiles());
            users = new UserPublisher(
                    member,
                    client.join(),
                    settings.kind == Kind.CONFIG && process.security().authorization(),
                    process.host().map(ProcessSettings.OnHost::cluster));
            users.start();
            cluster = clusterRole(process, guard);
            if (settings.kind == Kind.CONFIG) {
                member.set().serveConfig(cluster::checkRejoin);
            }
            strictStandalone = process.parameters().strictStandalone();
            if (strictStandalone && settings.kind == Kind.ALONE) {
                member.set().standalone().makeStrict();
            }
            foundation.operations().showBackground(cluster::running);
            foundation
                    .operations()
                    .showTransactions(() ->
                            member.transactions().describe(member.snapshots().prepared()));
            member.set().group().watch(foundation::roleChanged);
            foundation.whenSessionEnds(member.transactions()::sessionEnded);
            MemberHealth.addTo(health, settings.kind, member, cluster);
            ProcessPlace place = new ProcessPlace(foundation.address(), false, cluster::shardName, member::isLeader);
            health.addDiagnosis(new BlockedWrites(foundation.operations(), place, process.clock()));
            overload = new Overload(foundation.operations(), place);
            health.addDiagnosis(overload);
            missingIndexes = new MissingIndexes(member.snapshots(), member::context, place);
            health.addDiagnosis(missingIndexes);
            QueryAnalyzer analyzer = MemberAnalyzer.sampler(member, client.join(), foundation.address());
            ClusterFence fence =
                    new ClusterFence(settings.kind, member.set(), cluster::hasShardIdentity, cluster.binding());
            foundation.serve(
                    table(analyzer, fence),
                    fence,
                    member,
                    state -> foundation.access().forMember(state, member, settings.kind, users),
                    member.clock(),
                    member.concerns(),
                    member.rules(),
                    cluster.gate(),
                    analyzer);
            if (settings.kind == Kind.CONFIG) {
                foundation.dispatcher().serveAsConfigServer();
            }
            trackUsage();
            member.set().identity().checkForOriginal(member.internal("startup", Deadline.never(process.clock())));
            startTasks(process);
        } catch (RuntimeException | Error e) {
            client.completeExceptionally(e);
            opened.add(foundation::close);
            try (opened) { // A failure to close must not hide the cause.
                throw e;
            }
        }
    }

    /** Makes {@code top} follow the catalog. The database {@code local} has a store of its own. */
    private void trackUsage() {
        Usage usage = foundation.dispatcher().counters().usage();
        usage.trackCollections();
        member.snapshots().onRemoval(removed -> removed.names().forEach(name -> usage.forget(name.toString())));
        Predicate<String> exists = name -> name.startsWith("local.")
                || member.snapshots().catalog().find(name).isPresent();
        foundation.tasks().task("usage-expiry").every(Duration.ofMinutes(5), _ -> usage.forgetMissing(exists));
    }

    private void startTasks(ProcessSettings process) {
        member.startMaintenance();
        CertificateWatch.start(process, member.set()::configuredAddress, foundation.tasks(), health);
        if (process.host().isEmpty()) {
            KeyFileWatch.start(process, foundation.tasks(), health);
        }
        cluster.binding().ifPresent(binding -> binding.start(foundation.tasks()));
        foundation
                .tasks()
                .task("index-advice")
                .onPlatformThread()
                .every(MissingIndexes.INTERVAL, missingIndexes::update);
        foundation.tasks().housekeeping("housekeeping", () -> {
            // This comes first, because any other step can throw once the store has failed.
            Optional<? extends Throwable> failure = member.failure().or(threads::failure);
            if (failure.isPresent()) {
                failStop(failure.get(), process.hooks());
                return;
            }
            overload.sample();
            foundation.runMaintenance();
            member.snapshots().keySampler().tick(process.clock());
            search.startIfNeeded();
            member.runMaintenance();
        });
    }

    /** Whether a member has stopped at a log entry that it could not apply. */
    public static boolean hasFailedEntry(Path folder) {
        return FailedEntries.existIn(folder);
    }

    private boolean canResync(RuntimeException error, Clock clock) {
        try (ClusterClient others = foundation.newClient(new HybridClock(clock))) {
            return new DamagedMember(settings.folder, foundation::address)
                    .canResync(error, settings.setName, others, clock);
        }
    }

    private void failStop(Throwable cause, ProcessHooks hooks) {
        if (!stopping) {
            failure = cause;
            LOG.atError()
                    .addKeyValue("id", 23089)
                    .setCause(cause)
                    .log("Member {} is stopping after a fatal error: {}", address(), cause.toString());
            ThreadOwner.run(null, () -> hooks.failed(cause));
            Async.platformExecutor("fail-stop").execute(this::close);
            stopping = true; // Set last, so that the next check repeats steps that ran out of heap.
        }
    }

    /** Returns the error after which this member closed itself. */
    public Optional<Throwable> failure() {
        return Optional.ofNullable(failure);
    }

    private MemberSettings memberSettings(
            ProcessSettings process, ShardGuard guard, CompletableFuture<ClusterClient> client) {
        return new MemberSettings(
                settings.folder,
                Version.PROGRAM,
                settings.setName,
                foundation::address,
                settings.resources,
                ReplicationLimits.DEFAULT,
                settings.oplog,
                settings.kind == Kind.ALONE ? PlacementGuard.OPEN : guard,
                new SetOpening(
                        settings.waits,
                        settings.alone,
                        client::join,
                        RaftTimes.DEFAULT,
                        RaftLimits.forOplog(settings.oplog.bytes(), settings.oplog.shared())),
                consent(),
                process.clock(),
                process.ids());
    }

    private FormatRaise.Consent consent() {
        boolean sole = settings.kind == Kind.ALONE && !RaftFolder.hasLog(settings.folder);
        return settings.consent == FormatRaise.Consent.NONE && sole
                ? FormatRaise.Consent.SOLE_PROCESS
                : settings.consent;
    }

    private Optional<String> configServers() {
        return cluster.configServers();
    }

    /** Returns the parts of a router, for work that this member routes itself. */
    private ClusterServices clusterServices(ProcessSettings process, String configServers) {
        return ClusterServices.connect(
                foundation.client(member.clock()),
                configServers,
                member.clock(),
                process.clock(),
                process.ids(),
                new SplittableRandom(process.ids().random()),
                SpillSpace.NONE);
    }

    private ClusterRole clusterRole(ProcessSettings process, ShardGuard guard) {
        if (settings.kind == Kind.ALONE) {
            return ClusterRole.none();
        }
        ClusterClient others = foundation.client(member.clock());
        Optional<Function<CatalogStore, ConfigServer.Parts>> config = settings.kind == Kind.SHARD
                ? Optional.empty()
                : Optional.of(store -> new ConfigServer.Parts(
                        store,
                        others,
                        process.clock(),
                        process.ids(),
                        foundation.address(),
                        member.set()::connectionString,
                        () -> balancerLimits,
                        new ConfigUsers(
                                new MemberUserStore(member.snapshots(), member.atomicWrite(), member.set()), users),
                        () -> new RoutedIndexWorker(
                                clusterServices(process, member.set().connectionString())),
                        process.host().map(ProcessSettings.OnHost::cluster)));
        return ClusterRole.of(
                config,
                foundation.cursors(),
                new ShardServer.Parts(
                        member,
                        guard,
                        others,
                        foundation.operations(),
                        process.clock(),
                        new ShardCounters(),
                        new RefreshCounters(process.clock())));
    }

    /**
     * Starts a member; it answers when this returns.
     *
     * @throws StartRefused if a port cannot be listened on
     * @throws io.ostraka.storage.directory.FolderRefused if the folder cannot be used
     */
    public static MemberProcess start(ProcessSettings process, Settings settings) {
        return start(process, settings, _ -> {});
    }

    /** Starts a member, unless {@code dataCheck} throws. That runs before the member accepts any connection. */
    public static MemberProcess start(ProcessSettings process, Settings settings, Consumer<Member> dataCheck) {
        Foundation foundation = new Foundation(process, "mongod");
        ThreadOwner threads = new ThreadOwner(settings.setName + "/" + foundation.address());
        return ThreadOwner.call(threads, () -> new MemberProcess(process, settings, foundation, threads, dataCheck));
    }

    private CommandTable table(QueryAnalyzer analyzer, ClusterFence fence) {
        Map<String, Supplier<? extends BsonValue>> sections = new LinkedHashMap<>(MemberSections.of(member));
        sections.putAll(cluster.sections());
        sections.put("health", health::toBson);
        LongAdder elections = new LongAdder();
        member.primaryServices().add(_ -> {
            elections.increment();
            // Tools wait for this line of MongoDB's log.
            if (settings.waits) {
                LOG.atInfo()
                        .addKeyValue("id", 21331)
                        .log("Transition to primary complete; database writes are now permitted");
            }
            return () -> {};
        });
        sections.put("electionMetrics", () -> new BsonDocument("numElectionsWon", new BsonInt64(elections.sum())));
        sections.put("queryAnalyzers", analyzer::status);
        sections.put("dataFormatVersion", () -> new BsonInt32(member.formatVersion()));
        CommonCommands.Parts common = foundation.common(role(), parameters(), sections);
        List<Command<?>> all = new ArrayList<>(CommonCommands.of(common));
        all.addAll(CommonCommands.ofOperations(
                common, () -> member.writeUnits().admission().gate().locks() > 0));
        all.addAll(NodeCommands.of(new NodeCommands.Parts(
                member,
                foundation.cursors(),
                CommonCommands.currentOperations(common),
                foundation.info(),
                () -> common.counters().get().usage(),
                foundation.stages())));
        all.add(DropConnectionsCommand.of(foundation.client(member.clock())));
        all.add(ConnPoolStatsCommand.of(foundation.client(member.clock()), _ -> new BsonDocument()));
        all.addAll(MemberAnalyzer.commands(member));
        all.addAll(cluster.commands());
        cluster.fenceDdl(all);
        all.add(fence.rejoinCommand(cluster::checkRejoin));
        all.add(member.snapshots().keySampler().command(member.settings().clock()));
        all.add(member.snapshots().keySampler().loadCommand());
        return CommandTable.of(fence.around(NodeCommands.transactional(member, all)));
    }

    private List<Parameters.Parameter> parameters() {
        List<Parameters.Parameter> all = new ArrayList<>(member.parameters().table());
        all.addAll(member.history().parameters());
        // The store was opened with this value before the table existed.
        BsonString rocksOptions = new BsonString(member.engine().limits().describeOptions());
        all.add(new Parameters.Parameter(
                "rocksdbOptions", () -> rocksOptions, _ -> rocksOptions, false, false, () -> true));
        FlowControl flow = member.writeUnits().admission().flow();
        all.addAll(List.of(
                Parameters.Parameter.flag("enableFlowControl", true, flow::setEnabled),
                Parameters.Parameter.number(
                        "flowControlTargetLagSeconds",
                        FlowControl.DEFAULT_TARGET_LAG_SECONDS,
                        1,
                        Integer.MAX_VALUE,
                        flow::setTargetLagSeconds),
                Parameters.Parameter.number(
                        "flowControlMinTicketsPerSecond",
                        FlowControl.DEFAULT_MIN_TICKETS_PER_SECOND,
                        1,
                        Integer.MAX_VALUE,
                        flow::setMinTicketsPerSecond),
                diskReserve(),
                keySampling(),
                Parameters.Parameter.flag("indexAdvice", true, missingIndexes::setEnabled),
                Parameters.Parameter.number(
                        "autoMergerIntervalSecs",
                        settings.balancer.merges().toSeconds(),
                        0,
                        Integer.MAX_VALUE,
                        seconds -> balancerLimits = settings.balancer.withMerges(Duration.ofSeconds(seconds))),
                Parameters.Parameter.atStartup("strictStandalone", strictStandalone),
                Parameters.Parameter.number(
                        "scrubMegabytesPerSecond",
                        Scrubber.AUTOMATIC_RATE,
                        Scrubber.AUTOMATIC_RATE,
                        10_000,
                        member.scrubber()::setMegabytesPerSecond),
                Parameters.Parameter.number(
                        "backgroundWorkMaxSlowdownPercent",
                        BackgroundScheduler.DEFAULT_SLOWDOWN_PERCENT,
                        0,
                        Integer.MAX_VALUE,
                        member.background()::allowSlowdown),
                Parameters.Parameter.number(
                        "transactionLifetimeLimitSeconds",
                        Transactions.LIFETIME_SECONDS,
                        1,
                        Integer.MAX_VALUE,
                        member.transactions()::setLifetime)));
        return all;
    }

    private Parameters.Parameter keySampling() {
        Consumer<Boolean> apply = on -> member.snapshots()
                .keySampler()
                .setEnabled(on && settings.kind != Kind.ALONE, member.settings().clock());
        apply.accept(true);
        return Parameters.Parameter.flag("keySampling", true, apply);
    }

    private Parameters.Parameter diskReserve() {
        return Parameters.Parameter.number(
                DISK_RESERVE,
                settings.resources.limits().diskReserveBytes() >> 20,
                0,
                MAX_DISK_RESERVE,
                megabytes -> member.diskMonitor().setReserve(megabytes << 20));
    }

    private Role role() {
        MemberRole role = new MemberRole(member.snapshots(), member.set());
        return new Role() {
            @Override
            public boolean isWritable() {
                return role.isWritable();
            }

            @Override
            public BsonDocument helloFields() {
                return helloFields("");
            }

            @Override
            public BsonDocument helloFields(String serverName) {
                BsonDocument fields = role.helloFields(serverName);
                if (settings.kind == Kind.CONFIG) {
                    fields.append("configsvr", new BsonInt32(2));
                }
                return fields;
            }
        };
    }

    /** {@code host:port}, as others reach it. */
    public String address() {
        return foundation.address();
    }

    public int port() {
        return foundation.port();
    }

    /** {@code set/host:port,host:port}. */
    public String connectionString() {
        return member.set().connectionString();
    }

    /** The member, for what runs in the same JVM. */
    public Member member() {
        return member;
    }

    /** The client with which this process speaks to others. */
    public ClusterClient client() {
        return foundation.client(member.clock());
    }

    /** Before a stop that others are to notice as little as possible: another member leads from now on, if one can. */
    public void leave() {
        member.set().handOver().leave();
    }

    public Settings settings() {
        return settings;
    }

    public synchronized boolean isClosed() {
        return closed;
    }

    /** Stops: no new requests, then the background work, then the store. Throws the first error after all steps have run. */
    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        ThreadOwner.run(threads, () -> Closer.runAll(foundation::close, search::close, synonyms::close, member::close));
    }

    public MonitoredProcess monitored() {
        String role = switch (settings.kind) {
            case ALONE -> "standalone";
            case SHARD -> "shard";
            case CONFIG -> "config";
        };
        return new MonitoredProcess(address(), role, foundation.dispatcher(), health);
    }
}
