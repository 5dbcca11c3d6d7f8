package io.ostraka.node.command;

import io.ostraka.command.admin.ConcernDefaults;
import io.ostraka.command.admin.CurrentOperations;
import io.ostraka.command.admin.MapReduceCommand;
import io.ostraka.command.admin.ProcessInfo;
import io.ostraka.command.cursor.CursorRegistry;
import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.CommandRequirements;
import io.ostraka.command.dispatch.CommandSpec;
import io.ostraka.command.dispatch.SnapshotReads;
import io.ostraka.command.dispatch.Usage;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.command.spec.ReplicationSpecs;
import io.ostraka.command.watch.StreamPoll;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.backup.BackupProgress;
import io.ostraka.node.command.collection.CloneCollectionAsCappedCommand;
import io.ostraka.node.command.collection.CollModCommand;
import io.ostraka.node.command.collection.ConvertToCappedCommand;
import io.ostraka.node.command.collection.CreateCommand;
import io.ostraka.node.command.collection.DropCommand;
import io.ostraka.node.command.collection.DropDatabaseCommand;
import io.ostraka.node.command.collection.ListCollectionsCommand;
import io.ostraka.node.command.collection.ListDatabasesCommand;
import io.ostraka.node.command.collection.RenameCollectionCommand;
import io.ostraka.node.command.collection.SnapshotCatalogCommand;
import io.ostraka.node.command.index.CreateIndexesCommand;
import io.ostraka.node.command.index.DropIndexesCommand;
import io.ostraka.node.command.index.GlobalIndexCommands;
import io.ostraka.node.command.index.IndexStats;
import io.ostraka.node.command.index.ListIndexesCommand;
import io.ostraka.node.command.index.ReIndexCommand;
import io.ostraka.node.command.index.SearchIndexCommands;
import io.ostraka.node.command.maintenance.BackupCommands;
import io.ostraka.node.command.maintenance.ClusterSettingsCommands;
import io.ostraka.node.command.maintenance.CompactCommand;
import io.ostraka.node.command.maintenance.DbHashCommand;
import io.ostraka.node.command.maintenance.FsyncCommands;
import io.ostraka.node.command.maintenance.MaintenanceCommands;
import io.ostraka.node.command.maintenance.ValidateCommand;
import io.ostraka.node.command.maintenance.ValidateMetadataCommand;
import io.ostraka.node.command.read.AggregateCommand;
import io.ostraka.node.command.read.CountCommand;
import io.ostraka.node.command.read.DistinctCommand;
import io.ostraka.node.command.read.ExplainCommand;
import io.ostraka.node.command.read.FileMd5Command;
import io.ostraka.node.command.read.FindCommand;
import io.ostraka.node.command.read.PipelineOutput;
import io.ostraka.node.command.read.PlanCacheCommands;
import io.ostraka.node.command.read.QueryExplainer;
import io.ostraka.node.command.replication.ReplicaSetCommands;
import io.ostraka.node.command.replication.ReplicaSetStatus;
import io.ostraka.node.command.statistics.CollStatsCommand;
import io.ostraka.node.command.statistics.CollectionStats;
import io.ostraka.node.command.statistics.DataSizeCommand;
import io.ostraka.node.command.statistics.DbStatsCommand;
import io.ostraka.node.command.statistics.SplitVectorCommand;
import io.ostraka.node.command.support.SnapshotOpener;
import io.ostraka.node.command.support.SourceStage;
import io.ostraka.node.command.support.StateGate;
import io.ostraka.node.command.transaction.TransactionCommands;
import io.ostraka.node.command.transaction.Transactional;
import io.ostraka.node.command.write.ApplyOpsCommand;
import io.ostraka.node.command.write.BulkWriteCommand;
import io.ostraka.node.command.write.DeleteCommand;
import io.ostraka.node.command.write.FenceCommands;
import io.ostraka.node.command.write.FindAndModifyCommand;
import io.ostraka.node.command.write.InsertCommand;
import io.ostraka.node.command.write.MixedWrites;
import io.ostraka.node.command.write.UpdateCommand;
import io.ostraka.node.command.write.UpdateExecutor;
import io.ostraka.node.local.FixedCollection;
import io.ostraka.node.member.Member;
import io.ostraka.node.member.StoredConcerns;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.series.SeriesSealer;
import io.ostraka.node.transaction.GlobalIndexWriter;
import io.ostraka.node.transaction.OneStepCommits;
import io.ostraka.node.watch.ListWritesCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;

