package io.ostraka.sharding.config.balancer;

import io.ostraka.core.operation.Operation;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.catalog.ChunkRow;
import io.ostraka.sharding.catalog.CollectionRow;
import io.ostraka.sharding.config.chunks.ChunkMigrations;
import io.ostraka.sharding.config.services.ConfigServices;
import io.ostraka.sharding.config.zones.Zones;
import io.ostraka.sharding.lock.LockRequest;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/**
 * Reduces a collection's chunk count for {@code configureCollectionBalancing} with {@code defragmentCollection}.
 *
 * <p><b>What is stored.</b> In the row of the collection: {@code defragmentCollection: true} and {@code defragmentationPhase}.
 *
 * <p><b>Phases.</b> {@code mergeAndMeasureChunks}: neighbours on one shard are merged. {@code moveAndMergeChunks}: a small chunk beside one
 * on another shard is moved there, or that one here, and they are merged; one move a step. {@code mergeChunks}: neighbours are merged once
 * more, and both fields go.
 *
 * <p><b>Who drives it.</b> The balancer, a step of each collection a round. The collection is not balanced meanwhile.
 *
 * <p><b>On failover.</b> The next leader goes on with the stored phase. <b>Switched off</b>, it goes to the last phase.
 */
public final class Defragmenter {
    static final String WANTED = "defragmentCollection";
    static final String PHASE = "defragmentationPhase";
    static final String FIRST = "mergeAndMeasureChunks";
    static final String LAST = "mergeChunks";
    private static final String MOVE = "moveAndMergeChunks";
    /** A chunk is small that holds less than this part of the chunk size, as in MongoDB. */
    private static final int SMALL_PART = 4;

    /** The chunks that are measured together while looking for the next pair. */
    private static final int WINDOW = 25;

    /** For each collection in the second phase, the key of its last pair. No earlier pair fits. */
    private final Map<Generation, byte[]> resumeAt = new HashMap<>();

    private final ConfigServices services;
    private final Zones zones;
    private final AutoMerger merger;
    private final Supplier<Operation> operations;

    /** @param operations lives as long as this process leads the config servers */
    public Defragmenter(ConfigServices services, Zones zones, AutoMerger merger, Supplier<Operation> operations) {
        this.services = services;
        this.zones = zones;
        this.merger = merger;
        this.operations = operations;
    }

    /** One step of each collection that is being defragmented, unless it has chunks on an unavailable shard. @return whether there was one */
    boolean step(ChunkMigrations moves, Set<ShardId> unavailable) {
        boolean any = false;
        List<CollectionRow> rows = services.catalog().collections(Optional.empty());
        resumeAt.keySet()
                .retainAll(rows.stream()
                        .filter(row -> row.defragmentation().equals(Optional.of(MOVE)))
                        .map(CollectionRow::generation)
                        .toList());
        for (CollectionRow row : rows) {
            // Waiting for an index build here would stop the balancing of all collections.
            if (row.defragmentation().isPresent()
                    && row.mayMove()
                    && services.catalog()
                            .table(row.namespace())
                            .filter(table -> Collections.disjoint(table.shards(), unavailable))
                            .isPresent()
                    && !services.locks().isBlocked(LockRequest.migrations(List.of(row.namespace())))) {
                any = true;
                step(row, row.defragmentation().get(), moves);
            }
        }
        return any;
    }

    private void step(CollectionRow row, String phase, ChunkMigrations moves) {
        switch (phase) {
            case MOVE -> {
                Optional<Pair> next = next(row);
                if (next.isEmpty()) {
                    become(row, Optional.of(LAST));
                } else {
                    unite(row, next.get(), moves);
                }
            }
            case LAST -> {
                merger.mergeAll(row);
                become(row, Optional.empty());
            }
            default -> {
                merger.mergeAll(row);
                become(row, Optional.of(MOVE));
            }
        }
    }

