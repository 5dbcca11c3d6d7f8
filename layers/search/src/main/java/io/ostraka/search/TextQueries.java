package io.ostraka.search;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.search.AnalyzerName;
import io.ostraka.query.search.Mappings;
import io.ostraka.query.search.SearchOperator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.lucene.analysis.FilteringTokenFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.AutomatonQuery;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.FuzzyQuery;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.MatchNoDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.util.QueryBuilder;
import org.jspecify.annotations.NullMarked;

/** Translates the operators on words, for one search. */
@NullMarked
final class TextQueries {
    /** Lucene counts clauses only after they are built, and counts a phrase as one. */
    private static final int MAX_WORDS = 4096;

    /** Lucene cannot be interrupted while it builds a word's automaton, which takes quadratic time. */
    private static final int MAX_FUZZY_BYTES = 1024;

    /** The heap of that automaton for each byte of the word, with two edits. */
    private static final long FUZZY_FACTOR = 48 << 10;

    private final IndexedPaths paths;
    private final Function<String, Synonyms.Loaded> synonyms;
    private final SearchMemory memory;
    private int words;
    private int longestFuzzyWord;

    TextQueries(IndexedPaths paths, Function<String, Synonyms.Loaded> synonyms, SearchMemory memory) {
        this.paths = paths;
        this.synonyms = synonyms;
        this.memory = memory;
    }

    Query text(SearchOperator.Text text) {
        BooleanClause.Occur occur = text.allWords() ? BooleanClause.Occur.MUST : BooleanClause.Occur.SHOULD;
        Optional<Synonyms.Loaded> mapping = text.synonyms().map(synonyms);
        return onEach(
                paths.text(text.paths()),
                text.queries(),
                (target, query) ->
                        new Builder(text.fuzzy()).words(target.field(), tokens(target, query, mapping), occur));
    }

    Query phrase(SearchOperator.Phrase phrase) {
        Optional<Synonyms.Loaded> mapping = phrase.synonyms().map(synonyms);
        return onEach(
                paths.text(phrase.paths()),
                phrase.queries(),
                (target, query) -> new Builder(Optional.empty())
                        .phrase(target.field(), tokens(target, query, mapping), phrase.slop()));
    }

    Query pattern(SearchOperator.TermPattern operator) {
        return onEach(paths.text(operator.paths()), operator.patterns(), (target, pattern) -> {
            if (!operator.allowAnalyzed() && target.analyzers().analyzer() != AnalyzerName.KEYWORD) {
                throw ErrorCode.BAD_VALUE.because(
                        "Path '%s' is analyzed, so a pattern would match single words. Set allowAnalyzedField, or index it with lucene.keyword.",
                        target.path());
            }
            return operator.regex() ? regex(target, pattern) : wildcard(target, pattern);
        });
    }

    Query queryString(SearchOperator.QueryString query) {
        return new QueryStringParser(query.defaultPath(), paths, this).translate(query.query());
    }

    /** If the path is also indexed as a string, whole words add to the score. */
    Query autocomplete(SearchOperator.Autocomplete operator) {
        String path = operator.path();
        Optional<Mappings.AutocompleteField> field =
                paths.find(path, "autocomplete", Mappings.PathMapping::autocomplete);
        if (field.isEmpty()) {
            return MatchNoDocsQuery.INSTANCE;
        }
        Query grams = QueryTranslator.combine(
                BooleanClause.Occur.SHOULD,
                operator.queries().stream().map(query -> grams(operator, field.get(), query)));
        SearchOperator.Text whole = new SearchOperator.Text(
                operator.queries(),
                List.of(new SearchOperator.TextPath(path, false, Optional.empty())),
                Optional.empty(),
                false,
                Optional.empty());
        return new BooleanQuery.Builder()
                .add(grams, BooleanClause.Occur.MUST)
                .add(text(whole), BooleanClause.Occur.SHOULD)
                .build();
    }

