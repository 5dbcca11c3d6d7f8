package io.ostraka.node.command;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.local.FixedCollection;
import io.ostraka.node.member.Member;
import io.ostraka.node.member.StoredConcerns;
import io.ostraka.wire.command.Command;
import io.ostraka.wire.command.Needs;
import io.ostraka.wire.command.SnapshotReads;
import io.ostraka.wire.command.Usage;
import io.ostraka.wire.common.ConcernDefaults;
import io.ostraka.wire.common.CurrentOperations;
import io.ostraka.wire.common.ProcessInfo;
import io.ostraka.wire.cursor.CursorRegistry;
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
     * What they work on.
     *
     * @param current what runs now, for {@code $currentOp}
     * @param usage how long commands took here
     * @param stages further first stages of pipelines, by name
     */
    public record Parts(
            Member member,
            CursorRegistry cursors,
            CurrentOperations current,
            ProcessInfo process,
            Supplier<Usage> usage,
            Map<String, OutsideStage> stages) {
        Parts on(Member other) {
            return new Parts(other, cursors, current, process, usage, stages);
        }
    }

    private NodeCommands() {}

    /** All of them, beside those every process has. */
    public static List<Command<?>> of(Parts parts) {
        Member member = parts.member();
        RawDocument start = StartupLog.of(parts.process(), member.settings().clock());
        member.views().show(new FixedCollection("startup_log", 2, new BsonDocument(), () -> List.of(start)));
        LocalCommands local = new LocalCommands(member, of -> documents(parts.on(of)));
        List<Command<?>> all = new ArrayList<>();
        // A member alone reads what it has now, and keeps it.
        SnapshotReads.Times now = (operation, _) -> {
            new Reading(member).awaitConcern(operation);
            return new BsonTimestamp(member.views().keepPresent());
        };
        for (Command<?> each : SnapshotReads.wrap(documents(parts), now)) {
            all.add(new ByDatabase(
                    StateGate.of(each, member),
                    each,
                    local,
                    namespace -> member.views().shown().containsKey(namespace)));
        }
        new TransactionCommands(member).all().forEach(each -> all.add(StateGate.of(each, member)));
        member.transactions().whenEnded(parts.cursors()::killTransaction);
        all.addAll(new ReplicaSetCommands(member).all());
        all.add(StateGate.of(
                SetCommand.admin(
                        "appendOplogNote",
                        Needs.Kind.WRITE,
                        fields -> fields.requiredDocument("data").toBson(),
                        (data, operation) -> {
                            member.note(data, operation);
                            return new BsonDocument();
                        }),
                member));
        all.addAll(new FsyncCommands(member).all());
        all.addAll(new UpkeepCommands(member).all());
        StoredConcerns concerns = member.concerns();
        all.add(SetCommand.admin(
                "getDefaultRWConcern",
                Needs.Kind.STATELESS,
                fields -> fields.bool("inMemory", false),
                (_, _) -> shown(concerns.row(), member)));
        all.add(StateGate.of(
                SetCommand.admin(
                        "setDefaultRWConcern",
                        Needs.Kind.WRITE,
                        ConcernDefaults::parse,
                        (wanted, operation) -> shown(Optional.of(concerns.change(wanted, operation)), member)),
                member));
        all.addAll(new RuleCommands(member).all());
        return List.copyOf(all);
    }

    private static BsonDocument shown(Optional<BsonDocument> row, Member member) {
        return ConcernDefaults.shown(row, member.settings().clock().wallMillis());
    }

    /** Those about documents, collections and databases of one member's store. */
    private static List<Command<?>> documents(Parts parts) {
        Member member = parts.member();
        Explaining explaining = new Explaining(member, parts.process());
        InsertCommand insert = new InsertCommand(member);
        UpdateCommand update = new UpdateCommand(member);
        DeleteCommand delete = new DeleteCommand(member);
        CreateCommand create = new CreateCommand(member);
        PipelineOutput output = new PipelineOutput(member, create, insert, update);
        AggregateCommand aggregate = new AggregateCommand(member, parts.cursors(), stages(parts), explaining, output);
        List<Command<?>> all = new ArrayList<>(new PlanCacheCommands(member).all());
        all.addAll(List.of(
                aggregate,
                new BulkWriteCommand(insert, update, delete, parts.cursors()),
                new CloneCollectionAsCappedCommand(member),
                new CollModCommand(member),
                new CompactCommand(member),
                new DbHashCommand(member),
                new CollStatsCommand(member),
                new ConvertToCappedCommand(member),
                new CountCommand(member, aggregate),
                create,
                new CreateIndexesCommand(member),
                new DataSizeCommand(member),
                new DbStatsCommand(member),
                delete,
                new DistinctCommand(member, aggregate),
                new DropCommand(member),
                new DropDatabaseCommand(member),
                new DropIndexesCommand(member),
                new ExplainCommand(explaining, aggregate, new Changing(member)),
                new FileMd5Command(aggregate),
                new FindAndModifyCommand(member),
                new FindCommand(member, parts.cursors(), aggregate),
                insert,
                new ListCollectionsCommand(member, parts.cursors()),
                new ListDatabasesCommand(member),
                new ListIndexesCommand(member, parts.cursors()),
                new ReIndexCommand(member),
                new RenameCollectionCommand(member),
                new SplitVectorCommand(member),
                update,
                new ValidateCommand(member),
                new ValidateMetadataCommand(member)));
        all.add(new ApplyOpsCommand(create, List.copyOf(all)));
        return all;
    }

    private static Map<String, OutsideStage> stages(Parts parts) {
        Map<String, OutsideStage> stages = new HashMap<>(parts.stages());
        IndexStats indexes = new IndexStats(parts.member());
        stages.put("$indexStats", (opened, _, options, _) -> indexes.stage(opened, options));
        PlanCacheCommands plans = new PlanCacheCommands(parts.member());
        stages.put("$planCacheStats", (opened, _, options, _) -> plans.stage(opened, options));
        CollectionStats stats = new CollectionStats(parts.member());
        stages.put(
                "$collStats",
                (opened, namespace, options, operation) ->
                        stats.stage(opened, namespace, options, parts.usage().get(), operation));
        stages.put(
                "$querySettings",
                (_, _, options, _) -> parts.member().rules().all().queries().rows(options));
        stages.put(
                "$currentOp",
                (_, _, options, _) -> parts.current().documents(CurrentOperations.flag(options, "idleConnections")));
        return stages;
    }
}
