package io.ostraka.query.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.AnyQuery;
import io.ostraka.query.TestRun;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Passing rows between stages gives the same bytes as encoding a document after each. */
class PipelineRowTest {
    private static final List<RawDocument> STAGES = TestRun.docs("""
            [{$set: {a: '$b', b: '$a'}}, {$set: {x: '$a.b', a: '$$REMOVE'}}, {$set: {y: 1, a: {$size: [['$c']]}}},
             {$set: {'a.c': '$x', x: '$$ROOT'}}, {$set: {c: ['$a', '$y']}}, {$unset: ['b', 'a.b']}, {$unset: 'y'},
             {$project: {c: 1, a: '$a', y: 1}}, {$project: {_id: 0, 'a.b': 1, b: 1, x: 1}},
             {$unwind: '$a'}, {$unwind: {path: '$c', includeArrayIndex: 'y', preserveNullAndEmptyArrays: true}},
             {$unwind: {path: '$a.b', includeArrayIndex: 'x.i', preserveNullAndEmptyArrays: true}},
             {$match: {a: {$ne: 1}, x: {$exists: false}}}, {$match: {$expr: {$gte: ['$c', '$b']}}}, {$skip: 1},
             {$lookup: {from: 'c', pipeline: [], as: 'a.b'}}, {$sort: {y: 1, c: -1}}, {$replaceWith: {a: '$$ROOT', c: '$c'}},
             {$group: {_id: '$a', b: {$push: '$$ROOT'}, c: {$top: {sortBy: {y: 1}, output: '$c'}}}}]
            """);
    private static final RunContext CONTEXT =
            TestRun.CONTEXT.with((_, _, _) -> DocumentStream.of(TestRun.docs("[{b: 1}]")));

    private static List<RawDocument> run(List<RawDocument> stages, List<RawDocument> input) {
        return Pipeline.parse(stages).open(DocumentStream.of(input), CONTEXT).toList();
    }

    @Test
    void aRowEqualsTheDocumentThatEachStageWouldEncode() {
        for (int seed = 0; seed < 2_000; seed++) {
            AnyQuery any = new AnyQuery(seed);
            List<RawDocument> input = any.documents(5);
            List<RawDocument> stages =
                    Stream.generate(() -> any.one(STAGES)).limit(5).toList();
            List<RawDocument> expected = input;
            for (RawDocument stage : stages) {
                expected = run(List.of(stage), expected);
            }
            assertThat(run(stages, input)).as("seed %d", seed).isEqualTo(expected);
        }
    }

    @Test
    void computedFieldsFailInTheOrderOfTheirSpecification() {
        assertThatThrownBy(() -> run(
                        TestRun.docs("[{$set: {b: {$size: '$a'}, a: {$divide: [1, '$a']}}}]"),
                        TestRun.docs("[{a: 0}]")))
                .hasMessageContaining("$size");
    }

    @Test
    void manyBucketsHoldTheValuesWithinTheirBoundaries() {
        List<RawDocument> input = IntStream.range(-2, 202)
                .mapToObj(i -> TestRun.doc("{a: " + i + "}"))
                .toList();
        List<Integer> boundaries =
                IntStream.rangeClosed(0, 100).map(i -> 2 * i).boxed().toList();
        List<RawDocument> expected = new ArrayList<>(List.of(TestRun.doc("{_id: null, count: 4}")));
        boundaries.subList(0, 100).forEach(low -> expected.add(TestRun.doc("{_id: " + low + ", count: 2}")));
        assertThat(run(
                        TestRun.docs("[{$bucket: {groupBy: '$a', default: null, boundaries: " + boundaries + "}}]"),
                        input))
                .isEqualTo(expected);
    }
}
