package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.query.search.SearchCounts;
import io.ostraka.query.search.SearchFacet;
import java.io.IOException;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.search.Collector;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.LeafCollector;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.Scorable;
import org.apache.lucene.search.ScoreMode;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Counts the matches of a search and the buckets of its facets, as the partial counts of {@link SearchCounts}. Single-use. */
@NullMarked
final class FacetCollector implements Collector {
    private final SearchView view;
    private final List<FacetCounter> counters;
    private long matches;

    private FacetCollector(SearchView view, List<FacetCounter> counters) {
        this.view = view;
        this.counters = counters;
    }

    static SearchResults.Source count(
            SearchView view, Query query, List<SearchFacet> facets, IndexedPaths paths, SearchMemory memory)
            throws IOException {
        List<FacetCounter> counters = facets.stream()
                .map(facet -> FacetCounter.of(facet, paths, memory))
                .toList();
        long matches = counters.isEmpty() && view.hidesAllOrphans()
                ? view.searcher.count(query)
                : new FacetCollector(view, counters).collect(query);
        return new SearchResults.Source() {
            private Iterator<RawDocument> rest =
                    List.of(SearchCounts.ofMatches(matches)).iterator();
            private int nextFacet;

            @Override
            public @Nullable RawDocument next() {
                while (!rest.hasNext() && nextFacet < counters.size()) {
                    int facet = nextFacet++;
                    rest = counters.get(facet).buckets.entrySet().stream()
                            .map(bucket -> SearchCounts.ofBucket(facet, bucket.getKey(), bucket.getValue()))
                            .iterator();
                }
                return rest.hasNext() ? rest.next() : null;
            }
        };
    }

    @Override
    public LeafCollector getLeafCollector(LeafReaderContext segment) throws IOException {
        for (FacetCounter counter : counters) {
            counter.startSegment(segment.reader());
        }
        FacetCounter[] all = counters.toArray(FacetCounter[]::new);
        return new LeafCollector() {
            @Override
            public void setScorer(Scorable unused) {}

            @Override
            public void collect(int doc) throws IOException {
                if (view.isOwned(segment.docBase + doc)) {
                    matches++;
                    for (FacetCounter counter : all) {
                        counter.count(doc);
                    }
                }
            }

            @Override
            public void finish() throws IOException {
                for (FacetCounter counter : all) {
                    counter.finishSegment();
                }
            }
        };
    }

    @Override
    public ScoreMode scoreMode() {
        return ScoreMode.COMPLETE_NO_SCORES;
    }

    private long collect(Query query) throws IOException {
        return view.searcher.search(query, new CollectorManager<FacetCollector, Long>() {
            // The searcher has no executor, so it asks for one collector.
            @Override
            public FacetCollector newCollector() {
                return FacetCollector.this;
            }

            @Override
            public Long reduce(Collection<FacetCollector> collectors) {
                return matches;
            }
        });
    }
}
