package io.ostraka.node.command.index;

import static io.ostraka.node.member.TestMember.USERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.operation.Operation;
import io.ostraka.core.time.Clock;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.member.Member;
import io.ostraka.node.member.TestMember;
import io.ostraka.node.view.Selection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.node.view.WastefulQueries;
import io.ostraka.query.execute.Execution;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.plan.FindQuery;
import io.ostraka.query.plan.IndexableQuery;
import io.ostraka.query.sort.SortPattern;
import io.ostraka.testing.Seeds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the suggested indexes of generated queries by building them. */
class IndexAdviceTest {
    private static final int DOCUMENTS = 5_000;

    /** The number of values of each field. */
    private static final Map<String, Integer> VALUES = new TreeMap<>(Map.of(
            "flag", 2, "kind", 8, "city", 100, "user", 2_000, "at", DOCUMENTS, "tags", 300, "marks", 50, "in.code",
            400));

    private static int skewed(Random random, String field) {
        return (int) (VALUES.get(field) * Math.pow(random.nextDouble(), 2));
    }

    private static Document document(Random random, int id) {
        Document document = new Document("_id", id)
                .append("at", id)
                .append("text", Integer.toString(random.nextInt(100_000)))
                .append("in", new Document("code", skewed(random, "in.code")));
        Stream.of("flag", "kind", "city", "user").forEach(field -> document.append(field, skewed(random, field)));
        Stream.of("tags", "marks")
                .forEach(field -> document.append(field, List.of(skewed(random, field), skewed(random, field))));
        return document;
    }

    private static FindQuery query(Random random) {
        List<String> fields = new ArrayList<>(VALUES.keySet());
        Collections.shuffle(fields, random);
        Document filter = new Document();
        for (String field : fields.subList(0, random.nextInt(1, 4))) {
            int value = random.nextInt(VALUES.get(field));
            filter.append(
                    field,
                    switch (random.nextInt(6)) {
                        case 0 -> new Document("$gte", value);
                        case 1 -> new Document("$gte", value).append("$lte", value + VALUES.get(field) / 50);
                        case 2 -> new Document("$in", List.of(value, skewed(random, field)));
                        case 3 -> new Document("$ne", value);
                        default -> value;
                    });
        }
        if (random.nextInt(4) == 0) {
            filter.append("text", new Document("$regex", random.nextBoolean() ? "^123" : "123"));
        }
        FindQuery query = FindQuery.of(FilterParser.parse(raw(filter)));
        return random.nextBoolean()
                ? query
                : query.sorted(SortPattern.parse(
                                raw(new Document(fields.get(random.nextInt(5)), random.nextBoolean() ? 1 : -1))))
                        .limited(10L * random.nextInt(3));
    }

    private static RawDocument raw(Document document) {
        return RawDocument.of(document.toBsonDocument());
    }

    private static long examined(Member member, FindQuery query) {
        try (Snapshot snapshot = member.snapshot();
                Execution execution = Selection.of(query, member.context(() -> {}))
                        .open(snapshot, snapshot.catalog().get(USERS))) {
            var _ = execution.count();
            return execution.counters().keysExamined() + execution.counters().docsExamined();
        }
    }

    private static Optional<IndexAdvice> advice(Member member, FindQuery query, long examined) {
        try (Snapshot snapshot = member.snapshot()) {
            CollectionEntry collection = snapshot.catalog().get(USERS);
            WastefulQueries.Shape shape =
                    new WastefulQueries.Shape(collection.ident(), List.of(), "", query.collation());
            return IndexableQuery.of(query)
                    .flatMap(indexable -> IndexAdvice.find(
                            snapshot,
                            collection,
                            new WastefulQueries.Example(shape, USERS, indexable, examined, 0),
                            () -> member.context(() -> {})));
        }
    }

    @Test
    void aLateDocumentWithTwoArraysRulesOutACompoundIndex(@TempDir Path directory) {
        try (TestMember fixture = new TestMember(directory)) {
            var _ = fixture.insert(
                    USERS,
                    IntStream.range(0, DOCUMENTS)
                            .mapToObj(i -> "{a: " + i + ", b: " + i + "}")
                            .toArray(String[]::new));
            var _ = fixture.insert(USERS, "{a: [-1], b: [-1]}");

            assertThat(advice(
                            fixture.member(),
                            FindQuery.of(FilterParser.parse(TestMember.document("{a: 1, b: 1}"))),
                            DOCUMENTS))
                    .map(found -> found.index().name())
                    .contains("a_1");
        }
    }

    @Test
    @Tag("long")
    void nineInTenSuggestionsCutTheWorkTenfold(@TempDir Path directory) {
        Random random = new Random(Seeds.fixed(1));
        int queries = Integer.getInteger("advice.queries", 60);
        List<String> missed = new ArrayList<>();
        int suggested = 0;
        try (TestMember fixture = new TestMember(directory)) {
            Member member = fixture.member();
            Operation operation = member.internal("test", Deadline.never(Clock.SYSTEM));
            var _ = member.inserter()
                    .insert(
                            USERS,
                            IntStream.range(0, DOCUMENTS)
                                    .mapToObj(id -> raw(document(random, id)))
                                    .toList(),
                            true,
                            operation);
            for (int i = 0; i < queries; i++) {
                FindQuery query = query(random);
                long before = examined(member, query);
                Optional<IndexDefinition> index = advice(member, query, before).map(IndexAdvice::index);
                if (index.isPresent()) {
                    suggested++;
                    var _ = member.indexes().create(USERS, List.of(index.get()), operation);
                    long after = examined(member, query);
                    assertThat(advice(member, query, after))
                            .map(IndexAdvice::index)
                            .isNotEqualTo(index);
                    var _ = member.indexes().dropAll(USERS, operation);
                    if (after * 10 > before) {
                        missed.add(query + " with " + index.get().name() + ": " + before + ", then " + after);
                    }
                }
            }
        }
        assertThat(suggested).isGreaterThan(queries / 3);
        assertThat(missed).hasSizeLessThanOrEqualTo(suggested / 10);
    }
}
