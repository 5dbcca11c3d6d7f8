package io.ostraka.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.expression.Evaluator;
import io.ostraka.query.expression.Expression;
import io.ostraka.query.expression.ExpressionParser;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.DocumentTest;
import io.ostraka.query.filter.Filter;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import io.ostraka.query.index.IndexDefinition;
import io.ostraka.query.pipeline.Pipeline;
import io.ostraka.query.update.UpdateContext;
import io.ostraka.query.update.UpdateParser;
import io.ostraka.query.update.Updater;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.types.ObjectId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Comparing each of these elements with all earlier ones would take many minutes, and parsers cannot be canceled. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LongListsTest {
    private static final int COUNT = 200_000;

    @Test
    void aKeyPatternIsRejectedAtItsFirstExcessField() {
        BsonDocument key = new BsonDocument();
        IntStream.range(0, 33).forEach(i -> key.append("f" + i, new BsonInt32(1)));
        key.append("$neverRead", new BsonInt32(1));
        assertThatThrownBy(() -> IndexDefinition.fields(RawDocument.of(key))).hasMessage("too many compound keys");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{$arrayElemAt: ['$a', '$$this']}",
                "{$arrayElemAt: ['$o.a', '$$this']}",
                "{$arrayElemAt: [{$first: '$matrix'}, '$$this']}",
                "{$subtract: [{$add: [{$size: '$a'}, '$$this']}, {$size: '$$ROOT.o.a'}]}",
                "{$first: {$slice: ['$a', '$$this', 1]}}",
                "{$indexOfArray: [CONSTANT, '$$this']}"
            })
    void aLoopOverPositionsTakesLinearTime(String element) {
        BsonArray numbers = numbers();
        RawDocument document = RawDocument.of(new BsonDocument("a", numbers)
                .append("o", new BsonDocument("a", numbers))
                .append("matrix", new BsonArray(List.of(numbers))));
        String loop = "{$map: {input: '$a', in: " + element.replace("CONSTANT", "'$$constant'") + "}}";
        Expression expression =
                ExpressionParser.parse(BsonDocument.parse(loop), new Variables(Map.of("constant", numbers)));
        assertThat(Evaluator.evaluate(expression, document, TestRun.CONTEXT).equals(numbers))
                .isTrue();
    }

    @Test
    void manyValuesAreAddedToASetAndPulledFromIt() {
        BsonDocument full = new BsonDocument("a", numbers());
        RawDocument empty = TestRun.doc("{a: []}");
        assertThat(updated(empty, "$addToSet", new BsonDocument("$each", numbers()))
                        .equals(RawDocument.of(full)))
                .isTrue();
        assertThat(updated(RawDocument.of(full), "$pullAll", numbers())).isEqualTo(empty);
    }

    private static RawDocument updated(RawDocument document, String operator, BsonValue operand) {
        RawCursor update = RawCursor.of(new BsonDocument(operator, new BsonDocument("a", operand)));
        return Updater.of(
                        UpdateParser.parse(update, List.of()),
                        Filter.And.EVERYTHING,
                        new UpdateContext(TestRun.CONTEXT, ObjectId::new))
                .apply(document)
                .orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({"$or, $eq, true", "$nor, $eq, false", "$and, $ne, false"})
    void manyEqualitiesAreSearched(String junction, String operator, boolean expected) {
        BsonArray branches = new BsonArray(numbers().stream()
                .limit(COUNT / 3)
                .map(value -> new BsonDocument("a", new BsonDocument(operator, value)))
                .toList());
        DocumentTest test =
                FilterCompiler.compile(FilterParser.parse(new BsonDocument(junction, branches)), TestRun.CONTEXT);
        assertThat(IntStream.range(0, COUNT)
                        .filter(i -> test.test(new RawBuilder().put("a", i).build()) == expected)
                        .count())
                .isEqualTo(COUNT / 3);
    }

    private static BsonArray numbers() {
        return new BsonArray(IntStream.range(0, COUNT).mapToObj(BsonInt32::new).toList());
    }

    @Test
    void aRepeatedMergeFieldIsFoundAmongMany() {
        BsonArray on = new BsonArray(IntStream.rangeClosed(0, COUNT)
                .mapToObj(i -> new BsonString("f" + i % COUNT))
                .toList());
        BsonDocument stage = new BsonDocument("$merge", new BsonDocument("into", new BsonString("c")).append("on", on));
        assertThatThrownBy(() -> Pipeline.parse(List.of(RawDocument.of(stage))))
                .hasMessageContaining("duplicate field 'f0'");
    }
}
