package io.ostraka.core.placement;

import static org.assertj.core.api.Assertions.assertThat;

import org.bson.BsonDocument;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShortestBoundTest {
    private static final ShardKey KEY = ShardKey.parse(BsonDocument.parse("{a: 1, b: 1}"));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {a: "ann@example.com", b: 1}  | {a: "bob@example.com", b: 1}  | {a: "b", b: MinKey}
            {a: "ann", b: 1}              | {a: "anna@example.com", b: 1} | {a: "anna", b: MinKey}
            {a: "x\\ud83d\\ude00a", b: 1} | {a: "x\\ud83d\\ude01b", b: 1} | {a: "x\\ud83d\\ude01", b: MinKey}
            {a: null, b: 1}               | {a: "bob", b: 1}              | {a: "b", b: MinKey}
            {a: 1, b: "ann"}              | {a: 1.0, b: "bob"}            | {a: 1.0, b: "b"}
            {a: 4915123456, b: 1}         | {a: 4915198765, b: 1}         | {a: 4915190000, b: MinKey}
            {a: -57, b: 1}                | {a: -31, b: 1}                | {a: -40, b: MinKey}
            {a: 41, b: 7}                 | {a: 42, b: 1}                 | {a: 42, b: MinKey}
            {a: 1.5, b: 1}                | {a: 2.5, b: 1}                | {a: 2.5, b: MinKey}
            {a: BinData(0, "AQID"), b: 1} | {a: BinData(0, "AQUH"), b: 1} | {a: BinData(0, "AQUA"), b: MinKey}
            """)
    void revealsOnlyWhatSeparatesTheNeighbors(String lower, String upper, String expected) {
        assertThat(ShortestBound.between(KEY, BsonDocument.parse(lower), BsonDocument.parse(upper)))
                .isEqualTo(BsonDocument.parse(expected));
    }
}
