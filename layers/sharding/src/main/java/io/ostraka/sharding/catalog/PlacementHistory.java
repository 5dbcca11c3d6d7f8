package io.ostraka.sharding.catalog;

import io.ostraka.command.watch.StreamPlacement;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardId;
import io.ostraka.core.time.Ids;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonTimestamp;

/**
 * {@code config.placementHistory}: since when which shards have any of a collection or database, {@code {_id, nss, uuid?, timestamp,
 * shards}}. An entry is stored with the change it tells of; one without shards says that it is gone, or not tracked any more.
 */
public final class PlacementHistory {
    public static final String HISTORY = "placementHistory";

    static final int BATCH = 500;

    private final CatalogStore store;
    private final Ids ids;

    PlacementHistory(CatalogStore store, Ids ids) {
        this.store = store;
        this.ids = ids;
    }

    /** From now on a collection is there. */
    CatalogStore.Change of(Namespace namespace, UUID uuid, Collection<ShardId> shards) {
        return new CatalogStore.Change.Put(HISTORY, entry(namespace.toString(), Optional.of(uuid), shards));
    }

    /** Records a drop. {@code globalIndexes} names the entry collections, whose shards a repeated drop waits for. */
    CatalogStore.Change dropped(CollectionRow row) {
        BsonDocument entry = entry(row.namespace().toString(), Optional.of(row.uuid()), List.of());
        if (!row.globalIndexes().isEmpty()) {
            entry.append(
                    "globalIndexes",
                    new BsonArray(row.globalIndexes().stream()
                            .map(index -> new BsonString(index.entries().toString()))
                            .toList()));
        }
        return new CatalogStore.Change.Put(HISTORY, entry);
    }

    /** From now on a database is there, or nowhere. */
    public CatalogStore.Change of(String database, Collection<ShardId> shards) {
        return new CatalogStore.Change.Put(HISTORY, entry(database, Optional.empty(), shards));
    }

    private BsonDocument entry(String nss, Optional<UUID> uuid, Collection<ShardId> shards) {
        BsonDocument entry =
                new BsonDocument("_id", new BsonObjectId(ids.objectId())).append("nss", new BsonString(nss));
        uuid.ifPresent(known -> entry.append("uuid", new BsonBinary(known)));
        entry.append("timestamp", store.tick())
                .append(
                        "shards",
                        new BsonArray(shards.stream()
                                .sorted()
                                .map(shard -> new BsonString(shard.name()))
                                .toList()));
        return entry;
    }

    /**
     * Deletes the entries that were superseded more than a day ago, and those of names that were dropped by then. The entries of the
     * databases that a current shard brought into the cluster are only marked {@code expired}, because a change stream from before
     * its addition needs them to detect skipped events.
     */
    public void trim(long wallMillis, List<ShardRow> shards, Operation operation) {
        Trim trim = new Trim(shards);
        long cutoff = wallMillis / 1_000 - StreamPlacement.HISTORY_SECONDS;
        store.scan(HISTORY, entry -> {
            operation.checkAlive();
            if (Integer.toUnsignedLong(entry.get("timestamp").asTimestamp().getTime()) < cutoff) {
                trim.visit(entry.toBson());
            }
        });
        trim.commit();
    }

    /**
     * One pass over the entries that are older than a day. The entries of a name are stored in the order of their times, so it holds
     * only one entry for each name that existed at the time that it has reached.
     */
    private final class Trim {
        private final Map<String, BsonTimestamp> additions = new HashMap<>();
        private final Map<String, BsonDocument> latest = new HashMap<>();

        /** The names with an expired entry. Their latest entry stays, so that the expired one is not taken for it. */
        private final Set<String> pinned = new HashSet<>();

        private final List<CatalogStore.Change> changes = new ArrayList<>();

        Trim(List<ShardRow> shards) {
            shards.forEach(shard -> additions.put(shard.id().name(), shard.topologyTime()));
        }

        void visit(BsonDocument entry) {
            String name = entry.getString("nss").getValue();
            BsonDocument superseded = latest.put(name, entry);
            if (superseded != null && precedesAddition(superseded, additions)) {
                pinned.add(name);
                if (!superseded.containsKey("expired")) {
                    changes.add(new CatalogStore.Change.Put(HISTORY, superseded.append("expired", BsonBoolean.TRUE)));
                }
            } else if (superseded != null) {
                changes.add(new CatalogStore.Change.Delete(HISTORY, superseded.get("_id")));
            }
            if (entry.getArray("shards").isEmpty() && !pinned.contains(name)) {
                latest.remove(name);
                changes.add(new CatalogStore.Change.Delete(HISTORY, entry.get("_id")));
            }
            if (changes.size() >= BATCH) {
                commit();
            }
        }

        void commit() {
            if (!changes.isEmpty()) {
                store.commit(List.copyOf(changes));
                changes.clear();
            }
        }
    }

    private static boolean precedesAddition(BsonDocument entry, Map<String, BsonTimestamp> additions) {
        return !entry.containsKey("uuid")
                && entry.getArray("shards").stream()
                        .map(shard -> additions.getOrDefault(shard.asString().getValue(), new BsonTimestamp()))
                        .anyMatch(added -> entry.getTimestamp("timestamp").compareTo(added) < 0);
    }
}
