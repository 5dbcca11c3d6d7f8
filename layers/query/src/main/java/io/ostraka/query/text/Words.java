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
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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

    private static final int ASCII_CHARACTERS = 128;
    private static final int LONG_WORD = 100_000;
    private static final long MAX_MOVED_CHARACTERS = 1L << 41;
    private static final Pattern RESIZED = Pattern.compile("[ãõëï]");
    private static final Pattern RESIZED_IN_GERMAN = Pattern.compile("ß|[aou]e");

    /** Most of a text repeats a few thousand words. These limits keep them below a megabyte. */
    private static final int MAX_KNOWN_WORDS = 4_096;

    private static final int SHORT_WORD = 24;

    private static final Map<Language, ShortStopWords> SHORT_STOP_WORDS = new ConcurrentHashMap<>();

    private record Analyzed(String stem, boolean isStopWord) {}

    private interface WordVisitor {
        /** {@code plain} is true if the word has only ASCII letters and digits. */
        void visit(int start, int end, boolean plain);
    }

    private final char[] lowerCaseWord = new char[SHORT_WORD];
    private final Map<Care, Map<String, Analyzed>> knownWords = new HashMap<>();
    private final Language language;
    private final TextRules rules;
    private final CharArraySet stopWords;
    private final Optional<SnowballStemmer> stemmer;
    private ShortStopWords shortStopWords;
    private long count;

    Words(Language language, TextRules rules) {
        this.rules = rules;
        this.language = language;
        stopWords = language.stopWords();
        stemmer = language.stemmer();
    }

    /** Passes on the stem of each word in order. A list of them could be 60 times as large as the text. */
    void forEachStem(String text, Care care, Consumer<String> action) {
        Map<String, Analyzed> known = known(care);
        scan(text, (start, end, _) -> {
            Analyzed word = analyze(text.substring(start, end), care, known);
            if (!word.isStopWord) {
                action.accept(word.stem);
            }
        });
    }

    void forEachStemWithStopWords(String text, Care care, Consumer<String> action) {
        Map<String, Analyzed> known = known(care);
        scan(text, (start, end, _) -> action.accept(analyze(text.substring(start, end), care, known).stem));
    }

    /** Returns the ASCII characters with which a word can start if it has one of the stems. */
    static BitSet firstLetters(Set<String> stems) {
        BitSet letters = new BitSet();
        for (String stem : stems) {
            if (!stem.isEmpty() && stem.charAt(0) < ASCII_CHARACTERS) {
                letters.set(stem.charAt(0));
            }
        }
        return letters;
    }

    /** Counts the words of a text. It skips stemming where the {@link #firstLetters} of the scored stems exclude a word. */
    void count(String text, BitSet firstLetters, TextScore score) {
        Map<String, Analyzed> known = known(Care.NONE);
        scan(text, (start, end, plain) -> {
            if (plain
                    && end - start <= SHORT_WORD
                    && language.keepsFirstLetter()
                    && !firstLetters.get(toLowerCase(text.charAt(start)))) {
                if (!isStopWord(text, start, end)) {
                    score.countOther();
                }
                return;
            }
            Analyzed word = analyze(text.substring(start, end), Care.NONE, known);
            if (!word.isStopWord) {
                score.count(word.stem);
            }
        });
    }

    private boolean isStopWord(String text, int start, int end) {
        if (end - start <= ShortStopWords.MAX_LENGTH) {
            if (shortStopWords == null) {
                shortStopWords = SHORT_STOP_WORDS.computeIfAbsent(language, _ -> new ShortStopWords(stopWords));
            }
            return shortStopWords.contains(text, start, end);
        }
        for (int i = start; i < end; i++) {
            lowerCaseWord[i - start] = toLowerCase(text.charAt(i));
        }
        return stopWords.contains(lowerCaseWord, 0, end - start);
    }

    /** Converts an ASCII letter, and keeps a digit. */
    private static char toLowerCase(char plain) {
        return (char) (plain | 0x20);
    }

    private static boolean isPlain(char c) {
        return (char) (toLowerCase(c) - 'a') < 26 || (char) (c - '0') < 10;
    }

    private void scan(String text, WordVisitor visitor) {
        for (int i = 0; i < text.length(); ) {
            int start = i;
            while (i < text.length() && isPlain(text.charAt(i))) {
                i++;
            }
            int plainEnd = i;
            while (i < text.length() && isWithinWord(text.codePointAt(i), text, i, start)) {
                i += Character.charCount(text.codePointAt(i));
            }
            if (i > start) {
                count += i - start;
                if (count >= CHARACTERS_BETWEEN_CHECKS) {
                    count = 0;
                    Cancellation.check();
                }
                visitor.visit(start, i, i == plainEnd);
            }
            if (i < text.length()) {
                i += Character.charCount(text.codePointAt(i));
            }
        }
    }

    /** An apostrophe between letters is part of a word, unless the index splits there. */
    private boolean isWithinWord(int point, String text, int at, int start) {
        if (point == ' ') {
            return false;
        }
        if (point == '\'' || point == '\u2019') {
            return !rules.tokenization().splitsAtApostrophes(language)
                    && at > start
                    && at + 1 < text.length()
                    && Character.isLetter(text.codePointAt(at + 1));
        }
        return Character.isLetterOrDigit(point)
                || point == '_'
                || Character.getType(point) == Character.NON_SPACING_MARK
                || Character.getType(point) == Character.COMBINING_SPACING_MARK;
    }

    private Map<String, Analyzed> known(Care care) {
        return knownWords.computeIfAbsent(care, _ -> new HashMap<>());
    }

    private Analyzed analyze(String written, Care care, Map<String, Analyzed> known) {
        Analyzed word = known.get(written);
        if (word == null) {
            String lower = LongStrings.toLowerCase(written).replace('\u2019', '\'');
            word = new Analyzed(fold(stemmed(care.ofCase ? written : lower), care, rules), stopWords.contains(lower));
            if (known.size() < MAX_KNOWN_WORDS && written.length() <= SHORT_WORD) {
                known.put(written, word);
            }
        }
        return word;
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