/** The table of a member's commands. */
public final class NodeCommands {
    /**
     * The commands' dependencies.
     *
     * @param stages additional source stages, by name
     */
    public record Parts(
            Member member,
            CursorRegistry cursors,
            CurrentOperations current,
            ProcessInfo process,
            Supplier<Usage> usage,
            Map<String, SourceStage> stages) {
        Parts on(Member other) {
            return new Parts(other, cursors, current, process, usage, stages);
        }
    }

    private NodeCommands() {}

    /** Returns the member's commands, without those shared with routers. */
    public static List<Command<?>> of(Parts parts) {
        Member member = parts.member();
        RawDocument start = StartupLog.of(parts.process(), member.settings().clock());
        member.snapshots().show(new FixedCollection("startup_log", 2, new BsonDocument(), () -> List.of(start)));
        LocalCommands local = new LocalCommands(member, of -> documents(parts.on(of)));
        List<Command<?>> all = new ArrayList<>();
        // A direct snapshot read uses the member's current time.
        SnapshotReads.Times now = operation -> {
            snapshots(member).awaitConcern(operation);
            return new BsonTimestamp(member.snapshots().time());
        };
        for (Command<?> each : SnapshotReads.wrap(documents(parts), now)) {
            all.add(new LocalDatabaseSwitch(
                    StateGate.of(each, member.set()),
                    each,
                    local,
                    namespace -> member.snapshots().shown().containsKey(namespace)));
        }
        new TransactionCommands(member.transactionEnds())
                .all()
                .forEach(each -> all.add(StateGate.of(each, member.set())));
        member.transactions().whenEnded(parts.cursors()::killTransaction);
        all.addAll(new ReplicaSetCommands(
                        snapshots(member),
                        new ReplicaSetStatus(
                                member.snapshots(),
                                member.set(),
                                member.settings().clock()),
                        member.atomicWrite(),
                        member.set(),
                        member.oplogBounds(),
                        member.stamp())
                .all());
        all.add(StateGate.of(
                ReplicationSpecs.APPEND_OPLOG_NOTE
                        .withParser(fields -> fields.requiredDocument("data").toBson())
                        .handle((data, operation) -> {
                            member.note(data, operation);
                            return new BsonDocument();
                        }),
                member.set()));
        all.add(pollStreams(member));
        all.addAll(new FsyncCommands(member.engine(), member.fsyncLock()).all());
        all.addAll(new MaintenanceCommands(member.snapshots(), member.compactor(), member.writeUnits()).all());
        new BackupCommands(
                        member.writeUnits(),
                        member.snapshots(),
                        member.settings().guard(),
                        member.set(),
                        member.backups(),
                        new BackupProgress(member.snapshots(), member.atomicWrite()),
                        member.erasure())
                .all()
                .forEach(each -> all.add(StateGate.of(each, member.set())));
        StoredConcerns concerns = member.concerns();
        all.add(AdminSpecs.GET_DEFAULT_RW_CONCERN
                .withParser(fields -> fields.bool("inMemory", false))
                .handle((_, operation) -> {
                    // A router must not take the defaults of an empty, removed or lagging member for the primary's.
                    if (operation.client().ofCluster()) {
                        StateGate.checkRead(member.set(), operation);
                    }
                    return shown(concerns.row(), member);
                }));
        all.add(StateGate.of(
                AdminSpecs.SET_DEFAULT_RW_CONCERN
                        .withParser(ConcernDefaults::parse)
                        .handle((wanted, operation) -> shown(Optional.of(concerns.change(wanted, operation)), member)),
                member.set()));
        all.add(DiagnosticSpecs.ERASURE_STATUS.handle((_, _) -> member.erasure().report()));
        all.addAll(new ClusterSettingsCommands(
                        member.rules(),
                        !member.settings().guard().equals(PlacementGuard.OPEN),
                        member.erasure()::check,
                        member::upgradeFormat)
                .all(command -> StateGate.of(command, member.set())));
        return List.copyOf(all);
    }

