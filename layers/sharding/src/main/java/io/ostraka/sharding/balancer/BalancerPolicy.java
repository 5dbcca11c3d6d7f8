package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.Chunk;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides moves in the order of {@link Reason}. A move for size never overloads its recipient, so size and load do not
 * undo each other. The
 * chunks of each zone, and those of none, are even when the most and the least loaded of the shards they may live on
 * differ by no more than one chunk size.
 */
public final class BalancerPolicy {
    /** The tolerated size difference, in chunks, while a collection has ranges that moved for their load. */
    private static final int LOADED_GAP_CHUNKS = 3;

    /** How many movable chunks of a donor are examined for one that adjoins a chunk of the recipient. */
    private static final int MAX_CANDIDATES = 256;

    /** Why a chunk should move, in the order in which reasons count. */
    public enum Reason {
        DRAINING("draining"),
        ZONE("zoneViolation"),
        LOAD("loadImbalance"),
        IMBALANCE("chunksImbalance"),
        COOLED("cooledRange");

        private final String word;

        Reason(String word) {
            this.word = word;
        }

        /** The word {@code balancerCollectionStatus} uses. */
        public String word() {
            return word;
        }
    }

    /** One move that should be made. {@code bytes} is an estimate, and {@code detail} gives the figures behind it. */
    public record Move(
            ClusterState.Collection collection, ChunkPart part, ShardId to, Reason reason, long bytes, String detail) {
        public ShardId from() {
            return part.owner();
        }

        /** Returns the chunk that contains the part. */
        public Chunk chunk() {
            return collection.table().chunkOf(part.range().min());
        }
    }

    /** Moves that can run at once, and the overloads that no move relieves. */
    public record Plan(List<Move> moves, List<HotSpot> hotSpots, Set<ShardId> tooCostly) {}

    /** One collection being looked at: its chunks by zone and shard. One thread. */
    private static final class Look {
        private final Round round;
        private final List<ClusterLoad.MovedRange> placed;

        /** The bytes that left each shard for their load. Refilling them would overload it again. */
        private final Map<ShardId, Long> shedBytes = new HashMap<>();

        private final ClusterState state;
        private final ClusterState.Collection collection;
        private final ZoneChunks chunks;
        private final Set<ShardId> donors;
        private final Set<ShardId> recipients;

        Look(Round round, ClusterState.Collection collection) {
            this.round = round;
            placed = round.load.history().placed().stream()
                    .filter(moved -> moved.collection().equals(collection.uuid()))
                    .toList();
            placed.forEach(moved -> shedBytes.merge(moved.origin(), moved.bytes(), Long::sum));
            this.state = round.state;
            this.collection = collection;
            this.donors = round.donors;
            this.recipients = round.recipients;
            chunks = round.chunks(collection);
        }

        /** Returns a shard's chunks of a zone in key order, without those that are migrating. */
        private Stream<Chunk> of(Optional<String> zone, ShardId shard) {
            return chunks.lowerBounds(zone, shard).stream()
                    .map(collection.table()::chunkOf)
                    .filter(chunk -> !round.running.overlaps(collection.uuid(), chunk.range()));
        }

        private long bytes(ShardId shard) {
            return collection.bytes().getOrDefault(shard, 0L);
        }

        /** Bytes of a zone's chunks on a shard: of what the shard holds, by the share of chunks. */
        private long bytes(Optional<String> zone, ShardId shard) {
            int all = collection.table().chunksOf(shard);
            return all == 0 ? 0 : bytes(shard) / all * chunks.count(zone, shard);
        }

        private Stream<ClusterState.Shard> available(Optional<String> zone) {
            List<ClusterState.Shard> accepting =
                    state.shards().stream().filter(shard -> shard.accepts(zone)).toList();
            // A range that went to a fuller shard because the emptiest is busy would have to move again.
            long maxBytes = round.isFirstPass()
                    ? Long.MAX_VALUE
                    : collection.chunkBytes()
                            + accepting.stream()
                                    .mapToLong(shard -> bytes(zone, shard.id()))
                                    .min()
                                    .orElse(0);
            return accepting.stream()
                    .filter(shard -> !recipients.contains(shard.id()) && bytes(zone, shard.id()) <= maxBytes);
        }

