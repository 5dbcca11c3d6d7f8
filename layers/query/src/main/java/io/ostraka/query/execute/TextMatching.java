package io.ostraka.query.execute;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.Filters;
import io.ostraka.query.filter.TextFilters;
import io.ostraka.query.index.IndexField;
import io.ostraka.query.plan.PlanNode;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.text.TextQuery;
import java.util.List;
import java.util.Optional;

/** Documents that match words, with how well they do where that is asked for. */
final class TextMatching extends Operator {
    private final PlanNode.TextMatch node;
    private final Source source;
    private final NodeCounters counters;
    private final DocumentTest filter;
    private final TextQuery.Match match;
    private final boolean mustMatch;

    TextMatching(
            PlanNode.TextMatch node, Source.Walk<Row> input, Source source, RunContext context, NodeCounters counters) {
        super(List.of(input));
        this.node = node;
        this.source = source;
        this.counters = counters;
        match = node.text().query().match(TextFilters.rules(node.text()));
        boolean scansStems = node.input() instanceof PlanNode.IndexScan scan
                && scan.bounds().over().stream()
                        .limit(scan.bounds().bounded())
                        .anyMatch(field -> field.kind() == IndexField.Kind.TEXT);
        boolean undecided = node.required() && !(scansStems && match.areWordsDecidedByIndex());
        boolean textFirst = undecided && Filters.canFail(node.filter());
        DocumentTest rest = FilterCompiler.compile(node.filter(), context);
        if (textFirst) {
            filter = document -> match.score(document).isPresent() && rest.test(document);
        } else if (node.required() && !undecided) {
            filter = document -> match.matchesPhrases(document) && rest.test(document);
        } else {
            filter = rest;
        }
        mustMatch = undecided && !textFirst;
    }

    @Override
    public Row next() {
        for (Row row = input().next(); row != null; row = input().next()) {
            Optional<RawDocument> document = source.fetch(row.id());
            counters.oneDocument();
            if (document.isEmpty() || !filter.test(document.get())) {
                continue;
            }
            Optional<Double> score = mustMatch || node.scored() ? match.score(document.get()) : Optional.empty();
            if (mustMatch && score.isEmpty()) {
                continue;
            }
            return new Row(
                    row.id(),
                    node.scored() ? Metadata.TEXT_SCORE.with(document.get(), score.orElse(0.0)) : document.get());
        }
        return null;
    }
}
