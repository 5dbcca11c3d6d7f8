package io.ostraka.sharding;

import io.ostraka.command.admin.RefreshCounters;
import io.ostraka.command.dispatch.Command;
import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.Operations;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.task.TaskScope;
import io.ostraka.core.task.Trigger;
import io.ostraka.core.time.Clock;
import io.ostraka.node.command.statistics.CollectionStats;
import io.ostraka.node.command.support.StateGate;
import io.ostraka.node.member.Member;
import io.ostraka.node.view.Snapshot;
import io.ostraka.replicaset.RecoveryRecord;
import io.ostraka.sharding.mover.CopyJobs;
import io.ostraka.sharding.mover.CopyPeers;
import io.ostraka.sharding.mover.CopySource;
import io.ostraka.sharding.mover.CopyTarget;
import io.ostraka.sharding.mover.MigrationDonor;
import io.ostraka.sharding.mover.MigrationRecipient;
import io.ostraka.sharding.mover.MoveLimits;
import io.ostraka.sharding.mover.Mover;
import io.ostraka.sharding.placement.LocalPlacements;
import io.ostraka.sharding.protocol.MembershipRequests.CheckClusterRequest;
import io.ostraka.sharding.protocol.MembershipRequests.CheckOwnershipRequest;
import io.ostraka.sharding.remote.ReplicaSetProbe;
import io.ostraka.sharding.reshard.KeySample;
import io.ostraka.sharding.reshard.OplogSpace;
import io.ostraka.sharding.reshard.ReshardDonor;
import io.ostraka.sharding.reshard.ReshardRecipient;
import io.ostraka.sharding.reshard.Resharder;
import io.ostraka.sharding.reshard.SortSpace;
import io.ostraka.sharding.shard.AddressReporter;
import io.ostraka.sharding.shard.CollectionPreparation;
import io.ostraka.sharding.shard.ConfigLink;
import io.ostraka.sharding.shard.DataSizesCommand;
import io.ostraka.sharding.shard.DirectAccessCopier;
import io.ostraka.sharding.shard.HasRunCommand;
import io.ostraka.sharding.shard.HistoryWindowCopier;
import io.ostraka.sharding.shard.PlacementCommands;
import io.ostraka.sharding.shard.PlacementRefresher;
import io.ostraka.sharding.shard.RangeDeleter;
import io.ostraka.sharding.shard.RetainedOrphans;
import io.ostraka.sharding.shard.ShapeCommands;
import io.ostraka.sharding.shard.ShardGuard;
import io.ostraka.sharding.shard.ShardIdentity;
import io.ostraka.sharding.shard.ShardStateCommands;
import io.ostraka.sharding.shard.SplitCommand;
import io.ostraka.sharding.shard.Splitter;
import io.ostraka.sharding.shard.TenantZoneGuard;
import io.ostraka.sharding.shard.TransferredCopies;
import io.ostraka.sharding.shard.VersionCommands;
import io.ostraka.sharding.shard.WriteBlockCleaner;
import io.ostraka.sharding.state.MigrationDonorDocument;
import io.ostraka.sharding.state.ReshardDonorDocument;
import io.ostraka.sharding.state.StateCollection;
import io.ostraka.sharding.state.StoredRows;
import io.ostraka.sharding.stats.ShardCounters;
import io.ostraka.sharding.transaction.TransactionService;
import io.ostraka.wire.client.ClusterClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.bson.BsonDocument;

/**
 * A shard, put together around an open member: the guard, the mover, the splitter, the range deleter. One for each time this
 * member leads, and one for each time it follows, so that none remembers what another leader may have changed.
 */
public final class ShardServer implements AutoCloseable {
    /** Where the identity is stored. */
    private static final Namespace VERSIONS = new Namespace("admin", "system.version");

    /**
     * What it is made of.
     *
     * @param guard the guard the member was opened with; opened here, also again
     * @param client speaks to config servers and other shards; owned by the caller
     * @param counters of the process, whoever leads
     * @param refreshes the same
     */
    public record Parts(
            Member member,
            ShardGuard guard,
            ClusterClient client,
            Operations operations,
            Clock clock,

            ShardCounters counters,
            RefreshCounters refreshes) {}

    private final Member member;
    private final AtomicReference<ShardIdentity> identity = new AtomicReference<>();
    private final Clock clock;
    private final ClusterClient client;
    private final ShardGuard guard;
    private final Operations operations;
    private final ConfigLink config;
    private final PlacementCommands placement;
    private final Mover mover;
    private final Resharder resharder;
    private final Splitter splitter;
    private final RangeDeleter deleter;
    private final WriteBlockCleaner blocks;
    private final TransactionService transactions;
    private final TaskScope term;
    private final DirectAccessCopier directAccess;
    private final PlacementRefresher refresher;
    private final TenantZoneGuard tenants;

    private volatile boolean primary;

    private final ShardStatistics statistics;

