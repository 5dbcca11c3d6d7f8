package io.ostraka.node.apply;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.change.Change;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.change.OplogRow;
import io.ostraka.node.change.Proposal;
import io.ostraka.node.change.ProposalCodec;
import io.ostraka.node.legacy.ReferencedRecords;
import io.ostraka.replication.LogEntry;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.StoreSnapshot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Turns committed entries into one batch. It evaluates nothing and writes nothing. Single-use. */
@NullMarked
final class Applier {
    /** What is derived from the store when it opens, and then follows each batch. */
    record StoreState(
            History history,
            RedoLog redo,
            LogTruncator truncator,
            ReferencedRecords referenced,
            Map<Integer, VersionedBatch.Counters> counters) {}

    private final Batch batch;
    private final StoreState stored;
    private final AppliedState before;
    private final VersionedBatch data;
    private final PreparedTracker prepared;
    private final OplogImages images;
    private final List<Proposal> proposals = new ArrayList<>();
    private final List<Long> times = new ArrayList<>();
    private long lastTime;
    private long oplogBytes;

    Applier(Batch batch, StoreSnapshot snapshot, StoreState stored, AppliedState before, LongSupplier undoRoom) {
        this.batch = batch;
        this.stored = stored;
        this.before = before;
        data = new VersionedBatch(
                batch,
                snapshot,
                new UndoWriter(batch, stored.history(), undoRoom, before.time()),
                before.catalog(),
                stored.counters(),
                stored.truncator());
        prepared = new PreparedTracker(before.prepared());
        images = new OplogImages(batch, snapshot);
    }

    /**
     * Adds the entries and returns the state after them. They get consecutive cluster times, starting at or after their latest
     * clock reading. An entry that was proposed in another term only advances the position.
     */
    AppliedState apply(List<LogEntry> entries, FailedEntries failed) {
        long time = before.time();
        for (LogEntry entry : entries) {
            if (entry.proposalTerm() == entry.position().term()) {
                try {
                    proposals.add(ProposalCodec.decode(entry.proposal()));
                } catch (RuntimeException e) {
                    throw failed.report(entry, data.catalog(), e);
                }
                long reading = proposals.getLast().reading();
                time = Long.compareUnsigned(reading, time) > 0 ? reading - 1 : time;
            }
        }
        lastTime = time;
        boolean together = false;
        for (Proposal proposal : proposals) {
            lastTime += proposal.ticks();
            together |= proposal.stampsBatch();
        }
        Iterator<Proposal> next = proposals.iterator();
        for (LogEntry entry : entries) {
            if (entry.proposalTerm() == entry.position().term()) {
                Proposal proposal = next.next();
                time += proposal.ticks();
                try {
                    apply(proposal, entry.position().term(), time, together ? lastTime : time);
                } catch (RuntimeException e) {
                    throw failed.report(entry, data.catalog(), e);
                }
            }
            times.add(together ? lastTime : time);
        }
        AppliedState after = new AppliedState(
                entries.isEmpty() ? before.position() : entries.getLast().position(),
                lastTime,
                data.catalog(),
                prepared.undecided());
        stored.referenced()
                .finish(
                        batch,
                        ident -> after.catalog().byIdent(ident).isPresent()
                                || stored.history().retained().containsKey(ident));
        data.finish();
        MetaRows.putPosition(batch, after);
        stored.redo().append(batch, before.time(), lastTime, entries);
        return after;
    }

