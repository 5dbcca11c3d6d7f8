package io.ostraka.search;

import io.ostraka.query.search.Mappings;
import org.apache.lucene.analysis.LowerCaseFilter;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.miscellaneous.ASCIIFoldingFilter;
import org.apache.lucene.analysis.miscellaneous.CodepointCountFilter;
import org.apache.lucene.analysis.miscellaneous.RemoveDuplicatesTokenFilter;
import org.apache.lucene.analysis.miscellaneous.TruncateTokenFilter;
import org.apache.lucene.analysis.ngram.EdgeNGramTokenFilter;
import org.apache.lucene.analysis.ngram.NGramTokenFilter;
import org.apache.lucene.analysis.reverse.ReverseStringFilter;
import org.apache.lucene.analysis.shingle.ShingleFilter;
import org.jspecify.annotations.NullMarked;

/**
 * The terms of {@code autocomplete}. A document has the grams of each word, and of each run of up to three words. A query looks up
 * its own words and runs among them.
 */
@NullMarked
final class Grams {
    private static final int MAX_WORDS = 3;

    /** Lucene takes quadratic time for the n-grams of one token. */
    private static final int MAX_TOKEN_LENGTH = 1024;

    private Grams() {}

    static TokenStream ofDocument(Mappings.AutocompleteField field, TokenStream words) {
        TokenStream runs = runs(field, words);
        return new RemoveDuplicatesTokenFilter(
                switch (field.tokenization()) {
                    case EDGE_GRAM -> prefixes(field, runs);
                    case RIGHT_EDGE_GRAM -> new ReverseStringFilter(prefixes(field, new ReverseStringFilter(runs)));
                    case N_GRAM ->
                        new NGramTokenFilter(
                                TruncateTokenFilter.truncateAfterCodePoints(runs, MAX_TOKEN_LENGTH),
                                field.minGrams(),
                                field.maxGrams(),
                                false);
                });
    }

    /** Leaves out what is too short to be a gram, and shortens what is too long. */
    static TokenStream ofQuery(Mappings.AutocompleteField field, TokenStream words) {
        TokenStream runs = new CodepointCountFilter(runs(field, words), field.minGrams(), Integer.MAX_VALUE);
        return field.tokenization() == Mappings.Tokenization.RIGHT_EDGE_GRAM
                ? new ReverseStringFilter(
                        TruncateTokenFilter.truncateAfterCodePoints(new ReverseStringFilter(runs), field.maxGrams()))
                : TruncateTokenFilter.truncateAfterCodePoints(runs, field.maxGrams());
    }

    private static TokenStream prefixes(Mappings.AutocompleteField field, TokenStream runs) {
        return new EdgeNGramTokenFilter(runs, field.minGrams(), field.maxGrams(), false);
    }

    private static TokenStream runs(Mappings.AutocompleteField field, TokenStream words) {
        TokenStream folded = field.foldDiacritics() ? new LowerCaseFilter(new ASCIIFoldingFilter(words)) : words;
        return new ShingleFilter(Analyzers.withoutGaps(folded), MAX_WORDS);
    }
}
