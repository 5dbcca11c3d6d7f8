package io.ostraka.query.value;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LongStringsTest {
    /** Stored text index keys were computed with the JDK's method. */
    @Test
    void lowerCaseMatchesTheJdk() {
        int[] alphabet = "ΣΣσςΑİIa1_'. 漢\u0301\uD801\uDC00".codePoints().toArray();
        Random random = new Random(1);
        for (int i = 0; i < 200; i++) {
            int[] points = random.ints(600, 0, alphabet.length)
                    .map(index -> alphabet[index])
                    .toArray();
            String text = new String(points, 0, points.length);
            assertThat(LongStrings.toLowerCase(text)).isEqualTo(text.toLowerCase(Locale.ROOT));
        }
    }
}
