package io.ostraka.search;

import io.ostraka.core.error.ErrorCode;
import io.ostraka.query.search.Mappings;
import io.ostraka.query.search.SearchQuery;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.stream.Stream;
import org.apache.lucene.index.FloatVectorValues;
import org.apache.lucene.index.KnnVectorValues;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.ReaderUtil;
import org.apache.lucene.search.ConjunctionUtils;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.search.FieldExistsQuery;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.KnnFloatVectorQuery;
import org.apache.lucene.search.MatchAllDocsQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.Scorer;
import org.apache.lucene.search.Weight;
import org.apache.lucene.util.Bits;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the nearest vectors. Scores always come from the stored floats, so that they agree between segments and shards. */
@NullMarked
final class VectorRanker {
    private static final Comparator<ScoreDoc> BEST_FIRST =
            Comparator.<ScoreDoc>comparingDouble(hit -> -hit.score).thenComparingInt(hit -> hit.doc);

    private final IndexSearcher searcher;
    private final SearchQuery.ByVector query;
    private final Mappings.VectorField field;
    private final String name;
    private final float[] target;
    private final @Nullable Query filter;

    VectorRanker(SearchView view, SearchQuery.ByVector query, IndexedPaths paths, QueryTranslator translator) {
        searcher = view.searcher;
        this.query = query;
        field = Optional.ofNullable(view.mappings().vectors().get(query.path()))
                .orElseThrow(() -> paths.notIndexed(query.path(), "vector"));
        name = IndexFields.VECTOR + query.path();
        if (query.vector().length != field.dimensions()) {
            throw ErrorCode.BAD_VALUE.because(
                    "$vectorSearch.queryVector has %d dimensions, but '%s' is indexed with %d",
                    query.vector().length, query.path(), field.dimensions());
        }
        target = Optional.ofNullable(VectorSpace.prepare(field, query.vector()))
                .orElseThrow(() -> ErrorCode.BAD_VALUE.because(
                        "$vectorSearch.queryVector must not be zero for cosine similarity"));
        // Only with a filter does Lucene switch to an exact search when the graph leads through many hidden vectors.
        filter = query.filter()
                .map(translator::ofFilter)
                .orElse(view.hidesDocuments() ? new FieldExistsQuery(name) : null);
    }

    /** Returns the best {@code count} of {@code candidates} neighbors, or all matches if there are fewer. */
    List<ScoreDoc> nearest(int count, int candidates, Runnable checkAlive) throws IOException {
        if (!query.exact()) {
            ScoreDoc[] hits = searcher.search(
                            new KnnFloatVectorQuery(name, target, candidates, filter),
                            field.quantized() ? candidates : count)
                    .scoreDocs;
            // Fewer hits can mean that part of a graph is unreachable.
            if (hits.length >= count) {
                rescore(hits);
                return Stream.of(hits).sorted(BEST_FIRST).limit(count).toList();
            }
        }
        return exact(count, checkAlive);
    }

    private void rescore(ScoreDoc[] hits) throws IOException {
        List<LeafReaderContext> segments = searcher.getLeafContexts();
        for (ScoreDoc hit : hits) {
            LeafReaderContext segment = segments.get(ReaderUtil.subIndex(hit.doc, segments));
            FloatVectorValues vectors = segment.reader().getFloatVectorValues(name);
            KnnVectorValues.DocIndexIterator position = vectors.iterator();
            position.advance(hit.doc - segment.docBase);
            hit.score = VectorSpace.score(field, query.int8(), target, vectors.vectorValue(position.index()));
        }
    }

    private List<ScoreDoc> exact(int count, Runnable checkAlive) throws IOException {
        Weight matching = searcher.createWeight(
                searcher.rewrite(filter == null ? MatchAllDocsQuery.INSTANCE : filter),
                ScoreMode.COMPLETE_NO_SCORES,
                1);
        PriorityQueue<ScoreDoc> best = new PriorityQueue<>(BEST_FIRST.reversed());
        for (LeafReaderContext segment : searcher.getLeafContexts()) {
            FloatVectorValues vectors = segment.reader().getFloatVectorValues(name);
            Scorer scorer = matching.scorer(segment);
            if (vectors == null || scorer == null) {
                continue;
            }
            Bits live = segment.reader().getLiveDocs();
            KnnVectorValues.DocIndexIterator position = vectors.iterator();
            DocIdSetIterator matches = ConjunctionUtils.intersectIterators(List.of(position, scorer.iterator()));
            while (matches.nextDoc() != DocIdSetIterator.NO_MORE_DOCS) {
                checkAlive.run();
                if (live == null || live.get(matches.docID())) {
                    best.add(new ScoreDoc(
                            segment.docBase + matches.docID(),
                            VectorSpace.score(field, query.int8(), target, vectors.vectorValue(position.index()))));
                    if (best.size() > count) {
                        best.remove();
                    }
                }
            }
        }
        return best.stream().sorted(BEST_FIRST).toList();
    }
}