    private static BsonDocument shown(Optional<BsonDocument> row, Member member) {
        return ConcernDefaults.shown(row, member.settings().clock().wallMillis());
    }

    /** Returns the commands that access one store. */
    private static List<Command<?>> documents(Parts parts) {
        Member member = parts.member();
        SnapshotOpener reading = snapshots(member);
        UpdateExecutor updates = new UpdateExecutor(
                member.editor(),
                member::editor,
                member::context,
                member.settings().ids());
        CollectionStats stats = new CollectionStats(
                member.snapshots(),
                member.engine(),
                member.settings().address(),
                member.settings().clock());
        QueryExplainer explaining = new QueryExplainer(
                reading, member.settings().address(), member.settings().clock(), parts.process());
        InsertCommand insert =
                new InsertCommand(member.snapshots(), member.settings().guard(), member::inserter, member.sessions());
        UpdateCommand update = new UpdateCommand(
                reading,
                updates,
                member.settings().guard(),
                member::editor,
                member.sessions(),
                member.transactions(),
                member::context);
        DeleteCommand delete = new DeleteCommand(
                reading,
                updates,
                member.settings().guard(),
                member.editor(),
                member.sessions(),
                member.transactions(),
                member::context);
        MixedWrites mixed = new MixedWrites(
                update,
                delete,
                updates,
                member::editor,
                member.snapshots(),
                member.settings().guard(),
                member.sessions());
        CreateCommand create = new CreateCommand(
                member.snapshots(),
                member.settings().guard(),
                member.collections(),
                member.profiles(),
                member.transactionWriters());
        PipelineOutput output = new PipelineOutput(
                member.snapshots(),
                member.collections(),
                member::context,
                member.settings().ids(),
                create,
                insert,
                update);
        AggregateCommand aggregate = new AggregateCommand(
                reading,
                member.snapshots(),
                member::context,
                parts.cursors(),
                stages(parts),
                explaining,
                output,
                member.changeStreams());
        List<Command<?>> all = new ArrayList<>(
                new PlanCacheCommands(member.snapshots(), member.settings().address()).all());
        all.addAll(searchIndexes(member).all());
        all.addAll(new FenceCommands(
                        member.writeUnits(),
                        member.snapshots(),
                        member.settings().guard(),
                        reading)
                .all());
        all.addAll(new GlobalIndexCommands(
                        member.writeUnits(),
                        member.snapshots(),
                        member.settings().guard(),
                        member.atomicWrite(),
                        member.transactionWriters(),
                        reading)
                .all());
        all.addAll(List.of(
                aggregate,
                new BulkWriteCommand(insert, update, delete, mixed, parts.cursors()),
                new CloneCollectionAsCappedCommand(reading, member.collections(), member::inserter),
                new CollModCommand(
                        reading, member.snapshots(), member.settings().guard(), member.collections()),
                new CompactCommand(
                        reading,
                        member.compactor(),
                        (series, operation) -> new SeriesSealer(
                                        member.writeUnits(), member.settings().guard(), series, operation)
                                .runThoroughly(member.background()),
                        () -> member.set().group().leadership().isPresent()),
                new DbHashCommand(
                        member.snapshots(),
                        member.settings().address(),
                        member.settings().clock()),
                new CollStatsCommand(reading, stats),
                new ConvertToCappedCommand(member.settings().guard(), member.collections()),
                new CountCommand(reading, aggregate),
                create,
                new CreateIndexesCommand(
                        member.snapshots(), member.settings().guard(), member.indexes(), member.transactionWriters()),
                new DataSizeCommand(reading, member.settings().clock()),
                new DbStatsCommand(stats, member.snapshots(), member::disk),
                delete,
                new DistinctCommand(reading, aggregate),
                new DropCommand(member.snapshots(), member.settings().guard(), member.collections(), member.profiles()),
                new DropDatabaseCommand(member.collections(), member.profiles()),
                new DropIndexesCommand(member.snapshots(), member.settings().guard(), member.indexes()),
                new ExplainCommand(explaining, aggregate, updates),
                new FileMd5Command(aggregate),
                new FindAndModifyCommand(
                        reading, updates, member.settings().guard(), member.sessions(), member::context),
                new FindCommand(reading, member.snapshots(), member::context, parts.cursors(), aggregate),
                insert,
                new ListCollectionsCommand(reading, member.snapshots(), parts.cursors()),
                new ListDatabasesCommand(
                        reading,
                        () -> member.hasLocal()
                                ? List.of(member.snapshots(), member.local().snapshots())
                                : List.of(member.snapshots())),
                new ListIndexesCommand(reading, parts.cursors()),
                new MapReduceCommand(aggregate, (_, _) -> false),
                new ReIndexCommand(member.snapshots(), member.indexes(), member.set()),
                new RenameCollectionCommand(member.settings().guard(), member.collections()),
                new SnapshotCatalogCommand(
                        reading, member.set(), member.settings().guard()),
                new ListWritesCommand(
                        member.snapshots(),
                        reading::context,
                        (time, operation) -> reading.reach(time, "listWrites.through", operation)),
                new SplitVectorCommand(reading),
                update,
                new ValidateCommand(reading, member.writeUnits().indexer(), member::context, member.background()),
                new ValidateMetadataCommand(member.snapshots())));
        all.add(new ApplyOpsCommand(member.snapshots(), create, List.copyOf(all)));
        return all;
    }

