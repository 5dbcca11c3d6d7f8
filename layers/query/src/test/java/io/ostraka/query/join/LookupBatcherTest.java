package io.ostraka.query.join;

import static io.ostraka.query.TestRun.CONTEXT;
import static io.ostraka.query.TestRun.docs;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.AnyQuery;
import io.ostraka.query.collation.Collation;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.ForeignCollections;
import io.ostraka.query.run.RunContext;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What many documents are joined with at once is what each is joined with alone. */
class LookupBatcherTest {
    private static final List<String> FIELDS = List.of("_id", "a", "b", "c", "a.b", "b.c", "c.a");

    private static final RunContext FOLDING =
            CONTEXT.with(Collation.of(Optional.of(RawDocument.of(BsonDocument.parse("{locale: 'en', strength: 1}")))));

    private static List<RawDocument> join(
            List<RawDocument> documents, List<RawDocument> others, String pipeline, RunContext context) {
        ForeignCollections foreign = (_, stages, let) ->
                Pipeline.parse(stages, Variables.of(let, context)).open(DocumentStream.of(others), context);
        return Pipeline.parse(docs(pipeline))
                .open(DocumentStream.of(documents), context.with(foreign))
                .toList();
    }

    @Property(tries = 700)
    void eachIsJoinedAsIfItWereAlone(@ForAll long seed) {
        AnyQuery any = new AnyQuery(seed);
        List<RawDocument> documents = any.documents(30);
        List<RawDocument> others = any.documents(20);
        String join = "{$lookup: {from: 'others', localField: '%s', foreignField: '%s', as: 'all'}}"
                .formatted(any.one(FIELDS), any.one(FIELDS));
        String correlated = "[{$lookup: {from: 'others', let: {v: '$" + any.one(FIELDS)
                + "'}, as: 'all', pipeline: [{$match: {_id: {$gt: 2}, $expr: {$and: [{$eq: ['$$v', '$" + any.one(FIELDS)
                + "']}]}}}, {$sort: {_id: -1}}, {$limit: 2}, {$set: {v: '$$v'}}]}}]";
        String nested = "[{$lookup: {from: 'others', let: {v: '$" + any.one(FIELDS)
                + "'}, as: 'all', pipeline: [{$match: {$expr: {$eq: ['$" + any.one(FIELDS)
                + "', '$$v.b']}}}, {$unset: 'c'}]}}]";
        String grouped = nested.replace("pipeline: [", "pipeline: [{$group: {_id: '$a', b: {$first: '$b'}}}, ");
        String counted = "[" + join.replace("as:", "pipeline: [{$count: 'n'}], as:") + "]";
        for (String pipeline :
                List.of("[" + join + "]", correlated, nested, grouped, counted, "[" + join + ", {$unwind: '$all'}]")) {
            for (RunContext context : List.of(CONTEXT, FOLDING)) {
                List<RawDocument> alone = new ArrayList<>();
                documents.forEach(each -> alone.addAll(join(List.of(each), others, pipeline, context)));
                assertThat(join(documents, others, pipeline, context))
                        .as("%s of %s with %s", pipeline, documents, others)
                        .isEqualTo(alone);
            }
        }
    }

    @Property(tries = 300)
    void eachGraphIsSearchedAsIfItWereAlone(@ForAll long seed) {
        AnyQuery any = new AnyQuery(seed);
        List<RawDocument> documents = any.documents(30);
        List<RawDocument> others = any.documents(20);
        String pipeline = "[{$graphLookup: {from: 'others', startWith: '$" + any.one(FIELDS) + "', connectFromField: '"
                + any.one(FIELDS) + "', connectToField: '" + any.one(FIELDS)
                + "', depthField: 'depth', as: 'all'}}, {$unwind: '$all'}]";
        RunContext context = any.one(List.of(CONTEXT, FOLDING));
        List<RawDocument> alone = new ArrayList<>();
        documents.forEach(each -> alone.addAll(join(List.of(each), others, pipeline, context)));
        assertThat(join(documents, others, pipeline, context)).as(pipeline).containsExactlyInAnyOrderElementsOf(alone);
    }

