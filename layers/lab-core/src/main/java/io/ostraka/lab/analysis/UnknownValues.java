package io.ostraka.lab.analysis;

import io.ostraka.core.path.FieldPath;
import io.ostraka.lab.model.Join;
import io.ostraka.lab.model.Query;
import io.ostraka.lab.model.Redaction;
import io.ostraka.lab.model.Sample;
import io.ostraka.lab.model.SampledDocument;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.query.filter.Filters;
import java.util.List;
import java.util.SplittableRandom;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Takes the values that a log does not show from sampled documents: those that joins look up, and redacted ones. */
@NullMarked
final class UnknownValues {
    private final List<SampledDocument> documents;
    private final SplittableRandom random = new SplittableRandom(1);

    private UnknownValues(Sample sample) {
        documents = sample.documents();
    }

    static List<Query> fill(List<Query> queries, Sample sample) {
        UnknownValues values = new UnknownValues(sample);
        return queries.stream()
                .map(query -> query.flags().contains(Query.Flag.REDACTED) ? values.unredacted(query) : query)
                .map(query ->
                        query.join().map(join -> values.joined(query, join)).orElse(query))
                .toList();
    }

    private SampledDocument anyDocument() {
        return documents.get(random.nextInt(documents.size()));
    }

    private Query joined(Query query, Join join) {
        SampledDocument document = anyDocument();
        BsonDocument equalities = new BsonDocument();
        join.foreignFields()
                .forEach(field -> equalities.put(field, new BsonDocument("$eq", document.get(FieldPath.of(field)))));
        return query.withFilter(Filters.normalize(
                new Filter.And(List.of(query.filter(), FilterParser.parse(equalities, Variables.NONE)))));
    }

    private Query unredacted(Query query) {
        return query.withFilter(
                FilterParser.parse(filled(FilterPrinter.print(query.filter()), anyDocument()), query.variables()));
    }

    private BsonDocument filled(BsonDocument filter, SampledDocument document) {
        BsonDocument copy = filter.clone();
        copy.forEach((name, condition) -> {
            if (name.equals("$and") || name.equals("$or")) {
                BsonArray branches = condition.asArray();
                for (int i = 0; i < branches.size(); i++) {
                    branches.set(
                            i, filled(branches.get(i).asDocument(), name.equals("$or") ? anyDocument() : document));
                }
            } else if (!name.startsWith("$") && condition instanceof BsonDocument operators) {
                operators.computeIfPresent("$eq", (_, value) -> known(value, name, document));
                operators.computeIfPresent(
                        "$in",
                        (_, values) -> new BsonArray(values.asArray().stream()
                                .map(value -> known(value, name, anyDocument()))
                                .toList()));
            }
        });
        return copy;
    }

    private static BsonValue known(BsonValue value, String field, SampledDocument document) {
        BsonValue stored = document.get(FieldPath.of(field));
        return Redaction.isPlaceholder(value) && !stored.isNull() && !stored.isDocument() ? stored : value;
    }
}
