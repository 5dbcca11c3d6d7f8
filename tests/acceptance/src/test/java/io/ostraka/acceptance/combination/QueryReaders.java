package io.ostraka.acceptance.combination;

import static io.ostraka.acceptance.combination.Documents.id;
import static io.ostraka.acceptance.combination.Documents.integer;
import static io.ostraka.acceptance.combination.Json.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/** Reads a collection's current documents in every way. */
final class QueryReaders {
    /** The filter of every view. */
    static final Selection VIEW = new Selection(json("{n: {$lt: 2}}"), document -> integer(document, "n") < 2);

    private static final int LOOKUPS = 4;
    private static final int MAX_FULLY_FETCHED = 5_000;
    private static final int FETCH_LIMIT = 100;

    private static final String ROUTER = "A router";

    /** Returns the documents of a command's cursor, from a router or from one member of each shard. */
    record Source(String name, Function<BsonDocument, List<BsonDocument>> read) {}

    private final Turn turn;
    private final Source source;

    QueryReaders(Turn turn, Source source) {
        this.turn = turn;
        this.source = source;
    }

    static QueryReaders onRouter(Turn turn) {
        return new QueryReaders(
                turn, new Source(ROUTER, command -> turn.cluster().read(turn.database(), command)));
    }

    private void check(Selection selection, BsonDocument command) {
        Documents.assertSame(
                source.name() + " for " + turn.database() + " " + Json.brief(command),
                source.read().apply(command),
                selection.in(turn.collection().documents()));
    }

    /** Fetching from a large sealed collection can decode a block for each document, so only the first results are read. */
    private void checkIndex(Selection selection, BsonDocument find) {
        if (turn.collection().size() <= MAX_FULLY_FETCHED) {
            check(selection, find);
            return;
        }
        List<BsonDocument> matched = selection.in(turn.collection().documents());
        List<BsonDocument> found = source.read().apply(find.append("limit", new BsonInt32(FETCH_LIMIT)));
        Set<Integer> ids = found.stream().map(Documents::id).collect(Collectors.toSet());
        Documents.assertSame(
                source.name() + " for " + find,
                found,
                found.size() < FETCH_LIMIT
                        ? matched
                        : matched.stream()
                                .filter(each -> ids.contains(id(each)))
                                .toList());
    }

    /** Checks the readers whose results can be concatenated over shards. */
    void checkScansAndIndexes() {
        CollectionModel collection = turn.collection();
        check(
                Selection.ALL,
                Selection.ALL.find(turn.name()).append("hint", json("{$natural: %d}", turn.pick(List.of(1, -1)))));
        for (int i = 0; i < LOOKUPS; i++) {
            int id = i == 0
                    ? turn.model().earlierId(turn.random())
                    : collection.sample(turn.random()).map(Documents::id).orElse(0);
            Selection one = new Selection(json("{_id: %d}", id), document -> id(document) == id);
            check(one, one.find(turn.name()));
        }
        for (IndexKind index : collection.indexes) {
            if (!collection.hidden.contains(index)) {
                Selection selection = index.query(turn.selections());
                BsonDocument hinted = selection.find(turn.name());
                if (index.takesHint()) {
                    hinted.put("hint", new BsonString(index.indexName()));
                }
                checkIndex(selection, hinted);
            }
        }
        List<BsonDocument> undrawn =
                turn.cluster().read(turn.database(), json("{listIndexes: '%s'}", turn.name())).stream()
                        .filter(index -> !index.getString("name").getValue().startsWith(IndexKind.NAME_PREFIX))
                        .toList();
        if (!undrawn.isEmpty()) {
            Selection selection = turn.selections().any();
            checkIndex(
                    selection,
                    selection
                            .find(turn.name())
                            .append("hint", turn.pick(undrawn).get("name")));
        }
        Selection planned = turn.selections().any();
        BsonDocument find = planned.find(turn.name());
        find.putAll(json("{skip: null, batchSize: null, collation: null, readConcern: {level: null}}"));
        checkIndex(planned, find);
        if (collection.hasSearchIndex) {
            checkSearch();
        }
    }

    private void checkSearch() {
        String word = Documents.word(turn.random());
        Selection matches = new Selection(
                new BsonDocument(),
                document -> document.getString("text").getValue().contains(word));
        String nearest =
                "{$vectorSearch: {index: 'default', path: 'point', queryVector: [4.0, 4.0], exact: true, limit: 10000}}";
        turn.cluster().await("a search index", () -> {
            try {
                assertSearch(matches, pipeline("{$search: {text: {path: 'text', query: '%s'}}}", word));
                if (turn.collection().size() <= 10_000) {
                    assertSearch(Selection.ALL, pipeline(nearest));
                }
                if (source.name().equals(ROUTER)) {
                    SearchPageReader.check(
                            turn, word, matches.in(turn.collection().documents()));
                }
                return true;
            } catch (CommandException error) {
                if (error.code() != ErrorCode.TEMPORARILY_UNAVAILABLE) {
                    throw error;
                }
                return false;
            }
        });
    }

