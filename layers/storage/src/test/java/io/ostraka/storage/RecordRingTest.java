package io.ostraka.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecordRingTest {
    private static final byte[] VALUE = new byte[1_000];

    @Test
    void deletedAndDroppedRecordsGiveTheirMemoryBack() {
        try (RecordRing ring = new RecordRing(64 << 20, 1 << 20)) {
            for (int number = 0; number < 1_000; number++) {
                ring.put(1, number, 1, VALUE, 0, VALUE.length);
            }
            for (int number = 0; number < 20_000; number++) {
                ring.put(2, number, 1, VALUE, 0, VALUE.length);
                ring.put(2, number, 2, VALUE, 0, -1);
                ring.put(3 + number / 500, number, 1, VALUE, 0, VALUE.length);
                ring.drop(2 + number / 500);
            }
            assertThat(ring.usedBytes()).isLessThan(5 << 20);
            assertThat(IntStream.range(0, 1_000)
                            .filter(number -> ring.get(1, number, 0, 9) != null)
                            .count())
                    .isGreaterThan(500);
        }
    }

    @Test
    void reusedChunksNeverServeAnOlderValue() {
        Random random = new Random(1);
        Map<Integer, byte[]> newest = new HashMap<>();
        int hits = 0;
        try (RecordRing ring = new RecordRing(5 << 19, 1 << 16)) {
            for (int step = 0; step < 100_000; step++) {
                int number = random.nextInt(random.nextInt(100) == 0 ? 2_000 : 40);
                byte[] cached = ring.get(1, number, 0, step);
                if (cached != null) {
                    hits++;
                    assertThat(Arrays.equals(cached, newest.get(number))).isTrue();
                }
                byte[] value = new byte[random.nextInt(4) == 0 ? 0 : random.nextInt(3_000)];
                Arrays.fill(value, (byte) step);
                newest.put(number, value);
                ring.put(1, number, step, value, 0, value.length == 0 ? -1 : value.length);
            }
        }
        assertThat(hits).isGreaterThan(50_000);
    }
}
