package io.ostraka.sharding.catalog;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.RoutingTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Derives the routing table of a past time from a later one, and from the chunk documents that have been replaced since. Without
 * a later table, as on a secondary or after a resharding, it scans {@code config.chunks} and keeps the result. Thread-safe.
 */
@NullMarked
public final class PastTables {
    private static final int TABLE_BYTES = 2_048;
    private static final int CHUNK_BYTES = 128;

    private record Scanned(BsonTimestamp time, RoutingTable table) {}

    private final CatalogStore store;
    /** Many routers can ask at once, and each scan holds a whole table. */
    private final NamespaceLocks scans = new NamespaceLocks();

    private final LinkedHashMap<Generation, Scanned> scanned = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    public PastTables(CatalogStore store) {
        this.store = store;
    }

    /**
     * Returns a collection's table at a time. Throws SnapshotTooOld if that has expired.
     *
     * @param collection the collection's document at that time
     * @param later a table that has every change up to that time
     */
    public RoutingTable at(BsonTimestamp time, CollectionRow collection, Optional<RoutingTable> later) {
        return later.filter(table -> table.generation().equals(collection.generation()))
                .map(table -> table.with(replacedSince(time, collection)))
                .orElseGet(() -> scans.with(collection.namespace().toString(), () -> fromScan(time, collection)));
    }

    private RoutingTable fromScan(BsonTimestamp time, CollectionRow collection) {
        Optional<Scanned> known = find(collection.generation());
        if (known.isPresent() && known.get().time().compareTo(time) >= 0) {
            return known.get().table().with(replacedSince(time, collection));
        }
        RoutingTable table = known.filter(earlier -> isUnchanged(earlier.time(), collection))
                .map(Scanned::table)
                .orElseGet(() -> {
                    List<Chunk> chunks = new ArrayList<>();
                    store.at(time).scan(ClusterCatalog.CHUNKS, collector(collection, chunks));
                    return RoutingTable.of(collection.head(), chunks);
                });
        keep(new Scanned(time, table));
        return table;
    }

    /** Every split, merge and migration replaces at least one document. */
    private boolean isUnchanged(BsonTimestamp since, CollectionRow collection) {
        try {
            return replacedSince(since, collection).isEmpty();
        } catch (CommandException e) {
            if (e.code() != ErrorCode.SNAPSHOT_TOO_OLD) {
                throw e;
            }
            return false;
        }
    }

    private List<Chunk> replacedSince(BsonTimestamp time, CollectionRow collection) {
        List<Chunk> chunks = new ArrayList<>();
        store.scanReplaced(ClusterCatalog.CHUNKS, time, collector(collection, chunks));
        return chunks;
    }

    private static Consumer<RawDocument> collector(CollectionRow collection, List<Chunk> chunks) {
        ChunkReader reader = new ChunkReader();
        return document -> {
            if (ChunkReader.collectionOf(document).equals(collection.uuid())) {
                chunks.add(reader.read(document, collection.key()).toChunk());
            }
        };
    }

    private synchronized Optional<Scanned> find(Generation generation) {
        return Optional.ofNullable(scanned.get(generation));
    }

    private synchronized void keep(Scanned added) {
        Scanned replaced = scanned.put(added.table().generation(), added);
        bytes += size(added) - (replaced == null ? 0 : size(replaced));
        while (scanned.size() > 1 && bytes > HeapShare.ROUTING_TABLES.bytes()) {
            bytes -= size(scanned.pollFirstEntry().getValue());
        }
    }

    private static long size(Scanned entry) {
        return TABLE_BYTES + (long) CHUNK_BYTES * entry.table().size();
    }
}