    /** A wrong result must end the wait for the index. */
    private void assertSearch(Selection selection, BsonDocument command) {
        try {
            check(selection, command);
        } catch (AssertionError wrong) {
            throw new IllegalStateException(wrong);
        }
    }

    private BsonDocument pipeline(String stages, Object... arguments) {
        return json("{aggregate: '" + turn.name() + "', pipeline: [" + stages + "], cursor: {}}", arguments);
    }

    /** Checks the readers that need a router to merge their results. */
    void checkMergedResults() {
        Selection selection =
                turn.random().nextBoolean() ? Selection.ALL : turn.selections().any();
        List<BsonDocument> matched = selection.in(turn.collection().documents());
        BsonDocument count = json("{count: '%s', query: %s}", turn.name(), selection.filter());
        assertThat(integer(turn.cluster().query(turn.database(), count), "n"))
                .as("%s", count)
                .isEqualTo(matched.size());

        BsonDocument distinct = json("{distinct: '%s', key: 'tags', query: %s}", turn.name(), selection.filter());
        assertThat(turn.cluster().query(turn.database(), distinct).getArray("values"))
                .as("%s", distinct)
                .containsExactlyInAnyOrderElementsOf(matched.stream()
                        .flatMap(document -> document.getArray("tags").stream())
                        .collect(Collectors.toSet()));

        BsonDocument explain = json("{explain: %s, verbosity: 'executionStats'}", selection.find(turn.name()));
        BsonDocument executed = turn.cluster().query(turn.database(), explain).getDocument("executionStats");
        assertThat(integer(executed, "nReturned")).as("%s", explain).isEqualTo(matched.size());

        checkSort(selection, matched);
        checkGroups(selection, matched);
        checkJoin();
        List<BsonDocument> sample = source.read().apply(pipeline("{$sample: {size: 3}}"));
        assertThat(sample).as("$sample").hasSize(Math.min(3, turn.collection().size()));
        sample.forEach(
                document -> assertThat(turn.collection().find(id(document))).contains(document));
        if (turn.model().views.contains(turn.slot())) {
            check(VIEW, Selection.ALL.find(turn.slot().viewName()));
        }
    }

    private void checkSort(Selection selection, List<BsonDocument> matched) {
        boolean descending = turn.random().nextBoolean();
        BsonDocument find = selection.find(turn.name()).append("sort", json("{t: %d}", descending ? -1 : 1));
        find.putAll(json("{skip: 2, limit: 10}"));
        Comparator<Long> order = descending ? Comparator.reverseOrder() : Comparator.naturalOrder();
        assertThat(source.read().apply(find).stream().map(Documents::time))
                .as("%s", find)
                .containsExactlyElementsOf(matched.stream()
                        .map(Documents::time)
                        .sorted(order)
                        .skip(2)
                        .limit(10)
                        .toList());
    }

    private void checkGroups(Selection selection, List<BsonDocument> matched) {
        BsonDocument command = pipeline("{$match: %s}, {$group: {_id: '$k', sum: {$sum: '$n'}}}", selection.filter());
        Map<Integer, Integer> expected = matched.stream()
                .collect(Collectors.groupingBy(
                        document -> keyOf(document, "k"), Collectors.summingInt(document -> integer(document, "n"))));
        assertThat(source.read().apply(command).stream()
                        .map(group -> Map.entry(keyOf(group, "_id"), integer(group, "sum"))))
                .as("%s", command)
                .containsExactlyInAnyOrderElementsOf(expected.entrySet());
    }

    private static int keyOf(BsonDocument document, String field) {
        return document.isNumber(field) ? integer(document, field) : -1;
    }

    private void checkJoin() {
        Turn foreign = turn.on(turn.pick(Slot.ALL, slot -> slot.database().equals(turn.database())));
        List<BsonDocument> candidates = foreign.exists() ? foreign.collection().copy() : new ArrayList<>();
        Selection selection = turn.selections().ids();
        BsonDocument command = pipeline(
                "{$match: %s}, {$lookup: {from: '%s', localField: 'k', foreignField: 'k', as: 'joined'}},"
                        + " {$project: {n: {$size: '$joined'}}}",
                selection.filter(), foreign.name());
        List<BsonDocument> expected = selection.in(turn.collection().documents()).stream()
                .map(local -> json(
                        "{_id: %d, n: %d}",
                        id(local),
                        candidates.stream()
                                .filter(each -> keyOf(each, "k") == keyOf(local, "k"))
                                .count()))
                .toList();
        Documents.assertSame(command, source.read().apply(command), expected);
    }
}
