package io.ostraka.query.filter;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.TestRun;
import org.bson.BsonDocument;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartialIndexMatcherTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{'a.0': 1} | {a: [[1]]} | true",
                "{'a.0.x': null} | {a: [1]} | true",
                "{a: {$gt: MinKey}} | {} | false",
                "{a: {$in: [/^\\W$/]}} | {a: 'é'} | false"
            })
    void membershipStaysAsStoredWhereQueriesDiffer(String filterText, String documentText, boolean indexed) {
        Filter filter = FilterParser.parse(BsonDocument.parse(filterText));
        RawDocument document = RawDocument.of(BsonDocument.parse(documentText));
        assertThat(PartialIndexMatcher.compile(filter, TestRun.CONTEXT).test(document))
                .isEqualTo(indexed);
        assertThat(FilterCompiler.compile(filter, TestRun.CONTEXT).test(document))
                .isEqualTo(!indexed);
        assertThat(PartialIndexMatcher.holdsAllMatches(filter)).isEqualTo(indexed);
    }
}