    /** On a member that is not primary, {@code term} must have ended. */
    public ShardServer(Parts parts, TaskScope term) {
        this.term = term;
        member = parts.member();
        clock = parts.clock();
        client = parts.client();
        guard = parts.guard();
        operations = parts.operations();
        config = new ConfigLink(parts.client(), member.clock(), this::identity);
        directAccess = new DirectAccessCopier(config, member.rules(), this::identity, !guard.isOfShard());
        tenants = new TenantZoneGuard(config, member.snapshots(), this::identity);
        LocalPlacements placements = new LocalPlacements(
                member.snapshots(),
                member.atomicWrite(),
                () -> member.writeUnits().primary().locks(),
                () -> identity().orElseThrow().shard(),
                clock,
                member.history()::orphanDelayMillis);
        refresher = new PlacementRefresher(placements, config, clock, parts.refreshes());
        deleter = new RangeDeleter(
                member.snapshots(),
                member.orphanDeleter(),
                member.atomicWrite(),
                parts.clock(),
                RangeDeleter.Limits.DEFAULT,
                parts.counters(),
                member.background(),
                term);
        deleter.delayBatchesBy(member.parameters()::rangeDeleterDelayMillis);
        deleter.shortenHistoryTo(member.history()::expendableBefore);
        deleter.postpone(task -> RecoveryRecord.of(member.set())
                .filter(recovery -> recovery.retainsOrphansOf(task.startTime(), clock.wallMillis()))
                .isPresent());
        deleter.limitBatchesTo(member.parameters()::rangeDeleterBatchSize);
        CopyJobs jobs = new CopyJobs(term, clock, MoveLimits.DEFAULT, member.background(), parts.counters());
        CopyPeers peers = new CopyPeers(jobs, client, config);
        CopySource source = new CopySource(member.snapshots(), member.sessions(), member.writeUnits());
        CopyTarget target = new CopyTarget(
                member.snapshots(), member.sessions(), member.mover(), member.writeUnits(), member.erasure()::rejects);
        mover = new Mover(
                jobs,
                source,
                refresher,
                request -> new MigrationDonor(
                        request,
                        member.set().configuredAddress(),
                        jobs,
                        peers,
                        source,
                        member.atomicWrite(),
                        member.transactions(),
                        placements,
                        refresher,
                        this.deleter),
                new MigrationRecipient(
                        jobs,
                        peers,
                        target,
                        member.atomicWrite(),
                        member.collections(),
                        member.indexes(),
                        placements,
                        refresher,
                        deleter));
        OplogSpace oplogSpace = new OplogSpace(member.snapshots(), member.diskMonitor(), member.oplogBounds(), clock);
        resharder = new Resharder(
                jobs,
                peers,
                member.snapshots(),
                deleter,
                new ReshardDonor(jobs, source, member.atomicWrite(), placements, refresher, oplogSpace),
                new ReshardRecipient(
                        jobs,
                        peers,
                        target,
                        member.atomicWrite(),
                        member.collections(),
                        member.settings().ids(),
                        new SortSpace(member.spill()),
                        collection -> CollectionStats.fileBytes(member.engine(), collection),
                        this::identity),
                new KeySample(
                        member.snapshots(),
                        member.writeUnits().indexer(),
                        member.settings().ids(),
                        member::disk,
                        oplogSpace));
        splitter = new Splitter(
                member.snapshots(),
                member.background(),
                refresher,
                config,
                this::identity,
                parts.clock(),
                Splitter.Limits.DEFAULT,
                term);
        CollectionPreparation preparation = new CollectionPreparation(
                member.snapshots(),
                member.collections(),
                member.indexes(),
                member.collections().fromMigrate(),
                placements,
                member.settings().clock());
        placement = new PlacementCommands(
                member.snapshots(),
                member.collections(),
                member.collections().fromMigrate(),
                member.indexes().fromMigrate(),
                member.atomicWrite(),
                member.transactions(),
                placements,
                refresher,
                parts.guard(),
                new Identities(),
                deleter,
                preparation);
        blocks = new WriteBlockCleaner(member.snapshots(), config, refresher, preparation);
        transactions = new TransactionService(new TransactionService.Parts(
                member.snapshots(),
                member.transactionEnds(),
                member.transactionEnds().decisions(),
                parts.client(),
                config,
                () -> identity().orElseThrow().shard(),
                term,
                clock));
        member.keepOplogFrom(this::followedFrom);
        member.history().countOrphansWith(RetainedOrphans::list);
        member.erasure().findTransfersWith(TransferredCopies::since);
        parts.guard()
                .open(new ShardGuard.Parts(
                        member.snapshots(),
                        refresher,
                        config,
                        this::identity,
                        splitter,
                        tenants,
                        parts.counters(),
                        () -> primary,
                        member.set()::askForNoop));
        statistics =
                new ShardStatistics(config, refresher, parts.guard(), deleter, parts.counters(), parts.refreshes());
    }

    /** What runs here for the cluster, for {@code $currentOp}. */
    public List<BsonDocument> running() {
        List<BsonDocument> rows = new ArrayList<>(mover.shown());
        rows.addAll(resharder.shown());
        rows.addAll(transactions.currentOperations());
        return rows;
    }

    /** The section {@code sharding} of {@code serverStatus}. */
    public BsonDocument summary() {
        return statistics.summary(identity());
    }

