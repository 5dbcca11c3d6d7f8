package io.ostraka.node.command.maintenance;

import io.ostraka.core.bson.BsonCheck;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.MessageJson;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.view.Lookup;
import io.ostraka.node.view.ShownCollection;
import io.ostraka.node.view.View;
import io.ostraka.node.write.Indexer;
import io.ostraka.query.execute.Source;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.index.IndexKeys;
import io.ostraka.query.index.Multikey;
import io.ostraka.storage.Family;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import io.ostraka.storage.StorageFailure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.bson.BsonArray;
import org.bson.BsonDocument;

/** Compares a collection's indexes and counters with its records in one snapshot. Single use. */
public final class Validation {
    private static final int MAX_ERRORS = 100;
    private static final int MAX_ERROR_LENGTH = 2_000;

    private final View view;
    private final ReadableCollection collection;
    private final Indexer indexer;
    private final Operation operation;
    private final List<String> errors = new ArrayList<>();
    private final Map<String, Long> keysPerIndex = new HashMap<>();
    private Consumer<RawDocument> inspection = _ -> {};
    private final Set<String> invalidIndexes = new HashSet<>();
    private long malformed;
    private long records;
    private long missing;
    private long extra;

    public Validation(View view, ReadableCollection collection, Indexer indexer, Operation operation) {
        this.view = view;
        this.collection = collection;
        this.indexer = indexer;
        this.operation = operation;
    }

    /** Runs all checks. The accessors then return the findings. */
    public Validation run() {
        try {
            view.shown(collection).ifPresentOrElse(this::scanGenerated, this::scan);
        } catch (StorageFailure e) {
            errors.addFirst("Storage is damaged: " + e.getMessage());
        }
        return this;
    }

    /** Also passes each well-formed document to a check of the caller. */
    public Validation inspecting(Consumer<RawDocument> check) {
        inspection = check;
        return this;
    }

    /** Reads a collection such as the oplog, whose documents are generated and which has no indexes or checksums. */
    private void scanGenerated(ShownCollection generated) {
        try (Source.Walk<Source.Stored> walk =
                generated.source(view, Filter.And.EVERYTHING).records(false)) {
            for (Source.Stored stored = walk.next(); stored != null; stored = walk.next()) {
                operation.checkAlive();
                records++;
                inspection.accept(stored.document());
            }
        }
    }

    private static String describe(Totals totals) {
        return String.format(
                Locale.ROOT,
                "%d documents of %d bytes with checksum %x (%d orphaned, of %d bytes with checksum %x)",
                totals.documents(),
                totals.bytes(),
                totals.all().hashes(),
                totals.unowned(),
                totals.unownedBytes(),
                totals.notOwned().hashes());
    }

    private void scan() {
        Map<String, Long> expected = new HashMap<>();
        DocumentSum all = DocumentSum.NONE;
        DocumentSum unowned = DocumentSum.NONE;
        try (Rows rows = view.records(collection)) {
            for (boolean on = rows.first(); on; on = rows.next()) {
                operation.checkAlive();
                RecordId id = RecordStore.recordId(rows.key());
                byte[] bytes = rows.value();
                records++;
                try {
                    int unused = BsonCheck.document(bytes, 0, bytes.length);
                } catch (CommandException e) {
                    malformed++;
                    report("Record " + id + " is not valid BSON: " + e.getMessage());
                    continue;
                }
                RawDocument document = RawDocument.of(bytes);
                inspection.accept(document);
                DocumentSum one = DocumentSum.of(document);
                all = all.plus(one);
                if (!View.owns(collection, document)) {
                    unowned = unowned.plus(one);
                }
                for (IndexEntry index : collection.indexes()) {
                    if (index.isReady()) {
                        expected.merge(index.name(), keysOf(index, id, document), Long::sum);
                    }
                }
            }
        }
        for (IndexEntry index : collection.indexes()) {
            if (index.isReady()) {
                compare(index, expected.getOrDefault(index.name(), 0L));
            }
        }
        Totals found = new Totals(all, unowned);
        Totals kept = view.totals(collection);
        if (!found.equals(kept)) {
            report("Collection statistics report " + describe(kept) + ", but the scan found " + describe(found));
        }
    }

    private long keysOf(IndexEntry index, RecordId id, RawDocument document) {
        IndexKeys.Keys keys = indexer.compiled(index).of(document);
        IndexStore store = new IndexStore(index.ident());
        for (KeyString key : keys.keys()) {
            if (view.store().get(Family.INDEX, store.key(key.bytes(), id)) == null) {
                missing++;
                report(index, "record " + id + " has no entry in the index " + index.name());
            }
        }
        if (Multikey.missing(index.definition(), index.multikey(), keys.multikey()) != 0) {
            report(index, "record " + id + " has an array, but index " + index.name() + " is not marked multikey");
        }
        return keys.keys().size();
    }

    private void compare(IndexEntry index, long expected) {
        long found = 0;
        byte[] previous = null;
        try (Rows rows = view.entries(index)) {
            for (boolean on = rows.first(); on; on = rows.next()) {
                found++;
                operation.checkAlive();
                if (index.isUnique()
                        && (!index.definition().isId() || Lookup.isUnique(collection))
                        && isOwned(rows.key())) {
                    byte[] key = IndexStore.keyString(rows.key());
                    if (previous != null && Arrays.equals(key, IndexStore.keyString(previous))) {
                        report(
                                index,
                                "Unique index " + index.name() + " has a duplicate key in records "
                                        + IndexStore.recordId(previous) + " and " + IndexStore.recordId(rows.key())
                                        + ": "
                                        + MessageJson.of(new BsonDocument(
                                                "key",
                                                new BsonArray(new KeyString(key, rows.value())
                                                        .decode(index.definition()
                                                                .descending())))));
                    }
                    previous = rows.key();
                }
            }
        }
        keysPerIndex.put(index.name(), found);
        if (found > expected) {
            extra += found - expected;
            report(index, "the index " + index.name() + " has " + found + " entries for " + expected + " keys");
        }
    }

    private boolean isOwned(byte[] entry) {
        return collection.ownership().isEmpty()
                || view.document(collection, IndexStore.recordId(entry))
                        .filter(document -> View.owns(collection, document))
                        .isPresent();
    }

    private void report(IndexEntry index, String error) {
        invalidIndexes.add(index.name());
        report(error);
    }

    private void report(String error) {
        if (errors.size() < MAX_ERRORS) {
            errors.add(error.substring(0, Math.min(error.length(), MAX_ERROR_LENGTH)));
        }
    }

    /** The number of records that are not valid BSON. */
    public long malformed() {
        return malformed;
    }

    public boolean isValid(IndexEntry index) {
        return !invalidIndexes.contains(index.name());
    }

    public boolean isValid() {
        return errors.isEmpty();
    }

    public List<String> errors() {
        return List.copyOf(errors);
    }

    public long records() {
        return records;
    }

    /** Entries of each index that is ready. */
    public Map<String, Long> keysPerIndex() {
        return Map.copyOf(keysPerIndex);
    }

    /** The number of missing index entries. */
    public long missing() {
        return missing;
    }

    /** The number of extra index entries. */
    public long extra() {
        return extra;
    }
}
