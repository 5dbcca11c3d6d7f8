package io.ostraka.router.routing;

import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.Generation;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.PlacementVersion;
import io.ostraka.core.placement.RoutingTable;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Decides whether two collections can be joined on each shard. After a change it checks only the changed chunks. Thread-safe. */
@NullMarked
final class Alignments {
    private static final long MAX_ENTRIES = Math.min(50_000, HeapShare.ROUTING_TABLES.bytes() / 1_024);

    private record Versions(PlacementVersion local, PlacementVersion foreign) {}

    private final Map<Versions, Boolean> results = new ConcurrentHashMap<>();
    private final Map<List<Generation>, Versions> lastAligned = new ConcurrentHashMap<>();

    /** Whether each shard owns all of {@code foreign} that has one of its own first key values in {@code local}. */
    boolean isAligned(RoutingTable local, RoutingTable foreign) {
        if (results.size() > MAX_ENTRIES) {
            clear();
        }
        return results.computeIfAbsent(new Versions(local.highest(), foreign.highest()), versions -> {
            boolean aligned = unchecked(local, foreign).allMatch(chunk -> {
                KeyRange range = local.key().bounds().firstValuesIn(chunk.range(), foreign.key());
                return foreign.ownersIn(range.min(), range.max(), false).equals(Set.of(chunk.owner()));
            });
            if (aligned) {
                lastAligned.put(List.of(local.generation(), foreign.generation()), versions);
            }
            return aligned;
        });
    }

    void clear() {
        results.clear();
        lastAligned.clear();
    }

    /** Returns the chunks of {@code local} that may have lost their alignment. */
    private Stream<Chunk> unchecked(RoutingTable local, RoutingTable foreign) {
        Versions last = lastAligned.get(List.of(local.generation(), foreign.generation()));
        if (last == null
                || last.local().isNewerThan(local.highest())
                || last.foreign().isNewerThan(foreign.highest())) {
            return local.changedSince(-1, local.key().lowest());
        }
        return Stream.concat(
                local.changedSince(last.local().asLong()).stream(),
                foreign.changedSince(last.foreign().asLong()).stream()
                        .flatMap(chunk ->
                                local.chunksIn(foreign.key().bounds().firstValuesIn(chunk.range(), local.key()))));
    }
}
