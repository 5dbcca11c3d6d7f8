package io.ostraka.search;

import io.ostraka.core.error.ErrorCode;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.AutomatonQuery;
import org.apache.lucene.search.RegexpQuery;
import org.apache.lucene.search.WildcardQuery;
import org.apache.lucene.util.automaton.Operations;
import org.apache.lucene.util.automaton.RegExp;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Builds wildcard and regular expression queries, within limits that bound their automata. */
@NullMarked
final class TermPatterns {
    private static final int MAX_LENGTH = 1000;
    private static final int MAX_STATES = 2000;

    /** MongoDB's syntax has the complement operator, which Lucene no longer includes by default. */
    @SuppressWarnings("deprecation")
    private static final int SYNTAX = RegExp.ALL | RegExp.DEPRECATED_COMPLEMENT;

    private TermPatterns() {}

    static String checked(String pattern) {
        if (pattern.length() > MAX_LENGTH) {
            throw ErrorCode.BAD_VALUE.because("A pattern of $search can have at most %d characters", MAX_LENGTH);
        }
        return pattern;
    }

    static AutomatonQuery regex(String field, String pattern) {
        if (states(new RegExp(checked(pattern), SYNTAX)) > MAX_STATES) {
            throw ErrorCode.BAD_VALUE.because("A regular expression of $search is too complex. Use fewer repetitions.");
        }
        return new RegexpQuery(new Term(field, pattern), SYNTAX, Operations.DEFAULT_DETERMINIZE_WORK_LIMIT);
    }

    /** Estimates the size of the automaton, because Lucene limits only the work of making it deterministic. */
    @SuppressWarnings("deprecation")
    private static double states(@Nullable RegExp expression) {
        if (expression == null) {
            return 0;
        }
        double first = states(expression.exp1);
        double second = states(expression.exp2);
        return switch (expression.kind) {
            case REGEXP_REPEAT_MIN, REGEXP_REPEAT_MINMAX -> first * Math.max(expression.min + 1.0, expression.max);
            case REGEXP_INTERSECTION -> first * second;
            case REGEXP_DEPRECATED_COMPLEMENT -> first * first;
            case REGEXP_STRING -> expression.s.length() + 1;
            case REGEXP_INTERVAL -> 32 + expression.digits;
            default -> Math.max(1, first + second);
        };
    }

    /** Normalizes the text between the wildcards as an analyzer would, such as to lower case. */
    static AutomatonQuery wildcard(String field, String pattern, Analyzer analyzer) {
        StringBuilder normalized = new StringBuilder();
        StringBuilder literal = new StringBuilder();
        for (int i = 0; i <= checked(pattern).length(); i++) {
            char next = i < pattern.length() ? pattern.charAt(i) : '*';
            if (next == '\\' && i + 1 < pattern.length()) {
                literal.append(pattern.charAt(++i));
            } else if (next != '*' && next != '?') {
                literal.append(next);
            } else {
                normalized.append(analyzer.normalize(field, literal.toString())
                        .utf8ToString()
                        .replaceAll("[*?\\\\]", "\\\\$0"));
                normalized.append(pattern, i, Math.min(i + 1, pattern.length()));
                literal.setLength(0);
            }
        }
        return new WildcardQuery(new Term(field, normalized.toString()));
    }
}
