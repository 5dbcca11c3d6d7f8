package io.ostraka.lab.analysis;

import io.ostraka.core.bson.ValueOrder;
import io.ostraka.core.key.HashVersion;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.Formats;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.ProgressListener;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.Scenario;
import io.ostraka.lab.simulation.IndexedLookups;
import io.ostraka.lab.simulation.ShardLogs;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The ranking of a collection's shard keys.
 *
 * @param data the input, with its sample in insertion order
 * @param candidates the possible keys, best first
 * @param blocked the keys that only unique indexes rule out, best first
 * @param rejected the impossible keys and their reasons
 * @param requested the keys that the user named, and the current one
 * @param warnings the signs that the input misrepresents the application
 * @param doubts the notes about assumptions that the recommendation depends on
 */
@NullMarked
public record Analysis(
        Dataset data,
        Scenario scenario,
        List<Candidate> candidates,
        List<Candidate> blocked,
        Map<ShardKey, String> rejected,
        Set<ShardKey> requested,
        List<String> warnings,
        List<String> doubts,
        List<String> notes) {
    /** Each evaluation holds the keys of the whole sample, so memory limits how many run at once. */
    public static final int MAX_PARALLEL = 4;

    /** Two samples of the same data can differ by this share of a score. */
    private static final double LEVEL_SHARE = 0.05;

    /** More than hashing costs, so that a doubtful ranged key wins only if queries need its order. */
    private static final double UNCONFIRMED_PENALTY = 0.08;

    /**
     * The keys to rank, and how.
     *
     * @param generate whether to add generated candidates to the given keys
     * @param time the field that gives the insertion order; inferred if absent
     * @param parallelism the number of keys evaluated at once; with one, all work is on the calling thread
     */
    public record Options(List<ShardKey> keys, boolean generate, Optional<FieldPath> time, int parallelism) {}

    /** Measures and ranks keys. */
    public static Analysis run(Dataset input, Scenario scenario, Options options, ProgressListener progress) {
        options.time.ifPresent(field -> requireField("--time", field, input.sample()));
        scenario.tenant().ifPresent(field -> requireField("--tenant", field, input.sample()));
        UpdateEffects updates = new UpdateEffects(input.sample(), input.queries());
        InsertionOrder order = new InsertionOrder(
                input.sample(), options.time, input.collection().timeField(), scenario.shards());
        Dataset logged = input.with(order.sample(), UnknownValues.fill(updates.queries(), order.sample()));
        Dataset data = logged.collection()
                .currentKey()
                .filter(key -> logged.isLoggedByShards()
                        && KeyRules.violation(key, logged).isEmpty())
                .map(key -> ShardLogs.countOnce(logged, key, scenario))
                .orElse(logged);
        FieldUsage usage = new FieldUsage(data.queries());

        Set<ShardKey> requested = new LinkedHashSet<>(options.keys);
        data.collection().currentKey().ifPresent(requested::add);
        Set<ShardKey> keys = new LinkedHashSet<>(requested);
        if (options.generate) {
            keys.addAll(CandidateGenerator.generate(data.sample(), data.collection(), usage, scenario.tenant()));
        }
        Map<ShardKey, String> rejected = new LinkedHashMap<>();
        keys.forEach(key -> KeyRules.violation(key, data).ifPresent(reason -> rejected.put(key, reason)));
        keys.removeAll(rejected.keySet());
        keys.forEach(key -> KeyRules.conflictingIndexes(key, data.collection(), scenario.target())
                .forEach(index -> rejected.putIfAbsent(key, KeyRules.describeConflict(index))));

        IndexedLookups lookups = IndexedLookups.of(data, scenario);
        AtomicInteger done = new AtomicInteger();
        Function<ShardKey, Candidate> evaluate = key -> {
            Candidate worst = worstCase(key.withHashVersion(HashVersion.V2), data, order, scenario, usage, lookups);
            progress.update("Simulating keys", done.incrementAndGet(), keys.size());
            return worst;
        };
        List<Candidate> ranked = (options.parallelism == 1
                        ? keys.stream().map(evaluate)
                        : keys.stream().gather(Gatherers.mapConcurrent(options.parallelism, evaluate)))
                .sorted(Comparator.comparingDouble(Candidate::score).reversed())
                .toList();
        List<Candidate> possible = ranked.stream()
                .filter(candidate -> !rejected.containsKey(candidate.key()))
                .toList();
        List<Candidate> blocked = ranked.stream()
                .filter(candidate -> rejected.containsKey(candidate.key()))
                .toList();

        List<String> doubts = new ArrayList<>(order.doubts());
        doubts.addAll(Caveats.doubts(data, scenario));
        possible.stream()
                .limit(1)
                .flatMap(best -> best.key().fields().stream())
                .filter(updates::isAssumedConstant)
                .forEach(
                        field -> doubts.add(
                                "Updates that save whole objects assign " + Formats.name(field)
                                        + ". They were assumed not to change it; a longer log, or a sample taken before the log, would settle this."));
        possible.stream()
                .filter(other -> other.measures().load().scatterGather()
                        < possible.getFirst().measures().load().scatterGather())
                .map(other -> other.key().fields().getFirst())
                .distinct()
                .filter(field -> usage.count(field) > 0 && updates.isAssumedChanging(field))
                .forEach(
                        field -> doubts.add(
                                "Updates that assign " + Formats.name(field)
                                        + " were assumed to change it. If they do not, add it to their filters; it may then be the better key."));
        List<String> notes = Stream.of(data.notes(), order.notes(), doubts, Caveats.of(data, scenario, possible))
                .flatMap(List::stream)
                .toList();
        return new Analysis(
                data, scenario, possible, blocked, rejected, requested, InputWarnings.of(data, usage), doubts, notes);
    }

    private static Candidate worstCase(
            ShardKey key,
            Dataset data,
            InsertionOrder order,
            Scenario scenario,
            FieldUsage usage,
            IndexedLookups lookups) {
        Candidate worst =
                Scorer.score(Measures.of(key, data, scenario, lookups, Optional.empty()), data, scenario, usage);
        for (Map.Entry<String, Sample> other : order.alternatives(key).entrySet()) {
            Dataset reordered = data.with(other.getValue(), data.queries());
            Candidate candidate = Scorer.score(
                    Measures.of(key, reordered, scenario, lookups, Optional.of(other.getKey())),
                    reordered,
                    scenario,
                    usage);
            // A smaller difference is noise between two simulations.
            worst = candidate.score() < 0.95 * worst.score() ? candidate : worst;
        }
        if (order.isUnconfirmed(key) && worst.measures().values().monotonicity().equals("none")) {
            Candidate.Cost risk = new Candidate.Cost(
                    "unconfirmed order",
                    UNCONFIRMED_PENALTY,
                    "it makes a hot shard if " + Formats.name(key.fields().getFirst())
                            + " rises, which only ostraka lab --time or live inserts outside a bulk load can rule out",
                    false);
            return worst.with(risk);
        }
        return worst;
    }

    /**
     * Ranks keys that start with a zone's field by their second field too. Queries that lack the zone are broadcast under
     * all of them, so load alone does not show which key targets them once the application adds it.
     */
    public Analysis withinZones() {
        FieldUsage usage = new FieldUsage(data.queries());
        List<Candidate> ranked = candidates.stream()
                .map(candidate -> Scorer.withinZone(candidate, data, usage))
                .sorted(Comparator.comparingDouble(Candidate::score).reversed())
                .toList();
        return new Analysis(data, scenario, ranked, blocked, rejected, requested, warnings, doubts, notes);
    }

    /** Whether a key is so close behind the best one that another sample could rank it first. */
    public boolean isLevelWithBest(Candidate candidate) {
        Candidate best = candidates.getFirst();
        return !candidate.key().equals(best.key())
                && best.score() - candidate.score() < Math.max(1, LEVEL_SHARE * best.score());
    }

    /** Returns the sample in the order that a candidate was rated by. */
    public Sample sampleOf(Candidate candidate) {
        return candidate
                .measures()
                .assumedRising()
                .map(FieldPath::of)
                .map(field -> data.sample()
                        .withDocuments(data.sample().documents().stream()
                                .sorted(Comparator.comparing(document -> document.get(field), ValueOrder.ORDER))
                                .toList()))
                .orElse(data.sample());
    }

    private static void requireField(String option, FieldPath field, Sample sample) {
        Optional<String> problem =
                KeyRules.unusableValue(field.text(), sample).or(() -> KeyRules.absence(field.text(), sample));
        if (problem.isPresent()) {
            throw new LabException(option + ": " + problem.get());
        }
    }
}
