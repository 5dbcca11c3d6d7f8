package io.ostraka.core.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import org.bson.BsonDocument;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShardKeyTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{a: 1, 'a.b': 1}",
                "{'a.b': 1, a: 'hashed'}",
                "{'a.b.c': 1, x: 1, 'a.b': 1}",
                "{a: 1, 'b.$c': 1}",
                "{'a..b': 1}",
                "{a: -1}",
                "{a: 'hashed', b: 'hashed'}",
                "{}"
            })
    void anInvalidPatternIsRejected(String pattern) {
        assertThatThrownBy(() -> ShardKey.parse(BsonDocument.parse(pattern)))
                .isInstanceOfSatisfying(
                        CommandException.class,
                        error -> assertThat(error.code()).isEqualTo(ErrorCode.BAD_VALUE));
    }
}