        /** Returns by how much a shard's moves in the earlier passes can exceed their estimates. */
        private long uncertainBytes(ShardId shard) {
            return round.earlierMoves(shard).stream()
                    .filter(move -> move.collection().uuid().equals(collection.uuid()))
                    .mapToLong(move -> Math.max(0, collection.chunkBytes() - move.bytes()))
                    .sum();
        }

        /** Returns the bytes that must leave their shards for each zone to be even. */
        long excessBytes() {
            long excess = 0;
            for (Optional<String> zone : collection.groups()) {
                long total = state.shards().stream()
                        .mapToLong(shard -> bytes(zone, shard.id()))
                        .sum();
                long accepting = state.shards().stream()
                        .filter(shard -> shard.accepts(zone))
                        .count();
                for (ClusterState.Shard shard : state.shards()) {
                    excess += Math.max(0, bytes(zone, shard.id()) - (shard.accepts(zone) ? total / accepting : 0));
                }
            }
            return excess;
        }

        private Comparator<ShardId> emptiestFirst(Optional<String> zone) {
            return Comparator.comparingLong((ShardId id) -> bytes(zone, id))
                    .thenComparingLong(this::bytes)
                    .thenComparingLong(round::totalBytes)
                    .thenComparing(Comparator.naturalOrder());
        }

        private Optional<ShardId> least(Optional<String> zone) {
            return available(zone)
                    .min(Comparator.comparing((ClusterState.Shard shard) -> !shard.hasRoomFor(collection))
                            .thenComparing(ClusterState.Shard::id, emptiestFirst(zone)))
                    .map(ClusterState.Shard::id);
        }

        private Move move(Chunk chunk, ShardId to, Reason reason) {
            ShardId from = chunk.owner();
            String cause = switch (reason) {
                case DRAINING -> from + " is draining";
                case ZONE ->
                    from
                            + collection
                                    .zoneOf(chunk.range())
                                    .map(zone -> " is not in the zone '" + zone + "'")
                                    .orElse(" is dedicated to a tenant");
                default -> "Data sizes differ by more than the chunk size";
            };
            return new Move(
                    collection,
                    ChunkPart.whole(chunk),
                    to,
                    reason,
                    bytes(from) / collection.table().chunksOf(from),
                    String.format(
                            Locale.ROOT,
                            "%s. %s holds %,d bytes of the collection and %s %,d.",
                            cause,
                            from,
                            bytes(from),
                            to,
                            bytes(to)));
        }

        Optional<Move> next(Optional<String> zone, Reason reason) {
            return switch (reason) {
                case DRAINING -> leave(zone, reason, ClusterState.Shard::draining);
                case ZONE -> leave(zone, reason, shard -> !shard.draining() && !shard.accepts(zone));
                case IMBALANCE -> even(zone);
                case LOAD, COOLED -> Optional.empty();
            };
        }

        /** A chunk of a zone that is on a shard where it must not stay. */
        private Optional<Move> leave(Optional<String> zone, Reason reason, Predicate<ClusterState.Shard> wrong) {
            for (ClusterState.Shard shard : state.shards()) {
                if (wrong.test(shard) && !donors.contains(shard.id()) && chunks.count(zone, shard.id()) > 0) {
                    Optional<Chunk> chunk = of(zone, shard.id()).findFirst();
                    if (chunk.isPresent()) {
                        return least(zone).map(to -> move(chunk.get(), to, reason));
                    }
                }
            }
            return Optional.empty();
        }

