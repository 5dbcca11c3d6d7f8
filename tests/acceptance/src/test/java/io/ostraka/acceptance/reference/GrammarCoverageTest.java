package io.ostraka.acceptance.reference;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.query.accumulator.AccumulatorKind;
import io.ostraka.query.expression.ExpressionParser;
import io.ostraka.query.pipeline.Pipeline;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A new operator must also be added to the grammars from which differential cases are generated. */
class GrammarCoverageTest {
    private static final Pattern OPERATOR = Pattern.compile("\\$\\w+(?=:)");

    private static Set<String> operators(String rule, int samples) {
        Draw random = new Draw(1);
        return Stream.generate(() -> AggregationFamily.GRAMMAR.expand(rule, random))
                .limit(samples)
                .flatMap(text -> OPERATOR.matcher(text).results())
                .map(MatchResult::group)
                .collect(Collectors.toSet());
    }

    @Test
    void everyPublicExpressionIsGenerated() {
        assertThat(operators("expression", 10_000))
                .containsAll(ExpressionParser.names().stream()
                        .filter(name -> !name.matches("\\$(_|ostraka).*"))
                        .toList());
    }

    @Test
    void everyAccumulatorIsGenerated() {
        assertThat(operators("grouping", 1000)).containsAll(AccumulatorKind.names());
    }

    @Test
    void everyWindowOperatorIsGenerated() {
        assertThat(operators("windows", 1000)).containsAll(Pipeline.windowOperators());
    }
}
