package io.ostraka.sharding.config;

import io.ostraka.command.request.cluster.RoutingRequests.GetRoutingRequest;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.ChunkCodec;
import io.ostraka.core.placement.KeyRanges;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;

/** Selects the chunks of one reply to a {@link GetRoutingRequest}. */
@NullMarked
final class RoutingPage {
    /** A page ends with the chunk that reaches this size. */
    static final int PAGE_BYTES = 1 << 20;

    /** About what {@link ChunkCodec} needs for a chunk, apart from its bound. */
    private static final int CHUNK_BYTES = 12;

    private RoutingPage() {}

    /**
     * Returns the fields {@code full}, {@code chunks}, {@code highest} and {@code more} of the reply.
     *
     * @param table the requested table
     * @param current the current table, which tells where a past one can differ from the caller's
     */
    static BsonDocument of(GetRoutingRequest request, RoutingTable table, Optional<RoutingTable> current) {
        byte[] from = request.from().map(BsonBinary::getData).orElseGet(table.key()::lowest);
        Optional<Stream<Chunk>> difference = request.since()
                .filter(known -> known.generation().equals(table.generation()))
                .flatMap(known -> request.at().isEmpty() || !known.isNewerThan(table.highest())
                        ? Optional.of(table.changedSince(known.asLong(), from))
                        : current.flatMap(now -> replacedSince(table, known, now, from)));
        Iterator<Chunk> chunks =
                difference.orElseGet(() -> table.changedSince(-1, from)).iterator();
        List<Chunk> page = new ArrayList<>();
        for (long bytes = 0; chunks.hasNext() && (!request.paged() || bytes < PAGE_BYTES); ) {
            page.add(chunks.next());
            bytes += CHUNK_BYTES + page.getLast().range().max().length;
        }
        return new BsonDocument("full", BsonBoolean.valueOf(difference.isEmpty()))
                .append("chunks", new BsonBinary(ChunkCodec.encode(page)))
                .append("highest", table.highest().toTimestamp())
                .append("more", BsonBoolean.valueOf(chunks.hasNext()));
    }

    /** Returns the chunks of a past table that have changed since, if that covers all changes up to the caller's version. */
    private static Optional<Stream<Chunk>> replacedSince(
            RoutingTable past, PlacementVersion known, RoutingTable now, byte[] from) {
        if (!now.generation().equals(past.generation()) || known.isNewerThan(now.highest())) {
            return Optional.empty();
        }
        KeyRanges changed = KeyRanges.of(now.changedSince(past.highest().asLong(), from)
                .map(Chunk::range)
                .toList());
        return Optional.of(changed.asList().stream()
                .flatMap(past::chunksIn)
                .filter(chunk -> Arrays.compareUnsigned(chunk.range().max(), from) > 0));
    }
}
