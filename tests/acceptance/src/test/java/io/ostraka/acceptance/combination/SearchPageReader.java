package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Json.json;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Checks the facets and the sorted pages of a search through a router. It throws no AssertionError, which would be retried. */
final class SearchPageReader {
    private static final int PAGE_SIZE = 7;

    private SearchPageReader() {}

    static void check(Turn turn, String word, List<BsonDocument> matches) {
        BsonDocument operator = json("{text: {path: 'text', query: '%s'}}", word);
        checkFacets(turn, operator, matches);

        List<Integer> expected = matches.stream()
                .sorted(Comparator.comparing(SearchPageReader::group).reversed().thenComparingInt(Documents::id))
                .limit(2 * PAGE_SIZE)
                .map(Documents::id)
                .toList();
        BsonDocument search = operator.clone().append("sort", json("{g: -1}"));
        List<BsonDocument> pages = new ArrayList<>(page(turn, search));
        if (!pages.isEmpty()) {
            pages.addAll(page(turn, search.append("searchAfter", pages.getLast().get("token"))));
        }
        require(search, pages.stream().map(Documents::id).toList(), expected);
    }

    private static void checkFacets(Turn turn, BsonDocument operator, List<BsonDocument> matches) {
        BsonDocument stage = json(
                "{$searchMeta: {facet: {operator: %s, facets: {g: {type: 'string', path: 'g', numBuckets: 1000}}}}}",
                operator);
        BsonDocument counts = run(turn, stage).getFirst();
        require(stage, counts.getDocument("count").getInt64("lowerBound").intValue(), matches.size());
        require(
                stage,
                counts.getDocument("facet").getDocument("g").getArray("buckets").stream()
                        .map(BsonValue::asDocument)
                        .collect(Collectors.toMap(
                                bucket -> bucket.getString("_id").getValue(),
                                bucket -> bucket.getInt64("count").getValue())),
                matches.stream()
                        .filter(document -> document.isString("g"))
                        .collect(Collectors.groupingBy(SearchPageReader::group, Collectors.counting())));
    }

    private static String group(BsonDocument document) {
        return document.get("g") instanceof BsonString group ? group.getValue() : "";
    }

    private static List<BsonDocument> page(Turn turn, BsonDocument search) {
        return run(
                turn,
                new BsonDocument("$search", search),
                json("{$limit: %d}", PAGE_SIZE),
                json("{$project: {token: {$meta: 'searchSequenceToken'}}}"));
    }

    private static List<BsonDocument> run(Turn turn, BsonDocument... stages) {
        return turn.cluster()
                .read(
                        turn.database(),
                        json("{aggregate: '%s', cursor: {}}", turn.name())
                                .append("pipeline", new BsonArray(List.of(stages))));
    }

    private static void require(BsonDocument search, Object actual, Object expected) {
        if (!actual.equals(expected)) {
            throw new IllegalStateException(search + " gave " + actual + " instead of " + expected);
        }
    }
}
