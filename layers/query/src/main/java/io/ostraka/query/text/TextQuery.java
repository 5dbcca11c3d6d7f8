package io.ostraka.query.text;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.value.LongStrings;
import io.ostraka.query.value.Substrings;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What {@code $text} asks for: some of its words, all of its phrases, and none of what is refused.
 *
 * @param search as the client wrote it: words, phrases in quotes, and a minus before what must not be
 * @param language of the words; empty for the index's own
 * @param caseSensitive whether capital letters differ from small ones
 * @param diacriticSensitive whether letters with marks differ from those without
 */
public record TextQuery(String search, Optional<String> language, boolean caseSensitive, boolean diacriticSensitive) {
    /**
     * The parts of a search in the language of an index.
     *
     * @param stems of the words and of those in phrases, as keys of indexes have them
     * @param words the stems as documents must have them
     * @param refused stems that documents must not have
     */
    record Parts(
            Set<String> stems,
            Set<String> words,
            Set<String> refused,
            List<String> phrases,
            List<String> refusedPhrases) {}

    Language language(TextRules rules) {
        return Language.of(language.orElse(rules.language())).orElse(Language.NONE);
    }

    private Words.Care care() {
        return new Words.Care(caseSensitive, diacriticSensitive);
    }

    Parts parts(TextRules rules) {
        Parts parts = new Parts(
                new LinkedHashSet<>(),
                new LinkedHashSet<>(),
                new LinkedHashSet<>(),
                new ArrayList<>(),
                new ArrayList<>());
        Words words = new Words(language(rules), rules);
        int at = 0;
        while (at < search.length()) {
            char next = search.charAt(at);
            boolean refused = next == '-'
                    && at + 1 < search.length()
                    && !Character.isWhitespace(search.charAt(at + 1))
                    && (at == 0 || Character.isWhitespace(search.charAt(at - 1)));
            int start = refused ? at + 1 : at;
            if (search.charAt(start) == '"') {
                int end = search.indexOf('"', start + 1);
                String phrase = search.substring(start + 1, end < 0 ? search.length() : end);
                if (!phrase.isBlank()) {
                    (refused ? parts.refusedPhrases : parts.phrases).add(seen(phrase, rules));
                }
                if (!refused) {
                    add(words, phrase, parts);
                }
                at = end < 0 ? search.length() : end + 1;
                continue;
            }
            int end = start;
            while (end < search.length() && !Character.isWhitespace(search.charAt(end)) && search.charAt(end) != '"') {
                end++;
            }
            String word = search.substring(start, end);
            if (refused) {
                words.forEachStem(word, care(), parts.refused::add);
            } else {
                add(words, word, parts);
            }
            at = Math.max(end, at + 1);
        }
        return parts;
    }

    private void add(Words words, String text, Parts parts) {
        words.forEachStem(text, care(), parts.words::add);
        words.forEachStem(text, Words.Care.NONE, parts.stems::add);
    }

    private static boolean hasPhrase(String text, String phrase) {
        Cancellation.checkBefore(text.length());
        return Substrings.contains(text, phrase);
    }

    /** A text as phrases are looked for in it. */
    private String seen(String text, TextRules rules) {
        String cased = caseSensitive ? text : LongStrings.toLowerCase(text);
        return Words.fold(cased, care(), rules);
    }

    /** The stems by which documents that may match are found in an index. */
    public Set<String> stems(TextRules rules) {
        return parts(rules).stems;
    }

    /** Looks at documents. Made once per query; one thread at a time. */
    public final class Match {
        private final TextRules rules;
        private final Parts parts;
        private final BitSet firstLetters;
        private final Map<Language, Words> byLanguage = new HashMap<>();

        private Match(TextRules rules) {
            this.rules = rules;
            parts = parts(rules);
            firstLetters = Words.firstLetters(parts.stems);
        }

        /** Whether every document with an index entry for one of the stems matches, if it {@link #matchesPhrases}. */
        public boolean areWordsDecidedByIndex() {
            return !caseSensitive
                    && !diacriticSensitive
                    && parts.refused.isEmpty()
                    && parts.stems.stream().allMatch(stem -> TextStems.key(stem).equals(stem));
        }

        /** Whether a document has all required phrases, and no negated one. */
        public boolean matchesPhrases(RawDocument document) {
            if (parts.phrases.isEmpty() && parts.refusedPhrases.isEmpty()) {
                return true;
            }
            Set<String> missing = new HashSet<>(parts.phrases);
            boolean[] negated = new boolean[1];
            rules.read(document, (text, _, _) -> {
                String seen = seen(text, rules);
                missing.removeIf(phrase -> hasPhrase(seen, phrase));
                negated[0] |= parts.refusedPhrases.stream().anyMatch(phrase -> hasPhrase(seen, phrase));
            });
            return missing.isEmpty() && !negated[0];
        }

        /** How well a document matches, from above 0; nothing where it does not. */
        public Optional<Double> score(RawDocument document) {
            if (!matchesPhrases(document)) {
                return Optional.empty();
            }
            boolean[] refused = new boolean[1];
            // Without sensitivity, a score shows that a word was found.
            boolean[] found = {!caseSensitive && !diacriticSensitive};
            Map<String, Double> scores = new HashMap<>();
            rules.read(document, (text, weight, language) -> {
                Words tokenizer = byLanguage.computeIfAbsent(
                        Language.of(language).orElse(Language.NONE), each -> new Words(each, rules));
                if (!parts.refused.isEmpty()) {
                    tokenizer.forEachStemWithStopWords(
                            text, care(), stem -> refused[0] |= parts.refused.contains(stem));
                }
                // Sensitivity decides whether a document matches, but never changes its score.
                TextScore score = new TextScore(parts.stems);
                if (!found[0]) {
                    tokenizer.forEachStem(text, care(), stem -> found[0] |= parts.words.contains(stem));
                }
                tokenizer.count(text, firstLetters, score);
                score.addTo(scores, text, weight);
            });
            if (refused[0] || !found[0] || scores.isEmpty()) {
                return Optional.empty();
            }
            return Optional.of(
                    scores.values().stream().mapToDouble(Double::doubleValue).sum());
        }
    }

    public Match match(TextRules rules) {
        return new Match(rules);
    }
}
