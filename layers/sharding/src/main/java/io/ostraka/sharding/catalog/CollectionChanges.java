package io.ostraka.sharding.catalog;

import static io.ostraka.core.error.ErrorCode.ALREADY_INITIALIZED;
import static io.ostraka.core.error.ErrorCode.CONFLICTING_OPERATION_IN_PROGRESS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_EXISTS;
import static io.ostraka.core.error.ErrorCode.NAMESPACE_NOT_FOUND;
import static io.ostraka.core.error.ErrorCode.STALE_CONFIG;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.placement.ShardKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.BsonString;

/** Changes of whole collections and databases in the catalog. Each is one idempotent commit, under the locks of its operation. */
public final class CollectionChanges {

    private final ClusterCatalog catalog;

    public CollectionChanges(ClusterCatalog catalog) {
        this.catalog = catalog;
    }

    /**
     * Begins to track a collection. Asking again with what is there changes nothing.
     *
     * @param row the collection
     * @param chunks its first chunks, meeting end to end
     * @throws io.ostraka.core.error.CommandException 23 AlreadyInitialized if it is tracked otherwise
     */
    public void track(CollectionRow row, List<ChunkRow> chunks, BsonDocument details) {
        Namespace namespace = row.namespace();
        catalog.locked(namespace, () -> {
            Optional<CollectionPlacement> existing = catalog.load(namespace);
            if (existing.isPresent()) {
                if (existing.get().row().uuid().equals(row.uuid())
                        && existing.get().row().key().equals(row.key())) {
                    return null;
                }
                throw ALREADY_INITIALIZED.because(
                        "Collection '%s' is sharded with key %s",
                        namespace, existing.get().row().key());
            }
            catalog.chunkDeletions().finish(row.uuid());
            CollectionPlacement placement = CollectionPlacement.of(row, chunks);
            List<CatalogStore.Change> changes = new ArrayList<>();
            changes.add(new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, row.document()));
            for (ChunkRow chunk : chunks) {
                changes.add(new CatalogStore.Change.Put(ClusterCatalog.CHUNKS, chunk.toBson()));
            }
            changes.add(catalog.history()
                    .of(namespace, row.uuid(), placement.table().shards()));
            changes.add(catalog.changelogEntry("shardCollection.end", namespace.toString(), details));
            catalog.store().commit(changes);
            catalog.remember(placement);
            catalog.indexLocks().update(namespace, row.globalIndexes());
            return null;
        });
    }

    /** Forgets a collection; nothing if it is not tracked or is another by now. */
    public void drop(Namespace namespace, UUID uuid) {
        catalog.lockedAll(withColocated(namespace), () -> {
            Optional<CollectionPlacement> existing = catalog.load(namespace);
            if (existing.isEmpty() || !existing.get().row().uuid().equals(uuid)) {
                return null;
            }

            List<CatalogStore.Change> changes = forgetting(namespace);
            ledBy(namespace)
                    .ifPresent(group -> changes.addAll(group.copyZoneRanges(
                            catalog,
                            group.successor().namespace(),
                            group.successor().key())));
            changes.add(
                    new CatalogStore.Change.Delete(ClusterCatalog.COLLECTIONS, new BsonString(namespace.toString())));
            changes.add(catalog.history().dropped(existing.get().row()));
            changes.add(catalog.changelogEntry("dropCollection", namespace.toString(), new BsonDocument()));
            catalog.store().commit(changes);
            catalog.indexLocks().update(namespace, List.of());
            catalog.forget(namespace);
            return null;
        });
    }

    /** Removes a collection from its colocation group. Both it and the rest of the group keep the zone ranges. */
    public void leaveGroup(Namespace namespace) {
        catalog.lockedAll(withColocated(namespace), () -> {
            List<CatalogStore.Change> changes = new ArrayList<>();
            List<CollectionRow> leaving = catalog.collection(namespace).stream().toList();
            ColocationGroup group = ColocationGroup.of(catalog, namespace).orElse(null);
            if (group != null) {
                CollectionRow heir =
                        group.leader().namespace().equals(namespace) ? group.successor() : leaving.getFirst();
                changes.addAll(group.copyZoneRanges(catalog, heir.namespace(), heir.key()));
                leaving = group.members().size() == 2 ? group.members() : leaving;
            }
            for (CollectionRow member : leaving) {
                BsonDocument row = member.document().clone();
                row.remove(ColocationGroup.FIELD);
                changes.add(new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, row));
            }
            catalog.store().commit(changes);
            return null;
        });
    }

    /** Returns the given collections and the other members of their groups. */
    private List<Namespace> withColocated(Namespace... namespaces) {
        return Stream.concat(
                        Stream.of(namespaces),
                        Stream.of(namespaces)
                                .flatMap(namespace -> ColocationGroup.of(catalog, namespace).stream())
                                .flatMap(group -> group.members().stream())
                                .map(CollectionRow::namespace))
                .distinct()
                .toList();
    }

    private Optional<ColocationGroup> ledBy(Namespace namespace) {
        return ColocationGroup.of(catalog, namespace)
                .filter(group -> group.leader().namespace().equals(namespace));
    }

    /**
     * The stored row, not the one in memory: clients write switches into it, and copies mark it.
     *
     * @throws io.ostraka.core.error.CommandException 26 if it is gone, which who has read it before may not know yet
     */
    private CollectionRow stored(Namespace namespace) {
        return catalog.collection(namespace)
                .orElseThrow(() -> NAMESPACE_NOT_FOUND.because(
                        "Collection '%s' is no longer tracked by the config servers", namespace));
    }

    /** Deletes the chunks and zone ranges of a tracked collection. */
    private List<CatalogStore.Change> forgetting(Namespace namespace) {
        List<CatalogStore.Change> changes = chunkDeletions(namespace);
        for (BsonDocument tag : zoneRanges(namespace)) {
            changes.add(new CatalogStore.Change.Delete("tags", tag.get("_id")));
        }
        return changes;
    }

    private List<CatalogStore.Change> chunkDeletions(Namespace namespace) {
        return new ArrayList<>(
                catalog.chunkDeletions().of(catalog.load(namespace).orElseThrow()));
    }

    private List<BsonDocument> zoneRanges(Namespace namespace) {
        return catalog.store().find("tags", new BsonDocument("ns", new BsonString(namespace.toString())));
    }

    /**
     * Begins to track a collection. Its database is made again, with this primary, if it was dropped meanwhile.
     *
     * @throws io.ostraka.core.error.CommandException 117 if the database has another primary by now, where clients may have made one
     */
    public void track(ShardId primary, CollectionRow row, List<ChunkRow> chunks, BsonDocument details) {
        String database = row.namespace().database();
        Optional<DatabaseRow> known = catalog.database(database);
        if (known.isEmpty()) {
            DatabaseRow ignored = catalog.createDatabase(database, Optional.of(primary));
        } else if (!row.isUnsplittable()
                && !known.get().primary().equals(primary)
                && catalog.collection(row.namespace()).isEmpty()) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "The primary shard of database '%s' changed during the operation. Retry the operation.", database);
        }
        track(row, chunks, details);
    }

    /**
     * Changes switches in the row of a tracked collection.
     *
     * @param change given a copy of the row as it is stored now
     * @return false if it is not tracked
     */
    public boolean edit(Namespace namespace, Consumer<BsonDocument> change) {
        return catalog.locked(namespace, () -> {
            Optional<CollectionRow> row = catalog.collection(namespace);
            row.ifPresent(found -> {
                BsonDocument stored = found.document().clone();
                change.accept(stored);
                catalog.store().commit(List.of(new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, stored)));
            });
            return row.isPresent();
        });
    }

    /**
     * The shards that own some of a collection.
     *
     * @throws io.ostraka.core.error.CommandException 13388 if it is of another generation by now, or not tracked
     */
    public List<ShardId> owners(Namespace namespace, Generation generation) {
        return catalog.locked(namespace, () -> {
            CollectionPlacement placement = catalog.load(namespace)
                    .filter(found -> found.generation().equals(generation))
                    .orElseThrow(() ->
                            STALE_CONFIG.because("'%s' was resharded or dropped during the operation", namespace));
            return placement.table().shards().stream().sorted().toList();
        });
    }

    /** The tracked collections of a database. */
    public List<CollectionRow> tracked(String database) {
        return catalog.collections(Optional.of(database));
    }

    /**
     * Gives a tracked collection another name, in a new generation; nothing if that was done already.
     *
     * @param replaced the one that has the name now and goes in the same moment
     * @param reservedOn the shard that keeps the new name free, which must still be the primary shard
     * @throws io.ostraka.core.error.CommandException 26 if it is gone; 48 if another one of the new name is tracked
     */
    public void rename(Namespace from, Namespace to, UUID uuid, Optional<UUID> replaced, Optional<ShardId> reservedOn) {
        catalog.lockedAll(withColocated(from, to), () -> renameLocked(from, to, uuid, replaced, reservedOn));
    }

    /** Ranges follow the collection, unless some were defined in advance for its new name and its shard key. */
    private List<CatalogStore.Change> renameZoneRanges(CollectionRow collection, Namespace to, boolean replaces) {
        List<CatalogStore.Change> changes = new ArrayList<>();
        List<BsonDocument> source = zoneRanges(collection.namespace());
        List<BsonDocument> target = zoneRanges(to);
        // $out replaces a moved collection by a rename.
        boolean keepsTarget = replaces
                ? source.isEmpty() && collection.isUnsplittable() && !isSharded(to)
                : source.isEmpty() || target.stream().anyMatch(range -> canApply(range, collection));
        if (!keepsTarget) {
            target.forEach(range -> changes.add(new CatalogStore.Change.Delete("tags", range.get("_id"))));
            for (BsonDocument range : source) {
                // A client's _id may contain the old name, and would collide with that name's next range.
                changes.add(new CatalogStore.Change.Delete("tags", range.get("_id")));
                changes.add(new CatalogStore.Change.Put(
                        "tags",
                        range.clone()
                                .append("_id", new BsonObjectId(catalog.ids().objectId()))
                                .append("ns", new BsonString(to.toString()))));
            }
        }
        return changes;
    }

    /** Whether a zone range fits the collection's shard key, or could after a refinement or shardCollection. */
    private static boolean canApply(BsonDocument range, CollectionRow collection) {
        try {
            for (String edge : List.of("min", "max")) {
                BsonDocument prefix = new BsonDocument();
                range.getDocument(edge).entrySet().stream()
                        .limit(collection.key().size())
                        .forEach(field -> prefix.put(field.getKey(), field.getValue()));
                var _ = collection.key().bounds().complete(prefix);
            }
            return true;
        } catch (CommandException otherKey) {
            return collection.isUnsplittable();
        }
    }

    private boolean isSharded(Namespace namespace) {
        return catalog.collection(namespace)
                .filter(row -> !row.isUnsplittable())
                .isPresent();
    }

    private Void renameLocked(
            Namespace from, Namespace to, UUID uuid, Optional<UUID> replaced, Optional<ShardId> reservedOn) {
        Optional<UUID> target = catalog.collection(to).map(CollectionRow::uuid);
        if (target.isPresent()) {
            if (target.get().equals(uuid)) {
                return null;
            }
            if (!target.equals(replaced)) {
                throw NAMESPACE_EXISTS.because("target namespace exists: %s", to);
            }
        }
        Optional<CollectionPlacement> existing = catalog.load(from);
        if (existing.isEmpty() || !existing.get().row().uuid().equals(uuid)) {
            throw NAMESPACE_NOT_FOUND.because("Source collection %s does not exist", from);
        }
        if (!from.database().equals(to.database())
                && catalog.database(to.database()).isEmpty()) {
            throw NAMESPACE_NOT_FOUND.because("Database '%s' was dropped during the operation", to.database());
        }
        if (reservedOn.isPresent() && !isPrimary(reservedOn.get(), to)) {
            throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                    "The primary shard of database '%s' changed during the operation. Retry the operation.",
                    to.database());
        }
        CollectionRow now = stored(from);

        if ((!now.globalIndexes().isEmpty() || ColocationGroup.of(catalog, from).isPresent())
                && !from.database().equals(to.database())) {
            throw ErrorCode.ILLEGAL_OPERATION.because(
                    "Cannot rename '%s' to another database, because it is colocated or has global indexes", from);
        }

        CollectionRow row = now.renamed(
                to,
                new Generation(catalog.ids().objectId(), catalog.store().tick()),
                catalog.clock().wallMillis());
        List<CatalogStore.Change> changes = target.isPresent() ? chunkDeletions(to) : new ArrayList<>();
        changes.addAll(renameZoneRanges(now, to, target.isPresent()));
        ledBy(to).ifPresent(group -> {
            CollectionRow heir = group.successor();
            changes.addAll(
                    group.copyZoneRanges(catalog, heir.namespace().equals(from) ? to : heir.namespace(), heir.key()));
        });
        changes.addAll(List.of(
                new CatalogStore.Change.Delete(ClusterCatalog.COLLECTIONS, new BsonString(from.toString())),
                new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, row.document()),
                catalog.history().of(from, uuid, List.of()),
                catalog.history().of(to, uuid, existing.get().table().shards()),
                catalog.changelogEntry(
                        "renameCollection", from.toString(), new BsonDocument("to", new BsonString(to.toString())))));
        catalog.store().commit(changes);
        catalog.forget(from);
        catalog.remember(existing.get().with(row));
        catalog.indexLocks().update(to, row.globalIndexes());
        return null;
    }

    /**
     * Closes a database, so that no collection is made on its primary while that becomes another one, or opens it again. Written
     * down, because the shard may have another leader in that moment, who must be told as well.
     */
    public void close(String name, boolean closed) {
        catalog.lockedDatabase(name, () -> {
            DatabaseRow row = catalog.database(name)
                    .orElseThrow(
                            () -> NAMESPACE_NOT_FOUND.because("Database '%s' was dropped during the operation", name));
            if (row.closed() != closed) {
                catalog.store()
                        .commit(List.of(new CatalogStore.Change.Put(
                                ClusterCatalog.DATABASES, row.closed(closed).toBson())));
            }
            return null;
        });
    }

    /**
     * Gives a database another primary and forgets collections that were tracked only to be moved there, at once.
     *
     * @param moved collections whose one chunk is on the new primary, by name and UUID: another one may have the name by now
     */
    public DatabaseRow movePrimary(String name, ShardId to, Map<Namespace, UUID> moved) {
        return catalog.lockedDatabase(name, () -> {
            DatabaseRow old = catalog.database(name)
                    .orElseThrow(
                            () -> NAMESPACE_NOT_FOUND.because("Database '%s' was dropped during the operation", name));
            DatabaseRow row = old.primary().equals(to)
                    ? old.closed(false)
                    : new DatabaseRow(name, to, old.uuid(), old.timestamp(), old.lastMod() + 1);
            List<CatalogStore.Change> changes = new ArrayList<>();
            changes.add(new CatalogStore.Change.Put(ClusterCatalog.DATABASES, row.toBson()));
            changes.add(catalog.history().of(name, List.of(to)));
            moved.forEach((namespace, uuid) -> catalog.load(namespace)
                    .filter(placement -> placement.row().uuid().equals(uuid)
                            && placement.row().isUnsplittable()
                            && isOn(placement, to))
                    .ifPresent(placement -> changes.addAll(forgotten(placement))));
            changes.add(catalog.changelogEntry(
                    "movePrimary",
                    name,
                    new BsonDocument("from", new BsonString(old.primary().name()))
                            .append("to", new BsonString(to.name()))));
            catalog.store().commit(changes);
            moved.keySet().forEach(catalog::forget);
            return row;
        });
    }

    /**
     * Forgets a collection that was tracked only to be elsewhere; nothing if it is another by now, or not all on its primary shard.
     */
    public void untrack(Namespace namespace, UUID uuid, ShardId primary) {
        catalog.locked(namespace, () -> {
            Optional<CollectionPlacement> existing = catalog.load(namespace)
                    .filter(found ->
                            found.row().uuid().equals(uuid) && found.row().isUnsplittable() && isOn(found, primary));
            if (existing.isEmpty()) {
                return null;
            }
            if (!isPrimary(primary, namespace)) {
                return null; // Routers would look for an untracked collection on the new primary shard.
            }
            List<CatalogStore.Change> changes = forgotten(existing.get());
            changes.add(catalog.changelogEntry("untrackUnshardedCollection", namespace.toString(), new BsonDocument()));
            catalog.store().commit(changes);
            catalog.forget(namespace);
            return null;
        });
    }

    /** The rows of a collection go, and its history says so. */
    private List<CatalogStore.Change> forgotten(CollectionPlacement placement) {
        Namespace namespace = placement.row().namespace();
        List<CatalogStore.Change> changes = new ArrayList<>();
        changes.add(new CatalogStore.Change.Delete(ClusterCatalog.COLLECTIONS, new BsonString(namespace.toString())));
        changes.add(catalog.history().of(namespace, placement.row().uuid(), List.of()));
        changes.addAll(catalog.chunkDeletions().of(placement));
        return changes;
    }

    private boolean isPrimary(ShardId shard, Namespace namespace) {
        return catalog.database(namespace.database())
                .filter(row -> row.primary().equals(shard))
                .isPresent();
    }

    private static boolean isOn(CollectionPlacement placement, ShardId shard) {
        return placement.table().shards().equals(Set.of(shard));
    }

    /**
     * Gives a collection a longer key: bounds of chunks and zones get MinKey for the new fields.
     *
     * Asking again changes nothing.
     *
     * @throws io.ostraka.core.error.CommandException 117 if the collection is another by now
     */
    public void refine(Namespace namespace, UUID uuid, ShardKey key, Generation generation) {
        ChunkRefinement refinement = new ChunkRefinement(catalog);
        CollectionPlacement placement = catalog.locked(namespace, () -> {
            CollectionPlacement old = catalog.require(namespace);
            if (!old.row().uuid().equals(uuid)) {
                throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "Collection '%s' was recreated during the operation", namespace);
            }
            if (old.row().generation().equals(generation)) {
                return old;
            }
            CollectionRow now = stored(namespace);
            if (!now.key().isSupportedBy(key.pattern())) {
                throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "Cannot refine the shard key of '%s' to %s: it changed to %s during the operation",
                        namespace, key, now.key());
            }
            StoredGlobalIndex.checkNotEntries(namespace);
            CollectionRow row = now.refined(key, generation, catalog.clock().wallMillis());
            List<CatalogStore.Change> changes = new ArrayList<>();
            changes.add(new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, row.document()));
            List<ChunkRow> chunks = refinement.begin(old, key, changes);
            for (BsonDocument zone : zoneRanges(namespace)) {
                BsonDocument stored = zone.clone();
                stored.put("min", key.bounds().complete(zone.getDocument("min")));
                stored.put("max", key.bounds().complete(zone.getDocument("max")));
                changes.add(new CatalogStore.Change.Put("tags", stored));
            }
            changes.add(catalog.changelogEntry(
                    "refineCollectionShardKey.end", namespace.toString(), new BsonDocument("newKey", key.describe())));
            CollectionPlacement refined = CollectionPlacement.of(row, chunks);
            catalog.store().commit(changes);
            catalog.remember(refined);
            return refined;
        });
        refinement.finish(placement.row());
    }

    /**
     * Gives a collection that is wholly on one shard another form: one chunk there, with new versions. Zone ranges stay.
     *
     * @return false, and nothing is changed, if some chunk is elsewhere
     * @throws io.ostraka.core.error.CommandException 117 if the collection is another by now
     */
    public boolean makeWhole(
            Namespace namespace, UUID uuid, CollectionRow.Form form, Generation generation, ShardId shard) {
        return catalog.locked(namespace, () -> {
            CollectionPlacement old = catalog.require(namespace);
            if (!old.row().uuid().equals(uuid)) {
                throw CONFLICTING_OPERATION_IN_PROGRESS.because(
                        "Collection '%s' was recreated during the operation", namespace);
            }
            if (!isOn(old, shard)) {
                return false;
            }
            CollectionRow now = stored(namespace);

            ColocationGroup.reject(catalog, namespace, "unshard");
            CollectionRow row = now.inForm(form, generation, catalog.clock().wallMillis());
            List<CatalogStore.Change> changes = new ArrayList<>();
            changes.add(new CatalogStore.Change.Put(ClusterCatalog.COLLECTIONS, row.document()));
            old.rows()
                    .forEach(chunk -> changes.add(
                            new CatalogStore.Change.Delete(ClusterCatalog.CHUNKS, new BsonObjectId(chunk.id()))));
            ChunkRow whole = ChunkRow.first(
                    catalog.ids().objectId(),
                    uuid,
                    form.key(),
                    form.key().bounds().min(),
                    form.key().bounds().max(),
                    shard,
                    1L << 32,
                    catalog.store().tick());
            changes.add(new CatalogStore.Change.Put(ClusterCatalog.CHUNKS, whole.toBson()));
            changes.add(catalog.history().of(namespace, uuid, List.of(shard)));
            changes.add(catalog.changelogEntry(
                    form.unsplittable() ? "unshardCollection" : "shardCollection.end",
                    namespace.toString(),
                    new BsonDocument("shardKey", form.key().describe()).append("shard", new BsonString(shard.name()))));
            catalog.store().commit(changes);
            catalog.remember(CollectionPlacement.of(row, List.of(whole)));
            catalog.indexLocks().update(namespace, row.globalIndexes());
            return true;
        });
    }

    /** Forgets a database that holds nothing any more. */
    public void dropDatabase(String name) {
        if (catalog.database(name).isPresent()) {
            List<CatalogStore.Change> changes = new ArrayList<>(MovedTenant.delete(
                    catalog.store(), tenant -> tenant.database().equals(name)));
            changes.add(new CatalogStore.Change.Delete(ClusterCatalog.DATABASES, new BsonString(name)));
            changes.add(catalog.history().of(name, List.of()));
            changes.add(catalog.changelogEntry("dropDatabase", name, new BsonDocument()));
            catalog.store().commit(changes);
        }
    }
}
