package io.ostraka.node.apply;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.CheckedMode;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.change.Change;
import io.ostraka.storage.Batch;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Layer;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.RecordTable;
import io.ostraka.storage.Seal;
import io.ostraka.storage.StoreSnapshot;
import io.ostraka.storage.StoredKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes records, index entries, counters and catalog entries to a batch, with the undo records that they need. A record
 * whose number exceeds all earlier ones needs none, because the counters' history holds the highest number. Single-use.
 */
@NullMarked
final class VersionedBatch {
    /** A collection's totals, the highest record number that it has had, and its deletions that await compaction. */
    record Counters(Totals totals, long lastRecord, long deletedBytes) {
        byte[] encode() {
            return totals.encode(lastRecord, deletedBytes);
        }
    }

    private final Batch batch;
    private final StoreSnapshot store;
    private final UndoWriter undo;
    private final Map<Integer, Counters> counters;
    private final LogTruncator truncator;
    private final Set<Integer> counted = new HashSet<>();
    private final Set<Integer> created = new HashSet<>();

    /** The counters, before the current proposal, of the collections that it has written. */
    private final Map<Integer, Counters> countersBefore = new HashMap<>();

    /** The record keys of the current proposal, if it is a contiguous purge. */
    private final List<byte[]> run = new ArrayList<>();

    /** The current proposal's entries for the {@link RecordLog}s. */
    private final Map<Integer, LongStream.Builder> logged = new HashMap<>();

    private Change.@Nullable Purge purge;
    private Catalog catalog;
    private long appliedTime;
    private long commitTime;

    /** Starts a batch on top of {@code store}. It updates {@code counters}, which caches the stored ones. */
    VersionedBatch(
            Batch batch,
            StoreSnapshot store,
            UndoWriter undo,
            Catalog catalog,
            Map<Integer, Counters> counters,
            LogTruncator truncator) {
        this.truncator = truncator;
        this.batch = batch;
        this.store = store;
        this.undo = undo;
        this.catalog = catalog;
        this.counters = counters;
    }

    Catalog catalog() {
        return catalog;
    }

    /** Starts a proposal. Its commit time is the earlier one if it completes a prepared transaction. */
    void startProposal(long applied, long commit) {
        if (applied != appliedTime) {
            undo.flush();
        }
        appliedTime = applied;
        commitTime = commit;
        countersBefore.clear();
        created.clear();
    }

    void startPurge(Change.Purge started) {
        purge = started;
        PurgeHorizon.raise(batch, store, started.collection(), started.horizon());
    }

    void endProposal() {
        logged.forEach((collection, numbers) -> new RecordLog(collection)
                .append(batch, store, appliedTime, numbers.build().toArray()));
        logged.clear();
        batch.deleteRecordRun(run);
        run.clear();
        purge = null;
    }

    /** Applies a patch, and returns the put that it stands for. */
    Change.PutRecord patch(Change.PatchRecord patch) {
        byte[] key = new RecordStore(patch.collection()).key(patch.id());
        byte[] before = Objects.requireNonNull(batch.get(store, Family.RECORDS, key), "the record to patch");
        Change.PutRecord put = patch.applyTo(before);
        record(put.collection(), put.id(), key, () -> before, put.document());
        return put;
    }

    /** Puts a record, or deletes it if {@code document} is null. */
    void record(int collection, RecordId id, @Nullable RawDocument document) {
        byte[] key = new RecordStore(collection).key(id);
        record(collection, id, key, () -> batch.get(store, Family.RECORDS, key), document);
    }

