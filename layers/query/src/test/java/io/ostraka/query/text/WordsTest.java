package io.ostraka.query.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class WordsTest {
    private static final String LETTERS = "abcdefghijklmnopqrstuvwxyz";
    private static final String COMMON_LETTERS = "aaeeiioouygnrstlmdk";
    private static final int EXHAUSTIVE_LENGTH = 3;

    private static Words words(Language language) {
        Tokenization newest = List.of(Tokenization.values()).getLast();
        return new Words(language, new TextRules(Map.of("t", 1), language.name(), "language", newest));
    }

    /** Scores depend on it, so a new release of the stemmers must keep it. */
    @Test
    void anEnglishStemKeepsTheFirstLetterOfAnAsciiWord() {
        Words words = words(Language.ENGLISH);
        List<String> changed = new ArrayList<>();
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < Math.pow(LETTERS.length(), EXHAUSTIVE_LENGTH); i++) {
            StringBuilder shortWord = new StringBuilder();
            for (int rest = i; rest >= 0; rest = rest / LETTERS.length() - 1) {
                shortWord.append(LETTERS.charAt(rest % LETTERS.length()));
            }
            for (String word : List.of(shortWord.toString(), word(random, COMMON_LETTERS, 4 + random.nextInt(6)))) {
                words.forEachStemWithStopWords(word, Words.Care.NONE, stem -> {
                    if (stem.charAt(0) != word.charAt(0)) {
                        changed.add(word);
                    }
                });
            }
        }
        assertThat(changed).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void skippingWordsDoesNotChangeAScore(Language language) {
        Words words = words(language);
        SplittableRandom random = new SplittableRandom(2);
        for (int i = 0; i < 100; i++) {
            String text = "The gewerkt DER 42 " + word(random, COMMON_LETTERS + "AET7_éÉß'’-     ", 300);
            List<String> all = new ArrayList<>();
            words.forEachStem(text, Words.Care.NONE, all::add);
            Set<String> stems = new HashSet<>(List.of(all.get(1), all.get(random.nextInt(all.size()))));
            TextScore full = new TextScore(stems);
            all.forEach(full::count);
            TextScore skipping = new TextScore(stems);
            words.count(text, Words.firstLetters(stems), skipping);

            assertThat(scores(skipping, text)).as(text).isEqualTo(scores(full, text));
        }
    }

    private static Map<String, Double> scores(TextScore score, String text) {
        Map<String, Double> scores = new HashMap<>();
        score.addTo(scores, text, 1);
        return scores;
    }

    private static String word(SplittableRandom random, String letters, int length) {
        StringBuilder word = new StringBuilder();
        random.ints(length, 0, letters.length()).forEach(at -> word.append(letters.charAt(at)));
        return word.toString();
    }
}
