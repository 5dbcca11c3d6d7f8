package io.ostraka.node.transaction;

import io.ostraka.command.transaction.EntryChanges;
import io.ostraka.command.transaction.GlobalIndexRequests.ScanPosition;
import io.ostraka.command.transaction.GlobalIndexRequests.ScanRequest;
import io.ostraka.command.transaction.GlobalIndexRequests.WriteEntriesRequest;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.GlobalIndex;
import io.ostraka.core.placement.GlobalIndexEntry;
import io.ostraka.core.placement.IdHash;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.layout.ChosenIds;
import io.ostraka.node.layout.RecordCursor;
import io.ostraka.node.layout.RecordSpan;
import io.ostraka.node.layout.StoredRecord;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.prepared.ReadScope;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.Snapshots;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.Edit;
import io.ostraka.node.write.GlobalIndexChanges;
import io.ostraka.node.write.Indexer;
import io.ostraka.node.write.WriteError;
import io.ostraka.query.plan.GlobalIndexBounds;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** A shard's statements for global indexes: writing entries, and scanning documents for a build. */
@NullMarked
public final class GlobalIndexWriter {
    private static final int SCAN_DOCUMENTS = 500;
    private static final int SCAN_BYTES = 4 << 20;
    private static final Edit LOCK = Optional::of;

    private final Snapshots snapshots;
    private final Indexer indexer;
    private final PlacementGuard guard;
    private final Transaction transaction;
    private final Operation operation;
    private final TransactionWriter writer;

    public GlobalIndexWriter(
            Snapshots snapshots, Indexer indexer, PlacementGuard guard, TransactionWriter writer, Operation operation) {
        this.snapshots = snapshots;
        this.indexer = indexer;
        this.guard = guard;
        transaction = writer.transaction();
        this.operation = operation;
        this.writer = writer;
    }

    /** Returns the positions of the writes whose key belongs to another document. */
    public List<Integer> write(WriteEntriesRequest request) {
        if (IdHash.holdsEntries(request.entries())
                && request.writes().stream().allMatch(write -> write.kind() == EntryChanges.Kind.ADD)) {
            guard.arrive(operation, request.entries());
            if (writer.isUnread(request.entries())) {
                return addAll(request);
            }
        }
        Set<BsonValue> ids =
                request.writes().stream().map(write -> write.entry().id()).collect(Collectors.toSet());
        CollectionEntry entries = open(request.entries(), entry -> ids.contains(entry.get("_id")));
        List<Integer> duplicates = new ArrayList<>();
        for (int i = 0; i < request.writes().size(); i++) {
            operation.checkAlive();
            if (!write(
                    entries,
                    request.writes().get(i).kind(),
                    request.writes().get(i).entry())) {
                duplicates.add(i);
            }
        }
        return duplicates;
    }

    /** Stops at the first duplicate, unless the entries belong to an unordered batch. */
    private List<Integer> addAll(WriteEntriesRequest request) {
        List<RawDocument> entries =
                request.writes().stream().map(write -> write.entry().toRaw()).toList();
        List<Integer> duplicates = new ArrayList<>();
        for (WriteError failed :
                writer.insertEntries(request.entries(), entries).errors()) {
            if (failed.error().code() != ErrorCode.DUPLICATE_KEY) {
                throw failed.error();
            }
            duplicates.add(failed.index());
        }
        return duplicates;
    }

    /** Locks the entry even if it stays as it is, because a build may have written it since the snapshot. */
    private boolean write(CollectionEntry entries, EntryChanges.Kind kind, GlobalIndexEntry entry) {
        boolean removes = kind == EntryChanges.Kind.REMOVE;
        StoredRecord stored = Lookup.byId(transaction.snapshot(), entries, KeyString.of(entry.id()))
                .orElse(null);
        if (stored == null) {
            if (removes) {
                writer.checkStillAbsent(entries, entry.toRaw());
            } else {
                var _ = writer.insert(entries, entry.toRaw());
            }
            return true;
        }
        boolean own = kind != EntryChanges.Kind.ADD
                && GlobalIndexEntry.parse(stored.document()).isOfSameDocument(entry);
        Edit edit = removes ? Edit.DELETE : _ -> Optional.of(entry.toRaw());
        var _ = writer.edited(entries, stored.id(), stored.document(), own ? edit : LOCK, false);
        return own || removes;
    }

