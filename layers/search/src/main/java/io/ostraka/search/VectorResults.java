package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.search.SearchQuery;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.apache.lucene.search.ScoreDoc;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The documents of a {@code $vectorSearch}, nearest first. */
@NullMarked
final class VectorResults implements SearchResults.Source {
    private static final int GROWTH = 4;

    private final SearchView view;
    private final Deque<ScoreDoc> nearest = new ArrayDeque<>();

    /** Widens the search until the orphans that the index could not hide leave enough results. */
    VectorResults(SearchView view, SearchQuery.ByVector query, VectorRanker ranker, SearchMemory memory)
            throws IOException {
        this.view = view;
        int all = view.reader().maxDoc() + 1;
        for (long factor = 1; ; factor *= GROWTH) {
            int count = (int) Math.min(all, factor * query.limit());
            int candidates = (int) Math.min(all, factor * query.candidates());
            memory.holdHits(candidates, 0);
            List<ScoreDoc> hits = ranker.nearest(count, candidates, view::checkAlive);
            for (ScoreDoc hit : hits) {
                if (nearest.size() < query.limit() && view.isOwned(hit.doc)) {
                    nearest.add(hit);
                }
            }
            if (nearest.size() == query.limit() || hits.size() < count) {
                return;
            }
            nearest.clear();
        }
    }

    @Override
    public @Nullable RawDocument next() throws IOException {
        for (ScoreDoc hit = nearest.poll(); hit != null; hit = nearest.poll()) {
            RawDocument document = view.fetch(hit.doc);
            if (Snapshot.owns(view.collection, document)) {
                return Metadata.SCORE.with(Metadata.VECTOR_SEARCH_SCORE.with(document, hit.score), hit.score);
            }
        }
        return null;
    }
}