    /** The section {@code shardingStatistics} of {@code serverStatus}. */
    public BsonDocument statistics() {
        return statistics.counted();
    }

    /** Returns {@code serverStatus.twoPhaseCommitCoordinator}. */
    public BsonDocument coordinatorStatistics() {
        return transactions.statistics();
    }

    /** The least T0 of the moves out of this shard and of reshardings, whose rows must stay; -1 for none. */
    private long followedFrom() {
        try (Snapshot snapshot = member.snapshot()) {
            return LongStream.concat(
                            StateCollection.MIGRATION_DONORS.all(snapshot).stream()
                                    .mapToLong(MigrationDonorDocument::startTime),
                            StateCollection.RESHARD_DONORS.all(snapshot).stream()
                                    .mapToLong(ReshardDonorDocument::startTime))
                    .min()
                    .orElse(-1);
        }
    }

    /** Begins the background work, on the primary. */
    public void start() {
        primary = true;
        deleter.start();
        splitter.start();
        resharder.start();
        mover.start();
        term.task("write-block-cleaner").every(WriteBlockCleaner.INTERVAL, blocks::check);
        term.task("placement-expiry")
                .every(
                        Duration.ofHours(1),
                        _ -> refresher.forgetAbsent(member.snapshots().catalog()));
        transactions.start();
        guard.commitWith(transactions::commitWithEntry);
        term.task("cluster-check")
                .interruptible()
                .start(Trigger.NOW, operation -> config.checkCluster(this::copyParameters, operation));
        term.task("address-reporter")
                .interruptible()
                .start(Trigger.NOW, new AddressReporter(config, this::identity, member.set()));
    }

    private void copyParameters(CheckClusterRequest request, BsonDocument reply, Operation operation) {
        tenants.replied(reply);
        // A config server that is also a shard stores the originals of the parameters.
        if (guard.isOfShard()) {
            new HistoryWindowCopier(config, member.rules()).replied(request, reply, operation);
            directAccess.replied(request, reply, operation);
        }
    }

    /** Throws IllegalOperation if this member has missed a placement change, and another error if the config servers do not reply. */
    public void checkOwnership(Operation operation) {
        identity().ifPresent(mine -> {
            try (Snapshot snapshot = member.snapshot()) {
                var _ = config.ask(
                        new CheckOwnershipRequest(mine.shard(), ShardStateCommands.ownedRanges(snapshot)).toBson(),
                        operation);
            }
        });
    }

    public ConfigLink config() {
        return config;
    }

    /** Which shard this is, once it has joined a cluster. */
    public Optional<ShardIdentity> identity() {
        ShardIdentity known = identity.get();
        if (known == null) {
            // Stored by whoever was asked to join, here or on the primary of the time.
            try (Snapshot snapshot = member.snapshot()) {
                known = StoredRows.get(snapshot, VERSIONS, ShardIdentity.ID)
                        .map(ShardIdentity::of)
                        .orElse(null);
            }
            identity.set(known);
        }
        return Optional.ofNullable(known);
    }

    /** The commands of a shard, beside those of every member. */
    public List<Command<?>> commands() {
        List<Command<?>> all = new ArrayList<>(placement.all());
        all.addAll(mover.commands());
        all.addAll(resharder.commands());
        all.add(SplitCommand.of(splitter, member.snapshots()));
        all.add(SplitCommand.sizes(member.snapshots()));
        all.add(DataSizesCommand.of(
                member.snapshots(),
                () -> member.diskMonitor().status().spareBytes(),
                member.fsyncLock()::isLocked,
                () -> mover.capacity(member.parameters().maxConcurrentMigrations())));
        all.add(tenants.command());
        all.add(HasRunCommand.of(member.sessions()));
        all.addAll(new ShapeCommands(
                        member.snapshots(),
                        member.indexes(),
                        operations,
                        member.settings().clock())
                .all());
        all.addAll(new ShardStateCommands(member.snapshots(), member.set(), deleter, this::identity).all());
        all.addAll(new VersionCommands(member.snapshots(), config, guard, this::identity).all());
        all.replaceAll(command -> PrimaryOnly.of(command, member.set()));
        all.add(directAccess.command(() -> primary));
        transactions.commands().forEach(command -> all.add(StateGate.of(command, member.set())));
        return all;
    }

    private final class Identities implements PlacementCommands.Identities {
        @Override
        public Optional<ShardIdentity> get() {
            return identity();
        }

        @Override
        public void put(ShardIdentity mine, Operation operation) {
            member.transact(List.of(VERSIONS), List.of(), operation, evaluation -> {
                evaluation.put(VERSIONS, mine.toBson());
                return null;
            });
            identity.set(mine);
        }

        @Override
        public ReplicaSetProbe probe() {
            return new ReplicaSetProbe((host, deadline) -> client.run(
                            host,
                            "admin",
                            new RawBuilder().put("hello", 1).build(),
                            Operation.ofProcess("hello", "admin", deadline))
                    .toBson());
        }
    }

    /** Stops the background work; moves under way go on when the shard is back. The member is closed by its owner. */
    @Override
    public void close() {
        term.close();
        mover.close();
        resharder.close();
    }
}