    private void record(int collection, RecordId id, byte[] key, Layer.Below before, @Nullable RawDocument document) {
        Counters now = touch(collection);
        if (isLogged(collection)) {
            logEntry(collection).add(id.number());
        }
        if (needsUndo(collection, id)) {
            undo.add(
                    Family.RECORDS,
                    new StoredKey(key),
                    commitTime,
                    () -> id.number() > now.lastRecord() ? null : before.value(),
                    document);
        }
        if (id.number() > now.lastRecord()) {
            counters.put(collection, new Counters(now.totals(), id.number(), now.deletedBytes()));
        }
        if (purge != null && purge.contiguous()) {
            run.add(key);
        } else if (document == null) {
            batch.delete(store, Family.RECORDS, key);
        } else {
            batch.put(Family.RECORDS, key, document.array(), document.offset(), document.size());
        }
    }

    /** Puts a table's records. If an insert with a higher number committed first, one undo record hides them all. */
    void ingest(RecordTable table) {
        Counters now = touch(table.ident());
        if (table.numbers().first() <= now.lastRecord()) {
            undo.add(
                    Family.META,
                    new StoredKey(MetaRows.ingestedKey(table.ident())),
                    appliedTime,
                    table.numbers()::encode,
                    null);
        }
        counters.put(
                table.ident(),
                new Counters(
                        now.totals(), Math.max(now.lastRecord(), table.numbers().last()), now.deletedBytes()));
        batch.ingest(table);
        if (isLogged(table.ident())) {
            LongStream.iterate(
                            table.numbers().first(),
                            table.numbers()::contains,
                            number -> number + table.numbers().stride())
                    .forEach(logEntry(table.ident()));
        }
    }

    private boolean isLogged(int collection) {
        return catalog.byIdent(collection)
                .filter(CollectionEntry::hasSearchIndexes)
                .isPresent();
    }

    private LongStream.Builder logEntry(int collection) {
        return logged.computeIfAbsent(collection, _ -> LongStream.builder());
    }

    /** Applies a seal, which needs no undo records. The rows that it removes await compaction like deleted ones. */
    void seal(int collection, Seal seal) {
        long removed = seal.apply(batch, store);
        Counters now = counters.computeIfAbsent(collection, this::storedCounters);
        counters.put(collection, new Counters(now.totals(), now.lastRecord(), now.deletedBytes() + removed));
        counted.add(collection);
    }

    void putEntry(Change.PutEntry put) {
        byte[] key = new IndexStore(put.index()).key(put.key().bytes(), put.id());
        if (put.exact()) {
            checkEntry(key, null);
        }
        if (entryNeedsUndo(put.index(), put.id())) {
            undo.add(
                    Family.INDEX,
                    new StoredKey(key),
                    commitTime,
                    () -> put.exact() ? null : batch.get(store, Family.INDEX, key),
                    null);
        }
        batch.put(Family.INDEX, key, put.key().typeBits());
    }

    void deleteEntry(Change.DeleteEntry delete) {
        byte[] key = new IndexStore(delete.index()).key(delete.key().bytes(), delete.id());
        if (delete.exact()) {
            checkEntry(key, delete.key().typeBits());
        }
        if (entryNeedsUndo(delete.index(), delete.id())) {
            undo.add(
                    Family.INDEX,
                    new StoredKey(key),
                    commitTime,
                    () -> delete.exact() ? delete.key().typeBits() : batch.get(store, Family.INDEX, key),
                    null);
        }
        batch.delete(store, Family.INDEX, key);
    }

    /** In checked mode, compares a sample of the values that undo records assume with the stored ones. */
    private void checkEntry(byte[] key, byte @Nullable [] assumed) {
        if (CheckedMode.samples(appliedTime + RecordId.numberAtEnd(key))
                && !Arrays.equals(assumed, batch.get(store, Family.INDEX, key))) {
            CheckedMode.that(
                    false,
                    "the index entry %s is %s",
                    HexFormat.of().formatHex(key),
                    assumed == null ? "added twice" : "deleted, but was not stored with these type bits");
        }
    }

