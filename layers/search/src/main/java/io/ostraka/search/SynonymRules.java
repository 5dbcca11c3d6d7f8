package io.ostraka.search;

import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.CommandException;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.placement.Namespace;
import io.ostraka.query.search.AnalyzerName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.lucene.analysis.synonym.SynonymMap;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.util.CharsRef;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compiles the documents of a synonym collection. Its errors quote nothing, because a searcher need not be allowed to read them. */
@NullMarked
final class SynonymRules {
    private static final int MAX_PAIRS = 500_000;
    private static final int MAX_PHRASE_LENGTH = 256;
    private static final long PHRASE_BYTES = 400;
    private static final long PAIR_BYTES = 32;

    private final Namespace source;
    private final AnalyzerName analyzer;
    private final SynonymMap.Builder builder = new SynonymMap.Builder(true);
    private long pairs;
    private long heapBytes;

    SynonymRules(Namespace source, AnalyzerName analyzer) {
        this.source = source;
        this.analyzer = analyzer;
    }

    void add(RawDocument rule) {
        List<CharsRef> synonyms = phrases(rule.find("synonyms"));
        RawCursor type = rule.find("mappingType");
        List<CharsRef> inputs = switch (type != null && type.type() == BsonType.STRING ? type.string() : "") {
            case "equivalent" -> synonyms;
            case "explicit" -> phrases(rule.find("input"));
            default -> throw malformed();
        };
        long added = (long) inputs.size() * synonyms.size();
        pairs += added;
        heapBytes += PAIR_BYTES * added;
        if (pairs > MAX_PAIRS) {
            throw ErrorCode.BAD_VALUE.because("Synonym collection %s has more than %d pairs", source, MAX_PAIRS);
        }
        inputs.forEach(input -> synonyms.forEach(synonym -> builder.add(input, synonym, false)));
    }

    /** Leaves out the phrases that have only stop words. */
    private List<CharsRef> phrases(@Nullable RawCursor array) {
        if (array == null
                || !array.isArray()
                || array.document().isEmpty()
                || array.document().count() > IndexSearcher.getMaxClauseCount()) {
            throw malformed();
        }
        List<CharsRef> phrases = new ArrayList<>();
        for (RawCursor element = array.document().cursor(); element.next(); ) {
            String phrase = element.type() == BsonType.STRING ? element.string() : "";
            if (phrase.isBlank()
                    || phrase.length() > MAX_PHRASE_LENGTH
                    || phrase.indexOf(SynonymMap.WORD_SEPARATOR) >= 0) {
                throw malformed();
            }
            List<String> words = Analyzers.terms(Analyzers.tokens(analyzer, phrase));
            if (!words.isEmpty()) {
                phrases.add(new CharsRef(String.join(String.valueOf(SynonymMap.WORD_SEPARATOR), words)));
                heapBytes += PHRASE_BYTES + 4L * phrase.length();
            }
        }
        return phrases;
    }

    long heapBytes() {
        return heapBytes;
    }

    SynonymMap build() {
        try {
            return builder.build();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private CommandException malformed() {
        return ErrorCode.BAD_VALUE.because(
                "Each document of synonym collection %s needs mappingType 'equivalent' or 'explicit', and 'synonyms'. An"
                        + " explicit one also needs 'input'. Both arrays hold 1 to %d strings of up to %d characters.",
                source, IndexSearcher.getMaxClauseCount(), MAX_PHRASE_LENGTH);
    }
}
