package io.ostraka.search;

import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.search.Mappings;
import io.ostraka.query.search.SearchOperator;
import io.ostraka.query.search.ValueKind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.tokenattributes.CharTermAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.MultiTerms;
import org.apache.lucene.index.Term;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.BoostQuery;
import org.apache.lucene.search.ConstantScoreQuery;
import org.apache.lucene.search.FuzzyQuery;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.PhraseQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermInSetQuery;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.search.TermRangeQuery;
import org.apache.lucene.search.WildcardQuery;
import org.apache.lucene.util.BytesRef;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Translates search operators to Lucene queries. A path that the index does not cover is an error, not an empty result. */
@NullMarked
record QueryTranslator(String index, Mappings mappings, IndexReader reader) {
    private record Word(Term term, int position) {}

    Query translate(SearchOperator operator) {
        return switch (operator) {
            case SearchOperator.Text text ->
                analyzed(text.queries(), text.paths(), (path, words) -> text(text, path, words));
            case SearchOperator.Phrase phrase ->
                analyzed(phrase.queries(), phrase.paths(), (_, words) -> {
                    PhraseQuery.Builder query = new PhraseQuery.Builder().setSlop(phrase.slop());
                    words.forEach(word -> query.add(word.term(), word.position()));
                    return query.build();
                });
            case SearchOperator.In(var path, var values) -> {
                checkIndexed(path, values);
                yield new TermInSetQuery(
                        IndexFields.VALUES,
                        values.stream()
                                .map(value -> IndexFields.value(path, value))
                                .toList());
            }
            case SearchOperator.Range range -> {
                checkIndexed(range.path(), range.bounds().values());
                yield combine(
                        BooleanClause.Occur.SHOULD,
                        range.intervals().list().stream()
                                .map(interval -> new TermRangeQuery(
                                        IndexFields.VALUES,
                                        IndexFields.value(range.path(), interval.low()),
                                        IndexFields.value(range.path(), interval.high()),
                                        interval.lowInclusive(),
                                        interval.highInclusive())));
            }
            case SearchOperator.Exists(var path) -> {
                if (!mappings.covers(path)) {
                    throw notIndexed(path, "filter or another type");
                }
                yield new ConstantScoreQuery(new TermQuery(new Term(IndexFields.PATHS, IndexFields.path(path))));
            }
            case SearchOperator.Compound compound -> compound(compound);
            case SearchOperator.Scored(var inner, var constant, var value) ->
                new BoostQuery(constant ? new ConstantScoreQuery(translate(inner)) : translate(inner), value);
        };
    }

    private Query compound(SearchOperator.Compound compound) {
        BooleanQuery.Builder query =
                new BooleanQuery.Builder().setMinimumNumberShouldMatch(compound.minimumShouldMatch());
        compound.must().forEach(clause -> query.add(translate(clause), BooleanClause.Occur.MUST));
        compound.filter().forEach(clause -> query.add(translate(clause), BooleanClause.Occur.FILTER));
        compound.should().forEach(clause -> query.add(translate(clause), BooleanClause.Occur.SHOULD));
        compound.mustNot().forEach(clause -> query.add(translate(clause), BooleanClause.Occur.MUST_NOT));
        if (compound.must().isEmpty()
                && compound.filter().isEmpty()
                && compound.should().isEmpty()) {
            query.add(MatchAllDocsQuery.INSTANCE, BooleanClause.Occur.FILTER);
            query.add(new TermQuery(IndexFields.OVERSIZED), BooleanClause.Occur.MUST_NOT);
        }
        return query.build();
    }

    private static Query text(SearchOperator.Text text, String path, List<Word> words) {
        int prefix = (int) Analyzers.prefix(path).codePoints().count();
        return combine(
                text.allWords() ? BooleanClause.Occur.MUST : BooleanClause.Occur.SHOULD,
                words.stream()
                        .map(word -> text.fuzzy()
                                .<Query>map(fuzzy -> new FuzzyQuery(
                                        word.term(),
                                        fuzzy.maxEdits(),
                                        prefix + fuzzy.prefixLength(),
                                        fuzzy.maxExpansions(),
                                        true))
                                .orElseGet(() -> new TermQuery(word.term()))));
    }

    private Query analyzed(
            List<String> queries, List<SearchOperator.TextPath> paths, BiFunction<String, List<Word>, Query> build) {
        return combine(
                BooleanClause.Occur.SHOULD,
                paths.stream()
                        .flatMap(path -> path.wildcard() ? expand(path.text()).stream() : Stream.of(path.text()))
                        .flatMap(path -> queries.stream().map(query -> build.apply(path, words(path, query)))));
    }

    private List<Word> words(String path, String query) {
        Mappings.TextField field = mappings.text(path).orElseThrow(() -> notIndexed(path, "string"));
        List<Word> words = new ArrayList<>();
        try (TokenStream tokens = Analyzers.tokens(field.searchAnalyzer(), path, query)) {
            CharTermAttribute term = tokens.addAttribute(CharTermAttribute.class);
            PositionIncrementAttribute increment = tokens.addAttribute(PositionIncrementAttribute.class);
            tokens.reset();
            for (int position = -1; tokens.incrementToken(); ) {
                position += increment.getPositionIncrement();
                addClause(words, new Word(new Term(IndexFields.text(mappings, path), term.toString()), position));
            }
            tokens.end();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return words;
    }

    private List<String> expand(String wildcard) {
        String pattern = wildcard.replace("\\", "\\\\").replace("?", "\\?");
        List<String> paths = new ArrayList<>();
        try {
            Terms all = MultiTerms.getTerms(reader, IndexFields.PATHS);
            TermsEnum matches = all == null
                    ? TermsEnum.EMPTY
                    : new WildcardQuery(new Term(IndexFields.PATHS, pattern)).getTermsEnum(all);
            for (BytesRef match = matches.next(); match != null; match = matches.next()) {
                String path = new String(match.bytes, match.offset, match.length, StandardCharsets.UTF_8);
                if (mappings.text(path).isPresent()) {
                    addClause(paths, path);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return paths;
    }

    private static <T> void addClause(List<T> clauses, T clause) {
        if (clauses.size() == IndexSearcher.getMaxClauseCount()) {
            throw new IndexSearcher.TooManyClauses();
        }
        clauses.add(clause);
    }

    private static Query combine(BooleanClause.Occur occur, Stream<Query> clauses) {
        BooleanQuery.Builder query = new BooleanQuery.Builder();
        clauses.forEach(clause -> query.add(clause, occur));
        return query.build();
    }

    private void checkIndexed(String path, Collection<BsonValue> values) {
        for (BsonValue value : values) {
            ValueKind kind = ValueKind.of(value).orElseThrow();
            if (!mappings.indexes(path, kind)) {
                throw notIndexed(path, mappings.vectors().isEmpty() ? kind.type() : "filter or " + kind.type());
            }
        }
    }

    CommandException notIndexed(String path, String type) {
        return ErrorCode.BAD_VALUE.because(
                "Path '%s' needs to be indexed as %s in search index '%s'", path, type, index);
    }
}