    private static SearchIndexCommands searchIndexes(Member member) {
        return new SearchIndexCommands(
                member.settings().ids(), member.snapshots(), member.writeChecks(), member.collections());
    }

    private static Map<String, SourceStage> stages(Parts parts) {
        Map<String, SourceStage> stages = new HashMap<>(parts.stages());
        Member member = parts.member();
        IndexStats indexes = new IndexStats(
                member.snapshots(),
                member.set(),
                member.settings().address(),
                member.settings().clock());
        stages.put("$indexStats", (opened, _, options, _) -> indexes.stage(opened, options));
        stages.put(
                "$listSearchIndexes",
                (opened, _, options, _) -> searchIndexes(member).list(opened, options));
        PlanCacheCommands plans =
                new PlanCacheCommands(member.snapshots(), member.settings().address());
        stages.put("$planCacheStats", (opened, _, options, _) -> plans.stage(opened, options));
        CollectionStats stats = new CollectionStats(
                member.snapshots(),
                member.engine(),
                member.settings().address(),
                member.settings().clock());
        stages.put(
                "$collStats",
                (opened, namespace, options, operation) ->
                        stats.stage(opened, namespace, options, parts.usage().get(), operation));
        stages.put(
                "$querySettings",
                (_, _, options, _) -> parts.member().rules().all().queries().rows(options));
        stages.put(
                "$currentOp",
                (_, _, options, _) -> parts.current()
                        .documents(
                                CurrentOperations.flag(options, "idleConnections"),
                                CurrentOperations.flag(options, "idleSessions", true)));
        return stages;
    }

    public static SnapshotOpener snapshots(Member member) {
        return new SnapshotOpener(new SnapshotOpener.Parts(
                member.snapshots(),
                member.settings().guard(),
                member.writeUnits(),
                member.atomicWrite(),
                member.transactions(),
                member.set(),
                member.clock(),
                member.parameters(),
                member::context,
                member::noopAfter));
    }

    /** Decorates the commands that are allowed in transactions. */
    public static List<Command<?>> transactional(Member member, List<Command<?>> commands) {
        PlacementGuard guard = member.settings().guard();
        OneStepCommits commits = new OneStepCommits(
                member.transactions(),
                member.transactionEnds(),
                guard,
                operation -> new GlobalIndexWriter(
                        member.snapshots(),
                        member.writeUnits().indexer(),
                        guard,
                        member.transactionWriters().of(operation).orElseThrow(),
                        operation));
        return Transactional.wrap(
                new Transactional.Parts(
                        member.snapshots(), member.transactions(), member.set(), snapshots(member), commits),
                commands);
    }

    private static Command<?> pollStreams(Member member) {
        SnapshotOpener reading = snapshots(member);
        return CommandSpec.internal(
                        StreamPoll.Request.NAME, CommandRequirements.Kind.CONTROL, StreamPoll.Request::parse)
                .handle((request, operation) -> {
                    reading.checkReplicating();
                    request.reach().ifPresent(time -> reading.reach(time, StreamPoll.Request.NAME, operation));
                    return member.changeStreams().poll(request, operation).toBson();
                });
    }
}
