package io.ostraka.node.command.maintenance;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.apply.Totals;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.index.BulkLimits;
import io.ostraka.node.layout.RecordsByNumber;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.VirtualSource;
import io.ostraka.node.write.Indexer;
import io.ostraka.query.execute.Source;
import io.ostraka.query.filter.Filter;
import io.ostraka.storage.StorageFailure;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Compares a collection's indexes and counters with its records in one snapshot. Records and indexes are read in order
 * and in parallel. Keys are looked up only for the record ranges whose hashes differ from an index's. Single use.
 */
public final class Validation {

    private final Snapshot snapshot;
    private final ReadableCollection collection;
    private final Indexer indexer;
    private final Operation operation;
    private final Findings findings = new Findings();
    private final List<RecordCheck> recordChecks = new ArrayList<>();
    private final List<IndexCheck> indexChecks = new ArrayList<>();
    private final Map<String, Long> keysPerIndex = new HashMap<>();
    private Consumer<RawDocument> inspection = _ -> {};
    private BackgroundScheduler background;
    private long locatorHashes;
    private long malformed;
    private long records;
    private long missing;
    private long extra;

    public Validation(Snapshot snapshot, ReadableCollection collection, Indexer indexer, Operation operation) {
        this.snapshot = snapshot;
        this.collection = collection;
        this.indexer = indexer;
        this.operation = operation;
        background = new BackgroundScheduler(operation.deadline().clock());
    }

    /** Runs all checks. The accessors then return the findings. */
    public Validation run() {
        try {
            snapshot.shown(collection).ifPresentOrElse(this::scanGenerated, this::scan);
        } catch (StorageFailure e) {
            findings.report("Storage is damaged: " + e.getMessage());
            collectRecordFindings();
            indexChecks.forEach(check -> findings.addAll(check.findings));
        }
        return this;
    }

    /** Yields to the clients of a member. */
    public Validation pacedBy(BackgroundScheduler scheduler) {
        background = scheduler;
        return this;
    }

    /** Also passes each well-formed document to a thread-safe check of the caller. */
    public Validation inspecting(Consumer<RawDocument> check) {
        inspection = check;
        return this;
    }

    /** Reads a collection such as the oplog, whose documents are generated and which has no indexes or checksums. */
    private void scanGenerated(VirtualSource generated) {
        try (Source.Walk<Source.Stored> walk =
                generated.source(snapshot, Filter.And.EVERYTHING).records(false)) {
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
        Totals kept = snapshot.totals(collection);
        List<IndexEntry> indexes = collection.indexes().stream()
                .filter(index -> index.isReady() && !index.lacksArrayKeys())
                .toList();
        RecordCheck.Scope scope =
                new RecordCheck.Scope(snapshot, collection, indexes, indexer, RecordRanges.of(snapshot, collection));
        scanAll(scope, kept.documents());
        findMissingEntries(scope);
        collectRecordFindings();
        for (int i = 0; i < indexes.size(); i++) {
            collectIndexFindings(indexes.get(i), i);
        }
        if (hasCurrentLocators()
                && locatorHashes
                        != recordChecks.stream()
                                .mapToLong(check -> check.idHashes)
                                .sum()) {
            findings.report("The map of record numbers, which $sample reads, does not match the records");
        }
        Totals found = new Totals(
                recordChecks.stream().map(check -> check.all).reduce(DocumentSum.NONE, DocumentSum::plus),
                recordChecks.stream().map(check -> check.unowned).reduce(DocumentSum.NONE, DocumentSum::plus));
        if (!found.equals(kept)) {
            findings.report(
                    "Collection statistics report " + describe(kept) + ", but the scan found " + describe(found));
        }
    }

    private void scanAll(RecordCheck.Scope scope, long documents) {
        List<Consumer<ScanWorkers.Worker>> scans = new ArrayList<>();
        // An index is one long scan, so the indexes start first.
        for (IndexEntry index : scope.indexes()) {
            IndexCheck check = new IndexCheck(snapshot, collection, index, scope.ranges());
            indexChecks.add(check);
            scans.add(worker -> check.run(worker, documents));
        }
        if (hasCurrentLocators()) {
            scans.add(this::scanLocators);
        }
        for (int range = 0; range < scope.ranges().count(); range++) {
            RecordCheck check = new RecordCheck(scope, range, new BitSet());
            recordChecks.add(check);
            scans.add(worker -> check.run(worker, inspection));
        }
        new ScanWorkers(
                        operation,
                        background,
                        "Validate: scanning documents and index entries",
                        documents * (1 + indexChecks.size()))
                .run(scans, BulkLimits.threads(documents));
    }

    private boolean hasCurrentLocators() {
        return collection.hasLocators() && !snapshot.store().isLayered(collection.ident());
    }

    private void scanLocators(ScanWorkers.Worker worker) {
        try (RecordsByNumber numbers = snapshot.stored(collection).byNumber().orElseThrow()) {
            for (Optional<RecordId> id = numbers.from(0); id.isPresent(); id = numbers.next()) {
                worker.read(id.get().toByteArray().length, false);
                locatorHashes += IndexCheck.hash(id.get().toByteArray());
            }
        }
    }

    private void findMissingEntries(RecordCheck.Scope scope) {
        List<Consumer<ScanWorkers.Worker>> scans = new ArrayList<>();
        long documents = 0;
        for (int range = 0; range < recordChecks.size(); range++) {
            RecordCheck first = recordChecks.get(range);
            BitSet suspects = new BitSet();
            for (int i = 0; i < indexChecks.size(); i++) {
                suspects.set(i, first.hashes[i] != indexChecks.get(i).hashOf(range));
            }
            if (!suspects.isEmpty()) {
                RecordCheck second = new RecordCheck(scope, range, suspects);
                recordChecks.set(range, second);
                scans.add(worker -> second.run(worker, _ -> {}));
                documents += first.records();
            }
        }
        if (!scans.isEmpty()) {
            new ScanWorkers(operation, background, "Validate: finding missing index entries", documents)
                    .run(scans, BulkLimits.threads(documents));
        }
    }

    private void collectRecordFindings() {
        for (RecordCheck check : recordChecks) {
            findings.addAll(check.findings);
            records += check.records();
            malformed += check.malformed;
            missing += check.missing;
        }
    }

    private void collectIndexFindings(IndexEntry index, int position) {
        findings.addAll(indexChecks.get(position).findings);
        long found = indexChecks.get(position).entries();
        long expected = recordChecks.stream()
                .mapToLong(check -> check.keyCounts[position])
                .sum();
        keysPerIndex.put(index.name(), found);
        if (found > expected) {
            extra += found - expected;
            findings.report(
                    index, "the index " + index.name() + " has " + found + " entries for " + expected + " keys");
        }
    }

    /** The number of records that are not valid BSON. */
    public long malformed() {
        return malformed;
    }

    public boolean isValid(IndexEntry index) {
        return findings.isValid(index);
    }

    public boolean isValid() {
        return errors().isEmpty();
    }

    public List<String> errors() {
        return findings.errors();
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
