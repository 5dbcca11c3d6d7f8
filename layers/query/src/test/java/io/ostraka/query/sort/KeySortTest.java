package io.ostraka.query.sort;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeySortTest {
    /** Few distinct bytes and long common prefixes make ties in every round, and zeros resemble the padding. */
    @ParameterizedTest
    @CsvSource({"0, 3", "1, 3", "11, 3", "12, 3", "256, 9", "3000, 20", "3000, 90"})
    void theOrderIsThatOfAStableSort(int count, int maxLength) {
        Random random = new Random(count + maxLength);
        byte[][] keys = new byte[count][];
        for (int i = 0; i < count; i++) {
            keys[i] = new byte[random.nextInt(maxLength)];
            for (int at = 0; at < keys[i].length; at++) {
                keys[i][at] = (byte) (random.nextInt(20) == 0 ? random.nextInt(-1, 2) : 0);
            }
        }
        assertThat(KeySort.order(keys))
                .containsExactly(IntStream.range(0, count)
                        .boxed()
                        .sorted((one, other) -> Arrays.compareUnsigned(keys[one], keys[other]))
                        .mapToInt(i -> i)
                        .toArray());
    }
}
