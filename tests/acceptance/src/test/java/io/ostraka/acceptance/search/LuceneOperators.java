package io.ostraka.acceptance.search;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import org.apache.lucene.document.DoublePoint;
import org.apache.lucene.index.Term;
import org.apache.lucene.queryparser.classic.ParseException;
import org.apache.lucene.queryparser.classic.QueryParser;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.BoostQuery;
import org.apache.lucene.search.ConstantScoreQuery;
import org.apache.lucene.search.FuzzyQuery;
import org.apache.lucene.search.MatchNoDocsQuery;
import org.apache.lucene.search.PrefixQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.RegexpQuery;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.search.WildcardQuery;
import org.apache.lucene.util.QueryBuilder;
import org.bson.Document;

/** Draws search operators, each with the Lucene query that it stands for. */
record LuceneOperators(Shop shop, Random random) {
    record Drawn(Document operator, Query query) {}

    Drawn draw(int depth) throws ParseException {
        String path = shop.pick(shop.textPaths());
        String words = shop.words(2);
        String word = shop.pick(Shop.WORDS).toLowerCase(Locale.ROOT);
        String start = word.substring(0, 2);
        int low = random.nextInt(20);
        QueryBuilder builder = new QueryBuilder(shop.analyzer(path));
        return switch (random.nextInt(depth > 0 ? 14 : 10)) {
            case 0 -> of(builder.createBooleanQuery(path, words), "{text: {path: '%s', query: '%s'}}", path, words);
            case 1 ->
                of(
                        builder.createBooleanQuery(path, words, BooleanClause.Occur.MUST),
                        "{text: {path: '%s', query: '%s', matchCriteria: 'all'}}",
                        path,
                        words);
            case 2 ->
                of(
                        builder.createPhraseQuery(path, words, low % 3),
                        "{phrase: {path: '%s', query: '%s', slop: %s}}",
                        path,
                        words,
                        low % 3);
            case 3 ->
                of(
                        builder.createBooleanQuery(path, word) instanceof TermQuery term
                                ? new FuzzyQuery(term.getTerm(), 1 + low % 2)
                                : null,
                        "{text: {path: '%s', query: '%s', fuzzy: {maxEdits: %s}}}",
                        path,
                        word,
                        1 + low % 2);
            case 4 ->
                of(
                        new WildcardQuery(new Term(path, start + "?*")),
                        "{wildcard: {path: '%s', query: '%s?*', allowAnalyzedField: true}}",
                        path,
                        start);
            case 5 ->
                of(
                        new RegexpQuery(new Term(path, ".?" + word.substring(1) + "s?")),
                        "{regex: {path: '%s', query: '.?%ss?', allowAnalyzedField: true}}",
                        path,
                        word.substring(1));
            case 6 -> {
                String text = "(" + words + ")^2 " + shop.pick(List.of("AND ", "OR ", "NOT ")) + start + "*";
                yield of(
                        new QueryParser(path, shop.analyzer(path)).parse(text),
                        "{queryString: {defaultPath: '%s', query: '%s'}}",
                        path,
                        text);
            }
            case 7 ->
                of(
                        new BoostQuery(new PrefixQuery(new Term("name", start)), 3),
                        "{autocomplete: {path: 'name', query: '%s', score: {constant: {value: 3}}}}",
                        start);
            case 8 -> {
                String tag = shop.pick(Shop.TAGS);
                yield of(
                        new ConstantScoreQuery(new TermQuery(new Term("tag", tag))),
                        "{equals: {path: 'tag', value: '%s'}}",
                        tag);
            }
            case 9 ->
                of(
                        DoublePoint.newRangeQuery("price", low, low + 9),
                        "{range: {path: 'price', gte: %s, lte: %s}}",
                        low,
                        low + 9);
            default -> compound(depth);
        };
    }

    private Drawn compound(int depth) throws ParseException {
        List<String> names = List.of("should", "must", "filter", "mustNot");
        List<BooleanClause.Occur> occurs = List.of(
                BooleanClause.Occur.SHOULD,
                BooleanClause.Occur.MUST,
                BooleanClause.Occur.FILTER,
                BooleanClause.Occur.MUST_NOT);
        Map<String, List<Document>> clauses = new HashMap<>();
        BooleanQuery.Builder query = new BooleanQuery.Builder();
        for (int kind : List.of(0, random.nextInt(2), random.nextInt(4))) {
            Drawn clause = draw(depth - 1);
            clauses.computeIfAbsent(names.get(kind), _ -> new ArrayList<>()).add(clause.operator());
            query.add(clause.query(), occurs.get(kind));
        }
        return new Drawn(
                new Document(
                        "compound", new Document(clauses).append("score", Document.parse("{boost: {value: 1.5}}"))),
                new BoostQuery(query.build(), 1.5f));
    }

    /** Lucene's builder returns null for a text of stop words. */
    private static Drawn of(Query query, String operator, Object... arguments) {
        String filled = operator;
        for (Object argument : arguments) {
            filled = filled.replaceFirst("%s", Matcher.quoteReplacement(argument.toString()));
        }
        return new Drawn(Document.parse(filled), query == null ? MatchNoDocsQuery.INSTANCE : query);
    }
}
