package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.run.Metadata;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Optional;
import org.apache.lucene.search.FieldDoc;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.TopFieldCollector;
import org.apache.lucene.search.TopFieldCollectorManager;
import org.apache.lucene.search.TopScoreDocCollectorManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The documents of a {@code $search}, in order. It collects them in growing batches, because most readers stop early. */
@NullMarked
final class TextResults implements SearchResults.Source {
    private static final int FIRST_BATCH = 32;
    private static final int MAX_BATCH = 32_768;
    private static final int GROWTH = 4;

    private final SearchView view;
    private final Query query;
    private final Optional<PageOrder> order;
    private final Optional<Highlights> highlights;
    private final SearchMemory memory;
    private final Deque<ScoreDoc> batch = new ArrayDeque<>();
    private @Nullable ScoreDoc last;
    private int batchSize = FIRST_BATCH;
    private boolean exhausted;

    TextResults(
            SearchView view,
            Query query,
            Optional<PageOrder> order,
            Optional<Highlights> highlights,
            SearchMemory memory) {
        this.view = view;
        this.query = query;
        this.order = order;
        this.highlights = highlights;
        this.memory = memory;
        last = order.flatMap(PageOrder::start).orElse(null);
    }

    @Override
    public @Nullable RawDocument next() throws IOException {
        while (!batch.isEmpty() || !exhausted) {
            ScoreDoc hit = batch.poll();
            if (hit == null) {
                collect();
                continue;
            }
            RawDocument document = view.fetch(hit.doc);
            if (!Snapshot.owns(view.collection, document)) {
                continue;
            }
            Optional<String> token = order.map(page -> page.token((FieldDoc) hit, document));
            if (token.isEmpty() || order.orElseThrow().isBeyondStart(token.get())) {
                return withMetadata(document, hit, token);
            }
        }
        return null;
    }

    private void collect() throws IOException {
        ScoreDoc[] hits;
        if (order.isEmpty()) {
            memory.holdHits(batchSize, 0);
            hits = view.searcher.search(query, new TopScoreDocCollectorManager(batchSize, last, batchSize)).scoreDocs;
        } else {
            memory.holdHits(batchSize, batchSize * order.get().bytesPerHit());
            hits = view.searcher.search(
                            query,
                            new TopFieldCollectorManager(order.get().sort(), batchSize, (FieldDoc) last, batchSize))
                    .scoreDocs;
            TopFieldCollector.populateScores(hits, view.searcher, query);
        }
        Collections.addAll(batch, hits);
        last = batch.peekLast();
        exhausted = hits.length < batchSize;
        batchSize = Math.min(GROWTH * batchSize, order.map(PageOrder::maxHits).orElse(MAX_BATCH));
    }

    private RawDocument withMetadata(RawDocument document, ScoreDoc hit, Optional<String> token) throws IOException {
        RawDocument result = Metadata.SCORE.with(Metadata.SEARCH_SCORE.with(document, hit.score), hit.score);
        if (token.isPresent()) {
            result = Metadata.SEARCH_SEQUENCE_TOKEN.with(result, token.get());
        }
        return highlights.isEmpty()
                ? result
                : Metadata.SEARCH_HIGHLIGHTS.withArray(result, highlights.get().of(document));
    }
}
