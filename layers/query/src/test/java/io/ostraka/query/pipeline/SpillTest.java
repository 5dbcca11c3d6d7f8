package io.ostraka.query.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.memory.MemoryPool;
import io.ostraka.query.TestRun;
import io.ostraka.query.execute.MemorySpill;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.ForeignCollections;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonTimestamp;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What goes to disk comes back as if it had stayed in memory. */
class SpillTest {
    private static final int DOCUMENTS = 30_000;
    private static final RunContext SMALL =
            new RunContext(0, new BsonTimestamp(0), () -> {}, new Random(1), new QueryLimits(16 << 20, 16 << 20, 100));

    /** About 24 MB, each key twice. */
    private static final List<RawDocument> INPUT = List.copyOf(documents());

    private static List<RawDocument> documents() {
        Random random = new Random(42);
        List<RawDocument> documents = new ArrayList<>();
        for (int i = 0; i < DOCUMENTS; i++) {
            documents.add(RawDocument.of(new BsonDocument("_id", new BsonInt32(i))
                    .append("k", new BsonInt32(random.nextInt(DOCUMENTS / 2)))
                    .append("text", new BsonString("x".repeat(700) + i))));
        }
        return documents;
    }

    private static List<RawDocument> run(RunContext context, String... stages) {
        List<RawDocument> pipeline = new ArrayList<>();
        for (String stage : stages) {
            pipeline.add(RawDocument.of(BsonDocument.parse(stage)));
        }
        return Pipeline.parse(pipeline).open(DocumentStream.of(INPUT), context).toList();
    }

    private static void isAsInMemory(String... stages) {
        MemorySpill spill = new MemorySpill();
        List<RawDocument> spilled = run(SMALL.with(spill), stages);
        assertThat(spill.begun()).isPositive();
        assertThat(spill.open()).isZero();
        assertThat(spilled).isEqualTo(run(TestRun.CONTEXT, stages));
    }

    @Test
    void sortsKeepTheOrderOfEqualKeys() {
        isAsInMemory("{$sort: {k: 1}}", "{$project: {k: 1}}");
        isAsInMemory("{$sort: {k: -1, text: 1}}", "{$project: {k: 1}}");
    }

    @Test
    void sortsOfTheFirstFewStopThere() {
        isAsInMemory("{$sort: {k: 1}}", "{$limit: 25000}", "{$project: {k: 1}}");
    }

    @Test
    void groupsComeTogetherAgain() {
        isAsInMemory(
                "{$group: {_id: '$k', n: {$sum: 1}, first: {$first: '$_id'}, last: {$last: '$_id'}, all: {$push: '$text'}, whole: {$push: '$$ROOT'},"
                        + " set: {$addToSet: '$_id'}, avg: {$avg: '$_id'}, max: {$max: '$text'},"
                        + " top: {$top: {sortBy: {_id: -1}, output: '$_id'}}, dev: {$stdDevPop: '$_id'}}}",
                "{$sort: {_id: 1}}",
                "{$project: {first: 1, last: 1, n: 1, set: 1, avg: 1, top: 1, max: {$strLenCP: '$max'}, all: {$size: '$all'},"
                        + " dev: {$round: ['$dev', 6]}}}");
    }

    /** With a group for each document and the small budget, the partitions spill too. */
    @ParameterizedTest
    @CsvSource({"k, 32, 16", "_id, 2, 17"})
    void manySmallGroupsArePartitioned(String field, int budgetMegabytes, int files) {
        String[] stages = {
            "{$set: {key: {$cond: [{$eq: [{$mod: ['$_id', 2]}, 0]}, '$" + field + "', {$toDouble: '$" + field + "'}]},"
                    + " some: {$cond: [{$eq: [{$mod: ['$_id', 3]}, 0]}, '$$REMOVE', {n: ['$_id']}]}}}",
            "{$group: {_id: '$key', n: {$sum: 1}, first: {$first: '$some'}, last: {$last: '$some'}, avg: {$avg: '$_id'},"
                    + " min: {$min: '$some'}}}"
        };
        MemorySpill spill = new MemorySpill();
        List<RawDocument> spilled =
                run(TestRun.within(new MemoryPool((long) budgetMegabytes << 20)).with(spill), stages);
        List<RawDocument> expected = run(TestRun.CONTEXT, stages);
        assertThat(spilled).hasSameSizeAs(expected);
        assertThat(Set.copyOf(spilled).equals(Set.copyOf(expected))).isTrue();
        assertThat(spill.begun()).isGreaterThanOrEqualTo(files);
        assertThat(spill.open()).isZero();
    }

    @Test
    void windowsAndBucketsComeOneByOne() {
        isAsInMemory(
                "{$setWindowFields: {partitionBy: {$mod: ['$k', 10]}, sortBy: {k: 1}, output: {n: {$sum: 1, window: {documents:"
                        + " [-5, 0]}}, r: {$rank: {}}}}}",
                "{$project: {n: 1, r: 1}}");
        isAsInMemory("{$bucketAuto: {groupBy: '$k', buckets: 7, output: {n: {$sum: 1}, ids: {$push: '$_id'}}}}");
        isAsInMemory("{$bucketAuto: {groupBy: '$k', buckets: 7, granularity: 'R10'}}");
        isAsInMemory("{$fill: {partitionBy: {$mod: ['$k', 10]}, sortBy: {_id: 1}, output: {v: {method: 'locf'}}}}");
    }

