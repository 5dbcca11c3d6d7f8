package io.ostraka.command.request.cluster;

import io.ostraka.command.request.cluster.RoutingRequests.GetRoutingRequest;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.Namespace;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.jspecify.annotations.NullMarked;

/**
 * Loads a collection's routing from the config servers, in as many pages as it needs. The config servers keep no cursor, so
 * chunks can change between pages. Another round then fetches what has changed since the first page.
 */
@NullMarked
public final class RoutingLoader {
    /** The routing, and the reply that completed it. */
    public record Loaded(RoutingReply routing, BsonDocument reply) {}

    private RoutingLoader() {}

    /**
     * Loads the current routing, or that of a time.
     *
     * @param known a table of the collection, from which only the differences are fetched
     * @param send sends a request. No reply may be older than the previous one. It ends the load by throwing at a deadline.
     */
    public static Loaded load(
            Namespace namespace,
            Optional<RoutingTable> known,
            Optional<BsonTimestamp> at,
            Function<GetRoutingRequest, BsonDocument> send) {
        Optional<RoutingTable> table = known;
        Optional<PlacementVersion> since = known.map(RoutingTable::highest);
        while (true) {
            BsonDocument first = send.apply(new GetRoutingRequest(namespace, since, at, true, Optional.empty()));
            if (!hasMore(first)) {
                return new Loaded(RoutingReply.parse(namespace, first, table), first);
            }
            List<Chunk> chunks = new ArrayList<>(RoutingReply.chunks(first));
            BsonDocument page = first;
            while (hasMore(page)) {
                BsonBinary from = new BsonBinary(chunks.getLast().range().max());
                page = send.apply(new GetRoutingRequest(namespace, since, at, true, Optional.of(from)));
                if (!continues(page, first)) {
                    break;
                }
                // A merge since the previous page can make the first chunk start earlier.
                RoutingReply.chunks(page)
                        .forEach(chunk -> chunks.add(chunk.within(
                                new KeyRange(from.getData(), chunk.range().max()))));
            }
            if (continues(page, first)) {
                RoutingTable assembled = RoutingReply.table(namespace, first, chunks, table);
                table = Optional.of(assembled);
                if (version(page) == version(first)) {
                    return new Loaded(RoutingReply.of(page, table), page);
                }
                since = Optional.of(PlacementVersion.of(assembled.generation(), version(first)));
            }
        }
    }

    private static boolean hasMore(BsonDocument reply) {
        return RoutingReply.flag(reply, "more");
    }

    private static long version(BsonDocument reply) {
        return reply.getTimestamp("highest").getValue();
    }

    /** False if the collection was dropped or got a new generation between two pages. */
    private static boolean continues(BsonDocument page, BsonDocument first) {
        return Stream.of("epoch", "timestamp", "full")
                .allMatch(field -> Objects.equals(page.get(field), first.get(field)));
    }
}
