package io.ostraka.node.member;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.HybridClock;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.apply.StateMachine;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.view.CachedDocuments;
import io.ostraka.node.view.RemovedHistory;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.view.StoredFormat;
import io.ostraka.node.write.AtomicWrite;
import io.ostraka.replicaset.MemberData;
import io.ostraka.replication.LogPosition;
import io.ostraka.replication.ReplicatedState;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Gives replica set management access to the engine. {@code writer} is available once the replica set has opened. */
@NullMarked
record ReplicatedData(
        StateMachine state,
        Snapshots snapshots,
        Supplier<AtomicWrite> writer,
        HybridClock clock,
        CachedDocuments documents)
        implements MemberData {
    ReplicatedData(StateMachine state, Snapshots snapshots, Supplier<AtomicWrite> writer, HybridClock clock) {
        this(state, snapshots, writer, clock, new CachedDocuments(snapshots, Catalog.SET_CONFIG));
    }

    @Override
    public Optional<RawDocument> findRaw(BsonValue id) {
        return documents.find(id);
    }

    @Override
    public void write(List<BsonDocument> upserts, List<BsonValue> deletedIds, Operation operation) {
        var _ = writer.get().run(List.of(Catalog.SET_CONFIG), List.of(), operation, write -> {
            upserts.forEach(document -> write.put(Catalog.SET_CONFIG, document));
            deletedIds.forEach(id -> write.delete(Catalog.SET_CONFIG, id));
            return true;
        });
    }

    @Override
    public void update(Supplier<List<BsonDocument>> upserts, Operation operation) {
        var _ = writer.get().run(List.of(Catalog.SET_CONFIG), List.of(), operation, write -> {
            upserts.get().forEach(document -> write.put(Catalog.SET_CONFIG, document));
            return true;
        });
    }

    @Override
    public List<LogPosition> termEnds() {
        return state.termEnds();
    }

    @Override
    public boolean holdsOnlyUsers(boolean configServer) {
        try (Snapshot snapshot = snapshots.open()) {
            return UserOnlyData.matches(snapshot, configServer);
        }
    }

    @Override
    public void removeHistoryAfter(long time, Operation operation) {
        RemovedHistory removed = RemovedHistory.read(snapshots).removingAfter(new BsonTimestamp(time));
        write(List.of(removed.closedAt(clock.reading()).toBson()), List.of(), operation);
    }

    @Override
    public int format() {
        return StoredFormat.read(snapshots);
    }

    @Override
    public void enableFormat(int version, Operation operation) {
        var _ = writer.get()
                .run(List.of(Catalog.SET_CONFIG), List.of(), operation, write -> FormatRaise.store(write, version));
    }

    @Override
    public long time() {
        return snapshots.time();
    }

    @Override
    public long term() {
        return snapshots.term();
    }

    @Override
    public ReplicatedState withLocalLog() {
        return state.withLocalLog();
    }

    @Override
    public ReplicatedState withRaftLog() {
        return state.withRaftLog();
    }

    @Override
    public byte[] noOp() {
        return ProposalCodec.encode(Proposal.noOp(clock.reading().getValue()));
    }
}