    @ParameterizedTest
    @CsvSource({"10, 1", "5000, 10"})
    void manyAskSeldom(int count, int queries) {
        List<RawDocument> documents = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            documents.add(RawDocument.of(new BsonDocument("_id", new BsonInt32(i))));
        }
        AtomicInteger asked = new AtomicInteger();
        ForeignCollections foreign = (_, stages, _) -> {
            int unused = asked.incrementAndGet();
            return Pipeline.parse(stages).open(DocumentStream.of(documents), CONTEXT);
        };
        List<RawDocument> found = Pipeline.parse(
                        docs("[{$lookup: {from: 'others', localField: '_id', foreignField: '_id', as: 'all'}},"
                                + " {$match: {$expr: {$eq: [['$_id'], '$all._id']}}}]"))
                .open(DocumentStream.of(documents), CONTEXT.with(foreign))
                .toList();
        assertThat(found).hasSameSizeAs(documents);
        assertThat(asked).hasValue(queries);
    }

    /** What belongs to a batch may be more than is held; then each is looked up alone. */
    @Test
    void manyThatHaveMuchAreJoinedAsWell() {
        List<RawDocument> documents = new ArrayList<>();
        List<RawDocument> others = new ArrayList<>();
        String text = "x".repeat(1 << 20);
        for (int i = 0; i < 40; i++) {
            documents.add(RawDocument.of(BsonDocument.parse("{_id: %d}".formatted(i))));
            others.add(RawDocument.of(BsonDocument.parse("{_id: %d, text: '%s'}".formatted(i, text))));
        }
        assertThat(join(
                        documents,
                        others,
                        "[{$lookup: {from: 'others', localField: '_id', foreignField: '_id', as: 'all'}},"
                                + " {$project: {n: {$size: '$all'}}}, {$match: {n: 1}}]",
                        CONTEXT))
                .hasSameSizeAs(documents);
    }

    @Test
    void rowsThatShareALargeSiblingAreBatchedWithoutCopyingIt() {
        String lines = IntStream.range(0, 2_000)
                .mapToObj(i -> "{k: " + i % 2 + "}")
                .toList()
                .toString();
        List<RawDocument> report = docs("[{r: {lines: " + lines + ", text: '" + "x".repeat(5 << 20) + "'}}]");
        AtomicInteger queries = new AtomicInteger();
        ForeignCollections foreign = (_, stages, _) -> {
            queries.incrementAndGet();
            return Pipeline.parse(stages).open(DocumentStream.of(docs("[{_id: 1}]")), CONTEXT);
        };
        Pipeline pipeline = Pipeline.parse(docs(
                "[{$unwind: '$r.lines'}, {$lookup: {from: 'others', localField: 'r.lines.k', foreignField: '_id', as: 'all'}},"
                        + " {$group: {_id: '$r.lines.k', n: {$sum: {$size: '$all'}}}}]"));
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        assertThat(pipeline.open(DocumentStream.of(report), CONTEXT.with(foreign))
                        .toList())
                .isEqualTo(docs("[{_id: 0, n: 0}, {_id: 1, n: 1000}]"));
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(200L << 20);
        assertThat(queries.get()).isLessThan(15);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "let: {v: {$concat: ['$r.text', '$r.lines']}}, pipeline: [{$match: {$expr: {$eq: ['$_id', '$$v']}}}]",
                "localField: 'r', foreignField: '_id'",
                "localField: 'r.members', foreignField: '_id'"
            })
    void largeJoinValuesFromASharedFieldLimitTheBatch(String condition) {
        List<String> lines =
                IntStream.range(0, 500).mapToObj(i -> "'" + i + "'").toList();
        List<String> members = IntStream.range(0, 10)
                .mapToObj(i -> "'" + i + "y".repeat(20 << 10) + "'")
                .toList();
        List<RawDocument> report =
                docs("[{r: {lines: " + lines + ", members: " + members + ", text: '" + "x".repeat(200 << 10) + "'}}]");
        ForeignCollections foreign = (_, _, _) -> DocumentStream.of(List.of());
        Pipeline pipeline = Pipeline.parse(docs("[{$unwind: '$r.lines'}, {$lookup: {from: 'others', " + condition
                + ", as: 'all'}}, {$project: {all: 1}}]"));

        assertSmallBatches(pipeline.open(DocumentStream.of(report), CONTEXT.with(foreign)), lines.size());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$set: {all: {$last: '$all'}}}",
                "{$unwind: '$all'}, {$match: {$expr: {$gt: ['$all._id', '$lines']}}}"
            })
    void aSmallPartOfAnEarlierJoinCountsAllThatItKeepsAlive(String narrowing) {
        List<RawDocument> report =
                docs("[{lines: " + Collections.nCopies(300, 1) + ", text: '" + "x".repeat(20 << 10) + "'}]");
        List<RawDocument> matches = docs("[{_id: 1, k: 1, text: '" + "y".repeat(500 << 10) + "'}, {_id: 2, k: 1}]");
        ForeignCollections foreign =
                (from, _, _) -> DocumentStream.of(from.equals(Optional.of("first")) ? matches : List.of());
        Pipeline pipeline = Pipeline.parse(docs(
                "[{$unwind: '$lines'}, {$lookup: {from: 'first', localField: 'lines', foreignField: 'k', as: 'all'}}, "
                        + narrowing
                        + ", {$lookup: {from: 'second', localField: 'all._id', foreignField: '_id', as: 'next'}},"
                        + " {$project: {next: 1}}]"));

        assertSmallBatches(pipeline.open(DocumentStream.of(report), CONTEXT.with(foreign)), 300);
    }

    private static void assertSmallBatches(DocumentStream rows, int count) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        try (rows) {
            for (int row = 0; row < count; row++) {
                long before = threads.getCurrentThreadAllocatedBytes();
                assertThat(rows.next()).isNotNull();
                assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(48L << 20);
            }
        }
    }
}
