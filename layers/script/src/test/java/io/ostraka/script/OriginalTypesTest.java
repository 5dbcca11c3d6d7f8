package io.ostraka.script;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import java.util.ArrayList;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.BsonJavaScript;
import org.bson.BsonJavaScriptWithScope;
import org.junit.jupiter.api.Test;

class OriginalTypesTest {
    @Test
    void aRestoredScopeIsChargedForItsDecodedValues() {
        BsonDocument original =
                new BsonDocument("code", new BsonJavaScriptWithScope("1", BsonDocument.parse("{s: [{a: {}}, 1]}")));
        List<Integer> values = new ArrayList<>();

        assertThat(OriginalTypes.restore(
                        new BsonDocument("code", new BsonJavaScript("1")),
                        RawDocument.of(original),
                        (count, _) -> values.add(count)))
                .isEqualTo(original);
        assertThat(values).containsExactly(8);
    }
}
