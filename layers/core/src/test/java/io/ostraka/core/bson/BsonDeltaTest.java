package io.ostraka.core.bson;

import static org.assertj.core.api.Assertions.assertThat;

import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BsonDeltaTest {
    private static final String LARGE = "'" + "x".repeat(5_000) + "'";

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{n: 1, s: @, d: {a: [1, @], b: @}, z: 1}",
                "{n: 2.5, s: @, d: {a: [1, @], b: @}, z: 'two'}",
                "{s: @, d: {a: [1, @, 3], b: @}}",
                "{first: null, n: 1, s: @, d: {a: [{}, @], c: 1, b: @}, z: 1, last: []}"
            })
    void smallEditsHaveSmallDeltasInBothDirections(String edited) {
        byte[] before = bytes("{n: 1, s: @, d: {a: [1, @], b: @}, z: 1}");
        byte[] after = bytes(edited);
        byte[] forwards = BsonDelta.between(before, after).orElseThrow();
        byte[] backwards = BsonDelta.between(after, before).orElseThrow();
        assertThat(BsonDelta.apply(before, forwards)).isEqualTo(after);
        assertThat(BsonDelta.apply(after, backwards)).isEqualTo(before);
        assertThat(Math.max(forwards.length, backwards.length)).isLessThan(200);
    }

    @Test
    void unrelatedDocumentsHaveNone() {
        assertThat(BsonDelta.between(bytes("{}"), bytes("{s: @}"))).isEmpty();
    }

    private static byte[] bytes(String json) {
        return RawDocument.of(BsonDocument.parse(json.replace("@", LARGE))).toByteArray();
    }
}
