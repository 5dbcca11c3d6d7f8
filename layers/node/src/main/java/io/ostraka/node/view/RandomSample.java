package io.ostraka.node.view;

import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.layout.RecordsByNumber;
import io.ostraka.node.layout.StoredCollection;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.stage.Stage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

/**
 * Answers a leading {@code $sample} by probing random record numbers. Probes that miss are discarded, so the sample is
 * uniform and has no duplicates.
 */
@NullMarked
final class RandomSample {
    /** Bounds the memory of the drawn IDs. */
    private static final int MAX_SIZE = 50_000;
    /** A scan is cheaper than more probes than this fraction of the documents. */
    private static final int DOCUMENTS_PER_PROBE = 10;

    private RandomSample() {}

    /** Returns empty if the pipeline does not start with a small sample of a whole collection. */
    static Optional<PipelinePlan> draw(
            Snapshot snapshot, ReadableCollection collection, Selection selection, Pipeline rest) {
        FindQuery query = selection.query();
        if (rest.stages().isEmpty()
                || !(rest.stages().getFirst() instanceof Stage.Sample sample)
                || sample.part() == Stage.Group.Part.COMBINE
                || sample.count() > MAX_SIZE
                || !query.filter().isEverything()
                || query.limit() > 0
                || query.hint().isPresent()
                || !query.metadata().isEmpty()
                || snapshot.shown(collection).isPresent()
                || (collection.order().isPresent() && snapshot.store().isLayered(collection.ident()))) {
            return Optional.empty();
        }
        long population = snapshot.totals(collection).owned();
        long probes = population / DOCUMENTS_PER_PROBE;
        Set<RecordId> drawn = new LinkedHashSet<>();
        StoredCollection stored = snapshot.stored(collection);
        Optional<RecordsByNumber> byNumber = stored.byNumber();
        if (byNumber.isEmpty()) {
            if (sample.count() > probes || !snapshot.hasNoOrphans(collection)) {
                return Optional.empty();
            }
            stored.sampler()
                    .drawByOrdinal(
                            sample.count(),
                            selection.context().splitRandom()::nextLong,
                            selection.context().interruption()::check,
                            record -> drawn.add(record.id()));
            List<RecordId> shuffled = new ArrayList<>(drawn);
            Collections.shuffle(shuffled, selection.context().splitRandom());
            return fetch(shuffled, sample, population, rest);
        }
        try (RecordsByNumber numbers = byNumber.get()) {
            long first = numbers.first();
            if (sample.count() > probes || first == 0) {
                return Optional.empty();
            }
            long last = numbers.last();
            RandomGenerator random = selection.context().splitRandom();
            CollectionSource source = new CollectionSource(snapshot, collection, false);
            while (drawn.size() < sample.count()) {
                if (probes-- == 0) {
                    return Optional.empty();
                }
                selection.context().interruption().check();
                stored.locate(random.nextLong(first, last + 1))
                        .filter(id -> stored.get(id).filter(source::owns).isPresent())
                        .ifPresent(drawn::add);
            }
        }
        return fetch(drawn, sample, population, rest);
    }

    private static Optional<PipelinePlan> fetch(
            Collection<RecordId> drawn, Stage.Sample sample, long population, Pipeline rest) {
        List<Stage> stages = new ArrayList<>(rest.stages());
        stages.set(0, new Stage.Sample(sample.count(), sample.part(), sample.tells(), population));
        return Optional.of(new PipelinePlan(
                new PlanNode.Fetch(new PlanNode.RandomRecords(List.copyOf(drawn)), Filter.And.EVERYTHING),
                new Pipeline(stages)));
    }
}
