package io.ostraka.query;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.query.expression.ExpressionParser;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.run.DocumentStream;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An array eight times as long takes at most twelve times the work. Work is counted in allocated bytes, because reading
 * or copying an element allocates.
 */
class LinearWorkTest {
    private static final RawDocument TINY = document(128);
    private static final RawDocument SHORT = document(2_000);
    private static final RawDocument LONG = document(16_000);

    private static final List<String> ARGUMENTS = List.of(
            "'$a'",
            "'$pairs'",
            "'$object'",
            "['$a', '$b']",
            "['$object', '$object']",
            "['$a', '$last']",
            "['$last', '$a']",
            "[0, '$last']",
            "{input: '$a', n: '$last'}",
            "{input: '$a', sortBy: -1}",
            "{input: '$pairs', sortBy: {v: -1}}",
            "{inputs: ['$a', '$b']}",
            "{input: '$a', method: 'approximate'}",
            "{input: '$a', method: 'approximate', p: [0.5]}",
            "{input: '$object', field: 'k1'}",
            "{input: '$object', field: 'k1', value: 1}",
            "{input: '$a', in: {$arrayElemAt: ['$pairs', '$$this']}}",
            "{input: '$pairs', in: {$getField: {input: '$object', field: '$$this.k'}}}",
            "{input: '$a', cond: {$lt: ['$$this', {$size: '$b'}]}}",
            "{input: '$a', initialValue: 0, in: {$add: ['$$value', {$last: '$b'}]}}");

    private static RawDocument document(int length) {
        BsonDocument object = new BsonDocument();
        IntStream.range(0, length).forEach(i -> object.put("k" + i, new BsonInt32(i)));
        BsonArray numbers = array(length, BsonInt32::new);
        return RawDocument.of(new BsonDocument("a", numbers)
                .append("b", numbers)
                .append("o", new BsonDocument("a", numbers))
                .append("both", new BsonDocument("a", numbers).append("b", numbers))
                .append(
                        "pairs",
                        array(
                                length,
                                i -> new BsonDocument("k", new BsonString("k" + i)).append("v", new BsonInt32(i))))
                .append(
                        "report",
                        new BsonDocument("b", numbers)
                                .append(
                                        "lines",
                                        array(length, i -> BsonDocument.parse(i % 2 == 0 ? "{a: []}" : "{a: [1]}"))))
                .append("object", object)
                .append("last", new BsonInt32(length - 1)));
    }

    private static BsonArray array(int length, IntFunction<BsonValue> element) {
        return new BsonArray(IntStream.range(0, length).mapToObj(element).toList());
    }

    private static long work(String stages, RawDocument input) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        Pipeline pipeline = Pipeline.parse(TestRun.docs("[" + stages + "]"));
        long before = threads.getCurrentThreadAllocatedBytes();
        assertThat(pipeline.open(DocumentStream.of(List.of(input)), TestRun.CONTEXT)
                        .toList())
                .isNotEmpty();
        return threads.getCurrentThreadAllocatedBytes() - before;
    }

    /** The short array comes first, because compiled code allocates less. */
    private static void assertLinear(String stages) {
        long limit = 12 * work(stages, SHORT);
        assertThat(work(stages, LONG)).as(stages).isLessThanOrEqualTo(limit);
    }

    private static boolean isValid(String stages) {
        try {
            var _ = work(stages, TINY);
            return true;
        } catch (CommandException rejected) {
            return false;
        }
    }

    @Test
    void everyOperatorIsLinear() {
        Set<String> measured = new TreeSet<>();
        for (String operator : ExpressionParser.names()) {
            for (String arguments : ARGUMENTS) {
                String stage = "{$project: {result: {" + operator + ": " + arguments + "}}}";
                if (isValid(stage)) {
                    assertLinear(stage);
                    measured.add(operator);
                }
            }
        }
        assertThat(measured)
                .contains(
                        "$arrayToObject",
                        "$filter",
                        "$map",
                        "$maxN",
                        "$median",
                        "$range",
                        "$reduce",
                        "$setField",
                        "$setIsSubset",
                        "$sortArray",
                        "$zip");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$unwind: '$a'}, {$count: 'n'}",
                "{$unwind: '$o.a'}, {$group: {_id: '$o.a'}}",
                "{$unwind: '$a'}, {$group: {_id: null, b: {$first: '$b'}, all: {$first: '$$ROOT'}}}",
                "{$unwind: '$a'}, {$group: {_id: null, list: {$push: '$a'}, set: {$addToSet: '$a'}}}",
                "{$unwind: '$a'}, {$set: {c: '$b'}}, {$match: {a: {$gte: 0}}}, {$project: {n: {$size: '$c'}}}",
                "{$unwind: {path: '$a', includeArrayIndex: 'i'}}, {$project: {v: {$arrayElemAt: ['$pairs', '$i']}}}",
                "{$unwind: '$a'}, {$group: {_id: null, t: {$top: {sortBy: {a: -1}, output: '$a'}}}}",
                "{$unwind: '$pairs'}, {$replaceWith: '$pairs'}, {$sort: {v: -1}}",
                "{$set: {'pairs.n': {$size: '$a'}}}, {$unset: 'pairs.v'}",
                "{$unwind: '$both.a'}, {$group: {_id: '$both.a'}}",
                "{$unwind: '$both.a'}, {$match: {'both.a': {$gt: 5}}}, {$group: {_id: null, t: {$top: {sortBy: {'both.a': 1}, output: '$b'}}}}",
                "{$unwind: '$both.a'}, {$set: {x: {all: '$b', k: '$last'}}}, {$count: 'n'}",
                "{$unwind: '$a'}, {$set: {'both.c': '$a'}}, {$unset: 'both.a'}, {$group: {_id: '$both.c'}}",
                "{$unwind: '$pairs'}, {$replaceWith: {$mergeObjects: ['$$ROOT', '$pairs']}}, {$group: {_id: '$v'}}",
                "{$unwind: '$a'}, {$group: {_id: null, b: {$last: '$b'}, all: {$last: '$$ROOT'}}}",
                "{$unwind: {path: '$both.a', includeArrayIndex: 'both.i'}}, {$group: {_id: '$both.i'}}",
                "{$unwind: '$report.lines'}, {$unwind: {path: '$report.lines.a', preserveNullAndEmptyArrays: true}}, {$group: {_id: '$report.lines.a'}}",
                "{$redact: '$$DESCEND'}"
            })
    void stagesAreLinear(String stages) {
        assertThat(isValid(stages)).isTrue();
        assertLinear(stages);
    }

    @Test
    void aRegularExpressionIsCompiledOnlyWhenItChanges() {
        String stage =
                "{$project: {r: {$map: {input: '$pairs', in: {$regexMatch: {input: '$$this.k', regex: '%s'}}}}}}";
        long plain = work(stage.replace("%s", "^x"), SHORT);

        assertThat(work(stage.replace("%s", "^x" + "[ab]".repeat(200)), SHORT)).isLessThan(2 * plain);
        Pipeline changing = Pipeline.parse(
                TestRun.docs("[{$project: {r: {$regexMatch: {input: 'a', regex: '$p', options: '$o'}}}}]"));
        List<RawDocument> input = TestRun.docs("[{p: 'a'}, {p: 'A'}, {p: 'A', o: 'i'}, {p: 'A'}]");
        assertThat(changing.open(DocumentStream.of(input), TestRun.CONTEXT).toList())
                .extracting(result -> result.get("r").asBoolean().getValue())
                .containsExactly(true, false, true, false);
    }
}
