package io.ostraka.query.plan;

import static io.ostraka.core.error.ErrorCode.BAD_VALUE;
import static io.ostraka.core.error.ErrorCode.NO_QUERY_EXECUTION_PLANS;

import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.TextFilters;
import io.ostraka.query.index.AccessMethod;
import io.ostraka.query.run.Metadata;
import java.util.List;

/** Plans of a query for words: by the index of words, and others where words are one of several possibilities. */
final class WordPlans {
    private final FindQuery query;
    private final IndexCandidates candidates;
    private final UnionPlans unions;
    private final PlanEnd end;

    WordPlans(FindQuery query, IndexCandidates candidates, UnionPlans unions, PlanEnd end) {
        this.query = query;
        this.candidates = candidates;
        this.unions = unions;
        this.end = end;
    }

    /** What is asked of words is asked by the rules of the collection's one index of them. */
    static FindQuery withRules(FindQuery query, List<PlannedIndex> indexes) {
        if (!TextFilters.isIn(query.filter())) {
            return query;
        }
        return indexes.stream()
                .filter(index -> !index.definition().hidden())
                .filter(index -> index.definition().method() instanceof AccessMethod.Text)
                .map(index -> ((AccessMethod.Text) index.definition().method()).rules())
                .findFirst()
                .map(rules -> query.filtered(TextFilters.on(query.filter(), rules)))
                .orElseThrow(TextFilters::noIndex);
    }

    /** The one plan. */
    PlanNode plan(Filter.Text words) {
        if (query.hint().filter(hint -> !hint.isEmpty()).isPresent()) {
            throw BAD_VALUE.because("text queries cannot be given a hint: they use the text index");
        }
        boolean scored = query.metadata().contains(Metadata.TEXT_SCORE);
        boolean sorted = query.sort().isEmpty();
        if (TextFilters.required(query.filter()).isEmpty()) {
            PlanNode union = unions.union()
                    .orElseThrow(() -> NO_QUERY_EXECUTION_PLANS.because(
                            "error processing query: planner returned error :: caused by :: Failed to produce a solution for"
                                    + " TEXT under OR - other non-TEXT clauses under OR have to be indexed as well."));
            return end.finish(end.owned(new PlanNode.TextMatch(union, words, query.filter(), false, scored)), sorted);
        }
        for (PlannedIndex index : candidates.indexes()) {
            for (Candidate candidate :
                    index.definition().hidden() ? List.<Candidate>of() : candidates.candidates(index)) {
                if (index.definition().method() instanceof AccessMethod.Text && candidates.coversFilter(index)) {
                    PlanNode scan = candidate.scan(false);
                    return end.finish(
                            end.owned(new PlanNode.TextMatch(
                                    scan, words, TextFilters.rest(query.filter()), true, scored)),
                            sorted);
                }
            }
        }
        throw NO_QUERY_EXECUTION_PLANS.because(
                "error processing query: planner returned error :: caused by :: failed to use text index to satisfy $text"
                        + " query (if text index is compound, are equality predicates given for all prefix fields?)");
    }
}
