package io.ostraka.node.command.maintenance;

import static io.ostraka.core.error.ErrorCode.ILLEGAL_OPERATION;
import static io.ostraka.core.error.ErrorCode.INDEX_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;

import io.ostraka.command.dispatch.Command;
import io.ostraka.command.dispatch.Fields;
import io.ostraka.command.spec.AdminSpecs;
import io.ostraka.command.spec.CatalogSpecs;
import io.ostraka.command.spec.DiagnosticSpecs;
import io.ostraka.command.spec.ReplicationSpecs;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.disk.Compactor;
import io.ostraka.node.lock.LockTables;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.WriteUnits;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * Maintenance commands.
 *
 * <pre>
 * { autoCompact: b, freeSpaceTargetMB?, runOnce? }  →  { }
 * { lockInfo: 1 }  →  { lockInfo: [ { resourceId, granted: [ { mode } ], pending: [ { mode } ] } ] }
 * { setIndexCommitQuorum: name, indexNames: [ … ], commitQuorum }  →  { }
 * { replSetAbortPrimaryCatchUp: 1 }
 * </pre>
 *
 * {@code autoCompact} runs one pass, since RocksDB compacts continuously. Indexes commit on all members in one entry,
 * and a new primary has no catch-up phase.
 */
public final class MaintenanceCommands {

    private record Quorum(Namespace namespace, List<String> indexes) {}

    private final Snapshots snapshots;
    private final Compactor compactor;
    private final WriteUnits units;

    public MaintenanceCommands(Snapshots snapshots, Compactor compactor, WriteUnits units) {
        this.snapshots = snapshots;
        this.compactor = compactor;
        this.units = units;
    }

    public List<Command<?>> all() {
        return List.of(
                AdminSpecs.AUTO_COMPACT
                        .withParser(MaintenanceCommands::compaction)
                        .handle((on, _) -> compact(on)),
                DiagnosticSpecs.LOCK_INFO.withParser(_ -> 1).handle((_, _) -> locks()),
                CatalogSpecs.SET_INDEX_COMMIT_QUORUM
                        .withParser(MaintenanceCommands::quorum)
                        .handle((quorum, _) -> checkBuilding(quorum)),
                ReplicationSpecs.REPL_SET_ABORT_PRIMARY_CATCH_UP
                        .withParser(_ -> 1)
                        .handle((_, _) -> {
                            throw ILLEGAL_OPERATION.because(
                                    "There is no catch-up to abort: a new primary already has all acknowledged writes");
                        }));
    }

    private record Compaction(boolean enable, boolean runOnce, long targetMegabytes) {}

    private static Compaction compaction(Fields fields) {
        return new Compaction(
                fields.bool("autoCompact", false),
                fields.bool("runOnce", false),
                fields.countLong("freeSpaceTargetMB").orElse(0));
    }

    private BsonDocument compact(Compaction request) {
        if (!request.enable()) {
            compactor.stopAutoCompact();
            return new BsonDocument();
        }
        compactor.startAutoCompact(request.targetMegabytes());
        return request.runOnce()
                ? new BsonDocument()
                : new BsonDocument(
                        "note",
                        new BsonString("After this pass, RocksDB's background compaction continues to reclaim space"));
    }

    private BsonDocument locks() {
        BsonArray shown = new BsonArray();
        for (LockTables.Use use : units.primary().locks().uses()) {
            shown.add(new BsonDocument("resourceId", new BsonString("{Collection, " + use.namespace() + "}"))
                    .append("granted", modes(use.sharers(), use.exclusive() ? 1 : 0))
                    .append("pending", modes(use.waitingToShare(), use.waitingAlone())));
        }
        return new BsonDocument("lockInfo", shown);
    }

    private static BsonArray modes(int shared, int exclusive) {
        BsonArray modes = new BsonArray();
        for (int i = 0; i < shared + exclusive; i++) {
            modes.add(new BsonDocument("mode", new BsonString(i < shared ? "IX" : "X")));
        }
        return modes;
    }

    private static Quorum quorum(Fields fields) {
        BsonValue unused = fields.requiredValue("commitQuorum");
        BsonValue names = fields.requiredValue("indexNames");
        return new Quorum(
                new Namespace(fields.database(), fields.collection()),
                names.asArray().stream().map(name -> name.asString().getValue()).toList());
    }

    private BsonDocument checkBuilding(Quorum quorum) {
        CollectionEntry collection = snapshots
                .catalog()
                .find(quorum.namespace)
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because("Collection '%s' was not found.", quorum.namespace));
        List<String> building = collection.indexes().stream()
                .filter(index -> !index.isReady())
                .map(IndexEntry::name)
                .toList();
        if (quorum.indexes.isEmpty() || !building.containsAll(quorum.indexes)) {
            throw INDEX_NOT_FOUND.because(
                    "Cannot find an index build on collection '%s' with the provided index names", quorum.namespace);
        }
        return new BsonDocument();
    }
}
