package io.ostraka.search;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.search.AnalyzerName;
import java.util.Optional;
import org.apache.lucene.queryparser.classic.ParseException;
import org.apache.lucene.queryparser.classic.QueryParser;
import org.apache.lucene.search.AutomatonQuery;
import org.apache.lucene.search.FuzzyQuery;
import org.apache.lucene.search.MatchNoDocsQuery;
import org.apache.lucene.search.Query;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lucene's classic query parser, with document paths in place of field names. Single-use. */
@NullMarked
final class QueryStringParser extends QueryParser {
    private static final int MAX_LENGTH = 8192;

    /** Bounds the recursion of the parser. */
    private static final int MAX_PARENTHESES = 256;

    private interface Clause {
        @Nullable
        Query on(IndexedPaths.TextTarget target) throws ParseException;
    }

    private final IndexedPaths paths;
    private final TextQueries texts;

    QueryStringParser(String defaultPath, IndexedPaths paths, TextQueries texts) {
        super(defaultPath, Analyzers.of(AnalyzerName.KEYWORD));
        this.paths = paths;
        this.texts = texts;
    }

    Query translate(String query) {
        if (query.length() > MAX_LENGTH || query.chars().filter(c -> c == '(').count() > MAX_PARENTHESES) {
            throw ErrorCode.BAD_VALUE.because(
                    "queryString.query can have at most %d characters and %d parentheses", MAX_LENGTH, MAX_PARENTHESES);
        }
        try {
            return parse(query);
        } catch (ParseException e) {
            throw ErrorCode.BAD_VALUE.because(
                    "queryString.query is invalid: %s",
                    String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
        }
    }

    private @Nullable Query on(String path, Clause clause) throws ParseException {
        Optional<IndexedPaths.TextTarget> target = paths.text(path, Optional.empty());
        if (target.isEmpty()) {
            return MatchNoDocsQuery.INSTANCE;
        }
        setAnalyzer(Analyzers.of(target.get().analyzers().searchAnalyzer()));
        return clause.on(target.get());
    }

    private Query charged(Query query) {
        return query instanceof FuzzyQuery fuzzy ? texts.fuzzy(fuzzy) : texts.charged((AutomatonQuery) query);
    }

    @Override
    protected @Nullable Query getFieldQuery(String path, String text, boolean quoted) throws ParseException {
        return on(path, target -> super.getFieldQuery(target.field(), text, quoted));
    }

    @Override
    protected @Nullable Query getRangeQuery(
            String path, @Nullable String low, @Nullable String high, boolean withLow, boolean withHigh)
            throws ParseException {
        return on(path, target -> charged(newRangeQuery(target.field(), low, high, withLow, withHigh)));
    }

    @Override
    protected @Nullable Query getPrefixQuery(String path, String prefix) throws ParseException {
        return on(path, target -> charged(super.getPrefixQuery(target.field(), prefix)));
    }

    @Override
    protected @Nullable Query getFuzzyQuery(String path, String text, float edits) throws ParseException {
        return on(path, target -> charged(super.getFuzzyQuery(target.field(), text, edits)));
    }

    @Override
    protected @Nullable Query getWildcardQuery(String path, String pattern) throws ParseException {
        if (path.equals("*") && pattern.equals("*")) {
            return QueryTranslator.everything();
        }
        if (pattern.startsWith("*") && pattern.length() > 1) {
            throw new ParseException("a term cannot start with '*'. Use the wildcard operator.");
        }
        return on(path, target -> texts.wildcard(target, pattern));
    }

    @Override
    protected @Nullable Query getRegexpQuery(String path, String pattern) throws ParseException {
        return on(
                path,
                target -> texts.regex(
                        target, getAnalyzer().normalize(target.field(), pattern).utf8ToString()));
    }
}