    /**
     * An entry that follows no record's write is from an index build, whose index no earlier read uses, or belongs to a table, which is hidden by its numbers.
     */
    private boolean entryNeedsUndo(int index, RecordId id) {
        if (countersBefore.isEmpty()) {
            return false;
        }
        // Locators have their collection's ident. Only a search needs their history, to find a past record by its
        // number.
        Optional<CollectionEntry> collection =
                catalog.byIndex(index).or(() -> catalog.byIdent(index).filter(CollectionEntry::hasSearchIndexes));
        return collection.isPresent() && needsUndo(collection.get().ident(), id);
    }

    private boolean needsUndo(int collection, RecordId id) {
        Counters before = countersBefore.get(collection);
        return before != null
                && purge == null
                && (commitTime != appliedTime || id.number() <= before.lastRecord())
                && isVersioned(collection);
    }

    private boolean isVersioned(int collection) {
        return catalog.byIdent(collection)
                .filter(entry -> PastState.isVersioned(entry.namespace()))
                .isPresent();
    }

    void count(Change.Count count) {
        Counters now = touch(count.collection());
        long deleted = count.collection() == Change.OPLOG
                ? 0
                : Math.max(0, -count.all().bytes());
        counters.put(
                count.collection(),
                new Counters(now.totals().plus(count), now.lastRecord(), now.deletedBytes() + deleted));
    }

    /** Returns a collection's counters. They are shared by all writers, so their history follows the order of application. */
    private Counters touch(int collection) {
        Counters now = counters.computeIfAbsent(collection, this::storedCounters);
        if (countersBefore.putIfAbsent(collection, now) == null) {
            counted.add(collection);
            if (isVersioned(collection)) {
                undo.add(Family.META, new StoredKey(MetaRows.totalsKey(collection)), appliedTime, now::encode, null);
            }
        }
        return now;
    }

    private Counters storedCounters(int collection) {
        byte[] stored = store.get(Family.META, MetaRows.totalsKey(collection));
        if (stored == null) {
            return new Counters(Totals.ZERO, 0, 0);
        }
        return new Counters(
                Totals.decode(stored),
                Totals.lastRecord(stored)
                        .orElseGet(() -> collection == Change.OPLOG
                                ? 0
                                : new RecordStore(collection)
                                        .last(store)
                                        .map(RecordId::number)
                                        .orElse(0L)),
                Totals.deletedBytes(stored));
    }

    /** Changes the catalog entry of a collection. */
    void redefine(int collection, CatalogChange change) {
        if (change instanceof CatalogChange.Drop) {
            var _ = touch(collection);
        }
        Optional<CollectionEntry> before = catalog.byIdent(collection);
        boolean wasLogged = isLogged(collection);
        catalog = catalog.with(change);
        if (!wasLogged && isLogged(collection)) {
            var _ = logEntry(collection);
        } else if (wasLogged && !isLogged(collection)) {
            logged.remove(collection);
            new RecordLog(collection).delete(batch, truncator);
        }
        if (before.isEmpty()) {
            created.add(collection);
        }
        // Others can change an existing entry while a transaction is prepared, so only a new one is backdated.
        long time = created.contains(collection) ? commitTime : appliedTime;
        RawDocument after = catalog.byIdent(collection)
                .map(entry -> RawDocument.of(entry.toBson()))
                .orElse(null);
        byte[] key = MetaRows.collectionKey(collection);
        undo.add(Family.META, new StoredKey(key), time, () -> batch.get(store, Family.META, key), after);
        if (after == null) {
            batch.delete(Family.META, key);
        } else {
            batch.put(Family.META, key, after.toByteArray());
        }
    }

    void finish() {
        for (int collection : counted) {
            if (collection == Change.OPLOG || catalog.byIdent(collection).isPresent()) {
                batch.put(
                        Family.META,
                        MetaRows.totalsKey(collection),
                        Objects.requireNonNull(counters.get(collection)).encode());
            } else {
                counters.remove(collection);
                batch.delete(Family.META, MetaRows.totalsKey(collection));
            }
        }
        undo.finish();
    }
}
