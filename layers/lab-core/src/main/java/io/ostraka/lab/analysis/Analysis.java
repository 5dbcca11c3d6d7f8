package io.ostraka.lab.analysis;

import io.ostraka.core.key.HashVersion;
import io.ostraka.core.path.FieldPath;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.lab.model.Dataset;
import io.ostraka.lab.model.LabException;
import io.ostraka.lab.model.ProgressListener;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.Scenario;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Gatherers;
import org.jspecify.annotations.NullMarked;

/**
 * The ranking of a collection's shard keys.
 *
 * @param data the input, with its sample in insertion order
 * @param candidates the possible keys, best first
 * @param rejected the impossible keys and their reasons
 * @param requested the keys that the user named, and the current one
 */
@NullMarked
public record Analysis(
        Dataset data,
        Scenario scenario,
        List<Candidate> candidates,
        Map<ShardKey, String> rejected,
        Set<ShardKey> requested,
        List<String> notes) {
    /** Each evaluation holds the keys of the whole sample, so memory limits how many run at once. */
    private static final int MAX_PARALLEL = 4;

    /**
     * Measures and ranks keys.
     *
     * @param generate whether to add generated candidates to the given keys
     * @param time the field that gives the insertion order; inferred if absent
     */
    public static Analysis run(
            Dataset input,
            Scenario scenario,
            List<ShardKey> given,
            boolean generate,
            Optional<FieldPath> time,
            ProgressListener progress) {
        time.ifPresent(field -> requireField("--time", field, input.sample()));
        scenario.tenant().ifPresent(field -> requireField("--tenant", field, input.sample()));
        InsertionOrder order = InsertionOrder.infer(input.sample(), time);
        Dataset data = new Dataset(
                input.collection(),
                order.withIds(),
                input.queries(),
                input.totalQueries(),
                input.skippedRecords(),
                input.notes());
        FieldUsage usage = new FieldUsage(data.queries());
        Set<ShardKey> requested = new LinkedHashSet<>(given);
        data.collection().currentKey().ifPresent(requested::add);
        Set<ShardKey> keys = new LinkedHashSet<>(requested);
        if (generate) {
            keys.addAll(CandidateGenerator.generate(data.sample(), data.collection(), usage, scenario.tenant()));
        }
        Map<ShardKey, String> rejected = new LinkedHashMap<>();
        keys.forEach(key -> KeyRules.violation(key, data.sample(), data.collection())
                .ifPresent(reason -> rejected.put(key, reason)));
        keys.removeAll(rejected.keySet());

        AtomicInteger done = new AtomicInteger();
        List<Candidate> candidates = keys.stream()
                .gather(Gatherers.mapConcurrent(MAX_PARALLEL, key -> {
                    Measures measures = Measures.of(key.withHashVersion(HashVersion.V2), data, scenario);
                    progress.update("Simulating keys", done.incrementAndGet(), keys.size());
                    return Scorer.score(measures, data, scenario, usage);
                }))
                .sorted(Comparator.comparingDouble(Candidate::score).reversed())
                .toList();

        List<String> notes = new ArrayList<>(data.notes());
        if (time.isEmpty()) {
            notes.add("Inserts were simulated in " + order.basis()
                    + ". If a field records the insertion time better, name it with --time.");
        }
        notes.addAll(Caveats.of(data, scenario, usage, candidates));
        return new Analysis(data, scenario, candidates, rejected, requested, notes);
    }

    private static void requireField(String option, FieldPath field, Sample sample) {
        Optional<String> problem =
                KeyRules.unusableValue(field.text(), sample).or(() -> KeyRules.absence(field.text(), sample));
        if (problem.isPresent()) {
            throw new LabException(option + ": " + problem.get());
        }
    }
}