    /** Stores the next phase, unless somebody has switched it off or dropped the collection meanwhile. */
    private void become(CollectionRow row, Optional<String> phase) {
        boolean unused = services.changes().edit(row.namespace(), stored -> {
            boolean same = stored.get("uuid").equals(row.document().get("uuid"))
                    && CollectionRow.of(stored).defragmentation().equals(row.defragmentation());
            if (same) {
                phase.ifPresentOrElse(next -> stored.put(PHASE, new BsonString(next)), () -> {
                    stored.remove(PHASE);
                    stored.remove(WANTED);
                });
            }
        });
    }

    /** Two neighbours on different shards. @param moved the one that goes to the other */
    private record Pair(ChunkRow moved, ChunkRow stays) {}

    private Optional<Pair> next(CollectionRow row) {
        List<ChunkRow> chunks = services.catalog().chunks(row.namespace());
        Set<ByteBuffer> edges = zones.edges(row);
        int last = Optional.ofNullable(resumeAt.get(row.generation()))
                .flatMap(key -> services.catalog().chunk(row.namespace(), key))
                .map(chunk -> Collections.binarySearch(chunks, chunk, Comparator.comparing(ChunkRow::range)))
                .orElse(0);
        // The chunk that was merged last may now fit with its predecessor.
        for (int from = Math.max(0, last - 1); from + 1 < chunks.size(); from += WINDOW - 1) {
            Optional<Pair> pair = next(row, chunks.subList(from, Math.min(chunks.size(), from + WINDOW)), edges);
            if (pair.isPresent()) {
                resumeAt.put(row.generation(), pair.get().moved.range().min());
                return pair;
            }
        }
        return Optional.empty();
    }

    private Optional<Pair> next(CollectionRow row, List<ChunkRow> chunks, Set<ByteBuffer> edges) {
        List<Long> bytes = merger.bytes(row, chunks);
        long chunkBytes = services.settings().chunkBytes(row);
        for (int i = 1; i < chunks.size(); i++) {
            ChunkRow low = chunks.get(i - 1);
            ChunkRow high = chunks.get(i);
            long together = bytes.get(i - 1) + bytes.get(i);
            boolean fits = !low.shard().equals(high.shard())
                    && !low.jumbo()
                    && !high.jumbo()
                    && Math.min(bytes.get(i - 1), bytes.get(i)) < chunkBytes / SMALL_PART
                    && together < chunkBytes / 2
                    && !edges.contains(ByteBuffer.wrap(high.range().min()));
            if (fits) {
                boolean lowMoves = bytes.get(i - 1) <= bytes.get(i);
                return Optional.of(lowMoves ? new Pair(low, high) : new Pair(high, low));
            }
        }
        return Optional.empty();
    }

    private void unite(CollectionRow row, Pair pair, ChunkMigrations moves) {
        boolean moved = moves.sizes()
                .awaitWhileAvailable(deadline -> moves.move(
                        row.namespace(),
                        pair.moved.min(),
                        pair.moved.max(),
                        pair.stays.shard(),
                        false,
                        operations.get().task("defragmentation", deadline)));
        if (!moved) {
            return;
        }
        boolean movedIsLow = Arrays.compareUnsigned(
                        pair.moved.range().min(), pair.stays.range().min())
                < 0;
        ChunkRow low = movedIsLow ? pair.moved : pair.stays;
        ChunkRow high = movedIsLow ? pair.stays : pair.moved;
        ChunkRow unused = services.splits().merge(row.namespace(), low.min(), high.max());
    }

    /** For {@code balancerCollectionStatus}: {@code {currentPhase, progress: {remainingChunksToProcess}}}. */
    static BsonDocument details(ConfigServices services, CollectionRow row) {
        return new BsonDocument(
                        "currentPhase", new BsonString(row.defragmentation().orElseThrow()))
                .append(
                        "progress",
                        new BsonDocument(
                                "remainingChunksToProcess",
                                new BsonInt32(services.catalog()
                                        .chunks(row.namespace())
                                        .size())));
    }
}
