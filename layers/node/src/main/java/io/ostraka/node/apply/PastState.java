package io.ostraka.node.apply;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.storage.Family;
import io.ostraka.storage.Keys;
import io.ostraka.storage.RecordNumbers;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.StoreSnapshot;
import io.ostraka.storage.undo.UndoReader;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import org.jspecify.annotations.NullMarked;

/** A member's data and catalog at a past cluster time, derived from a later snapshot and its undo records. */
@NullMarked
public record PastState(StoreSnapshot store, AppliedState state) {
    /** Session and two-phase commit records change with most writes, and are read only as they are now. */
    private static final Set<String> UNVERSIONED = Set.of(
            "transactions",
            "transactionParts",
            "preparedTransactions",
            "preparedParts",
            "decidedTransactions",
            "transaction_coordinators");

    private static final long TREE_BYTES = 64;
    private static final long DECODED_FACTOR = 4;

    /** A cursor's minimum charge covers this much. */
    private static final long UNCOUNTED_BYTES = 4 << 10;

    public static boolean isVersioned(Namespace namespace) {
        return !namespace.database().equals("config") || !UNVERSIONED.contains(namespace.collection());
    }

    /**
     * Returns the state at a time before {@code now}, unless its history has expired. It lives as long as the snapshot.
     * The caller closes {@code memory} with it.
     */
    public static Optional<PastState> of(StoreSnapshot snapshot, AppliedState now, long time, MemoryAccount memory) {
        return History.since(snapshot, time).map(undo -> {
            Catalog catalog = catalog(undo, now.catalog(), memory);
            List<PreparedTransaction> prepared = now.prepared().stream()
                    .filter(each -> Long.compareUnsigned(each.time(), time) <= 0)
                    .toList();
            return new PastState(
                    undo.view(ident -> {
                        Optional<CollectionEntry> collection =
                                catalog.byIdent(ident).or(() -> catalog.byIndex(ident));
                        collection.ifPresent(entry -> PurgeHorizon.check(snapshot, entry, time));
                        return collection.flatMap(entry -> addedLater(undo, entry.ident()));
                    }),
                    new AppliedState(now.position(), time, catalog, prepared));
        });
    }

    /** Whether a record of an earlier time may have been written since. */
    public static boolean hasChanged(StoreSnapshot snapshot, long time, int collection, RecordId id) {
        return History.since(snapshot, time)
                .map(undo -> undo.changed(Family.RECORDS, new RecordStore(collection).key(id)))
                .orElse(true);
    }

    /** Lists a collection's records that have been updated or deleted since a time, unless its history has expired. */
    public static Optional<List<RecordId>> changedRecords(StoreSnapshot snapshot, long time, int collection) {
        RecordStore records = new RecordStore(collection);
        return History.since(snapshot, time)
                .map(undo -> undo.changedKeys(Family.RECORDS, records.start(), records.end()).stream()
                        .map(RecordStore::recordId)
                        .toList());
    }

    /** Returns the earliest time that a snapshot at {@code now} can be read at. */
    public static long earliestTime(StoreSnapshot snapshot, long now) {
        return History.start(snapshot, now);
    }

    /** Returns the times at which the history can start as it expires, oldest first. */
    public static List<Long> bucketStarts(StoreSnapshot snapshot) {
        return History.bucketStarts(snapshot);
    }

    private static Catalog catalog(UndoReader undo, Catalog now, MemoryAccount memory) {
        List<byte[]> changed = undo.changedKeys(Family.META, MetaRows.collectionKey(0), MetaRows.collectionKey(-1));
        if (changed.isEmpty()) {
            return now;
        }
        Catalog past = now;
        // Removes all changed entries first, because a name may have moved between them.
        for (byte[] key : changed) {
            past = past.with(new CatalogChange.Drop(Keys.getInt(key, 1)));
        }
        long bytes = 0;
        for (byte[] key : changed) {
            byte[] stored = undo.get(Family.META, key);
            bytes += TREE_BYTES + (stored == null ? 0 : DECODED_FACTOR * stored.length);
            if (bytes > UNCOUNTED_BYTES && !memory.tryHold(MemoryUse.PAST_CATALOGS, bytes)) {
                throw ErrorCode.EXCEEDED_MEMORY_LIMIT.because(
                        "Not enough memory for a snapshot from before the changes of %d collections. Close other snapshot cursors, or read at a later time.",
                        changed.size());
            }
            if (stored != null) {
                past = past.with(new CatalogChange.Create(
                        CollectionEntry.of(RawDocument.of(stored).toBson())));
            }
        }
        return past;
    }

    /** Returns empty if a collection is unchanged: every proposal that writes a record also writes the counters. */
    private static Optional<LongPredicate> addedLater(UndoReader undo, int collection) {
        byte[] counters = MetaRows.totalsKey(collection);
        if (!undo.changed(Family.META, counters)) {
            return Optional.empty();
        }
        long highest = Totals.lastRecord(Objects.requireNonNull(undo.get(Family.META, counters)))
                .orElseThrow();
        // Only the few tables that were in flight at the time have lower numbers.
        RecordNumbers[] ingested = undo.laterVersions(Family.META, MetaRows.ingestedKey(collection)).stream()
                .map(RecordNumbers::decode)
                .filter(numbers -> numbers.first() <= highest)
                .toArray(RecordNumbers[]::new);
        return Optional.of(number -> {
            for (RecordNumbers numbers : ingested) {
                if (numbers.contains(number)) {
                    return true;
                }
            }
            return number > highest;
        });
    }
}
