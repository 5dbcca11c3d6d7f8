package io.ostraka.query.pipeline;

import static io.ostraka.core.error.ErrorCode.MAX_TIME_MS_EXPIRED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.core.memory.MemoryUse;
import io.ostraka.query.TestRun;
import io.ostraka.query.execute.MemorySpill;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.sort.BoundedSort;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import org.bson.BsonArray;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Operators give the same results on both sides of their buffer, batch and memory limits, or fail cleanly. */
class OperatorLimitsTest {
    private static final int KB = 1 << 10;
    private static final int MB = 1 << 20;

    private static List<RawDocument> documents(int count, int textLength) {
        Random random = new Random(count);
        String text = "x".repeat(textLength);
        return IntStream.range(0, count)
                .mapToObj(id -> new RawBuilder()
                        .put("_id", id)
                        .put("k", random.nextInt(count))
                        .put("text", text)
                        .build())
                .toList();
    }

    private static DocumentStream open(String stages, List<RawDocument> input, RunContext context) {
        RunContext joining =
                context.with((_, pipeline, _) -> Pipeline.parse(pipeline).open(DocumentStream.of(input), context));
        return Pipeline.parse(BsonArray.parse("[" + stages + "]").stream()
                        .map(stage -> RawDocument.of(stage.asDocument()))
                        .toList())
                .open(DocumentStream.of(input), joining);
    }

    private static List<RawDocument> run(String stages, List<RawDocument> input) {
        return open(stages, input, TestRun.CONTEXT).toList();
    }

