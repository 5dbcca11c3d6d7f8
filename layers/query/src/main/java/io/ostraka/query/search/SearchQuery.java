package io.ostraka.query.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.path.FieldPath;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.sort.SortPattern;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The validated argument of a search stage. */
@NullMarked
public sealed interface SearchQuery {
    String TEXT_STAGE = "$search";
    String META_STAGE = "$searchMeta";
    String VECTOR_STAGE = "$vectorSearch";

    /** The internal option of {@code $searchMeta} with which a shard returns the input of {@link SearchCounts}. */
    String PARTIAL = "$ostrakaPartial";

    String index();

    /** A query filter that every result matches, by which a router selects shards. */
    BsonDocument routingFilter();

    /** The {@code highlight} option. Both limits apply to each field. */
    record Highlight(List<SearchOperator.TextPath> paths, int maxChars, int maxPassages) {}

    /**
     * The order and the first position of a page.
     *
     * @param token the results start beyond this position
     * @param backwards whether they come in reverse order, as for {@code searchBefore}
     */
    record Page(SearchSort sort, Optional<String> token, boolean backwards) {}

    /** {@code $search}. Without a page, the results come by descending score, and have no tokens. */
    record ByText(
            String index,
            SearchOperator operator,
            Optional<Page> page,
            Optional<Highlight> highlight,
            BsonDocument routingFilter)
            implements SearchQuery {}

    /** {@code $searchMeta}. The count is exact, whether {@code countField} is {@code total} or {@code lowerBound}. */
    record Counting(
            String index,
            SearchOperator operator,
            List<SearchFacet> facets,
            String countField,
            boolean partial,
            BsonDocument routingFilter)
            implements SearchQuery {}

    /**
     * {@code $vectorSearch}. An exact search has as many candidates as its limit.
     *
     * @param int8 whether the query vector is a BSON vector of bytes
     */
    @SuppressWarnings("ArrayRecordComponent")
    record ByVector(
            String index,
            String path,
            float[] vector,
            boolean int8,
            int limit,
            int candidates,
            boolean exact,
            Optional<SearchOperator> filter,
            BsonDocument routingFilter)
            implements SearchQuery {}

    default String stageName() {
        return switch (this) {
            case ByText _ -> TEXT_STAGE;
            case Counting _ -> META_STAGE;
            case ByVector _ -> VECTOR_STAGE;
        };
    }

    default Metadata score() {
        return this instanceof ByVector ? Metadata.VECTOR_SEARCH_SCORE : Metadata.SEARCH_SCORE;
    }

    /** Returns the order of the results, by their metadata. */
    default SortPattern order() {
        return new SortPattern(List.of(
                this instanceof ByText text && text.page().isPresent()
                        ? new SortPattern.Part(
                                FieldPath.of(Metadata.SEARCH_SEQUENCE_TOKEN.field()),
                                text.page().get().backwards())
                        : new SortPattern.Part(FieldPath.of(score().field()), true)));
    }

    static boolean isStage(RawDocument stage) {
        return List.of(TEXT_STAGE, META_STAGE, VECTOR_STAGE).contains(String.valueOf(stage.firstName()));
    }

    static SearchQuery parse(String stage, BsonValue argument) {
        SearchOptions options = new SearchOptions(stage, argument);
        return switch (stage) {
            case TEXT_STAGE -> TextSearchParser.search(options);
            case META_STAGE -> TextSearchParser.counting(options);
            default -> VectorSearchParser.parse(options);
        };
    }

    /** Returns the argument of a {@code $search} with an explicit sort by score, so that its results have tokens. */
    static BsonDocument sortedByScore(BsonDocument argument) {
        return argument.clone().append("sort", SearchSort.BY_SCORE);
    }
}
