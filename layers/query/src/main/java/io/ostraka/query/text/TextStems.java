package io.ostraka.query.text;

import static io.ostraka.core.error.ErrorCode.TEXT_LANGUAGE_UNSUPPORTED;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.ExpansionMeter;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** The stems that a text index has of documents. */
public final class TextStems {
    /** Characters of a stem that are told apart: longer ones are cut, so that no key is too long. */
    private static final int STEM_MAX = 256;

    /** Separates stem and score in the keys of a unique text index. No word contains it. */
    public static final char SCORE_SEPARATOR = ' ';

    private static final long STEM_HEAP_BYTES = 160;

    private TextStems() {}

    /** The stem as keys have it. */
    public static String key(String stem) {
        return stem.length() <= STEM_MAX ? stem : stem.substring(0, STEM_MAX);
    }

    /** All stems of a document, each once. */
    public static Set<String> of(RawDocument document, TextRules rules) {
        Set<String> stems = new LinkedHashSet<>();
        Map<Language, Words> byLanguage = new HashMap<>();
        ExpansionMeter memory = new ExpansionMeter();
        rules.read(document, (text, _, name) -> {
            Language language = Language.of(name)
                    .orElseThrow(() -> TEXT_LANGUAGE_UNSUPPORTED.because("language override unsupported: %s", name));
            byLanguage
                    .computeIfAbsent(language, each -> new Words(each, rules))
                    .forEachStem(text, Words.Care.NONE, stem -> {
                        if (stems.add(key(stem))) {
                            memory.add(STEM_HEAP_BYTES);
                        }
                    });
        });
        return stems;
    }

    /**
     * Returns the keys of a unique text index: each stem with its score, so that two documents conflict only if they
     * agree in both. These keys are stored, so a change to the score requires a new {@link Language#VERSION}.
     */
    public static Set<String> scored(RawDocument document, TextRules rules) {
        Set<String> stems = of(document, rules);
        // The scores and the keys each take as much again.
        new ExpansionMeter().add(3 * STEM_HEAP_BYTES * stems.size());
        Map<String, Double> scores = new HashMap<>();
        rules.read(document, (text, weight, name) -> {
            TextScore score = new TextScore(stems);
            new Words(Language.of(name).orElseThrow(), rules).forEachStem(text, Words.Care.NONE, score::count);
            score.addTo(scores, text, weight);
        });
        Set<String> keys = new LinkedHashSet<>();
        stems.forEach(stem -> keys.add(stem + SCORE_SEPARATOR + Double.toHexString(scores.getOrDefault(stem, 0.0))));
        return keys;
    }
}