    /** Stops before a document that another writer holds. Documents inserted after the first batch index themselves. */
    public ScanPosition scan(ScanRequest request) {
        CollectionEntry collection = open(request.namespace(), _ -> false);
        GlobalIndex index = named(collection, request.index());

        // As a writer, this shard coordinates the commit and keeps the locks until it is decided.
        transaction
                .changes()
                .noop(
                        request.namespace(),
                        Optional.empty(),
                        new BsonDocument("msg", new BsonString("global index build")));
        long after = request.position().after();
        long last;
        try (Snapshot now = snapshots.open()) {
            last = Math.min(request.position().last(), now.highestNumber(collection));
        }
        if (index.isIdIndex()) {
            return scanIds(collection, index, request.position(), last);
        }
        List<IndexEntry> locals = collection.globalIndexes().stream()
                .filter(each -> !each.isIdIndex())
                .map(each -> GlobalIndexChanges.local(collection, each))
                .toList();
        RecordId position = request.position().record();
        try (RecordCursor records = transaction
                .snapshot()
                .stored(collection)
                .scan(RecordSpan.all(collection).after(position))) {
            boolean valid = records.next();
            long bytes = 0;
            int count = 0;
            while (valid
                    && count < SCAN_DOCUMENTS
                    && bytes + transaction.entryChanges().bytes() < SCAN_BYTES) {
                RecordId id = records.id();
                RawDocument document = records.document();
                // The writers of later records have added their entries.
                boolean predates = id.number() <= last;
                if (predates && Snapshot.owns(collection, document)) {
                    if (count == 0) {
                        // A conflict restarts the transaction with this document locked.
                        var _ = writer.edited(collection, id, document, LOCK, false);
                    } else if (!tryLock(collection, id, document)) {
                        break;
                    }
                    List<DocumentKeys> keys = locals.stream()
                            .map(local -> indexer.keys(local, document))
                            .toList();
                    transaction
                            .entryChanges()
                            .add(
                                    EntryChanges.Kind.ENSURE,
                                    collection,
                                    index,
                                    new GlobalIndexChanges.Image(document, keys),
                                    Set.of());
                }
                count += predates ? 1 : 0;
                position = id;
                after = id.hasOrderKey() ? Math.min(after + 1, last - 1) : id.number();
                bytes += document.size();
                valid = records.next();
            }
            return new ScanPosition(valid ? after : last, last, position);
        }
    }

    /** Scans in the order of {@code _id}, so that it reads no document with an ObjectId or UUID. */
    private ScanPosition scanIds(CollectionEntry collection, GlobalIndex index, ScanPosition from, long last) {
        collection.idIndex().checkReadable();
        if (!GlobalIndexBounds.hasCurrentKeys(index)) {
            throw ErrorCode.TEMPORARILY_UNAVAILABLE.because(
                    "The _id values of %s can be indexed once this shard has the ICU version of the config servers",
                    collection.namespace());
        }
        RecordId position = from.record();
        int count = 0;
        try (ChosenIds ids = new ChosenIds(transaction.snapshot().store(), collection.idIndex(), position)) {
            for (long bytes = 0; count < SCAN_DOCUMENTS && bytes < SCAN_BYTES; count++) {
                if (!ids.next()) {
                    return new ScanPosition(last, last, position);
                }
                RecordId id = ids.record();
                RawDocument document =
                        transaction.snapshot().document(collection, id).orElseThrow();
                if (id.number() <= last && Snapshot.owns(collection, document)) {
                    if (transaction.entryChanges().bytes() == 0) {
                        var _ = writer.edited(collection, id, document, LOCK, false);
                    } else if (!tryLock(collection, id, document)) {
                        break;
                    }
                    transaction
                            .entryChanges()
                            .addIdEntries(
                                    EntryChanges.Kind.ENSURE,
                                    collection,
                                    index,
                                    new GlobalIndexChanges.Image(document, List.of()));
                }
                position = ids.position();
                bytes += document.size();
            }
        }
        return new ScanPosition(Math.min(from.after() + count, last - 1), last, position);
    }

    public static GlobalIndex named(CollectionEntry collection, String name) {
        return collection.globalIndexes().stream()
                .filter(index -> index.name().equals(name))
                .findFirst()
                .orElseThrow(() -> ErrorCode.INDEX_NOT_FOUND.because(
                        "%s has no global index named %s", collection.namespace(), name));
    }

    private boolean tryLock(CollectionEntry collection, RecordId id, RawDocument document) {
        try {
            var _ = writer.edited(collection, id, document, LOCK, false);
            return true;
        } catch (CommandException e) {
            if (e.code() != ErrorCode.WRITE_CONFLICT) {
                throw e;
            }
            return false;
        }
    }

    private CollectionEntry open(Namespace namespace, Predicate<RawDocument> reads) {
        guard.arrive(operation, namespace);
        if (IdHash.holdsEntries(namespace)) {
            // The first insert that needs these entries creates their collection, which can be during this transaction.
            snapshots.catalog().find(namespace).ifPresent(transaction::includeIfNew);
        }
        if (writer.found(namespace, new ReadScope(namespace::equals, reads)).isEmpty()) {
            throw ErrorCode.STALE_CONFIG.because("%s does not exist on this shard", namespace);
        }
        return writer.writable(namespace);
    }
}
