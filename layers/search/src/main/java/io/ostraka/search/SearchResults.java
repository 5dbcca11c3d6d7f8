package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.Metadata;
import io.ostraka.query.run.OperatorMemory;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.run.Work;
import io.ostraka.query.search.SearchQuery;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.apache.lucene.index.BinaryDocValues;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.index.ReaderUtil;
import org.apache.lucene.search.FuzzyTermsEnum;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.util.automaton.TooComplexToDeterminizeException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Runs one search, and fetches its documents by descending score. It owns its snapshot. Not thread-safe. */
@NullMarked
final class SearchResults implements DocumentStream, Work {
    private static final int FIRST_PAGE = 32;
    private static final int MAX_PAGE = 32_768;
    private static final int GROWTH = 4;
    private static final long HIT_BYTES = 64;

    private final SearchIndex index;
    private final SearchSnapshot snapshot;
    private final ReadableCollection collection;
    private final SearchQuery query;
    private final RunContext context;
    private final OperatorMemory memory;
    private final Deque<ScoreDoc> page = new ArrayDeque<>();
    private @Nullable ScoreDoc last;
    private int pageSize = FIRST_PAGE;
    private boolean exhausted;
    private boolean closed;
    private long fetched;

    /** {@code collection} is that of the snapshot, with the ownership for which the request was routed. */
    SearchResults(
            SearchIndex index,
            SearchSnapshot snapshot,
            ReadableCollection collection,
            SearchQuery query,
            RunContext context) {
        this.index = index;
        this.snapshot = snapshot;
        this.collection = collection;
        this.query = query;
        this.context = context;
        memory = new OperatorMemory(query.stageName(), context);
    }

    @Override
    public @Nullable RawDocument next() {
        try {
            while (!page.isEmpty() || !exhausted) {
                ScoreDoc hit = page.poll();
                if (hit == null) {
                    nextPage();
                    continue;
                }
                RawDocument document = fetch(hit);
                if (Snapshot.owns(collection, document)) {
                    return Metadata.SCORE.with(query.score().with(document, hit.score), hit.score);
                }
            }
            return null;
        } catch (IndexSearcher.TooManyClauses
                | FuzzyTermsEnum.FuzzyTermsException
                | TooComplexToDeterminizeException e) {
            throw ErrorCode.BAD_VALUE.because(
                    "%s is too complex (%s). Use fewer words, paths or fuzzy expansions.",
                    query.stageName(), e.getMessage());
        } catch (IOException | UncheckedIOException | IndexOutOfBoundsException e) {
            throw index.fail(e);
        }
    }

    private void nextPage() throws IOException {
        holdHits(pageSize);
        IndexReader reader = index.orphans.hide(snapshot.reader, collection, snapshot.data);
        IndexSearcher searcher = new IndexSearcher(reader);
        searcher.setQueryCache(null);
        searcher.setTimeout(() -> {
            context.interruption().check();
            return false;
        });
        QueryTranslator translator = new QueryTranslator(query.index(), index.mappings, reader);
        switch (query) {
            case SearchQuery.ByText text -> {
                Collections.addAll(
                        page, searcher.searchAfter(last, translator.translate(text.operator()), pageSize).scoreDocs);
                last = page.peekLast();
                exhausted = page.size() < pageSize;
                pageSize = Math.min(MAX_PAGE, GROWTH * pageSize);
            }
            case SearchQuery.ByVector vector -> {
                rank(
                        vector,
                        new VectorRanker(searcher, vector, translator, reader.numDocs() < snapshot.reader.numDocs()));
                exhausted = true;
            }
        }
    }

    /** Widens the search until the orphans that the index could not hide leave enough results. */
    private void rank(SearchQuery.ByVector vector, VectorRanker ranker) throws IOException {
        int all = snapshot.reader.maxDoc() + 1;
        long keyTag = IndexFields.keyTag(collection);
        for (long factor = 1; ; factor *= GROWTH) {
            int count = (int) Math.min(all, factor * vector.limit());
            int candidates = (int) Math.min(all, factor * vector.candidates());
            holdHits(candidates);
            List<ScoreDoc> hits = ranker.nearest(count, candidates, context.interruption()::check);
            for (ScoreDoc hit : hits) {
                if (page.size() < vector.limit() && isOwned(hit, keyTag)) {
                    page.add(hit);
                }
            }
            if (page.size() == vector.limit() || hits.size() < count) {
                return;
            }
            page.clear();
        }
    }

    /** Fetches the document only if the index does not hold its current shard key yet. */
    private boolean isOwned(ScoreDoc hit, long keyTag) throws IOException {
        if (collection.ownership().isEmpty()) {
            return true;
        }
        LeafReaderContext segment = segmentOf(hit);
        BinaryDocValues keys = DocValues.getBinary(segment.reader(), IndexFields.SHARD_KEY);
        byte[] key = keys.advanceExact(hit.doc - segment.docBase)
                ? IndexFields.decodeShardKey(keys.binaryValue(), keyTag)
                : null;
        return key == null
                ? Snapshot.owns(collection, fetch(hit))
                : collection.ownership().orElseThrow().owns(key);
    }

    private LeafReaderContext segmentOf(ScoreDoc hit) {
        List<LeafReaderContext> segments = snapshot.reader.leaves();
        return segments.get(ReaderUtil.subIndex(hit.doc, segments));
    }

    /** Includes a bit for each document in the sets of owned, matching and visited ones. */
    private void holdHits(int count) {
        memory.hold(count * HIT_BYTES + 3L * snapshot.reader.maxDoc() / Byte.SIZE);
    }

    private RawDocument fetch(ScoreDoc hit) throws IOException {
        context.interruption().check();
        fetched++;
        LeafReaderContext segment = segmentOf(hit);
        NumericDocValues numbers = DocValues.getNumeric(segment.reader(), IndexFields.NUMBER);
        long number = numbers.advanceExact(hit.doc - segment.docBase) ? numbers.longValue() : 0;
        return (number > 0 ? snapshot.data.stored(collection).locate(number) : Optional.<RecordId>empty())
                .flatMap(id -> snapshot.data.document(collection, id))
                .orElseThrow(
                        () -> new CorruptIndexException("Record " + number + " does not exist", index.spec.name()));
    }

    @Override
    public String plan() {
        return query instanceof SearchQuery.ByText ? "SEARCH" : "VECTOR_SEARCH";
    }

    @Override
    public boolean sorts() {
        return false;
    }

    /** Each fetch follows one index hit. */
    @Override
    public long keysExamined() {
        return fetched;
    }

    @Override
    public long docsExamined() {
        return fetched;
    }

    @Override
    public boolean isOver() {
        return closed;
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            snapshot.close();
            memory.close();
        }
    }
}
