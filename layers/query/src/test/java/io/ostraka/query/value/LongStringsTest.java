package io.ostraka.query.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ostraka.query.collation.CombiningMarks;
import java.text.Normalizer;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LongStringsTest {
    @Test
    void aDistantLetterDecidesTheFormOfASigma() {
        String text = "ΑΣ" + "1".repeat(300) + "Σ";
        assertThat(LongStrings.toLowerCase(text)).isEqualTo(text.toLowerCase(Locale.ROOT));
    }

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

    @Test
    void compositionMatchesTheJdk() {
        int[] marks = {0x301, 0x316, 0x323, 0x308, 0x344, 0x345, 0x340, 0xF71, 0xF73, 0xF75, 0x1D165};
        int[] starters = {'a', 'e', 0x1EC7, 0x3B1, 0x1100, 0x1161, 0x9C7, 0x9BE, 0x9CB, 0x1ACF};
        Random random = new Random(1);
        for (int i = 0; i < 5; i++) {
            StringBuilder text = new StringBuilder();
            for (int run = 0; run < 500; run++) {
                text.appendCodePoint(starters[random.nextInt(starters.length)]);
                random.ints(run == 1 ? 6_000 : random.nextInt(4), 0, marks.length)
                        .forEach(index -> text.appendCodePoint(marks[index]));
            }
            assertThat(CombiningMarks.compose(text.toString()))
                    .isEqualTo(Normalizer.normalize(text, Normalizer.Form.NFC));
        }
    }

    @Test
    void onlyTheWordOfASigmaIsLimited() {
        for (String text : List.of("ΑΣ" + "1".repeat(1_500) + "Α", "ΑΣ" + " 漢".repeat(100_000))) {
            assertThat(LongStrings.toLowerCase(text)).isEqualTo(text.toLowerCase(Locale.ROOT));
        }
        assertThatThrownBy(() -> LongStrings.toLowerCase("ΑΣ" + "1".repeat(200_000)))
                .hasMessageContaining("sigma");
    }
}