    private Query grams(SearchOperator.Autocomplete operator, Mappings.AutocompleteField field, String query) {
        return QueryTranslator.combine(
                operator.sequential() ? BooleanClause.Occur.MUST : BooleanClause.Occur.SHOULD,
                Analyzers.terms(Grams.ofQuery(field, counted(Analyzers.tokens(field.analyzer(), query)))).stream()
                        .distinct()
                        .map(gram ->
                                word(new Term(IndexFields.AUTOCOMPLETE + operator.path(), gram), operator.fuzzy())));
    }

    private Query onEach(
            List<IndexedPaths.TextTarget> targets,
            List<String> queries,
            BiFunction<IndexedPaths.TextTarget, String, Query> build) {
        return QueryTranslator.combine(
                BooleanClause.Occur.SHOULD,
                targets.stream()
                        .flatMap(target -> queries.stream().map(query -> {
                            countWord();
                            return build.apply(target, query);
                        })));
    }

    Query regex(IndexedPaths.TextTarget target, String pattern) {
        return charged(TermPatterns.regex(target.field(), pattern));
    }

    Query wildcard(IndexedPaths.TextTarget target, String pattern) {
        return charged(TermPatterns.wildcard(
                target.field(), pattern, Analyzers.of(target.analyzers().searchAnalyzer())));
    }

    Query charged(AutomatonQuery query) {
        memory.add(query.ramBytesUsed());
        return query;
    }

    private TokenStream tokens(IndexedPaths.TextTarget target, String query, Optional<Synonyms.Loaded> mapping) {
        AnalyzerName analyzer = target.analyzers().searchAnalyzer();
        if (mapping.filter(loaded -> loaded.analyzer() != analyzer).isPresent()) {
            throw ErrorCode.BAD_VALUE.because(
                    "Path '%s' has another analyzer than the synonym mapping of the search", target.path());
        }
        TokenStream tokens = Analyzers.tokens(analyzer, query);
        return counted(mapping.map(loaded -> loaded.expand(tokens)).orElse(tokens));
    }

    private TokenStream counted(TokenStream tokens) {
        return new FilteringTokenFilter(tokens) {
            @Override
            protected boolean accept() {
                countWord();
                return true;
            }
        };
    }

    private void countWord() {
        paths.view().checkAlive();
        if (++words > MAX_WORDS) {
            throw new IndexSearcher.TooManyClauses("more than " + MAX_WORDS + " words");
        }
    }

    /** Charges only the longest word, because Lucene expands one at a time. */
    Query fuzzy(FuzzyQuery query) {
        longestFuzzyWord = Math.max(longestFuzzyWord, query.getTerm().bytes().length);
        if (longestFuzzyWord > MAX_FUZZY_BYTES) {
            throw ErrorCode.BAD_VALUE.because("A word of a fuzzy search can have at most %d bytes", MAX_FUZZY_BYTES);
        }
        memory.holdBriefly(FUZZY_FACTOR * longestFuzzyWord);
        return query;
    }

    private Query word(Term term, Optional<SearchOperator.Fuzziness> fuzziness) {
        return fuzziness
                .map(limits -> fuzzy(
                        new FuzzyQuery(term, limits.maxEdits(), limits.prefixLength(), limits.maxExpansions(), true)))
                .orElseGet(() -> new TermQuery(term));
    }

    /** Lucene's builder, which also handles the token graphs of synonyms. Both methods close their stream. */
    private final class Builder extends QueryBuilder {
        private final Optional<SearchOperator.Fuzziness> fuzziness;

        Builder(Optional<SearchOperator.Fuzziness> fuzziness) {
            super(Analyzers.of(AnalyzerName.KEYWORD));
            this.fuzziness = fuzziness;
            setAutoGenerateMultiTermSynonymsPhraseQuery(true);
        }

        Query words(String field, TokenStream tokens, BooleanClause.Occur occur) {
            return Objects.requireNonNullElse(
                    createFieldQuery(tokens, occur, field, false, 0), MatchNoDocsQuery.INSTANCE);
        }

        Query phrase(String field, TokenStream tokens, int slop) {
            return Objects.requireNonNullElse(
                    createFieldQuery(tokens, BooleanClause.Occur.MUST, field, true, slop), MatchNoDocsQuery.INSTANCE);
        }

        @Override
        protected Query newTermQuery(Term term, float boost) {
            return word(term, fuzziness);
        }
    }
}
