package io.ostraka.core.key;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

class RecordIdTest {
    @Property(seed = "1")
    void anIdIsFoundAtTheEndOfAKey(
            @ForAll @IntRange(max = 600) int length, @ForAll @LongRange(min = 1, max = (1L << 56) - 1) long number) {
        byte[] orderKey = new byte[length];
        Arrays.fill(orderKey, (byte) number);
        RecordId id = RecordId.of(orderKey, number);
        byte[] key = ByteBuffer.allocate(Integer.BYTES + id.toByteArray().length)
                .putInt(-1)
                .put(id.toByteArray())
                .array();

        assertThat(RecordId.lengthAtEnd(key)).isEqualTo(id.toByteArray().length);
        assertThat(RecordId.numberAtEnd(key)).isEqualTo(number).isEqualTo(id.number());
        assertThat(id.orderKey()).isEqualTo(orderKey);
        assertThat(RecordId.fromBson(id.toBson())).isEqualTo(id);
    }

    @Property
    void bytesSortAsNumbersDo(
            @ForAll @LongRange(min = 1, max = Long.MAX_VALUE) long one,
            @ForAll @LongRange(min = 1, max = Long.MAX_VALUE) long other) {
        RecordId id = RecordId.of(one);
        assertThat(Integer.signum(id.compareTo(RecordId.of(other)))).isEqualTo(Long.compare(one, other));
        assertThat(RecordId.of(id.toByteArray()).number()).isEqualTo(one);
    }
}
