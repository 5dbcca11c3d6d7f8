package io.ostraka.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.filter.FilterCompiler;
import io.ostraka.query.filter.FilterParser;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A long {@code $or} looks up its branches by value, and must match what the branches match one by one. */
class LongOrTest {
    private static final List<String> OPERANDS =
            List.of("1", "2.0", "NumberLong(3)", "NumberDecimal('4.0')", "-0.0", "NaN", "'a'", "'b'", "{$date: 1}");
    private static final List<String> OTHERS = List.of(
            "null", "0", "1.0", "2", "[]", "[1, 'b', 1]", "[[1]]", "{b: 1}", "[{b: [3, 4]}, 2]", "{$symbol: 'a'}");

    private static boolean matches(String filter, RawDocument document) {
        return FilterCompiler.compile(FilterParser.parse(BsonDocument.parse(filter), Variables.NONE), TestRun.CONTEXT)
                .test(document);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "a.b", "a.0"})
    void matchesLikeItsBranches(String path) {
        List<String> branches = new ArrayList<>();
        for (int i = 0; i < 2 * OPERANDS.size(); i++) {
            branches.add("{'" + path + "': " + OPERANDS.get(i % OPERANDS.size()) + ", n: {$mod: [4, " + i % 4 + "]}}");
        }
        for (String value : Stream.concat(OPERANDS.stream(), OTHERS.stream()).toList()) {
            for (int n = 0; n < 4; n++) {
                RawDocument document =
                        TestRun.docs("[{a: " + value + ", n: " + n + "}]").getFirst();
                boolean expected = branches.stream().anyMatch(branch -> matches(branch, document));
                assertThat(matches("{$or: " + branches + "}", document))
                        .as("%s", document)
                        .isEqualTo(expected);
                assertThat(matches("{$nor: " + branches + "}", document)).isEqualTo(!expected);
            }
        }
    }
}
