package io.ostraka.query.expression;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.EncodedDocument;
import io.ostraka.core.bson.EncodedValue;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.TestRun;
import java.util.Map;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An expression gives the same result whether the documents of an array are decoded or stay encoded. */
class ViewsTest {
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
        BsonArray rows = new BsonArray(IntStream.range(0, 300)
                .mapToObj(i -> BsonDocument.parse("{a: " + i % 100 + ", c: {d: " + i + "}}"))
                .toList());
        RawDocument document = RawDocument.of(new BsonDocument("rows", rows));
        assertThat(evaluate("{$first: '$rows'}", document)).isInstanceOf(EncodedDocument.class);

        Expression constant = ExpressionParser.parse(
                BsonDocument.parse(expression.replace("@", "$$rows")), new Variables(Map.of("rows", rows)));
        BsonValue decoded = Evaluator.evaluate(constant, RawDocument.EMPTY, TestRun.CONTEXT);
        assertThat(RawCursor.of(evaluate(expression.replace("@", "$rows"), document))
                        .value())
                .isEqualTo(decoded);
    }

    @Test
    void aRetainedValueKeepsOnlyItsOwnBytes() {
        RawDocument document = TestRun.doc("{rows: [{a: 1}, {a: [2]}], rest: '" + "x".repeat(1_000) + "'}");
        assertThat(evaluate("{$reverseArray: '$rows'}", document).asArray())
                .hasSize(2)
                .allSatisfy(element -> {
                    RawDocument bytes = ((EncodedValue) element).raw();
                    assertThat(bytes.array()).hasSize(bytes.size());
                });
    }

    private static BsonValue evaluate(String expression, RawDocument document) {
        return Evaluator.evaluate(ExpressionParser.parse(BsonDocument.parse(expression)), document, TestRun.CONTEXT);
    }
}