    @Test
    void whatIsHeldWholeIsReadFromDisk() {
        isAsInMemory(
                "{$setWindowFields: {sortBy: {k: 1}, output: {n: {$sum: '$k', window: {documents: [-5, 5]}}, r: {$denseRank: {}},"
                        + " near: {$push: '$_id', window: {range: [-1, 1]}}, next: {$shift: {output: '$text', by: 1}}}}}",
                "{$project: {n: 1, r: 1, near: 1, next: {$strLenCP: {$ifNull: ['$next', '']}}}}");
        isAsInMemory(
                "{$fill: {sortBy: {_id: 1}, output: {v: {method: 'locf'}, text: {method: 'locf'}}}}",
                "{$project: {v: 1}}");
        isAsInMemory(
                "{$facet: {few: [{$match: {k: 5}}, {$project: {k: 1}}], sum: [{$group: {_id: null, k: {$sum: '$k'}}}]}}");
        isAsInMemory("{$densify: {field: 'k', range: {step: 1, bounds: 'full'}}}", "{$project: {k: 1}}");
        isAsInMemory(
                "{$densify: {field: 'k', partitionByFields: ['none'], range: {step: 3, bounds: 'partition'}}}",
                "{$project: {k: 1}}");
    }

    private static List<RawDocument> joined(RunContext context, String join) {
        RunContext others = context.with((ForeignCollections) (_, stages, let) ->
                Pipeline.parse(stages, Variables.of(let, context)).open(DocumentStream.of(INPUT), context));
        List<RawDocument> pipeline = new ArrayList<>();
        for (String stage : List.of(
                join,
                "{$unwind: {path: '$all', includeArrayIndex: 'i', preserveNullAndEmptyArrays: true}}",
                "{$group: {_id: '$_id', n: {$sum: 1}, last: {$max: '$i'}, ids: {$sum: '$all._id'}}}",
                "{$sort: {_id: 1}}")) {
            pipeline.add(RawDocument.of(BsonDocument.parse(stage)));
        }
        List<RawDocument> input = List.of(
                RawDocument.of(BsonDocument.parse("{_id: 1, k: 0}")),
                RawDocument.of(BsonDocument.parse("{_id: 2, k: 0}")));
        return Pipeline.parse(pipeline).open(DocumentStream.of(input), others).toList();
    }

    @Test
    void whatIsJoinedAndUnwoundNeedNotFitIntoADocument() {
        long ids = (long) DOCUMENTS * (DOCUMENTS - 1) / 2;
        for (String join : List.of(
                "{$lookup: {from: 'others', pipeline: [], as: 'all'}}",
                "{$lookup: {from: 'others', let: {k: '$k'}, pipeline: [{$match: {$expr: {$gte: ['$k', '$$k']}}}], as: 'all'}}",
                "{$graphLookup: {from: 'others', startWith: {$range: [0, " + DOCUMENTS
                        + "]}, connectFromField: 'none', connectToField: 'k', as: 'all'}}")) {
            MemorySpill spill = new MemorySpill();
            List<RawDocument> found = joined(SMALL.with(spill), join);
            assertThat(spill.begun()).isEqualTo(join.contains("let") ? 0 : join.contains("graph") ? 2 : 1);
            assertThat(spill.open()).isZero();
            assertThat(found).hasSize(2);
            for (RawDocument each : found) {
                assertThat(each.get("n").asInt32().getValue()).isEqualTo(DOCUMENTS);
                assertThat(each.get("last").asInt64().getValue()).isEqualTo(DOCUMENTS - 1);
                assertThat(each.get("ids").asNumber().longValue()).isEqualTo(ids);
            }
        }
    }

    @Test
    void whereMemoryIsShortTheyGoSooner() {
        for (String stage : List.of(
                "{$sort: {k: 1}}",
                "{$group: {_id: '$text', n: {$sum: '$k'}}}",
                "{$setWindowFields: {sortBy: {k: 1}, output: {n: {$sum: '$k', window: {documents: [-1, 1]}}}}}")) {
            MemorySpill enough = new MemorySpill();
            List<RawDocument> held =
                    run(TestRun.CONTEXT.with(enough), stage, "{$sort: {_id: 1}}", "{$project: {n: 1}}");
            assertThat(enough.begun()).isZero();
            MemorySpill few = new MemorySpill();
            RunContext tight = TestRun.within(new MemoryPool(32 << 20));
            assertThat(run(tight.with(few), stage, "{$sort: {_id: 1}}", "{$project: {n: 1}}"))
                    .isEqualTo(held);
            assertThat(few.begun()).isPositive();
            assertThat(few.open()).isZero();
        }
    }

    @Test
    void withoutSpaceTheyEndWithAnError() {
        assertThatThrownBy(() -> run(SMALL, "{$sort: {k: 1}}"))
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.code().number()).isEqualTo(292));
        assertThatThrownBy(() -> run(SMALL, "{$group: {_id: '$_id', all: {$push: '$text'}}}"))
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.code().number()).isEqualTo(292));
    }

    @Test
    void whatIsNotReadToItsEndGivesItsSpaceBack() {
        MemorySpill spill = new MemorySpill();
        DocumentStream stream = Pipeline.parse(List.of(RawDocument.of(BsonDocument.parse("{$sort: {k: 1}}"))))
                .open(DocumentStream.of(INPUT), SMALL.with(spill));
        assertThat(stream.next()).isNotNull();
        assertThat(spill.open()).isPositive();
        stream.close();
        assertThat(spill.open()).isZero();
    }
}
