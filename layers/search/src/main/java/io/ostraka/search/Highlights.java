package io.ostraka.search;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.search.Mappings;
import io.ostraka.query.search.SearchOperator;
import io.ostraka.query.search.SearchQuery;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.uhighlight.UnifiedHighlighter;
import org.bson.BsonArray;
import org.bson.BsonString;
import org.bson.BsonType;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** Finds the passages of a result that match its search. It analyzes the document again, so the index stores no text. */
@NullMarked
final class Highlights {
    /** Separates the strings of an array, as Lucene's highlighter expects. */
    private static final char SEPARATOR = '\0';

    /** The heap for the tokens, matches and passages of one character. */
    private static final long CHAR_BYTES = 100;

    private record Target(String path, String field, UnifiedHighlighter highlighter) {}

    private final SearchQuery.Highlight options;
    private final Query query;
    private final SearchView view;
    private final SearchMemory memory;

    /** For each requested field, the ways to highlight it. The first that finds a passage wins. */
    private final List<List<Target>> fields = new ArrayList<>();

    private final Set<String> paths = new HashSet<>();

    Highlights(SearchQuery.Highlight options, Query query, IndexedPaths indexed, SearchMemory memory) {
        this.options = options;
        this.query = query;
        this.memory = memory;
        view = indexed.view();
        for (SearchOperator.TextPath path : new LinkedHashSet<>(options.paths())) {
            Stream<Target> words = indexed.text(List.of(path)).stream().map(Highlights::ofWords);
            if (path.wildcard()) {
                words.forEach(target -> add(List.of(target)));
            } else {
                List<Target> targets =
                        Stream.concat(ofGrams(path.text()).stream(), words).toList();
                if (targets.isEmpty()) {
                    throw indexed.notIndexed(path.text(), "string");
                }
                add(targets);
            }
        }
    }

    private void add(List<Target> targets) {
        if (fields.size() == IndexSearcher.getMaxClauseCount()) {
            throw new IndexSearcher.TooManyClauses();
        }
        fields.add(targets);
        paths.add(targets.getFirst().path());
    }

    /** Highlights the search's words in any field, not only in the one that they were sought in. */
    private static Target ofWords(IndexedPaths.TextTarget text) {
        return new Target(
                text.path(),
                text.field(),
                highlighter(
                        Analyzers.of(text.analyzers().analyzer()),
                        field -> field.startsWith(IndexFields.TEXT) || field.startsWith(IndexFields.MULTI)));
    }

    private Optional<Target> ofGrams(String path) {
        String field = IndexFields.AUTOCOMPLETE + path;
        return view.mappings()
                .at(path)
                .flatMap(Mappings.PathMapping::autocomplete)
                .map(grams -> new Target(
                        path,
                        field,
                        highlighter(
                                Analyzers.filtered(grams.analyzer(), words -> Grams.ofDocument(grams, words)),
                                field::equals)));
    }

    private static UnifiedHighlighter highlighter(Analyzer analyzer, Predicate<String> queryFields) {
        return UnifiedHighlighter.builderWithoutSearcher(analyzer)
                .withFieldMatcher(queryFields)
                .withWeightMatches(false)
                .withMaxLength(Integer.MAX_VALUE - 1)
                .withMaxNoHighlightPassages(0)
                .withFormatter(new PassageDocuments())
                .build();
    }

    /** Returns the array of {@code searchHighlights}. */
    RawDocument of(RawDocument document) throws IOException {
        Map<String, StringBuilder> texts = new HashMap<>();
        collect("", document, texts);
        RawBuilder passages = new RawBuilder();
        int count = 0;
        for (List<Target> targets : fields) {
            String path = targets.getFirst().path();
            StringBuilder text = texts.get(path);
            if (text != null) {
                view.checkAlive();
                memory.holdBriefly(
                        CHAR_BYTES * text.length() + (long) OperatorMemory.ENCODING_COPIES * passages.size());
                for (BsonValue passage : passages(targets, text.toString())) {
                    passages.put(Integer.toString(count++), passage.asDocument().append("path", new BsonString(path)));
                }
            }
        }
        memory.holdBriefly(0);
        return passages.build();
    }

    private BsonArray passages(List<Target> targets, String text) throws IOException {
        // Lucene adds one to the limit, which must not overflow.
        int limit = Math.min(options.maxPassages(), text.length() + 1);
        for (Target target : targets) {
            if (target.highlighter().highlightWithoutSearcher(target.field(), query, text, limit)
                    instanceof BsonArray found) {
                return found;
            }
        }
        return new BsonArray();
    }

    private void collect(String prefix, RawDocument document, Map<String, StringBuilder> texts) {
        for (RawCursor child = document.cursor(); child.next(); ) {
            String path = prefix + child.name();
            if (path.indexOf('.', prefix.length()) < 0 && view.mappings().covers(path)) {
                collect(path, child, texts);
            }
        }
    }

    private void collect(String path, RawCursor value, Map<String, StringBuilder> texts) {
        if (value.isDocument()) {
            view.checkAlive();
            collect(path + ".", value.document(), texts);
        } else if (value.isArray()) {
            for (RawCursor element = value.document().cursor(); element.next(); ) {
                collect(path, element, texts);
            }
        } else if (value.type() == BsonType.STRING && paths.contains(path)) {
            StringBuilder text = texts.computeIfAbsent(path, _ -> new StringBuilder());
            if (!text.isEmpty() && text.length() < options.maxChars()) {
                text.append(SEPARATOR);
            }
            String string = value.string();
            int end = Math.min(string.length(), options.maxChars() - text.length());
            text.append(string, 0, end > 0 && Character.isHighSurrogate(string.charAt(end - 1)) ? end - 1 : end);
        }
    }
}
