package io.ostraka.query.text;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * How much words of a text say: the more, the more often one stands there, each time half as much, and the fewer others
 * there are; a stem that is the whole text a tenth more.
 */
final class TextScore {
    private static final double WHOLE_TEXT = 1.1;

    private static final class Count {
        private int count;
        private double weight;
        private double next = 1;
    }

    private final Set<String> stems;
    private final Map<String, Count> counts = new HashMap<>();
    private int words;

    /** Scores the given stems in one text. */
    TextScore(Set<String> stems) {
        this.stems = stems;
    }

    /** Counts a word that has none of the stems. */
    void countOther() {
        words++;
    }

    /** Counts the text's next word. */
    void count(String stem) {
        words++;
        if (stems.contains(stem)) {
            Count count = counts.computeIfAbsent(stem, _ -> new Count());
            count.count++;
            count.weight += count.next;
            count.next /= 2;
        }
    }

    /** Adds the scores of the counted text to those of its document. */
    void addTo(Map<String, Double> scores, String text, int weight) {
        counts.forEach((stem, count) -> {
            double share = 0.5 * count.count / words + 0.5;
            double score = weight * count.weight * share * (text.equalsIgnoreCase(stem) ? WHOLE_TEXT : 1);
            scores.merge(stem, score, Double::sum);
        });
    }
}