        private Optional<Move> even(Optional<String> zone) {
            List<ShardId> emptiest = available(zone)
                    .filter(shard -> shard.hasRoomFor(collection))
                    .map(ClusterState.Shard::id)
                    .sorted(emptiestFirst(zone))
                    .toList();
            List<ShardId> fullest = state.shards().stream()
                    .filter(shard -> shard.accepts(zone) && !donors.contains(shard.id()))
                    .map(ClusterState.Shard::id)
                    .filter(id -> chunks.count(zone, id) > 1)
                    .sorted(Comparator.comparingLong((ShardId id) -> -bytes(zone, id))
                            .thenComparing(Comparator.naturalOrder()))
                    .toList();
            for (ShardId from : fullest) {
                // A chunk's size is not known. A move shifts the donor's mean on average.
                long minGap = Math.max(
                        collection.chunkBytes() * (placed.isEmpty() ? 1 : LOADED_GAP_CHUNKS),
                        bytes(zone, from) / chunks.count(zone, from));
                Optional<Move> move = emptiest.stream()
                        .takeWhile(to -> bytes(zone, from) - bytes(zone, to) > minGap)
                        .filter(to -> bytes(zone, from) - bytes(zone, to) - shedBytes.getOrDefault(to, 0L)
                                > minGap + uncertainBytes(from) + uncertainBytes(to))
                        .flatMap(to -> pick(zone, from, to).map(chunk -> move(chunk, to, Reason.IMBALANCE)).stream())
                        .findFirst();
                if (move.isPresent()) {
                    return move;
                }
            }
            return Optional.empty();
        }

        private boolean isPlaced(Chunk chunk) {
            return placed.stream().anyMatch(moved -> moved.range().overlaps(chunk.range()));
        }

        /** A chunk of the donor, beside one of the recipient's where there is one: neighbours can be merged. */
        private Optional<Chunk> pick(Optional<String> zone, ShardId from, ShardId to) {
            // A range that moved for its load may be cold only for the night. It stays unless sizes are far apart.
            boolean farApart = bytes(zone, from) > 2 * bytes(zone, to);
            Predicate<Chunk> movable = chunk -> (farApart || !isPlaced(chunk))
                    && !collection.jumbo().contains(chunk.range())
                    && round.ledger.canAbsorb(to, collection, chunk.range());
            Predicate<Chunk> cold = chunk -> !isPlaced(chunk) && !round.ledger.isWarm(collection.uuid(), chunk.range());
            return pick(zone, from, to, cold.and(movable)).or(() -> pick(zone, from, to, movable));
        }

        private Optional<Chunk> pick(Optional<String> zone, ShardId from, ShardId to, Predicate<Chunk> eligible) {
            List<Chunk> candidates =
                    of(zone, from).filter(eligible).limit(MAX_CANDIDATES).toList();
            return candidates.stream()
                    .filter(chunk -> adjoins(chunk.range(), zone, to))
                    .findFirst()
                    .or(() -> candidates.stream().findFirst());
        }

        private boolean adjoins(KeyRange range, Optional<String> zone, ShardId shard) {
            return chunks.startsAt(zone, shard, range.max())
                    || chunks.before(zone, shard, range.min())
                            .filter(min -> Arrays.equals(
                                    collection.table().chunkOf(min).range().max(), range.min()))
                            .isPresent();
        }
    }

    private BalancerPolicy() {}

    /** Plans a round of an idle cluster. */
    public static List<Move> plan(ClusterState state) {
        return plan(state, ClusterLoad.NONE).moves();
    }

    /** Estimates the bytes of a collection that have yet to move for drains, zones and size. */
    public static long bytesToMove(ClusterState state, ClusterState.Collection collection) {
        return new Look(new Round(state, ClusterLoad.NONE, RunningMigrations.NONE), collection).excessBytes();
    }

    /** Plans a round while no migration is running. */
    public static Plan plan(ClusterState state, ClusterLoad load) {
        return plan(state, load, RunningMigrations.NONE);
    }

