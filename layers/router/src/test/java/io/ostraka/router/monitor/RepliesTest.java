package io.ostraka.router.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

class RepliesTest {
    @Test
    void labelsShowBinaryAndDecimalKeysReadably() {
        String uuid = "UUID(\"08a7cb5e-2497-47cd-8a0a-b918a1883b70\")";
        assertThat(Replies.label(
                        BsonDocument.parse("{a: " + uuid + ", b: BinData(4, 'AP8='), c: NumberDecimal('1.50')}")))
                .isEqualTo(uuid + ", HexData(4, \"00ff\"), 1.50");
    }
}
