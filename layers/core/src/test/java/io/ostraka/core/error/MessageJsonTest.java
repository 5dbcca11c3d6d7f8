package io.ostraka.core.error;

import static org.assertj.core.api.Assertions.assertThat;

import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class MessageJsonTest {
    @Test
    void keepsTheStartOfTheJsonAtEveryLength() {
        BsonDocument document = BsonDocument.parse("{a: [1.5, '', '\\u0001x', {b: null}], c: /x/i}");
        String json = document.toJson();
        for (int length = 0; length < json.length() + 3; length++) {
            String start = json.substring(0, Math.min(length, json.length()));
            assertThat(MessageJson.prefix(document, length)).isEqualTo(start);
            assertThat(MessageJson.ofValue(document, length)).isEqualTo(start.equals(json) ? json : start + "...");
        }
    }
}
