package io.ostraka.node.write;

import io.ostraka.command.request.CollectionUuid;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.SpillSpace;
import io.ostraka.core.operation.BackgroundScheduler;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.time.Clock;
import io.ostraka.core.time.Ids;
import io.ostraka.node.catalog.Buckets;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.placement.PlacementGuard;
import io.ostraka.node.view.Views;
import java.util.Optional;
import java.util.UUID;
import java.util.function.IntSupplier;

/**
 * What everybody who writes needs.
 *
 * @param views where documents are read again under their locks
 * @param terms the present leadership's locks and numbers
 * @param proposer the way into the log
 * @param indexer the keys of documents
 * @param validators what collections demand of documents
 * @param guard what a shard says about placement
 * @param retryableWrites notified when a retryable write starts
 * @param clock for oplog rows
 * @param ids for new {@code _id}s and UUIDs
 * @param spill where index builds sort
 * @param background paces bulk work
 * @param format the data format version that may be written
 * @param keepsTimestamps whether timestamps of zero are stored as they are
 * @param unseen whether change streams skip what is written
 */
public record WriteParts(
        Views views,
        Terms terms,
        Proposer proposer,
        Indexer indexer,
        Validators validators,
        PlacementGuard guard,
        RetryableWriteListener retryableWrites,
        Clock clock,
        Ids ids,
        SpillSpace spill,
        BackgroundScheduler background,
        IntSupplier format,
        boolean keepsTimestamps,
        boolean unseen) {
    /** Lets a retryable write abort the older transaction of its session, or fail if it reuses its txnNumber. */
    @FunctionalInterface
    public interface RetryableWriteListener {
        void started(RawDocument lsid, long txnNumber);
    }

    /**
     * The same for who asks that something is not done to its documents.
     *
     * @param validation whether validators are not asked
     * @param timestamps whether timestamps of zero stay
     */
    public WriteParts bypassing(boolean validation, boolean timestamps) {
        return validation || timestamps
                ? new WriteParts(
                        views,
                        terms,
                        proposer,
                        indexer,
                        validation ? Validators.NONE : validators,
                        guard,
                        retryableWrites,
                        clock,
                        ids,
                        spill,
                        background,
                        format,
                        timestamps,
                        unseen)
                : this;
    }

    /** The same for changes that are no news: one shard's part of what another one tells of, and moves. */
    public WriteParts unseenWrites() {
        return new WriteParts(
                views,
                terms,
                proposer,
                indexer,
                validators,
                guard,
                retryableWrites,
                clock,
                ids,
                spill,
                background,
                format,
                keepsTimestamps,
                true);
    }

    /** Returns a client's document as it is stored. It may share the request's array. */
    public RawDocument prepare(CollectionEntry collection, RawDocument document) {
        return NewDocument.prepare(
                Buckets.normalize(collection, document), ids, keepsTimestamps ? () -> 0 : proposer::reading);
    }

    public RawDocument dated(RawDocument document) {
        return keepsTimestamps ? document : NewDocument.dated(document, proposer::reading);
    }

    public CappedTrim capped() {
        return new CappedTrim(this);
    }

    public ChangeList changes() {
        return new ChangeList(clock.wallMillis(), unseen, format.getAsInt())
                .onDivergentKey(collection -> terms.current().divergentKeys().markFound(collection));
    }

    /** Checks that a write may run on this collection. The caller holds the collection lock. */
    public void checkWrite(Operation operation, Namespace namespace, Optional<CollectionEntry> collection) {
        checkAccess(operation, namespace, ReservedCollections.Access.DOCUMENTS);
        guard.check(operation, namespace, collection);
        checkUuid(operation, namespace, collection);
    }

    /** Checks that a DDL operation may run on this collection. The caller holds the collection lock. */
    public void checkDdl(Operation operation, Namespace namespace, Optional<CollectionEntry> collection) {
        checkDdl(operation, namespace, collection, ReservedCollections.Access.ALTER);
    }

    /** Checks a DDL operation that some reserved collections allow. */
    public void checkDdl(
            Operation operation,
            Namespace namespace,
            Optional<CollectionEntry> collection,
            ReservedCollections.Access access) {
        checkAccess(operation, namespace, access);
        guard.checkChange(operation, namespace, collection);
        checkUuid(operation, namespace, collection);
    }

    /** Rejects a client's change of a reserved collection. It needs no lock. */
    public void checkAccess(Operation operation, Namespace namespace, ReservedCollections.Access access) {
        ReservedCollections.check(this, operation, namespace, access);
    }

    private void checkUuid(Operation operation, Namespace namespace, Optional<CollectionEntry> collection) {
        Optional<UUID> expected = CollectionUuid.of(operation);
        // A retryable write also creates the session collections in the config database on first use.
        boolean incidental =
                namespace.database().equals("config") && !operation.database().equals("config");
        if (expected.isPresent() && !incidental && !expected.equals(collection.map(CollectionEntry::uuid))) {
            throw CollectionUuid.mismatch(
                    namespace,
                    expected.get(),
                    views.catalog().find(expected.get()).map(CollectionEntry::namespace));
        }
    }
}
