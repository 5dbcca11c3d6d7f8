package io.ostraka.query.value;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class SubstringsTest {
    @Test
    void agreesWithTheJdk() {
        Random random = new Random(1);
        for (int round = 0; round < 5_000; round++) {
            String text =
                    random.ints(400, 0, 60).mapToObj(n -> n == 0 ? "😀" : "a").collect(Collectors.joining());
            int start = random.nextInt(text.length());
            String pattern = text.substring(start, Math.min(text.length(), start + random.nextInt(150)));
            int from = random.nextInt(text.length() + 1);
            assertThat(Substrings.indexOf(text, pattern, from)).isEqualTo(text.indexOf(pattern, from));
        }
    }

    @Test
    void searchesLargeRepetitiveStrings() {
        assertThat(Substrings.indexOf("a".repeat(8_000_000) + "b", "a".repeat(3_000_000) + "b", 0))
                .isEqualTo(5_000_000);
    }
}
