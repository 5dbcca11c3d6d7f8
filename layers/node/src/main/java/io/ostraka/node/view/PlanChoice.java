package io.ostraka.node.view;

import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.execute.AdaptivePlan;
import io.ostraka.query.execute.Source;
import io.ostraka.query.execute.Trial;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.PlanCache;
import io.ostraka.query.plan.PlanMemory;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.plan.PlanPrinter;
import io.ostraka.query.plan.QueryShape;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The plan that a query starts with: the only one, the cached winner for its shape, or the winner of a new trial.
 *
 * @param alternatives the rejected plans, which can take over while the query runs
 * @param indexFilterSet whether an index filter restricted the candidates
 */
public record PlanChoice(PlanNode plan, Optional<AdaptivePlan.Alternatives> alternatives, boolean indexFilterSet) {
    /** A plan without alternatives. */
    public static PlanChoice only(PlanNode plan) {
        return new PlanChoice(plan, Optional.empty(), false);
    }

    public List<PlanNode> rejected() {
        return alternatives.map(AdaptivePlan.Alternatives::plans).orElse(List.of());
    }

    PlanChoice filtered() {
        return new PlanChoice(plan, alternatives, true);
    }

    /** Chooses among at least one plan, the likeliest first. */
    static PlanChoice of(
            List<PlanNode> plans,
            FindQuery query,
            Snapshot snapshot,
            ReadableCollection collection,
            RunContext context,
            boolean useCache) {
        if (plans.size() == 1) {
            return only(plans.getFirst());
        }
        List<Long> indexes = new ArrayList<>(collection.indexes().size());
        for (IndexEntry index : collection.indexes()) {
            indexes.add(2L * index.ident() + (index.definition().hidden() ? 1 : 0));
        }
        CacheSlot slot = new CacheSlot(
                snapshot.plans(), collection.ident(), indexes, QueryShape.of(query), query, context.nowMillis());
        Source source = new CollectionSource(snapshot, collection, false);
        Optional<PlanCache.Cached> cached =
                useCache ? snapshot.plans().find(collection.ident(), indexes, slot.shape) : Optional.empty();
        for (int i = 0; cached.isPresent() && i < plans.size(); i++) {
            if (PlanPrinter.isSameForm(plans.get(i), cached.get().form())) {
                return slot.choice(plans, plans.get(i), source, cached.get().expectedSteps());
            }
        }
        Trial.Score best = Trial.of(plans, source, context).best();
        slot.store(best);
        return slot.choice(plans, best.plan(), source, new AtomicLong(best.works()));
    }

    private record CacheSlot(
            PlanCache cache, int collection, List<Long> indexes, QueryShape shape, FindQuery query, long nowMillis) {
        @SuppressWarnings("ReferenceEquality") // Two plans can be equal.
        PlanChoice choice(List<PlanNode> plans, PlanNode chosen, Source source, AtomicLong expectedSteps) {
            List<PlanNode> others = new ArrayList<>(plans);
            others.removeIf(each -> each == chosen);
            return new PlanChoice(
                    chosen,
                    Optional.of(new AdaptivePlan.Alternatives(query, others, source, expectedSteps, this::store)),
                    false);
        }

        void store(Trial.Score winner) {
            if (PlanMemory.printedBytes(List.of(winner.plan()), PlanCache.ENTRY_BYTES_MAX)
                    <= PlanCache.ENTRY_BYTES_MAX) {
                cache.put(new PlanCache.Cached(
                        collection,
                        indexes,
                        shape,
                        winner.plan(),
                        winner.works(),
                        winner.returned(),
                        nowMillis,
                        PlanPrinter.explain(winner.plan()),
                        query,
                        new AtomicLong(winner.works())));
            }
        }
    }
}
