package io.ostraka.command.sampling;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class SampledJoinsTest {
    @Test
    void aSampleKeepsTheCollationAndTheSearchRestriction() {
        List<String> samples = new ArrayList<>();
        SampledJoins joins = new SampledJoins(
                (_, _) -> new BsonDocument(),
                RawDocument.of(BsonDocument.parse("{locale: 'fr'}")),
                (_, sample) -> samples.add(sample.get().toBson().toJson()));
        joins.offer(
                "s",
                List.of(RawDocument.of(
                        BsonDocument.parse("{$graphLookup: {from: 'c', restrictSearchWithMatch: {tenant: 1}}}"))));
        assertThat(samples).singleElement().asString().contains("locale", "tenant");
    }
}
