package io.ostraka.query.search;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The analyzers that a definition can name, as {@code lucene.english} for example. */
@NullMarked
public enum AnalyzerName {
    ARABIC,
    ARMENIAN,
    BASQUE,
    BENGALI,
    BRAZILIAN,
    BULGARIAN,
    CATALAN,
    CHINESE,
    CJK,
    CZECH,
    DANISH,
    DUTCH,
    ENGLISH,
    FINNISH,
    FRENCH,
    GALICIAN,
    GERMAN,
    GREEK,
    HINDI,
    HUNGARIAN,
    INDONESIAN,
    IRISH,
    ITALIAN,
    JAPANESE,
    KEYWORD,
    KOREAN,
    LATVIAN,
    LITHUANIAN,
    NORWEGIAN,
    PERSIAN,
    PORTUGUESE,
    ROMANIAN,
    RUSSIAN,
    SIMPLE,
    SORANI,
    SPANISH,
    STANDARD,
    SWEDISH,
    THAI,
    TURKISH,
    WHITESPACE;

    private static final List<String> NAMES = Stream.of(values())
            .map(each -> "lucene." + each.name().toLowerCase(Locale.ROOT))
            .toList();

    static AnalyzerName parse(SearchOptions options, String field, AnalyzerName otherwise) {
        return options.has(field) ? parse(options, field) : otherwise;
    }

    static AnalyzerName parse(SearchOptions options, String field) {
        return values()[NAMES.indexOf(options.choice(field, NAMES))];
    }

    /** Whether it indexes overlapping pairs of characters, for scripts without spaces. */
    boolean formsBigrams() {
        return this == CJK || this == CHINESE || this == JAPANESE || this == KOREAN;
    }
}
