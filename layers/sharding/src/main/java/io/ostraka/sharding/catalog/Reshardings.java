package io.ostraka.sharding.catalog;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NO_SUCH_RESHARD_COLLECTION;
import static io.ostraka.core.error.ErrorCode.RESHARD_COLLECTION_IN_PROGRESS;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Signal;
import io.ostraka.sharding.lock.LockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * The catalog's record of a resharding: {@code reshardingFields: {reshardingUUID, provenance, asked?}} in the collection's document.
 * It carries requests to commit or abort. {@link #commit} succeeds only while it exists, so an aborted resharding never commits.
 */
public final class Reshardings {
    /** The type of their coordinators. */
    public static final String TYPE = "reshardCollection";

    static final String FIELDS = "reshardingFields";
    private static final String PROVENANCE = "provenance";

    /** What users ask of one that runs. */
    public enum Ask {
        NOTHING,
        COMMIT,
        ABORT
    }

    private final ClusterCatalog catalog;
    private final Signal requests = new Signal();

    public Reshardings(ClusterCatalog catalog) {
        this.catalog = catalog;
    }

    /** Whether a collection is being resharded. */
    public static boolean isMarked(CollectionRow row) {
        return row.document().containsKey(FIELDS);
    }

    /** Returns the error for an operation that conflicts with a resharding, which can run for days. */
    public CommandException rejection(ReshardPlan plan, LockRequest request) {
        return catalog.collection(plan.namespace())
                .flatMap(RetainedLayout::of)
                .map(layout -> layout.rejection(plan.namespace(), "run " + request.operation() + " on"))
                .orElseGet(() -> RESHARD_COLLECTION_IN_PROGRESS.because(
                        "Cannot run %s on '%s' while it is being resharded or moved. Retry when that finishes.",
                        request.operation(), plan.namespace()));
    }

    /** Requests the abort of a resharding, unless it has not begun or has committed. */
    public void abortIfOpen(ReshardPlan plan) {
        var _ = catalog.locked(plan.namespace(), () -> {
            if (asked(plan) != Ask.ABORT) {
                ask(plan.namespace(), Set.of(plan.purpose()), Ask.ABORT);
            }
            return true;
        });
    }

    private static boolean isMarked(CollectionRow row, ReshardPlan.Purpose purpose) {
        return isMarked(row)
                && new BsonString(purpose.word())
                        .equals(row.document().getDocument(FIELDS).get(PROVENANCE));
    }

    private static Optional<UUID> of(CollectionRow row) {
        return Optional.ofNullable(row.document().get(FIELDS))
                .map(fields -> fields.asDocument().getBinary("reshardingUUID").asUuid());
    }

    private Optional<CollectionRow> row(ReshardPlan plan) {
        return catalog.collection(plan.namespace()).filter(row -> of(row).equals(Optional.of(plan.id())));
    }

    /** Returns whether an operation has ended without a commit and the shards are still dropping its copy. */
    public boolean isAborting(BsonDocument coordinatorId, ReshardPlan.Purpose purpose) {
        return catalog.store()
                .get(ClusterCatalog.COORDINATORS, coordinatorId)
                .filter(stored -> !stored.getDocument("error").isEmpty()
                        && ReshardPlan.of(stored.getDocument("plan")).purpose() == purpose)
                .isPresent();
    }

    /** Whether a resharding has begun and neither been committed nor ended. */
    public boolean isOpen(ReshardPlan plan) {
        return row(plan).isPresent();
    }

    /**
     * Marks the collection. Asking again changes nothing.
     *
     * @throws io.ostraka.core.error.CommandException 117 if the collection is another by now; 338 if another resharding has begun
     */
    public void begin(ReshardPlan plan) {
        StoredGlobalIndex.checkNotEntries(plan.namespace());
        catalog.locked(plan.namespace(), () -> {
            CollectionRow row = catalog.collection(plan.namespace())
                    .filter(found -> found.uuid().equals(plan.uuid())
                            && found.generation().equals(plan.generation()))
                    .orElseThrow(() -> CONFLICTING_OPERATION_IN_PROGRESS.because(
                            "Collection '%s' was dropped, or its key or global indexes changed, during the operation. Retry the operation.",
                            plan.namespace()));
            Optional<UUID> other = of(row);
            if (other.isPresent()) {
                if (other.get().equals(plan.id())) {
                    return null;
                }
                throw RESHARD_COLLECTION_IN_PROGRESS.because("'%s' is already being resharded", plan.namespace());
            }

            ColocationGroup.reject(catalog, plan.namespace(), "reshard or unshard");
            BsonDocument stored = row.document().clone();
            stored.put(FIELDS, fieldsOf(plan));
            catalog.store()
                    .commit(List.of(
                            new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, stored),
                            catalog.changelogEntry(
                                    plan.purpose().word() + ".start",
                                    plan.namespace().toString(),
                                    new BsonDocument("shardKey", plan.key().pattern()))));
            return null;
        });
    }

    /**
     * Stores what a user asks of the copying that runs.
     *
     * @param purposes what the user may have taken it to be
     * @throws io.ostraka.core.error.CommandException 339 if none of these purposes runs
     */
    public void ask(Namespace namespace, Set<ReshardPlan.Purpose> purposes, Ask ask) {
        catalog.locked(namespace, () -> {
            BsonDocument stored = catalog.collection(namespace)
                    .filter(row -> purposes.stream().anyMatch(purpose -> isMarked(row, purpose)))
                    .orElseThrow(() -> NO_SUCH_RESHARD_COLLECTION.because(
                            "No %s of '%s' is in progress",
                            purposes.iterator().next().word(), namespace))
                    .document()
                    .clone();
            BsonDocument fields = stored.getDocument(FIELDS).clone();
            if (new BsonString(Ask.ABORT.name()).equals(fields.get("asked"))) {
                return null; // An abort is final.
            }
            fields.put("asked", new BsonString(ask.name()));
            stored.put(FIELDS, fields);
            catalog.store().commit(List.of(new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, stored)));
            return null;
        });
        requests.signalAll();
    }

    /** Returns the pending request. A resharding that is no longer in the catalog must abort. */
    public Ask asked(ReshardPlan plan) {
        return row(plan).map(row -> asked(row)).orElse(Ask.ABORT);
    }

    public static Ask asked(CollectionRow row) {
        return Ask.valueOf(row.document()
                .getDocument(FIELDS, new BsonDocument())
                .getString("asked", new BsonString(Ask.NOTHING.name()))
                .getValue());
    }

    /**
     * The collection is another one from now on. Asking again changes nothing.
     *
     * @param donors who gave documents: all who had some, or some are not in the copy
     * @param chunks its first chunks
     * @param with what is stored with it
     * @throws io.ostraka.core.error.CommandException 117 if the collection is another by now, or the resharding was ended, or
     *     somebody else has documents
     */
    public void commit(ReshardPlan plan, List<ShardId> donors, List<ChunkRow> chunks, CatalogStore.Change with) {
        catalog.locked(plan.namespace(), () -> {
            Optional<CollectionRow> row = catalog.collection(plan.namespace());
            if (row.filter(now -> now.uuid().equals(plan.newUuid())).isPresent()) {
                return null;
            }
            if (row(plan).isEmpty()) {
                throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "Collection '%s' was dropped or recreated while it was resharded", plan.namespace());
            }
            if (asked(plan) == Ask.ABORT) {
                throw ErrorCode.RESHARD_COLLECTION_ABORTED.because(
                        "The %s of '%s' was aborted", plan.purpose().word(), plan.namespace());
            }
            CollectionPlacement old = catalog.require(plan.namespace());
            old.table().shards().stream()
                    .filter(shard -> !donors.contains(shard))
                    .findFirst()
                    .ifPresent(forgotten -> {
                        throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                                "Shard '%s' had stale metadata for '%s' when resharding started. Retry the operation.",
                                forgotten, plan.namespace());
                    });
            CollectionRow next = row.get().resharded(plan, catalog.clock().wallMillis());
            List<CatalogStore.Change> changes = new ArrayList<>();
            changes.add(with);
            changes.add(new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, next.document()));
            changes.addAll(catalog.chunkDeletions().of(old));
            chunks.forEach(chunk -> changes.add(new CatalogStore.Change.Put(ClusterCatalog.CHUNKS, chunk.toBson())));
            BsonDocument ofCollection =
                    new BsonDocument("ns", new BsonString(plan.namespace().toString()));
            // The zone ranges of an unsharded collection are for its future shard key.
            if (plan.purpose() != ReshardPlan.Purpose.MOVE) {
                for (BsonDocument tag : catalog.store().find("tags", ofCollection)) {
                    changes.add(new CatalogStore.Change.Delete("tags", tag.get("_id")));
                }
            }
            changes.add(catalog.history().of(plan.namespace(), plan.newUuid(), plan.recipients()));
            plan.zones().forEach(zone -> changes.add(new CatalogStore.Change.Put("tags", zone)));
            // Under another key, any donor may have held documents of any zone.
            if (!plan.key().pattern().equals(old.row().key().pattern())) {
                old.table()
                        .shards()
                        .forEach(donor -> changes.addAll(ZoneDepartures.of(
                                catalog,
                                plan.namespace(),
                                plan.zones().stream()
                                        .map(zone -> zone.getString("tag").getValue()),
                                donor)));
            }
            changes.add(catalog.changelogEntry(
                    plan.purpose().word() + ".end",
                    plan.namespace().toString(),
                    new BsonDocument("shardKey", plan.key().pattern())
                            .append("numChunks", new BsonInt32(chunks.size()))));
            CollectionPlacement placement = CollectionPlacement.of(next, chunks);
            catalog.store().commit(changes);
            catalog.remember(placement);
            return null;
        });
    }

    /** Lets chunks of a collection move again, whatever has stopped them. */
    public void unmark(Namespace namespace) {
        catalog.locked(namespace, () -> {
            catalog.collection(namespace).filter(Reshardings::isMarked).ifPresent(row -> {
                BsonDocument stored = row.document().clone();
                stored.remove(FIELDS);
                catalog.store().commit(List.of(new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, stored)));
            });
            return null;
        });
    }

    /** Ends one that was not committed: chunks may move again. */
    public void end(ReshardPlan plan, String why) {
        catalog.locked(plan.namespace(), () -> {
            row(plan).ifPresent(row -> {
                BsonDocument stored = row.document().clone();
                stored.remove(FIELDS);
                catalog.store()
                        .commit(List.of(
                                new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, stored),
                                catalog.changelogEntry(
                                        plan.isRevert()
                                                ? "finalizeReshardCollection"
                                                : plan.purpose().word() + ".error",
                                        plan.namespace().toString(),
                                        new BsonDocument(plan.isRevert() ? "reason" : "errmsg", new BsonString(why)))));
            });
            return null;
        });
    }

    static BsonDocument fieldsOf(ReshardPlan plan) {
        return new BsonDocument("reshardingUUID", new BsonBinary(plan.id()))
                .append(PROVENANCE, new BsonString(plan.purpose().word()));
    }

    /** Completes a reversible plan with the collection's current layout. */
    public ReshardPlan captureLayout(ReshardPlan plan) {
        return catalog.locked(plan.namespace(), () -> RetainedLayout.capture(catalog, plan));
    }

    /** Returns a future that completes with the next request to commit or abort any resharding. */
    public CompletableFuture<Void> nextRequest() {
        return requests.next();
    }

    public boolean hasExpired(ReshardPlan revert) {
        return row(revert)
                .flatMap(RetainedLayout::of)
                .filter(layout -> layout.expiresAtMillis() <= catalog.clock().wallMillis())
                .isPresent();
    }

    /** Withdraws the request for a revert that has failed. The layout stays retained. */
    public void cancelRevert(ReshardPlan revert, String why) {
        catalog.locked(revert.namespace(), () -> {
            if (asked(revert) == Ask.COMMIT) {
                BsonDocument stored = row(revert).orElseThrow().document().clone();
                stored.getDocument(FIELDS).remove("asked");
                catalog.store()
                        .commit(List.of(
                                new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, stored),
                                catalog.changelogEntry(
                                        "revertReshardCollection.error",
                                        revert.namespace().toString(),
                                        new BsonDocument("errmsg", new BsonString(why)))));
            }
            return null;
        });
    }
}
