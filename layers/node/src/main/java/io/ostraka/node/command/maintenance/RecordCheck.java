package io.ostraka.node.command.maintenance;

import io.ostraka.core.bson.BsonCheck;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.change.DocumentSum;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.write.Indexer;
import io.ostraka.query.index.IndexKeys;
import io.ostraka.query.index.Multikey;
import io.ostraka.storage.Family;
import io.ostraka.storage.RecordStore;
import io.ostraka.storage.Rows;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Scans a range of records, and sums the hashes of the entries that each index should have for them. Single-use. */
@NullMarked
final class RecordCheck {
    /** The inputs that all ranges share. */
    record Scope(
            Snapshot snapshot,
            ReadableCollection collection,
            List<IndexEntry> indexes,
            Indexer indexer,
            RecordRanges ranges) {}

    final Findings findings = new Findings();

    // These arrays follow the order of the scope's indexes.
    final long[] hashes;
    final long[] keyCounts;

    DocumentSum all = DocumentSum.NONE;
    DocumentSum unowned = DocumentSum.NONE;
    long idHashes;
    long malformed;
    long missing;

    private final Scope scope;
    private final int range;
    private final BitSet suspects;

    /** Creates a check that also looks up each key in the indexes at the positions in {@code suspects}. */
    RecordCheck(Scope scope, int range, BitSet suspects) {
        this.scope = scope;
        this.range = range;
        this.suspects = suspects;
        hashes = new long[scope.indexes().size()];
        keyCounts = new long[hashes.length];
    }

    void run(ScanWorkers.Worker worker, Consumer<RawDocument> inspection) {
        RecordStore store = new RecordStore(scope.collection().ident());
        try (Rows rows = store.sequentialRows(scope.snapshot().store())) {
            for (boolean on = rows.seek(store.key(scope.ranges().start(range))); on; on = rows.next()) {
                RecordId id = RecordStore.recordId(rows.key());
                if (scope.ranges().find(id) != range) {
                    return;
                }
                idHashes += IndexCheck.hash(id.toByteArray());
                byte[] bytes = rows.value();
                worker.read(bytes.length, true);
                if (isWellFormed(id, bytes)) {
                    RawDocument document = RawDocument.of(bytes);
                    inspection.accept(document);
                    add(id, document);
                }
            }
        }
    }

    long records() {
        return all.documents() + malformed;
    }

    private boolean isWellFormed(RecordId id, byte[] bytes) {
        try {
            var _ = BsonCheck.document(bytes, 0, bytes.length);
            return true;
        } catch (CommandException e) {
            malformed++;
            findings.report("Record " + id + " is not valid BSON: " + e.getMessage());
            return false;
        }
    }

    private void add(RecordId id, RawDocument document) {
        DocumentSum one = DocumentSum.of(document);
        all = all.plus(one);
        if (!Snapshot.owns(scope.collection(), document)) {
            unowned = unowned.plus(one);
        }
        for (int i = 0; i < hashes.length; i++) {
            IndexEntry index = scope.indexes().get(i);
            IndexKeys.Keys keys = scope.indexer().compiled(index).of(document);
            for (KeyString key : keys.keys()) {
                byte[] entry = index.store().key(key.bytes(), id);
                hashes[i] += IndexCheck.hash(entry);
                keyCounts[i]++;
                if (suspects.get(i)
                        && (index.isImplicit()
                                ? !Arrays.equals(key.bytes(), id.orderKey())
                                : scope.snapshot().store().get(Family.INDEX, entry) == null)) {
                    missing++;
                    findings.report(index, "record " + id + " has no entry in the index " + index.name());
                }
            }
            if (Multikey.missing(index.definition(), index.multikey(), keys.multikey()) != 0) {
                findings.report(
                        index, "record " + id + " has an array, but index " + index.name() + " is not marked multikey");
            }
        }
    }
}
