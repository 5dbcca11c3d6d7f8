package io.ostraka.core.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.bson.RawValues;
import io.ostraka.core.key.HashVersion;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class InvalidTextPlacementTest {
    private static final RawDocument LATIN_1 =
            RawDocument.of(new BsonDocument("k", RawValues.string(new byte[] {(byte) 0xE9, 't'})));
    private static final RawDocument REPLACED = RawDocument.of(new BsonDocument("k", new BsonString("\ufffdt")));

    @ParameterizedTest
    @ValueSource(strings = {"{k: 1}", "{k: 'hashed'}"})
    void onlyNewShardKeysPlaceInvalidTextByItsBytes(String pattern) {
        ShardKey key = ShardKey.parse(BsonDocument.parse(pattern));
        ShardKey released = ShardKey.of(key.withHashVersion(HashVersion.V2).toBson());
        assertThat(released.keyOfStored(LATIN_1)).isEqualTo(released.keyOfStored(REPLACED));
        ShardKey current = ShardKey.of(key.withHashVersion(HashVersion.V3).toBson());
        assertThat(current.keyOfStored(LATIN_1)).isNotEqualTo(current.keyOfStored(REPLACED));
        assertThat(current.keyOfStored(REPLACED)).isEqualTo(released.keyOfStored(REPLACED));
    }
}
