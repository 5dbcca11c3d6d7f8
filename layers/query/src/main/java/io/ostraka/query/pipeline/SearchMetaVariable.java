package io.ostraka.query.pipeline;

import io.ostraka.core.bson.RawBuilder;
import io.ostraka.core.bson.RawCursor;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.ParsedSize;
import io.ostraka.query.expression.Variables;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.search.SearchQuery;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.bson.BsonType;
import org.jspecify.annotations.NullMarked;

/**
 * Gives {@code $$SEARCH_META} its value. The process that receives a pipeline first runs its {@code $search} as a {@code
 * $searchMeta}, and then passes the result to every stage and shard as a constant, like a variable of {@code let}.
 */
@NullMarked
public final class SearchMetaVariable {
    private SearchMetaVariable() {}

    /** Whether a pipeline starts with {@code $search} and reads the variable. */
    public static boolean isNeeded(List<RawDocument> stages) {
        return startsWithSearch(stages) && stages.stream().skip(1).anyMatch(SearchMetaVariable::isNamedIn);
    }

    /** Returns the variables with which a pipeline runs. {@code run} opens another pipeline on the same collection. */
    public static Variables bind(
            List<RawDocument> stages, Variables variables, Function<List<RawDocument>, DocumentStream> run) {
        if (!isNeeded(stages)) {
            return variables;
        }
        RawDocument counting = new RawBuilder()
                .put(SearchQuery.META_STAGE, stages.getFirst().get(SearchQuery.TEXT_STAGE))
                .build();
        RawDocument counts = run.apply(List.of(counting)).toList().getFirst();
        MemoryAccount.current().holdExpansion(ParsedSize.of(List.of(counts)));
        return variables.with(Map.of(Variables.SEARCH_META, counts.toBson()));
    }

    /** Lets a pipeline be validated before the variable has a value. */
    static Variables declare(List<RawDocument> stages, Variables variables) {
        return variables.hasSearchMeta() || !isNeeded(stages)
                ? variables
                : variables.with(Map.of(Variables.SEARCH_META, Variables.UNKNOWN));
    }

    /** Throws if a view's reader could count the matches that the view hides, or replace the view's own counts. */
    static void checkReader(List<RawDocument> view, List<RawDocument> reader, Set<String> variables) {
        if (startsWithSearch(view)
                && (reader.stream().anyMatch(SearchMetaVariable::isNamedIn)
                        || (isNeeded(view) && variables.contains(Variables.SEARCH_META)))) {
            throw ErrorCode.OPTION_NOT_SUPPORTED_ON_VIEW.because("Only the stages of a view can use its $$SEARCH_META");
        }
    }

    private static boolean startsWithSearch(List<RawDocument> stages) {
        return !stages.isEmpty()
                && SearchQuery.TEXT_STAGE.equals(stages.getFirst().firstName());
    }

    private static boolean isNamedIn(RawDocument document) {
        for (RawCursor field = document.cursor(); field.next(); ) {
            if (field.type() == BsonType.STRING
                    ? field.string().startsWith("$$SEARCH_META")
                            || field.string().startsWith("$$" + Variables.SEARCH_META)
                    : (field.isDocument() || field.isArray()) && isNamedIn(field.document())) {
                return true;
            }
        }
        return false;
    }
}
