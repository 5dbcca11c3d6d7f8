package io.ostraka.query.text;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.time.Cancellation;
import io.ostraka.query.collation.CombiningMarks;
import io.ostraka.query.collation.UnicodeFolding;
import io.ostraka.query.value.LongStrings;
import io.ostraka.query.value.UninterruptibleCalls;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.lucene.analysis.CharArraySet;
import org.apache.lucene.analysis.WordlistLoader;
import org.apache.lucene.analysis.miscellaneous.ASCIIFoldingFilter;
import org.tartarus.snowball.SnowballStemmer;
import org.tartarus.snowball.ext.GermanStemmer;

/**
 * The words of a text in one language: parted at what is neither letter nor digit, without those that say nothing, and
 * reduced to their stems. One thread, as stemmers keep the word they are at.
 */
final class Words {
    /** Which differences between words are kept. */
    record Care(boolean ofCase, boolean ofMarks) {
        static final Care NONE = new Care(false, false);
    }

    private static final int CHARACTERS_BETWEEN_CHECKS = 16_384;

    private static final int LONG_WORD = 100_000;
    private static final long MAX_MOVED_CHARACTERS = 1L << 41;
    private static final Pattern RESIZED = Pattern.compile("[ãõëï]");
    private static final Pattern RESIZED_IN_GERMAN = Pattern.compile("ß|[aou]e");

    /** Most of a text repeats a few thousand words. These limits keep them below a megabyte. */
    private static final int MAX_KNOWN_WORDS = 4_096;

    private static final int MAX_KNOWN_LENGTH = 24;

    private record Analyzed(String stem, boolean isStopWord) {}

    private final Map<Care, Map<String, Analyzed>> knownWords = new HashMap<>();
    private final Language language;
    private final TextRules rules;
    private final CharArraySet stopWords;
    private final Optional<SnowballStemmer> stemmer;
    private long count;

    Words(Language language, TextRules rules) {
        this.rules = rules;
        this.language = language;
        stopWords = language.stopWords();
        stemmer = language.stemmer();
    }

    /** Passes on the stem of each word in order. A list of them could be 60 times as large as the text. */
    void forEachStem(String text, Care care, Consumer<String> action) {
        scan(text, care, false, action);
    }

    void forEachStemWithStopWords(String text, Care care, Consumer<String> action) {
        scan(text, care, true, action);
    }

    private void scan(String text, Care care, boolean withStopWords, Consumer<String> action) {
        Map<String, Analyzed> known = knownWords.computeIfAbsent(care, _ -> new HashMap<>());
        int start = -1;
        for (int i = 0; i <= text.length(); ) {
            int point = i < text.length() ? text.codePointAt(i) : ' ';
            boolean within = isWithinWord(point, text, i, start);
            if (within && start < 0) {
                start = i;
            } else if (!within && start >= 0) {
                emit(text.substring(start, i), care, known, withStopWords, action);
                start = -1;
            }
            i += Character.charCount(point);
        }
    }

    /** An apostrophe between letters is part of a word, unless the index splits there. */
    private boolean isWithinWord(int point, String text, int at, int start) {
        if (point == '\'' || point == '\u2019') {
            return !rules.tokenization().splitsAtApostrophes(language)
                    && start >= 0
                    && at + 1 < text.length()
                    && Character.isLetter(text.codePointAt(at + 1));
        }
        return Character.isLetterOrDigit(point)
                || point == '_'
                || Character.getType(point) == Character.NON_SPACING_MARK
                || Character.getType(point) == Character.COMBINING_SPACING_MARK;
    }

    private void emit(
            String written, Care care, Map<String, Analyzed> known, boolean withStopWords, Consumer<String> action) {
        count += written.length();
        if (count >= CHARACTERS_BETWEEN_CHECKS) {
            count = 0;
            Cancellation.check();
        }
        Analyzed word = known.get(written);
        if (word == null) {
            String lower = LongStrings.toLowerCase(written).replace('\u2019', '\'');
            word = new Analyzed(fold(stemmed(care.ofCase ? written : lower), care, rules), stopWords.contains(lower));
            if (known.size() < MAX_KNOWN_WORDS && written.length() <= MAX_KNOWN_LENGTH) {
                known.put(written, word);
            }
        }
        if (withStopWords || !word.isStopWord) {
            action.accept(word.stem);
        }
    }

    private String stemmed(String word) {
        if (stemmer.isEmpty()) {
            return word;
        }
        if (word.length() > LONG_WORD) {
            checkStemmable(word, stemmer.get());
            return UninterruptibleCalls.run(() -> stem(word, language.stemmer().orElseThrow()));
        }
        return stem(word, stemmer.get());
    }

    private static String stem(String word, SnowballStemmer stemmer) {
        stemmer.setCurrent(word);
        stemmer.stem();
        return stemmer.getCurrent();
    }

    /** A stemmer moves the rest of the word whenever a replacement changes its length, and cannot be interrupted. */
    private static void checkStemmable(String word, SnowballStemmer stemmer) {
        long resized = (stemmer instanceof GermanStemmer ? RESIZED_IN_GERMAN : RESIZED)
                .matcher(word)
                .results()
                .count();
        if (resized * word.length() > MAX_MOVED_CHARACTERS) {
            throw ErrorCode.BAD_VALUE.because(
                    "Cannot stem a word of %d characters for text search. Use the language 'none'.", word.length());
        }
    }

    /** Removes the differences that are not kept. Unless case is kept, the text must be in lower case. */
    static String fold(String text, Care care, TextRules rules) {
        if (UnicodeFolding.isAscii(text)) {
            return text;
        }
        String folded = care.ofMarks ? text : withoutMarks(text);
        if (!rules.tokenization().foldsUnicode()) {
            return folded;
        }
        String plain = care.ofMarks ? folded : UnicodeFolding.removeDiacritics(folded);
        return care.ofCase ? plain : UnicodeFolding.foldCase(plain);
    }

    /** Replaces Latin letters and punctuation with their ASCII equivalents. */
    private static String withoutMarks(String text) {
        String composed = CombiningMarks.compose(text);
        char[] folded = new char[4 * composed.length()];
        int length = ASCIIFoldingFilter.foldToASCII(composed.toCharArray(), 0, folded, 0, composed.length());
        return new String(folded, 0, length);
    }

    /** Reads a list of words that Lucene has in a file beside one of its classes. */
    static CharArraySet list(Class<?> beside, String file) {
        try (InputStream in = beside.getResourceAsStream(file);
                InputStreamReader reader = new InputStreamReader(in, StandardCharsets.UTF_8)) {
            return WordlistLoader.getSnowballWordSet(reader);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
