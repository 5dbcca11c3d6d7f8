package io.ostraka.search;

import io.ostraka.query.search.AnalyzerName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.AnalyzerWrapper;
import org.apache.lucene.analysis.DelegatingAnalyzerWrapper;
import org.apache.lucene.analysis.FilteringTokenFilter;
import org.apache.lucene.analysis.TokenFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.ar.ArabicAnalyzer;
import org.apache.lucene.analysis.bg.BulgarianAnalyzer;
import org.apache.lucene.analysis.bn.BengaliAnalyzer;
import org.apache.lucene.analysis.br.BrazilianAnalyzer;
import org.apache.lucene.analysis.ca.CatalanAnalyzer;
import org.apache.lucene.analysis.cjk.CJKAnalyzer;
import org.apache.lucene.analysis.ckb.SoraniAnalyzer;
import org.apache.lucene.analysis.core.KeywordAnalyzer;
import org.apache.lucene.analysis.core.SimpleAnalyzer;
import org.apache.lucene.analysis.core.WhitespaceAnalyzer;
import org.apache.lucene.analysis.cz.CzechAnalyzer;
import org.apache.lucene.analysis.da.DanishAnalyzer;
import org.apache.lucene.analysis.de.GermanAnalyzer;
import org.apache.lucene.analysis.el.GreekAnalyzer;
import org.apache.lucene.analysis.en.EnglishAnalyzer;
import org.apache.lucene.analysis.es.SpanishAnalyzer;
import org.apache.lucene.analysis.eu.BasqueAnalyzer;
import org.apache.lucene.analysis.fa.PersianAnalyzer;
import org.apache.lucene.analysis.fi.FinnishAnalyzer;
import org.apache.lucene.analysis.fr.FrenchAnalyzer;
import org.apache.lucene.analysis.ga.IrishAnalyzer;
import org.apache.lucene.analysis.gl.GalicianAnalyzer;
import org.apache.lucene.analysis.hi.HindiAnalyzer;
import org.apache.lucene.analysis.hu.HungarianAnalyzer;
import org.apache.lucene.analysis.hy.ArmenianAnalyzer;
import org.apache.lucene.analysis.id.IndonesianAnalyzer;
import org.apache.lucene.analysis.it.ItalianAnalyzer;
import org.apache.lucene.analysis.lt.LithuanianAnalyzer;
import org.apache.lucene.analysis.lv.LatvianAnalyzer;
import org.apache.lucene.analysis.miscellaneous.LengthFilter;
import org.apache.lucene.analysis.nl.DutchAnalyzer;
import org.apache.lucene.analysis.no.NorwegianAnalyzer;
import org.apache.lucene.analysis.pt.PortugueseAnalyzer;
import org.apache.lucene.analysis.ro.RomanianAnalyzer;
import org.apache.lucene.analysis.ru.RussianAnalyzer;
import org.apache.lucene.analysis.standard.StandardAnalyzer;
import org.apache.lucene.analysis.sv.SwedishAnalyzer;
import org.apache.lucene.analysis.th.ThaiAnalyzer;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.apache.lucene.analysis.tr.TurkishAnalyzer;
import org.apache.lucene.index.IndexWriter;
import org.jspecify.annotations.NullMarked;

/** Splits text into terms. Thread-safe. */
@NullMarked
final class Analyzers {
    /** Longer terms are left out, since Lucene would reject their documents. This leaves room for a prefix. */
    private static final int MAX_TERM_CHARS = (IndexWriter.MAX_TERM_LENGTH - 64) / 3;

    /** Keeps a phrase from matching across the elements of an array. */
    private static final int ELEMENT_GAP = 100;

    private static final Map<AnalyzerName, Analyzer> LOADED = new ConcurrentHashMap<>();

    /** Supplies only the gap to an index writer, because each field brings its own tokens. */
    static final Analyzer OF_WRITER = new DelegatingAnalyzerWrapper(Analyzer.GLOBAL_REUSE_STRATEGY) {
        @Override
        protected Analyzer getWrappedAnalyzer(String field) {
            return of(AnalyzerName.KEYWORD);
        }

        @Override
        public int getPositionIncrementGap(String field) {
            return ELEMENT_GAP;
        }
    };

    private Analyzers() {}

    static Analyzer of(AnalyzerName name) {
        return LOADED.computeIfAbsent(name, Analyzers::create);
    }