    private void apply(Proposal proposal, long term, long time, long visibleTime) {
        Optional<Long> commitTime = prepared.decide(data.catalog(), proposal).map(BsonTimestamp::getValue);
        data.startProposal(visibleTime, commitTime.orElse(visibleTime));
        OplogAppender oplog = new OplogAppender(batch, term, time, proposal.ticks());
        List<Change> changes = new ArrayList<>(proposal.changes());
        for (int at = 0; at < changes.size(); at++) {
            switch (changes.get(at)) {
                case Change.PatchRecord patch -> {
                    stored.referenced().beforeWrite(patch.collection(), patch.id());
                    changes.set(at, data.patch(patch));
                }
                case Change.PutRecord put -> record(put.collection(), put.id(), put.document());
                case Change.DeleteRecord delete -> record(delete.collection(), delete.id(), null);
                case Change.Purge purge -> data.startPurge(purge);
                case Change.PutStamped put -> {
                    stamp(put, visibleTime);
                    commitTime = Optional.of(visibleTime);
                }
                case Change.Ingest(var table) -> data.ingest(table);
                case Change.SealRows(var collection, var seal) -> data.seal(collection, seal);
                case Change.PutEntry put -> data.putEntry(put);
                case Change.DeleteEntry delete -> data.deleteEntry(delete);
                case Change.Count count -> data.count(count);
                case Change.OfCatalog(var inner) -> redefine(inner, visibleTime);
                case Change.Row row -> oplog.add(row, document(changes, row.after()));
                case Change.DocumentRow row
                when row.after() >= 0 && proposal.changes().get(row.after()) instanceof Change.PatchRecord ->
                    oplog.addPatched(row, (Change.PutRecord) changes.get(row.after()), images);
                case Change.DocumentRow row -> oplog.add(row, document(changes, row.after()));
                case Change.EventStep(var step) -> oplog.startStep(step);
                case Change.SeparateEntries _ -> {}
                case Change.TruncateOplog(var below) -> truncateOplog(below);
                case Change.RedoLease lease -> stored.redo().update(lease, time);
            }
        }
        data.endProposal();
        commitTime.ifPresent(committed -> oplog.committedAt(committed, stored.truncator()));
        long bytes = oplog.finish();
        if (bytes > 0) {
            oplogBytes += bytes;
            data.count(new Change.Count(Change.OPLOG, new DocumentSum(proposal.ticks(), bytes, 0), DocumentSum.NONE));
        }
    }

    private void record(int collection, RecordId id, @Nullable RawDocument document) {
        stored.referenced().beforeWrite(collection, id);
        data.record(collection, id, document);
    }

    private void stamp(Change.PutStamped put, long time) {
        RawDocument document = RawDocument.of(put.at(time));
        prepared.onStamped(data.catalog(), put, document);
        record(put.collection(), put.id(), document);
        data.count(new Change.Count(put.collection(), DocumentSum.of(document), DocumentSum.NONE));
    }

    private void redefine(CatalogChange change, long time) {
        if (change instanceof CatalogChange.DropIndex(var _, var index)) {
            stored.history().retain(index, time, batch);
        } else if (change instanceof CatalogChange.Drop(var ident)) {
            data.catalog().byIdent(ident).ifPresent(dropped -> {
                stored.history().retain(ident, time, batch);
                dropped.indexes().forEach(index -> stored.history().retain(index.ident(), time, batch));
            });
        }
        data.redefine(change.ident(), change);
        if (change instanceof CatalogChange.SetOrder(var ident, var _)) {
            // A converted time series no longer needs the entries of the indexes that became implicit.
            data.catalog().byIdent(ident).filter(CollectionEntry::isTimeSeries).stream()
                    .flatMap(entry -> entry.indexes().stream())
                    .filter(IndexEntry::isImplicit)
                    .forEach(index -> stored.history().retain(index.ident(), time, batch));
        }
    }

    private void truncateOplog(long below) {
        stored.truncator().truncate(batch, Family.OPLOG, OplogRow.key(0, 0), OplogRow.key(below, 0));
        batch.put(
                Family.META,
                MetaRows.oplogFromKey(),
                ByteBuffer.allocate(Long.BYTES).putLong(below).array());
        CommitIndex.truncate(batch, stored.truncator(), below);
        data.count(new Change.Count(Change.OPLOG, new DocumentSum(0, -images.truncate(below), 0), DocumentSum.NONE));
        stored.referenced().truncate(below);
        stored.redo().requestTruncation();
    }

    private static Optional<RawDocument> document(List<Change> changes, int position) {
        return position < 0 ? Optional.empty() : Optional.of(((Change.PutRecord) changes.get(position)).document());
    }

    /** Returns the {@code operationTime} of each entry. */
    List<Long> times() {
        return times;
    }

    List<Proposal> proposals() {
        return proposals;
    }

    PreparedTracker prepared() {
        return prepared;
    }

    long oplogBytes() {
        return oplogBytes;
    }
}
