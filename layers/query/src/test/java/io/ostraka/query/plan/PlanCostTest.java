package io.ostraka.query.plan;

import static io.ostraka.query.TestRun.CONTEXT;
import static io.ostraka.query.TestRun.doc;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.query.AnyQuery;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.execute.MemorySource;
import io.ostraka.query.execute.Trial;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.sort.SortPattern;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * On random documents, indexes and queries the plan that is chosen looks at no more than ten times as many keys and documents
 * as the best of all single hints and a scan of the collection. The first few of no order are left out: there an index that
 * has nothing to do with the query may be lucky.
 */
class PlanCostTest {
    private static final int FACTOR = 10;
    private static final int DOCUMENTS = 1_500;
    private static final List<String> FIELDS = List.of("a", "b", "c", "d", "e", "f.g", "f.h");

    /** How many different values a field has, so that some say much and others little. */
    private static int values(String field) {
        return switch (field) {
            case "a" -> 3;
            case "b" -> 40;
            case "c" -> DOCUMENTS;
            case "d" -> 10;
            case "f.g" -> 200;
            default -> 7;
        };
    }

    private static BsonValue value(AnyQuery any, String field) {
        int number = any.random().nextInt(values(field));
        return field.equals("d") ? new BsonString("u" + number) : new BsonInt32(number);
    }

    private static RawDocument document(AnyQuery any, int id, boolean arrays) {
        BsonDocument document = new BsonDocument("_id", new BsonInt32(id));
        for (String field : List.of("a", "b", "c", "d")) {
            if (any.random().nextInt(20) > 0) {
                document.put(field, value(any, field));
            }
        }
        document.put(
                "e",
                arrays && any.random().nextInt(3) == 0
                        ? new BsonArray(List.of(value(any, "e"), value(any, "e")))
                        : value(any, "e"));
        document.put("f", new BsonDocument("g", value(any, "f.g")).append("h", value(any, "f.h")));
        return RawDocument.of(document);
    }

    private static IndexDefinition index(AnyQuery any, int number) {
        BsonDocument key = new BsonDocument();
        for (int i = any.random().nextInt(3); i >= 0; i--) {
            key.put(any.one(FIELDS), new BsonInt32(any.random().nextBoolean() ? 1 : -1));
        }
        if (any.random().nextInt(8) == 0) {
            key = new BsonDocument("$**", new BsonInt32(1));
        }
        return IndexDefinition.parse(
                RawDocument.of(new BsonDocument("key", key).append("name", new BsonString("i" + number))));
    }

    private static BsonDocument clause(AnyQuery any) {
        String field = any.one(FIELDS);
        BsonValue value = value(any, field);
        BsonValue test = switch (any.random().nextInt(6)) {
            case 0 -> new BsonDocument("$gt", value);
            case 1 -> new BsonDocument("$lte", value);
            case 2 -> new BsonDocument("$in", new BsonArray(List.of(value, value(any, field), value(any, field))));
            default -> value;
        };
        return new BsonDocument(field, test);
    }

    private static BsonDocument filter(AnyQuery any) {
        BsonDocument filter = new BsonDocument();
        for (int i = any.random().nextInt(4); i > 0; i--) {
            filter.putAll(clause(any));
        }
        if (any.random().nextInt(5) == 0) {
            filter.put("$or", new BsonArray(List.of(clause(any), clause(any))));
        }
        return filter;
    }

    private static BsonDocument sort(AnyQuery any) {
        BsonDocument sort = new BsonDocument();
        for (int i = any.random().nextInt(3); i > 0; i--) {
            sort.put(any.one(FIELDS), new BsonInt32(any.random().nextBoolean() ? 1 : -1));
        }
        return sort;
    }

    private record Run(PlanNode plan, long works) {}

    private static Run run(PlanNode plan, MemorySource source) {
        try (Execution execution = Execution.open(plan, source, CONTEXT)) {
            long unused = execution.count();
            return new Run(
                    plan,
                    execution.counters().keysExamined() + execution.counters().docsExamined());
        }
    }

    private static Run least(FindQuery query, MemorySource source) {
        List<RawDocument> hints = new ArrayList<>(List.of(doc("{$natural: 1}")));
        source.indexes()
                .forEach(index -> hints.add(RawDocument.of(
                        new BsonDocument("", new BsonString(index.definition().name())))));
        Run least = null;
        for (RawDocument hint : hints) {
            try {
                Run run = run(
                        Planner.plan(query.hinted(hint), source.indexes(), Optional.empty(), QueryLimits.DEFAULT),
                        source);
                least = least == null || run.works < least.works ? run : least;
            } catch (CommandException unusable) {
                continue;
            }
        }
        return least;
    }

    @Property(tries = 150)
    void looksAtNoMoreThanTenTimesTheLeast(@ForAll long seed) {
        AnyQuery any = new AnyQuery(seed);
        boolean arrays = any.random().nextInt(3) == 0;
        List<RawDocument> documents = new ArrayList<>();
        for (int i = 0; i < DOCUMENTS; i++) {
            documents.add(document(any, i, arrays));
        }
        List<IndexDefinition> indexes = new ArrayList<>(List.of(IndexDefinition.ID));
        for (int i = any.random().nextInt(4); i >= 0; i--) {
            indexes.add(index(any, i));
        }
        MemorySource source = new MemorySource(documents, indexes);
        for (int i = 0; i < 10; i++) {
            BsonDocument filter = filter(any);
            BsonDocument sort = sort(any);
            FindQuery query = FindQuery.of(FilterParser.parse(filter))
                    .sorted(SortPattern.parse(RawDocument.of(sort)))
                    .limited(sort.isEmpty() ? 0 : any.one(List.of(0, 0, 1, 10, 100)));
            List<PlanNode> plans = Planner.candidates(query, source.indexes(), Optional.empty(), QueryLimits.DEFAULT);
            Run chosen = run(Trial.of(plans, source, CONTEXT).best().plan(), source);
            Run least = least(query, source);
            assertThat(chosen.works)
                    .as(() -> "%s sort %s limit %d with %s\nchosen %d:\n%s\nleast %d:\n%s"
                            .formatted(
                                    filter.toJson(),
                                    sort.toJson(),
                                    query.limit(),
                                    indexes.stream()
                                            .map(IndexDefinition::keyPattern)
                                            .toList(),
                                    chosen.works,
                                    PlanPrinter.tree(chosen.plan),
                                    least.works,
                                    PlanPrinter.tree(least.plan)))
                    .isLessThanOrEqualTo(FACTOR * Math.max(1, least.works));
        }
    }
}