    /** Plans a round in passes. In each pass, a shard donates at most one range and receives at most one. */
    public static Plan plan(ClusterState state, ClusterLoad load, RunningMigrations running) {
        Round round = new Round(state, load, running);
        do {
            List<Look> looks = round.state.collections().stream()
                    .filter(ClusterState.Collection::mayLeave)
                    .map(collection -> new Look(round, collection))
                    .toList();
            addMoves(round, looks, Reason.DRAINING);
            addMoves(round, looks, Reason.ZONE);
            if (round.isFirstPass()) {
                new LoadRule(round).plan();
            }
            addMoves(round, looks, Reason.IMBALANCE);
        } while (round.nextPass());
        CooledRule.plan(round);
        return new Plan(List.copyOf(round.moves), List.copyOf(round.hotSpots), Set.copyOf(round.tooCostly));
    }

    private static void addMoves(Round round, List<Look> looks, Reason reason) {
        for (Look look : looks) {
            if (reason == Reason.DRAINING || look.collection.mayMove()) {
                look.collection.groups().forEach(zone -> addMoves(round, look, zone, reason));
            }
        }
    }

    private static void addMoves(Round round, Look look, Optional<String> zone, Reason reason) {
        Optional<Move> move;
        while ((move = look.next(zone, reason)).isPresent()) {
            if (round.isFirstPass() || round.hasRoomFor(move.get())) {
                round.add(move.get());
            } else {
                round.recipients.add(move.get().to());
            }
        }
    }

    /** Returns the moves of the next rounds, assuming that each succeeds and the load stays the same. */
    public static List<Move> preview(ClusterState state, ClusterLoad load, int rounds) {
        List<Move> all = new ArrayList<>();
        ClusterState expected = state;
        Set<ShardId> relieving = load.history().relieving();
        for (int i = 0; i < rounds; i++) {
            List<Move> moves = plan(expected, load.forReport(relieving)).moves();
            if (!all.addAll(moves)) {
                break;
            }
            for (Move move : moves) {
                expected = expected.after(move);
            }
            relieving = relieved(moves);
        }
        return all;
    }

    static Set<ShardId> relieved(List<Move> moves) {
        return moves.stream()
                .filter(move -> move.reason() == Reason.LOAD)
                .map(Move::from)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns a collection's most urgent move, if any, and its hot spots. Only load requires balancing to be enabled. */
    public static Plan status(ClusterState state, ClusterLoad load, ClusterState.Collection collection) {
        Round round = new Round(state, load.forReport(load.history().relieving()), RunningMigrations.NONE);
        Look look = new Look(round, collection);
        List<Move> moves = new ArrayList<>();
        Set<Optional<String>> zones = collection.groups();
        for (Reason reason : Reason.values()) {
            zones.stream()
                    .flatMap(zone -> look.next(zone, reason).stream())
                    .findFirst()
                    .ifPresent(moves::add);
        }
        new LoadRule(round).plan();
        moves.addAll(round.moves);
        return new Plan(
                moves.stream()
                        .filter(move -> move.collection().uuid().equals(collection.uuid()))
                        .min(Comparator.comparing(Move::reason))
                        .stream()
                        .toList(),
                round.hotSpots.stream()
                        .filter(spot -> spot.namespace()
                                        .equals(collection.table().namespace())
                                || spot.leader().equals(collection.table().namespace()))
                        .toList(),
                Set.copyOf(round.tooCostly));
    }

    /** Chooses the shard for the top chunk of a rising key: the least loaded one that the chunk's zone allows. */
    public static Optional<ShardId> topChunkRecipient(
            ClusterState state, ClusterState.Collection collection, KeyRange top) {
        Optional<String> zone = collection.zoneOf(top);
        boolean crossesZoneBoundary = zone.isEmpty()
                && collection.zones().stream().anyMatch(each -> each.range().overlaps(top));
        if (crossesZoneBoundary || !collection.mayMove()) {
            return Optional.empty();
        }
        return state.shards().stream()
                .filter(shard -> shard.accepts(zone) && shard.hasRoomFor(collection))
                .map(ClusterState.Shard::id)
                .min(Comparator.comparingLong(id -> collection.bytes().getOrDefault(id, 0L)));
    }
}
