package io.ostraka.node.index;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.operation.OperationStats;
import io.ostraka.core.placement.Namespace;
import io.ostraka.node.catalog.CatalogChange;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.lock.IndexKey;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.view.View;
import io.ostraka.node.write.ChangeList;
import io.ostraka.node.write.DocumentKeys;
import io.ostraka.node.write.UniqueCheck;
import io.ostraka.node.write.WriteLimits;
import io.ostraka.node.write.WriteParts;
import io.ostraka.replication.Fate;
import io.ostraka.storage.RecordScan;
import io.ostraka.storage.RecordStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Adds the existing documents to an index that writers already maintain. It computes the keys of a large batch without
 * locks, then locks the documents and recomputes only those that changed. Each proposal records the progress, so that a
 * new primary resumes there. A batch is scanned while the previous one commits. Single-use.
 */
@NullMarked
final class IndexBuild {
    private static final int BATCH_DOCUMENTS = 10_000;
    private static final long BATCH_SCAN_BYTES = 8 << 20;
    private static final int ENTRY_OVERHEAD_BYTES = 24;

    private record Keyed(RecordId id, DocumentKeys keys) {}

    private final WriteParts parts;
    private final Namespace namespace;
    private final int ident;
    private final Operation operation;
    /** Scanned documents that a writer held. Waiting for one with a whole batch locked would block other writers. */
    private final Deque<RecordId> contended = new ArrayDeque<>();

    private long scanned;
    private long done;
    private boolean ended;

    IndexBuild(WriteParts parts, Namespace namespace, int ident, Operation operation) {
        this.parts = parts;
        this.namespace = namespace;
        this.ident = ident;
        this.operation = operation;
    }

    void run() {
        scanned =
                IndexWriter.find(parts.views().catalog().get(namespace), ident).scanned();
        Runnable awaitPrevious = () -> {};
        while (!ended || !contended.isEmpty()) {
            operation.checkAlive();
            LockSet locks = parts.terms().current().locks().begin().collection(namespace, false, operation);
            boolean proposed = false;
            try {
                ChangeList changes = nextBatch(locks);
                if (changes.isEmpty()) {
                    continue;
                }
                changes.encodeAhead();
                // A batch records its position only after the previous one has committed.
                awaitPrevious.run();
                proposed = true;
                CompletableFuture<Fate> fate = parts.proposer().submit(locks, changes, operation);
                awaitPrevious = () -> parts.proposer().await(locks, fate, changes, operation);
            } finally {
                if (!proposed) {
                    locks.close();
                }
            }
        }
        awaitPrevious.run();
    }

    private ChangeList nextBatch(LockSet locks) {
        try (View view = parts.views().open()) {
            CollectionEntry collection = view.catalog().get(namespace);
            IndexEntry index = IndexWriter.find(collection, ident);
            long total = view.totals(collection).documents();
            operation
                    .examined()
                    .works(new OperationStats.Work("Index Build: scanning collection", Math.min(done, total), total));
            List<Keyed> batch = new ArrayList<>();
            List<RecordId> changed = new ArrayList<>();
            if (contended.isEmpty()) {
                for (Keyed each : scan(view, collection, index)) {
                    if (!locks.tryDocument(collection.ident(), each.id(), Optional.empty())) {
                        contended.add(each.id());
                    } else if (view.store().mayBeOutdated(collection.ident(), each.id())) {
                        changed.add(each.id());
                    } else {
                        batch.add(each);
                    }
                }
            } else {
                while (!contended.isEmpty() && changed.size() < WriteLimits.BACKGROUND_DOCUMENTS) {
                    changed.add(contended.removeFirst());
                    locks.document(collection.ident(), changed.getLast(), Optional.empty(), operation);
                }
            }
            try (View now = parts.views().open()) {
                changed.forEach(id -> now.document(collection, id)
                        .ifPresent(document ->
                                batch.add(new Keyed(id, parts.indexer().keys(index, document)))));
            }
            if (index.isUnique() && index.hasCurrentKeys()) {
                checkUnique(collection, batch, locks);
            }
            ChangeList changes = parts.changes();
            batch.forEach(each -> changes.index(collection, each.id(), each.keys()));
            if (contended.isEmpty() && !ended) {
                changes.catalog(new CatalogChange.AddMultikey(collection.ident(), ident, 0, scanned));
            }
            return changes;
        }
    }

    private List<Keyed> scan(View view, CollectionEntry collection, IndexEntry index) {
        List<Keyed> batch = new ArrayList<>();
        long keyBytes = 0;
        long documentBytes = 0;
        try (RecordScan records = new RecordScan(view.store(), new RecordStore(collection.ident()), scanned)) {
            while (batch.size() < BATCH_DOCUMENTS
                    && keyBytes < WriteLimits.PROPOSAL_BYTES
                    && documentBytes < BATCH_SCAN_BYTES) {
                byte[] document = records.next();
                if (document == null) {
                    ended = true;
                    break;
                }
                DocumentKeys keys = parts.indexer().keys(index, RawDocument.of(document));
                batch.add(new Keyed(records.id(), keys));
                documentBytes += document.length;
                for (KeyString key : keys.keys()) {
                    keyBytes += key.bytes().length + ENTRY_OVERHEAD_BYTES;
                }
            }
        }
        scanned = batch.isEmpty() ? scanned : batch.getLast().id().number();
        done += batch.size();
        return batch;
    }

    private void checkUnique(CollectionEntry collection, List<Keyed> batch, LockSet locks) {
        List<IndexKey> keys = UniqueCheck.toLock(batch.stream().map(Keyed::keys).toList());
        locks.keys(keys, operation);
        try (View view = parts.views().open();
                UniqueCheck check = new UniqueCheck(view, collection)) {
            check.announce(keys);
            for (Keyed each : batch) {
                if (collection.ownership().isEmpty()
                        || View.owns(
                                collection, view.document(collection, each.id()).orElseThrow())) {
                    check.take(each.id(), List.of(each.keys()), List.of());
                }
            }
        }
    }
}
