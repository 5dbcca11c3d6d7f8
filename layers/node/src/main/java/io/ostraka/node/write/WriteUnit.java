package io.ostraka.node.write;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.operation.Operation;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.lock.LockSet;
import io.ostraka.node.view.LatestSnapshot;
import io.ostraka.node.view.Snapshot;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One atomic write on the primary. It owns the write's locks, snapshot and changes. A writer locks, checks what it reads in the
 * snapshot, adds changes and commits, all within a try-with-resources statement.
 *
 * <p>Closing a unit that has not committed discards its changes and releases its locks. After a commit, the locks are released
 * when the outcome is known, even if the writer has stopped waiting. Not thread-safe.
 */
@NullMarked
public final class WriteUnit implements AutoCloseable {
    private final WriteUnits units;
    private final PrimaryState primary;
    private final LockSet locks;
    private final LatestSnapshot snapshot;
    private @Nullable ChangeList changes;
    private boolean proposed;

    WriteUnit(WriteUnits units, PrimaryState primary, LatestSnapshot snapshot) {
        this.units = units;
        this.primary = primary;
        this.snapshot = snapshot;
        locks = primary.locks().begin();
    }

    /** The period as primary in which this unit began. It cannot commit in a later one. */
    public PrimaryState primary() {
        return primary;
    }

    /** The locks to take, in this order: session, collections, documents, unique keys. A retryable write's session has its own set. */
    public LockSet locks() {
        return locks;
    }

    /**
     * Makes every migration of a collection wait for this unit. This is for writes that cannot lock all their shard keys in
     * advance. It takes no lock during a critical section, which overlapping writers would otherwise prolong.
     *
     * @return false if a critical section has begun, or the ownership is no longer that of {@code collection}
     */
    public boolean excludeMigrations(CollectionEntry collection, Operation operation) {
        if (!mayExcludeMigrations(collection, operation)) {
            return false;
        }
        if (locks.isOfTransaction()) {
            // The lock of a prepared transaction outlives this term, so its number must never be used again.
            Check.that(
                    locks.tryDocument(collection.ident(), primary.nextRecord(collection), Optional.empty()),
                    "a new record is not locked");
        } else {
            locks.manyDocuments(collection.ident(), primary.nextMany());
        }
        return mayExcludeMigrations(collection, operation);
    }

    /** A critical section is already waiting for a write that has a fence. */
    private boolean mayExcludeMigrations(CollectionEntry collection, Operation operation) {
        return catalog()
                .byIdent(collection.ident())
                .filter(now -> (now.ownership().equals(collection.ownership()) && !now.hasCriticalSection())
                        || primary.fences().covers(operation, now.ident()))
                .isPresent();
    }

    /** The current catalog. A collection's lock keeps its entry stable, except for ownership and multikey flags. */
    public Catalog catalog() {
        return units.catalog();
    }

    /**
     * Returns a snapshot with every write that held one of this unit's locks earlier, but without this unit's own changes. It is
     * valid until the next call or the commit, and the caller must not close it.
     */
    public Snapshot snapshot() {
        return snapshot.get();
    }

    /** Closes the snapshot before a long wait, so that it does not keep old versions alive. */
    public void releaseSnapshot() {
        snapshot.close();
    }

    /** The changes to commit. The first call fixes their wall-clock time, so it should follow the locking. */
    public ChangeList changes() {
        if (changes == null) {
            changes = units.newChanges(primary);
        }
        return changes;
    }

    /** Drops the changes so far, and keeps the locks. */
    public void discardChanges() {
        changes = null;
    }

    /** Returns a document's keys in every index of its collection. Throws if an index cannot hold them. */
    public List<DocumentKeys> keys(CollectionEntry collection, RawDocument document) {
        return units.indexer().keys(collection, document);
    }

    /** Returns a record's keys before and after an update, in the indexes that the update affects. */
    public UpdatedKeys keys(CollectionEntry collection, RecordId id, RawDocument before, RawDocument after) {
        return units.indexer().keys(collection, id, before, after);
    }

    /** Inserts one of the server's own records, which have no oplog entries. */
    public RecordId insertInternal(CollectionEntry collection, RawDocument document) {
        RecordId id = primary.nextRecord(collection);
        changes().insertInternal(collection, id, document, keys(collection, document));
        return id;
    }

    /** Deletes one of the server's own records. */
    public void deleteInternal(CollectionEntry collection, RecordId id, RawDocument document) {
        changes().deleteInternal(collection, id, document, keys(collection, document));
    }

    /** Throws OutOfDiskSpace now if a commit that adds data would. */
    public void checkDisk() {
        units.admission().checkDisk();
    }

    /** Makes the commit's cluster time at least {@code time}. */
    public void commitNotBefore(BsonTimestamp time) {
        units.proposer().advanceClock(time);
    }

    /** Announces the size of the changes so far, so that the replica set can prepare for a large commit. */
    public void announceSize() {
        units.proposer().expect(changes().bytes());
    }

    /**
     * Replicates the changes, and waits until they are applied here. Throws if they were rejected, or if a step-down, kill or
     * timeout ends the wait. In the last cases they may still be applied.
     */
    public void commit(Operation operation) {
        commitAsync(operation).await(operation);
    }

    /** Starts a commit. The caller can evaluate its next unit meanwhile, and must then await the result. */
    public PendingCommit commitAsync(Operation operation) {
        if (changes == null || changes.isEmpty()) {
            operation.writes().clearTime();
            close();
            return PendingCommit.NOTHING;
        }
        return propose(changes, _ -> {}, _ -> {}, operation);
    }

    /**
     * Commits the changes of a unit, which may be this one, under this unit's locks. Empty changes are replicated too.
     *
     * @param onOutcome learns whether they were applied, before the locks are released, unless a storage failure
     *     leaves that unknown; must neither fail nor block
     */
    public void commitChangesOf(WriteUnit source, Consumer<Boolean> onOutcome, Operation operation) {
        propose(source.changes(), _ -> {}, onOutcome, operation).await(operation);
    }

    /** Commits an update of one document together with the updates that wait for its lock; see {@link UpdateQueue}. */
    public void commitWithQueued(CollectionEntry collection, RecordId id, RawDocument updated, Operation operation) {
        UpdateQueue queue = primary.updateQueue();
        propose(changes(), into -> queue.drain(collection.ident(), id, updated, locks, into), _ -> {}, operation)
                .await(operation);
    }

    /** Waits for the commit of this unit's changes, which the holder of a document's lock has proposed with its own. */
    public void awaitCombined(UpdateQueue.Combined combined, Operation operation) {
        new PendingCommit(
                        primary.leadership(),
                        combined.outcome(),
                        combined.changes().completion())
                .await(operation);
    }

    private PendingCommit propose(
            ChangeList list,
            Consumer<List<UpdateQueue.Combined>> dequeue,
            Consumer<Boolean> onOutcome,
            Operation operation) {
        Check.that(!proposed, "a write unit commits once");
        snapshot.close();
        proposed = true;
        return new PendingCommit(
                primary.leadership(),
                units.proposer().propose(locks, list, dequeue, onOutcome, operation),
                list.completion());
    }

    @Override
    public void close() {
        if (!proposed) {
            snapshot.close();
            locks.close();
        }
    }
}
