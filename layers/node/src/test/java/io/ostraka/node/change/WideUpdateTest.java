package io.ostraka.node.change;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawDocument;
import org.bson.BsonDocument;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@NullMarked
class WideUpdateTest {
    @Test
    @Timeout(20)
    void removingOneOfManyFieldsDoesNotTakeQuadraticTime() {
        assertThat(between(nest("m", fields(0, 100_000)), nest("m", fields(1, 100_000)))
                        .toBson())
                .isEqualTo(BsonDocument.parse("{s: [], r: ['m.f0'], p: {s: [], r: [['m', 'f0']], t: []}}"));
    }

    @Test
    void aLongParentNameIsNotRepeatedForEveryChild() {
        String name = "x".repeat(10_000);
        RawDocument full = nest(name, fields(0, 1_000));
        RawDocument empty = nest(name, RawDocument.EMPTY);
        BsonDocument whole =
                BsonDocument.parse("{s: ['" + name + "'], r: [], p: {s: [['" + name + "']], r: [], t: []}}");
        assertThat(between(full, empty).toBson()).isEqualTo(whole);
        assertThat(between(empty, full).toBson()).isEqualTo(whole);
    }

    @Test
    void aPipelineUpdateOfAVeryWideDocumentIsAReplacement() {
        assertThat(between(fields(0, 100_001), fields(0, 1))).isEqualTo(Difference.REPLACEMENT);
    }

    private static RawDocument between(RawDocument before, RawDocument after) {
        return Difference.between(before, after, RawDocument.EMPTY);
    }

    private static RawDocument nest(String name, RawDocument value) {
        return new RawBuilder().put(name, value).build();
    }

    private static RawDocument fields(int from, int to) {
        RawBuilder document = new RawBuilder();
        for (int i = from; i < to; i++) {
            document.put("f" + i, i);
        }
        return document.build();
    }
}
