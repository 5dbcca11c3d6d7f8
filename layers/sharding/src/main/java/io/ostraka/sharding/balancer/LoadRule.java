package io.ostraka.sharding.balancer;

import io.ostraka.core.placement.ShardId;
import io.ostraka.sharding.balancer.BalancerPolicy.Move;
import io.ostraka.sharding.balancer.BalancerPolicy.Reason;
import io.ostraka.sharding.balancer.LoadLedger.SampledChunk;
import io.ostraka.sharding.balancer.LoadSplits.LoadedPart;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The step of {@link BalancerPolicy} that relieves overloaded shards. */
@NullMarked
final class LoadRule {
    /** A shard is overloaded above this multiple of its target in every period. */
    private static final double OVERLOADED = 1.15;

    /** Relief continues down to this multiple, so that sampling noise does not restart it. */
    private static final double RELIEVED = 1.05;

    /** A recipient must end at least this share below the donor's load, or the two would only trade places. */
    private static final double MIN_IMPROVEMENT = 0.08;

    /** The smallest useful gain, as a share of the target. */
    private static final double MIN_GAIN = 0.01;

    /** Migrating this many bytes is assumed to cost as much as serving one operation. */
    private static final double BYTES_PER_OPERATION = 4 << 10;

    private static final double OPERATIONS_PER_MIGRATION = 100;
    private static final double MAX_PAYBACK_SECONDS = 600;

    /** Makes a whole chunk preferable to one from which a sliver is split off. */
    private static final double COST_SHARE_PER_SPLIT = 0.05;

    /** Smaller parts of a shard's load would have too few samples to be judged. */
    private static final int MAX_PARTS = 32;

    /** Measuring a candidate scans its index entries. */
    private static final int MAX_MEASURED = 8;

    /** {@code gain} is the reduction of the higher of the two shards' loads. */
    private record Candidate(
            SampledChunk source, ChunkPart part, ShardId to, double rate, double gain, double target) {}

    private record Measured(Candidate candidate, long bytes) {
        double paybackSeconds() {
            return (OPERATIONS_PER_MIGRATION + bytes / BYTES_PER_OPERATION)
                    * (1 + COST_SHARE_PER_SPLIT * candidate.part().splits())
                    / candidate.gain();
        }
    }

    private final Round round;
    private final LoadLedger ledger;

    LoadRule(Round round) {
        this.round = round;
        ledger = round.ledger;
    }

    void plan() {
        round.state.shards().stream()
                .filter(shard -> !shard.draining() && !round.donors.contains(shard.id()))
                .map(ClusterState.Shard::id)
                .filter(ledger::isSampled)
                .filter(shard -> !round.load.history().deferred().contains(shard))
                .sorted(Comparator.comparingDouble(ledger::rate).reversed())
                .toList()
                .forEach(this::relieve);
    }

    private static Optional<String> zone(SampledChunk sampled) {
        return sampled.collection().zoneOf(sampled.chunk().range());
    }

    private boolean isOverloaded(ShardId shard, Optional<String> zone) {
        return round.load.history().relieving().contains(shard)
                ? ledger.rate(shard) > RELIEVED * ledger.target(zone)
                : ledger.rates(shard).lowest() > OVERLOADED * ledger.target(zone);
    }

    private void relieve(ShardId shard) {
        List<SampledChunk> chunks = ledger.chunksOf(shard).stream()
                .filter(each -> each.collection().mayMove())
                .toList();
        if (chunks.isEmpty() || round.recipients.contains(shard)) {
            return;
        }
        Optional<Measured> best = chunks.stream()
                .filter(each -> isOverloaded(shard, zone(each))
                        && !each.collection().jumbo().contains(each.chunk().range())
                        && !round.running.overlaps(
                                each.collection().uuid(), each.chunk().range()))
                .flatMap(each -> recipient(each).stream().flatMap(to -> candidates(each, to)))
                .sorted(Comparator.comparingDouble(Candidate::gain).reversed())
                .limit(MAX_MEASURED)
                .flatMap(each -> round.load.sizes().bytes(each.source().collection(), each.part()).stream()
                        .mapToObj(bytes -> new Measured(each, bytes)))
                .min(Comparator.comparingDouble(Measured::paybackSeconds));
        if (best.isPresent() && best.get().paybackSeconds() <= MAX_PAYBACK_SECONDS) {
            Candidate chosen = best.get().candidate();
            round.add(new Move(
                    chosen.source().collection(),
                    chosen.part(),
                    chosen.to(),
                    Reason.LOAD,
                    best.get().bytes(),
                    describe(best.get())));
            return;
        }
        best.ifPresent(_ -> round.tooCostly.add(shard));
        if (ledger.rates(shard).lowest() > OVERLOADED * ledger.target(Optional.empty())) {
            round.hotSpots.add(HotSpot.diagnose(ledger, shard, chunks, best.map(this::describe)));
        }
    }

    private Optional<ShardId> recipient(SampledChunk sampled) {
        Optional<String> zone = zone(sampled);
        return round.state.shards().stream()
                .filter(shard -> shard.accepts(zone) && shard.hasRoomFor(sampled.collection()))
                .map(ClusterState.Shard::id)
                .filter(ledger::isSampled)
                .filter(id -> !round.recipients.contains(id) && ledger.rate(id) < ledger.target(zone))
                .min(Comparator.comparingDouble(ledger::expectedRate).thenComparingLong(round::totalBytes));
    }

    private Stream<Candidate> candidates(SampledChunk sampled, ShardId to) {
        double target = ledger.target(zone(sampled));
        double donor = ledger.rate(sampled.chunk().owner());
        double gap = donor - ledger.expectedRate(to);
        double wanted = Math.min(donor - target, Math.max(target - ledger.expectedRate(to), (RELIEVED - 1) * target));
        List<LoadedPart> parts = round.load.maySplit()
                ? LoadSplits.parts(sampled.chunk(), sampled.samples(), Math.max(wanted, donor / MAX_PARTS))
                : List.of(new LoadedPart(ChunkPart.whole(sampled.chunk()), sampled.rates()));
        return parts.stream()
                .filter(each -> each.rates().isSteady())
                // If only a burst remained on the donor, the move would just relocate the overload.
                .filter(each -> ledger.rates(sampled.chunk().owner()).lowestWithout(each.rates()) >= MIN_GAIN * target)
                .map(each -> {
                    double rate = each.rates().typical();
                    return new Candidate(sampled, each.part(), to, rate, Math.min(rate, gap - rate), target);
                })
                .filter(each -> each.gain() >= MIN_GAIN * target && gap - each.rate() >= MIN_IMPROVEMENT * donor);
    }

    private String describe(Measured measured) {
        Candidate candidate = measured.candidate();
        ShardId from = candidate.part().owner();
        return String.format(
                Locale.ROOT,
                "%s serves %.0f operations/s and %s %.0f; the target is %.0f. Moving %,d bytes shifts %.0f operations/s and pays off in %.0f s.",
                from,
                ledger.rate(from),
                candidate.to(),
                ledger.rate(candidate.to()),
                candidate.target(),
                measured.bytes(),
                candidate.rate(),
                Math.ceil(measured.paybackSeconds()));
    }
}
