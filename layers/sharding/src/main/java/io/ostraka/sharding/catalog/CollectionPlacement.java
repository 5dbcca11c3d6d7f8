package io.ostraka.sharding.catalog;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import java.util.Collection;
import java.util.List;

/**
 * One collection's placement as the catalog holds it in memory: its row, its chunks' rows by lower end, and the same
 * as a routing table. Immutable.
 */
final class CollectionPlacement {
    private final CollectionRow row;
    private final ChunkRows chunks;
    private final RoutingTable table;

    private CollectionPlacement(CollectionRow row, ChunkRows chunks, RoutingTable table) {
        this.row = row;
        this.chunks = chunks;
        this.table = table;
    }

    static CollectionPlacement of(CollectionRow row, Collection<ChunkRow> rows) {
        return new CollectionPlacement(row, ChunkRows.of(rows), row.routingTable(rows));
    }

    CollectionRow row() {
        return row;
    }

    RoutingTable table() {
        return table;
    }

    Generation generation() {
        return row.generation();
    }

    /** In order of keys. */
    List<ChunkRow> rows() {
        return chunks;
    }

    /** The row of the chunk that holds a key. */
    ChunkRow at(byte[] key) {
        return chunks.get(chunks.indexOf(key));
    }

    /** The rows of the chunks that hold any key of a range, in order. */
    List<ChunkRow> in(KeyRange range) {
        return chunks.in(range);
    }

    /** This with some rows gone and others in their place. */
    CollectionPlacement with(Collection<ChunkRow> gone, Collection<ChunkRow> come) {
        List<Chunk> changed = come.stream().map(ChunkRow::toChunk).toList();
        return new CollectionPlacement(row, chunks.with(gone, come), table.with(changed));
    }

    /** Returns the same chunks under another name or generation, with the same shard key. */
    CollectionPlacement with(CollectionRow newRow) {
        return new CollectionPlacement(newRow, chunks, table.with(newRow.head()));
    }

    List<ChunkRow> jumbo() {
        return chunks.jumbo();
    }

    /** The first version of the next major: what a move gives. */
    long nextMajor() {
        return (long) (table.highest().major() + 1) << 32;
    }

    PlacementVersion highest() {
        return table.highest();
    }
}
