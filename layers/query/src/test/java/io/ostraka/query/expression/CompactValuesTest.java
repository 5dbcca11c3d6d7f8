package io.ostraka.query.expression;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.EncodedDocument;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.run.QueryLimits;
import io.ostraka.query.run.RunContext;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.BsonValue;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An expression gives the same result whether the documents of an array are decoded or stay encoded. */
class CompactValuesTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$map: {input: '@', in: {$mergeObjects: ['$$this', {a: 0}]}}}",
                "{$map: {input: '@', in: {$setField: {field: 'a', input: '$$this', value: '$$REMOVE'}}}}",
                "{$map: {input: '@', in: [{$objectToArray: '$$this'}, {$bsonSize: '$$this'}, '$$this.c.d']}}",
                "{$filter: {input: '@', cond: {$eq: ['$$this.a', 7]}}}",
                "{$sortArray: {input: '@', sortBy: {'c.d': -1}}}",
                "{$size: {$setUnion: ['@', '@']}}",
                "{$indexOfArray: ['@', {a: 9, c: {d: 9}}]}",
                "{$mergeObjects: '@'}",
                "{$max: '@'}"
            })
    void resultsAreThoseOfDecodedDocuments(String expression) {
        BsonArray rows = new BsonArray(IntStream.range(0, 10_000)
                .mapToObj(i -> BsonDocument.parse("{a: " + i % 100 + ", c: {d: " + i + "}}"))
                .toList());
        RawDocument document = RawDocument.of(new BsonDocument("rows", rows));
        assertThat(evaluate("{$first: '$rows'}", document)).isInstanceOf(EncodedDocument.class);

        BsonValue decoded = evaluate(
                "{$let: {vars: {all: '$$ROOT'}, in: " + expression.replace("@", "$$all.rows") + "}}", document);

        assertThat(RawCursor.of(evaluate(expression.replace("@", "$rows"), document))
                        .value())
                .isEqualTo(decoded);
    }

    private static BsonValue evaluate(String expression, RawDocument document) {
        RunContext context =
                new RunContext(0, new BsonTimestamp(0), () -> {}, new SplittableRandom(1), QueryLimits.DEFAULT);
        return Evaluator.evaluate(ExpressionParser.parse(BsonDocument.parse(expression)), document, context);
    }
}
