package io.ostraka.sharding.catalog;

import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NO_SUCH_RESHARD_COLLECTION;
import static io.ostraka.core.error.ErrorCode.RESHARD_COLLECTION_IN_PROGRESS;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Bell;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonObjectId;
import org.bson.BsonString;

/**
 * What the catalog holds of reshardings: in the row of the collection, {@code reshardingFields: {reshardingUUID, provenance, asked?}}.
 * While it is there no chunk of the collection moves. {@link #commit} is the moment the collection is another one; it
 * happens only while the fields are there, so a resharding that was ended never happens.
 *
 * <p>From that moment until the coordinator has ended, shards put the copy in the collection's place. Each does so when it learns
 * that the collection is tracked with the copy's UUID: until all have, it must neither be forgotten nor get another name.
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
    private final Bell requests = new Bell();

    public Reshardings(ClusterCatalog catalog) {
        this.catalog = catalog;
    }

    /** Whether a collection is being resharded. */
    public static boolean isMarked(CollectionRow row) {
        return row.document().containsKey(FIELDS);
    }

    /** Whether some shard may still have the collection as it was before a copy was committed. Asked under its lock. */
    static boolean isTakingPlace(CatalogStore store, CollectionRow row) {
        BsonDocument id = new BsonDocument("type", new BsonString(TYPE))
                .append("ns", new BsonString(row.namespace().toString()));
        return store.get(ShapeChanges.COORDINATORS, id)
                .map(coordinator ->
                        coordinator.getDocument("plan").getBinary("_id").asUuid())
                .filter(plan -> !of(row).equals(Optional.of(plan)))
                .isPresent();
    }

    /** Asked under the collection's lock. @throws io.ostraka.core.error.CommandException 338 until all shards have the copy */
    static void refuseUntilPlaced(CatalogStore store, CollectionRow row) {
        if (isTakingPlace(store, row)) {
            throw RESHARD_COLLECTION_IN_PROGRESS.because(
                    "Resharding of '%s' is committing. Retry when it finishes.", row.namespace());
        }
    }

    /** The same. @throws io.ostraka.core.error.CommandException 338 from the beginning of a copy until all shards have it */
    static void refuseDuring(CatalogStore store, CollectionRow row) {
        StoredGlobalIndex.checkNotEntries(row.namespace());
        RetainedLayout.reject(row, "change");
        if (isMarked(row)) {
            throw RESHARD_COLLECTION_IN_PROGRESS.because(
                    "'%s' is being resharded or moved. Retry when that finishes.", row.namespace());
        }
        refuseUntilPlaced(store, row);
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
                .get(ShapeChanges.COORDINATORS, coordinatorId)
                .filter(stored -> !stored.getDocument("error").isEmpty()
                        && ReshardPlan.of(stored.getDocument("plan")).purpose() == purpose)
                .isPresent();
    }

    /** Whether a resharding has begun and neither been committed nor ended. */
    public boolean isOpen(ReshardPlan plan) {
        return row(plan).isPresent();
    }

    /**
     * Begins: no chunk of the collection begins to move from now on. Asking again changes nothing.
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
                            "Collection '%s' was dropped or recreated during the operation. Retry the operation.",
                            plan.namespace()));
            Optional<UUID> other = of(row);
            if (other.isPresent()) {
                if (other.get().equals(plan.id())) {
                    return null;
                }
                throw RESHARD_COLLECTION_IN_PROGRESS.because("'%s' is already being resharded", plan.namespace());
            }
            ShapeChanges.refuseDuring(catalog.store(), plan.namespace());
            ColocationGroup.reject(catalog, plan.namespace(), "reshard or unshard");
            BsonDocument stored = row.document().clone();
            stored.put(FIELDS, fieldsOf(plan));
            catalog.store()
                    .commit(List.of(
                            new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, stored),
                            catalog.changelog()
                                    .change(
                                            plan.purpose().word() + ".start",
                                            plan.namespace().toString(),
                                            new BsonDocument(
                                                    "shardKey", plan.key().pattern()))));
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
        requests.ring();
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
            old.rows().stream()
                    .map(ChunkRow::shard)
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
            old.rows()
                    .forEach(chunk -> changes.add(
                            new CatalogStore.Change.Delete(ClusterCatalog.CHUNKS, new BsonObjectId(chunk.id()))));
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
            changes.add(catalog.changelog()
                    .change(
                            plan.purpose().word() + ".end",
                            plan.namespace().toString(),
                            new BsonDocument("shardKey", plan.key().pattern())
                                    .append("numChunks", new BsonInt32(chunks.size()))));
            catalog.store().commit(changes);
            catalog.forget(plan.namespace());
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
                                catalog.changelog()
                                        .change(
                                                plan.isRevert()
                                                        ? "finalizeReshardCollection"
                                                        : plan.purpose().word() + ".error",
                                                plan.namespace().toString(),
                                                new BsonDocument(
                                                        plan.isRevert() ? "reason" : "errmsg", new BsonString(why)))));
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
                                catalog.changelog()
                                        .change(
                                                "revertReshardCollection.error",
                                                revert.namespace().toString(),
                                                new BsonDocument("errmsg", new BsonString(why)))));
            }
            return null;
        });
    }
}
