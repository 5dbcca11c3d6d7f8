package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.ShardId;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The step of {@link BalancerPolicy} that returns a small, cooled chunk to its neighbour, so that they can merge. */
@NullMarked
final class CooledRule {
    private CooledRule() {}

    static void plan(Round round) {
        if (!round.moves.isEmpty()
                || !round.donors.isEmpty()
                || !round.state.absent().isEmpty()
                || !round.load.unsampled().isEmpty()) {
            return;
        }
        round.load.history().cooled().stream()
                .filter(cooled -> round.load.balanced().contains(cooled.collection()))
                .flatMap(cooled -> round.state.collection(cooled.collection()).stream()
                        .flatMap(collection -> collection.displaced(cooled).stream()
                                .flatMap(chunk -> moveBack(round, collection, chunk, cooled.origin()).stream())))
                .findFirst()
                .ifPresent(round::add);
    }

    private static Optional<BalancerPolicy.Move> moveBack(
            Round round, ClusterState.Collection collection, Chunk chunk, ShardId to) {
        Optional<String> zone = collection.zoneOf(chunk.range());
        List<ClusterState.Shard> shards = round.state.shards().stream()
                .filter(shard -> shard.accepts(zone))
                .toList();
        if (!collection.mayMove()
                || round.ledger.isWarm(collection.uuid(), chunk.range())
                || shards.stream().noneMatch(shard -> shard.id().equals(to) && shard.hasRoomFor(collection))) {
            return Optional.empty();
        }
        ChunkPart part = ChunkPart.whole(chunk);
        long bytes = round.load.sizes().bytes(collection, part).orElse(collection.chunkBytes());
        var move = new BalancerPolicy.Move(
                collection,
                part,
                to,
                BalancerPolicy.Reason.COOLED,
                bytes,
                String.format(
                        Locale.ROOT, "The range has cooled. Its %,d bytes return to %s to be merged.", bytes, to));
        long smallest = shards.stream()
                .mapToLong(shard -> collection.bytes().getOrDefault(shard.id(), 0L))
                .min()
                .orElseThrow();
        long gap = collection.bytes().getOrDefault(to, 0L) + bytes - smallest;
        return Optional.of(move).filter(_ -> bytes < collection.chunkBytes() / 2 && gap <= collection.chunkBytes());
    }
}
