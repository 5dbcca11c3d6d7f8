package io.ostraka.node.member;

import io.ostraka.command.transaction.CommitRequests;
import io.ostraka.command.transaction.TransactionId;
import io.ostraka.core.check.Check;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.apply.HistoryLimits;
import io.ostraka.node.apply.OplogImages;
import io.ostraka.node.apply.RedoRecord;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.collection.CollectionWriter;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.session.SessionWriter;
import io.ostraka.node.transaction.CommitDecisions;
import io.ostraka.node.transaction.TransactionEnds;
import io.ostraka.node.transaction.Transactions;
import io.ostraka.node.view.OplogReader;
import io.ostraka.node.view.RemovedHistory;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.view.StoredFormat;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.Indexer;
import io.ostraka.node.write.WriteAdmission;
import io.ostraka.node.write.WriteChecks;
import io.ostraka.node.write.WriteUnit;
import io.ostraka.node.write.WriteUnits;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import io.ostraka.replication.LocalGroup;
import io.ostraka.replication.ReplicationLimits;
import io.ostraka.storage.Engine;
import io.ostraka.storage.StorageResources;
import io.ostraka.storage.directory.DataFolder;
import io.ostraka.storage.directory.DiskAdmission;
import io.ostraka.storage.directory.DiskMonitor;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A member's store during a restore. It has no network and runs no background tasks. Not thread-safe. */
@NullMarked
public final class OfflineMember implements AutoCloseable {
    private final DataFolder folder;
    private final Engine engine;
    private final HybridClock clock = new HybridClock(Clock.SYSTEM);
    private final Operation operation = Operation.ofProcess("restore", "admin", Deadline.never(Clock.SYSTEM));
    private final Ids ids = Ids.system();
    private final StateMachine machine;
    private final Snapshots snapshots;
    /** The first time that the oplog covers if the checkpoint has none; otherwise 0. */
    private final long oplogStart;

    private @Nullable LocalGroup group;
    private @Nullable WriteUnits units;

    /** Opens the store in a directory that the caller keeps locked. */
    public OfflineMember(DataFolder folder, StorageResources resources) {
        this.folder = folder;
        engine = folder.openStore(resources, false);
        try {

            machine = StateMachine.open(engine, clock, folder.stamp().memberId());
            machine.startRestore();
        } catch (RuntimeException e) {
            engine.close();
            throw e;
        }
        snapshots = new Snapshots(engine, machine);
        try (Snapshot snapshot = snapshots.open()) {
            oplogStart = OplogReader.oldest(snapshot) == 0 ? snapshot.time() + 1 : 0;
        }
    }

    public Snapshots snapshots() {
        return snapshots;
    }

    /** Applies an archived batch unless the store already contains it. */
    public void replay(RedoRecord record) {
        if (Long.compareUnsigned(record.time(), snapshots.time()) > 0) {
            Check.that(group == null && record.previous() == snapshots.time(), "the redo log continues the store");
            machine.apply(record.entries());
            machine.expireHistory(HistoryLimits.of(0, 0, -1, false));
            Check.that(record.time() == snapshots.time(), "a replayed batch gets its original time");
        }
    }

    /** Records that an omitted oplog is gone, so that change streams cannot resume before it. Call it after the replay. */
    public void finishReplay() {
        if (oplogStart == 0) {
            return;
        }
        try (WriteUnit unit = units().begin()) {
            truncateOplog(unit.snapshot(), unit.changes());
            unit.commit(operation);
        }
    }

    private void truncateOplog(Snapshot snapshot, ChangeList changes) {
        try (OplogReader reader = new OplogReader(snapshot, 0, 0);
                var images = new OplogImages.Released(snapshot.store())) {
            long entries = snapshot.oplogTotals().documents();
            long bytes = snapshot.oplogTotals().bytes() - images.bytesBefore(-1);
            for (Optional<OplogRow> row = reader.next(); row.isPresent(); row = reader.next()) {
                entries -= row.get().number() == 0 ? row.get().ticks() : 0;
                bytes -= reader.bytes();
            }
            changes.truncateOplog(
                    Long.compareUnsigned(oplogStart, snapshot.oplogFrom()) > 0 ? oplogStart : snapshot.oplogFrom(),
                    entries,
                    bytes);
        }
    }

    /** Forgets the original members and identity, so that this member starts as a new replica set of one. */
    public void resetReplicaSet(BsonTimestamp restoredTo) {
        int format = StoredFormat.read(snapshots);
        RemovedHistory removed = RemovedHistory.read(snapshots).removingAfter(restoredTo);
        write(Catalog.SET_CONFIG, write -> write.drop(Catalog.SET_CONFIG));
        write(Catalog.SET_CONFIG, write -> {
            write.put(Catalog.SET_CONFIG, StoredFormat.document(format));
            write.put(Catalog.SET_CONFIG, removed.toBson());
        });
        FormatRaise.keepScriptsOff(folder.path(), format);
        FormatRaise.write(new AtomicWrite(units(), ids), snapshots, true, operation);
        folder.raiseFormat(format);
    }

    public void write(Namespace namespace, Consumer<AtomicWrite.Evaluation> body) {
        var _ = new AtomicWrite(units(), ids).run(List.of(namespace), List.of(), operation, write -> {
            body.accept(write);
            return true;
        });
    }

    /** Returns the commits that this shard coordinated and that a participant may not have applied. */
    public List<CommitDecisions.Decision> decisions() {
        return transactionEnds().decisions().all();
    }

    /** Commits a prepared transaction, or aborts it if there is no commit time. */
    public void decide(TransactionId id, Optional<BsonTimestamp> commitTime) {
        transactionEnds().applyDecision(new CommitRequests.DecisionRequest(id, commitTime), operation);
    }

    private TransactionEnds transactionEnds() {
        WriteUnits started = units();
        CollectionWriter collections = new CollectionWriter(
                started, snapshots, new WriteChecks(snapshots, PlacementGuard.OPEN), ids, Clock.SYSTEM);
        SessionWriter sessions = new SessionWriter(started, snapshots, collections, Clock.SYSTEM, (_, _) -> {});
        Transactions transactions = new Transactions(started, sessions, Clock.SYSTEM);
        return new TransactionEnds(started, snapshots, Clock.SYSTEM, transactions, sessions, collections);
    }

    /** The first call starts a new term, after which nothing can be replayed. */
    private WriteUnits units() {
        if (units == null) {

            RunContext context = new RunContext(
                    Clock.SYSTEM.wallMillis(), clock.reading(), () -> {}, ids::random, QueryLimits.DEFAULT);
            group = LocalGroup.open(
                    "restore",
                    machine,
                    ProposalCodec.encode(Proposal.noOp(clock.reading().getValue())),
                    ReplicationLimits.DEFAULT);
            DiskAdmission disk = new DiskAdmission(DiskMonitor.of(folder.path(), 0), () -> 0);
            units = new WriteUnits(
                    group,
                    snapshots,
                    clock,
                    new WriteAdmission(disk, () -> 0, Clock.SYSTEM),
                    new Indexer(context),
                    () -> {});
        }
        return units;
    }

    /** Throws unless all changes are on disk. */
    @Override
    public void close() {
        try (engine) {
            if (group != null) {
                group.close();
            }
            engine.flush();
        }
    }
}
