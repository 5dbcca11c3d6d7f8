package io.ostraka.query.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.stage.Stage;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.Test;

/** A search with tokens orders its ties by {@code _id}, which a view may hide. */
class SearchViewTest {
    private static final String SEARCH = "{$search: {text: {path: 'words', query: 'red'}}}";
    private static final String TOKEN = "{$set: {token: {$meta: 'searchSequenceToken'}}}";

    @Test
    void aReaderCannotSortTheSearchOfAViewThatRemovesFields() {
        Pipeline pipeline = readTokens(SEARCH, "{$unset: '_id'}");
        assertThat(isSorted(pipeline)).isFalse();
        assertThat(isSorted(onShard(pipeline))).isFalse();
    }

    @Test
    void aReaderGetsTokensFromAViewThatKeepsAllFields() {
        Pipeline pipeline = readTokens(SEARCH);
        assertThat(isSorted(pipeline)).isTrue();
        assertThat(isSorted(onShard(pipeline))).isTrue();
    }

    private static Pipeline readTokens(String... view) {
        return Pipeline.parse(ViewBoundary.join(stages(view), stages(TOKEN), Set.of()));
    }

    private static Pipeline onShard(Pipeline pipeline) {
        return Pipeline.parse(Stage.toBson(pipeline.split().shards().stages()).stream()
                .map(stage -> RawDocument.of(stage.asDocument()))
                .toList());
    }

    private static boolean isSorted(Pipeline pipeline) {
        return ((SearchQuery.ByText) pipeline.search().orElseThrow()).page().isPresent();
    }

    private static List<RawDocument> stages(String... json) {
        return Stream.of(json).map(BsonDocument::parse).map(RawDocument::of).toList();
    }
}
