package io.ostraka.sharding.catalog;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.ShardKeyBounds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Rewrites the chunk documents in which an earlier release has listed all former owners. Not thread-safe. */
@NullMarked
public final class ChunkHistories {
    /** Each rewritten document is stored once more as an undo record, so a commit is limited by their former size. */
    static final int BATCH_BYTES = 256 << 10;

    private record Found(UUID collection, BsonDocument min) {}

    private final ClusterCatalog catalog;
    private final List<Found> batch = new ArrayList<>();
    private int batchBytes;
    private boolean mayRemain = true;

    public ChunkHistories(ClusterCatalog catalog) {
        this.catalog = catalog;
    }

    /** Shortens all long histories. Does nothing once a call has found none, because this primary writes none. */
    public void shorten(Operation operation) {
        if (!mayRemain) {
            return;
        }
        Map<UUID, Namespace> names = new HashMap<>();
        catalog.collections(Optional.empty()).forEach(row -> names.put(row.uuid(), row.namespace()));
        AtomicBoolean found = new AtomicBoolean();
        catalog.store().scan(ClusterCatalog.CHUNKS, chunk -> {
            operation.checkAlive();
            if (ChunkRow.hasLongHistory(chunk) && names.containsKey(ChunkReader.collectionOf(chunk))) {
                found.set(true);
                batch.add(new Found(
                        ChunkReader.collectionOf(chunk),
                        Objects.requireNonNull(chunk.get("min")).asDocument()));
                batchBytes += chunk.size();
            }
            if (batchBytes >= BATCH_BYTES) {
                commitBatch(names);
            }
        });
        commitBatch(names);
        mayRemain = found.get();
    }

    private void commitBatch(Map<UUID, Namespace> names) {
        Map<UUID, List<Found>> byCollection =
                batch.stream().collect(Collectors.groupingBy(Found::collection, TreeMap::new, Collectors.toList()));
        batch.clear();
        batchBytes = 0;
        byCollection.forEach(
                (uuid, chunks) -> Optional.ofNullable(names.get(uuid)).ifPresent(name -> rewrite(name, uuid, chunks)));
    }

    /** Stores the current chunks at these bounds, which may have been split, merged or moved since the scan began. */
    private void rewrite(Namespace namespace, UUID uuid, List<Found> chunks) {
        var _ = catalog.locked(namespace, () -> {
            catalog.load(namespace).filter(now -> now.row().uuid().equals(uuid)).ifPresent(now -> {
                ShardKeyBounds bounds = now.row().key().bounds();
                catalog.store()
                        .commit(chunks.stream()
                                .map(chunk -> now.at(bounds.encode(bounds.extend(chunk.min())))
                                        .toBson())
                                .distinct()
                                .<CatalogStore.Change>map(
                                        document -> new CatalogStore.Change.Put(ClusterCatalog.CHUNKS, document))
                                .toList());
            });
            return true;
        });
    }
}