    private static void assertFails(int code, String stages, List<RawDocument> input, MemoryPool budget) {
        MemorySpill spill = new MemorySpill();
        assertThatThrownBy(() ->
                        open(stages, input, TestRun.within(budget).with(spill)).toList())
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.number()).isEqualTo(code));
        assertThat(budget.reserved(MemoryUse.OPERATORS)).isZero();
        assertThat(spill.open()).isZero();
    }

    @Provide
    Arbitrary<String> spillingStages() {
        return Arbitraries.of(
                "{$sort: {k: 1}}",
                "{$sample: {size: 100000}}, {$sort: {_id: 1}}",
                "{$group: {_id: '$k', first: {$first: '$$ROOT'}, all: {$push: '$_id'}}}, {$sort: {_id: 1}}",
                "{$bucketAuto: {groupBy: '$k', buckets: 2, output: {ids: {$push: '$_id'}}}}",
                "{$setWindowFields: {sortBy: {k: 1}, output: {t: {$shift: {output: '$text', by: 1}}}}}",
                "{$facet: {n: [{$count: 'n'}], top: [{$sort: {k: -1}}, {$limit: 2}]}}");
    }

    @Property(tries = 40, seed = "1")
    void resultsDoNotDependOnTheBudget(
            @ForAll("spillingStages") String stages,
            @ForAll @IntRange(min = 1, max = 1500) int count,
            @ForAll @IntRange(max = 8 * MB) int capacity) {
        List<RawDocument> input = documents(count, 4 * KB);
        MemoryPool budget = new MemoryPool(capacity);
        MemorySpill spill = new MemorySpill();
        assertThat(open(stages, input, TestRun.within(budget).with(spill)).toList())
                .isEqualTo(run(stages, input));
        assertThat(budget.reserved(MemoryUse.OPERATORS)).isZero();
        assertThat(spill.open()).isZero();
    }

    /** Without a budget every document becomes a run, and 16 runs of one level are merged. */
    @ParameterizedTest
    @ValueSource(ints = {1, 15, 16, 17, 255, 256, 257})
    void mergingRunsIsStableAndKeepsFewFilesOpen(int runs) {
        List<RawDocument> input = documents(runs, 0);
        MemorySpill spill = new MemorySpill();
        try (BoundedSort<RawDocument> sort = new BoundedSort<>(
                0,
                StageStreams.DocumentForm.INSTANCE,
                TestRun.within(new MemoryPool(0)).with(spill))) {
            input.forEach(document -> sort.add(KeyString.of(document.get("k")), document, MB));
            assertThat(spill.open()).isBetween(1, 30);
            assertThat(sort.inOrder()).toIterable().containsExactlyElementsOf(run("{$sort: {k: 1, _id: 1}}", input));
        }
    }

    @Test
    void largeRowsAreMergedInSeveralPasses() {
        List<RawDocument> input = documents(30, MB);
        assertThat(open(
                                "{$sort: {k: 1}}",
                                input,
                                TestRun.within(new MemoryPool(6 * MB)).with(new MemorySpill()))
                        .toList())
                .isEqualTo(run("{$sort: {k: 1}}", input));
    }

    @Test
    void closingAnUnfinishedCursorReleasesItsMemory() {
        MemoryPool budget = new MemoryPool(64 * MB);
        try (DocumentStream stream = open("{$sort: {k: 1}}", documents(1000, 4 * KB), TestRun.within(budget))) {
            stream.next();
            assertThat(budget.reserved(MemoryUse.OPERATORS)).isGreaterThan(3 * MB);
        }
        assertThat(budget.reserved(MemoryUse.OPERATORS)).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"localField: 'k', foreignField: 'k'", "let: {k: '$k'}, pipeline: []", "pipeline: []"})
    void aChainOfJoinsIsChargedForItsWholeRow(String join) {
        List<RawDocument> input = documents(1, MB);
        List<String> stages = IntStream.range(0, 12)
                .mapToObj(i -> "{$lookup: {from: 'c', as: 'j" + i + "', " + join + "}}")
                .toList();

        assertFails(146, String.join(",", stages), input, new MemoryPool(24 * MB));
        assertThat(open(String.join(",", stages), input, TestRun.within(new MemoryPool(128 * MB)))
                        .toList())
                .hasSize(1);
    }

    @Test
    void rowsThatWaitForAJoinAreLimitedByTheirHeapSize() {
        int emptyDocuments = 200;
        long heapBytesPerRow = emptyDocuments * 80L;
        List<RawDocument> input = documents(2100, 0);
        AtomicInteger read = new AtomicInteger();
        DocumentStream source = DocumentStream.of(
                () -> input.stream().peek(_ -> read.incrementAndGet()).iterator());
        Pipeline pipeline = Pipeline.parse(TestRun.docs("[{$set: {x: {$map: {input: {$range: ['$_id', {$add: ['$_id', "
                + emptyDocuments + "]}]}, in: {a: '$missing'}}}}},"
                + "{$lookup: {from: 'c', localField: 'k', foreignField: 'k', as: 'j'}}]"));

        try (DocumentStream joined =
                pipeline.open(source, TestRun.CONTEXT.with((_, _, _) -> DocumentStream.of(List.of())))) {
            for (int returned = 1; joined.next() != null; returned++) {
                assertThat((read.get() - returned) * heapBytesPerRow).isLessThan(4 * MB);
            }
        }
        assertThat(read).hasValue(input.size());
    }

    @Property(tries = 15, seed = "2")
    void shortAndLongWindowsAgreeWithPlainSums(
            @ForAll @IntRange(min = 28, max = 36) int width, @ForAll @IntRange(min = 30, max = 100) int count) {
        List<RawDocument> input = documents(count, 0);
        List<RawDocument> output = run(
                "{$setWindowFields: {sortBy: {_id: 1}, output: {sum: {$sum: '$k', window: {documents: [" + (1 - width)
                        + ", 0]}}}}}",
                input);
        for (int i = 0; i < count; i++) {
            assertThat(output.get(i).find("sum").int32())
                    .isEqualTo(input.subList(Math.max(0, i + 1 - width), i + 1).stream()
                            .mapToInt(document -> document.find("k").int32())
                            .sum());
        }
    }

    /** Batches double up to 1,000 documents or 4 MB, and unwound matches arrive in parts of 1 MB. */
    @ParameterizedTest
    @CsvSource({
        "1022, 0",
        "1023, 0",
        "1024, 0",
        "2023, 0",
        "2024, 0",
        "70, 130000",
        "70, 140000",
        "8, 524000",
        "8, 525000",
        "8, 1048576"
    })
    void joinsAreCompleteAcrossBatchAndPartLimits(int count, int textLength) {
        List<RawDocument> input = documents(count, textLength);
        assertThat(run(
                        "{$lookup: {from: 'c', localField: '_id', foreignField: 'k', as: 'j'}}, {$unwind: '$j'}, {$replaceWith: '$j'}",
                        input))
                .isEqualTo(run("{$sort: {k: 1, _id: 1}}", input));
    }

    /** A frontier is queried in batches of 65,536 numbers. */
    @ParameterizedTest
    @ValueSource(ints = {65_530, 65_536, 65_540})
    void graphLookupSearchesItsWholeFrontier(int values) {
        assertThat(run(
                        "{$limit: 1}, {$graphLookup: {from: 'c', startWith: {$range: [" + (values - 1)
                                + ", -1, -1]}, connectFromField: 'none', connectToField: '_id', as: 'j'}}, {$unwind: '$j'}",
                        documents(10, 0)))
                .hasSize(10);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$group: {_id: 1, a: {$push: '$text'}}}",
                "{$group: {_id: 1, a: {$push: '$$ROOT'}}}",
                "{$group: {_id: 1, a: {$addToSet: '$$ROOT'}}}",
                "{$group: {_id: 1, a: {$lastN: {input: '$text', n: 99}}}}",
                "{$bucketAuto: {groupBy: '$k', buckets: 1, output: {a: {$maxN: {input: '$text', n: 99}}}}}",
                "{$setWindowFields: {output: {a: {$push: '$text'}}}}",
                "{$facet: {a: [{$skip: 0}]}}",
                "{$lookup: {from: 'c', pipeline: [], as: 'a'}}",
                "{$graphLookup: {from: 'c', startWith: '$text', connectFromField: 'k', connectToField: 'text', as: 'a'}}",
                "{$set: {a: {$range: [0, 1000000]}}}",
                "{$set: {a: {$split: ['$text', 'x']}}}",
                "{$set: {a: {$regexFindAll: {input: '$text', regex: 'x'}}}}",
                "{$set: {a: {$map: {input: {$range: [0, 100]}, in: '$text'}}}}"
            })
    void valuesThatCannotSpillFailWhenTheBudgetIsExhausted(String stage) {
        assertFails(146, stage, documents(50, 100 * KB), new MemoryPool(4 * MB));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
    1     | ['$$value']                                | 190 | 201 | 15
    'x'   | {$concat: ['$$value', '$$value']}          | 23  | 24  | 16493
    [1]   | {$concatArrays: ['$$value', '$$value']}    | 22  | 23  | 146
    '$text' | {a: '$$value', b: '$$value'}             | 6   | 7   | 146
    """)
    void growingValuesStopAtTheirLimit(String initial, String step, int allowed, int excessive, int code) {
        String stage = "{$project: {a: {$type: {$reduce: {input: {$range: [0, STEPS]}, initialValue: " + initial
                + ", in: " + step + "}}}}}";
        MemoryPool budget = new MemoryPool(1000 * MB);
        assertThat(open(stage.replace("STEPS", "" + allowed), documents(1, MB), TestRun.within(budget))
                        .toList())
                .hasSize(1);
        assertFails(code, stage.replace("STEPS", "" + excessive), documents(1, MB), budget);
    }

    @Test
    void anOversizedPushFailsBeforeItsInputEnds() {
        assertFails(
                146,
                "{$group: {_id: 1, a: {$push: '$text'}}}",
                Collections.nCopies(1_000_000, documents(1, MB).getFirst()),
                new MemoryPool(64 * MB));
    }

    @ParameterizedTest
    @ValueSource(strings = {"$map: {in: 1", "$filter: {cond: false", "$reduce: {initialValue: 1, in: '$$value'"})
    void loopsWithinOneExpressionObeyTheDeadline(String loop) {
        RunContext expired = TestRun.CONTEXT.with(() -> {
            throw MAX_TIME_MS_EXPIRED.because("expired");
        });
        String stage = "{$set: {a: {" + loop + ", input: " + Collections.nCopies(10_000, 0) + "}}}}";
        assertThatThrownBy(() -> open(stage, documents(1, 0), expired).toList()).hasMessage("expired");
    }
}
