package io.ostraka.sharding.catalog;

import io.ostraka.core.placement.Namespace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The placement of every tracked collection on the config server primary. {@code config.chunks} has no index, so the first use
 * loads all collections in one scan. Every change of chunks must call {@link #load} first, and so cannot overlap that scan.
 */
@NullMarked
final class PlacementCache {
    private static final Logger LOG = LoggerFactory.getLogger(PlacementCache.class);

    private final CatalogStore store;
    private final Map<Namespace, CollectionPlacement> placements = new ConcurrentHashMap<>();
    private final ReentrantLock loading = new ReentrantLock();
    private volatile boolean loaded;

    PlacementCache(CatalogStore store) {
        this.store = store;
    }

    Optional<CollectionPlacement> find(Namespace namespace) {
        return Optional.ofNullable(placements.get(namespace));
    }

    /** Returns a collection's placement, or empty if it is not tracked. The caller holds the collection's lock. */
    Optional<CollectionPlacement> load(Namespace namespace) {
        if (!loaded) {
            loadAll();
        }
        return find(namespace)
                .or(() -> store.get(ClusterCatalog.COLLECTIONS, new BsonString(namespace.toString()))
                        .map(CollectionRow::of)
                        .map(row -> put(place(row, scan(List.of(row))))));
    }

    private void loadAll() {
        loading.lock();
        try {
            if (loaded) {
                return;
            }
            List<CollectionRow> rows = store.find(ClusterCatalog.COLLECTIONS, new BsonDocument()).stream()
                    .map(CollectionRow::of)
                    .toList();
            Map<UUID, List<ChunkRow>> chunks = scan(rows);
            for (CollectionRow row : rows) {
                try {
                    var _ = put(place(row, chunks));
                } catch (RuntimeException e) {
                    // The other collections stay usable. The first use of this one reports the error.
                    LOG.debug("Cannot load the chunks of {}", row.namespace(), e);
                }
            }
            loaded = true;
        } finally {
            loading.unlock();
        }
    }

    private static CollectionPlacement place(CollectionRow row, Map<UUID, List<ChunkRow>> chunks) {
        return CollectionPlacement.of(row, chunks.getOrDefault(row.uuid(), List.of()));
    }

    /** Leaves out unreadable chunks. Their collection then has a gap, and fails to load. */
    private Map<UUID, List<ChunkRow>> scan(List<CollectionRow> rows) {
        Map<UUID, CollectionRow> byUuid = new HashMap<>();
        rows.forEach(row -> byUuid.put(row.uuid(), row));
        Map<UUID, List<ChunkRow>> chunks = new HashMap<>();
        ChunkReader reader = new ChunkReader();
        store.scan(ClusterCatalog.CHUNKS, document -> {
            try {
                CollectionRow row = byUuid.get(ChunkReader.collectionOf(document));
                if (row != null) {
                    chunks.computeIfAbsent(row.uuid(), _ -> new ArrayList<>()).add(reader.read(document, row.key()));
                }
            } catch (RuntimeException e) {
                LOG.debug("Cannot read the chunk {}", document, e);
            }
        });
        return chunks;
    }

    CollectionPlacement put(CollectionPlacement placement) {
        placements.put(placement.row().namespace(), placement);
        return placement;
    }

    void remove(Namespace namespace) {
        placements.remove(namespace);
    }
}