    /** The caller must close the stream before this thread opens another. */
    static TokenStream tokens(AnalyzerName analyzer, String text) {
        return of(analyzer).tokenStream("", text);
    }

    static Analyzer filtered(AnalyzerName base, UnaryOperator<TokenStream> filter) {
        return new AnalyzerWrapper(Analyzer.GLOBAL_REUSE_STRATEGY) {
            @Override
            protected Analyzer getWrappedAnalyzer(String field) {
                return of(base);
            }

            @Override
            protected TokenStreamComponents wrapComponents(String field, TokenStreamComponents components) {
                return new TokenStreamComponents(components.getSource(), filter.apply(components.getTokenStream()));
            }
        };
    }

    /** Reads and closes a stream. */
    static List<String> terms(TokenStream tokens) {
        List<String> terms = new ArrayList<>();
        try (tokens) {
            CharTermAttribute term = tokens.addAttribute(CharTermAttribute.class);
            tokens.reset();
            while (tokens.incrementToken()) {
                terms.add(term.toString());
            }
            tokens.end();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return terms;
    }

    static TokenStream indexable(TokenStream words) {
        return new LengthFilter(words, 0, MAX_TERM_CHARS);
    }

    static TokenStream prefixed(String prefix, TokenStream words) {
        return prefix.isEmpty()
                ? words
                : new FilteringTokenFilter(words) {
                    private final CharTermAttribute term = addAttribute(CharTermAttribute.class);

                    @Override
                    protected boolean accept() {
                        String word = term.toString();
                        term.setEmpty().append(prefix).append(word);
                        return true;
                    }
                };
    }

    /** Closes the gaps that stop words have left. */
    static TokenStream withoutGaps(TokenStream words) {
        return new TokenFilter(words) {
            private final PositionIncrementAttribute increment = addAttribute(PositionIncrementAttribute.class);

            @Override
            public final boolean incrementToken() throws IOException {
                boolean found = input.incrementToken();
                increment.setPositionIncrement(1);
                return found;
            }

            @Override
            public void end() throws IOException {
                super.end();
                increment.setPositionIncrement(0);
            }
        };
    }

    private static Analyzer create(AnalyzerName name) {
        return switch (name) {
            case ARABIC -> new ArabicAnalyzer();
            case ARMENIAN -> new ArmenianAnalyzer();
            case BASQUE -> new BasqueAnalyzer();
            case BENGALI -> new BengaliAnalyzer();
            case BRAZILIAN -> new BrazilianAnalyzer();
            case BULGARIAN -> new BulgarianAnalyzer();
            case CATALAN -> new CatalanAnalyzer();
            case CJK, CHINESE, JAPANESE, KOREAN -> new CJKAnalyzer();
            case CZECH -> new CzechAnalyzer();
            case DANISH -> new DanishAnalyzer();
            case DUTCH -> new DutchAnalyzer();
            case ENGLISH -> new EnglishAnalyzer();
            case FINNISH -> new FinnishAnalyzer();
            case FRENCH -> new FrenchAnalyzer();
            case GALICIAN -> new GalicianAnalyzer();
            case GERMAN -> new GermanAnalyzer();
            case GREEK -> new GreekAnalyzer();
            case HINDI -> new HindiAnalyzer();
            case HUNGARIAN -> new HungarianAnalyzer();
            case INDONESIAN -> new IndonesianAnalyzer();
            case IRISH -> new IrishAnalyzer();
            case ITALIAN -> new ItalianAnalyzer();
            case KEYWORD -> new KeywordAnalyzer();
            case LATVIAN -> new LatvianAnalyzer();
            case LITHUANIAN -> new LithuanianAnalyzer();
            case NORWEGIAN -> new NorwegianAnalyzer();
            case PERSIAN -> new PersianAnalyzer();
            case PORTUGUESE -> new PortugueseAnalyzer();
            case ROMANIAN -> new RomanianAnalyzer();
            case RUSSIAN -> new RussianAnalyzer();
            case SIMPLE -> new SimpleAnalyzer();
            case SORANI -> new SoraniAnalyzer();
            case SPANISH -> new SpanishAnalyzer();
            case STANDARD -> new StandardAnalyzer();
            case SWEDISH -> new SwedishAnalyzer();
            case THAI -> new ThaiAnalyzer();
            case TURKISH -> new TurkishAnalyzer();
            case WHITESPACE -> new WhitespaceAnalyzer();
        };
    }
}
