package io.ostraka.query.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.run.Metadata;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonValue;
import org.jspecify.annotations.NullMarked;

/** The validated argument of a search stage. */
@NullMarked
public sealed interface SearchQuery {
    String TEXT_STAGE = "$search";
    String VECTOR_STAGE = "$vectorSearch";

    String index();

    /** A query filter that every result matches, by which a router selects shards. */
    BsonDocument routingFilter();

    /** {@code $search}. */
    record ByText(String index, SearchOperator operator, BsonDocument routingFilter) implements SearchQuery {}

    /** {@code $vectorSearch}. An exact search has as many candidates as its limit. */
    @SuppressWarnings("ArrayRecordComponent")
    record ByVector(
            String index,
            String path,
            float[] vector,
            int limit,
            int candidates,
            boolean exact,
            Optional<SearchOperator> filter,
            BsonDocument routingFilter)
            implements SearchQuery {}

    default String stageName() {
        return this instanceof ByText ? TEXT_STAGE : VECTOR_STAGE;
    }

    default Metadata score() {
        return this instanceof ByText ? Metadata.SEARCH_SCORE : Metadata.VECTOR_SEARCH_SCORE;
    }

    static boolean isStage(RawDocument stage) {
        return TEXT_STAGE.equals(stage.firstName()) || VECTOR_STAGE.equals(stage.firstName());
    }

    static SearchQuery parse(String stage, BsonValue argument) {
        SearchOptions options = new SearchOptions(stage, argument);
        return stage.equals(TEXT_STAGE) ? TextSearchParser.parse(options) : VectorSearchParser.parse(options);
    }
}
