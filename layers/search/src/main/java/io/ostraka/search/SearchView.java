package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.RecordId;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.search.Mappings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.lucene.index.BinaryDocValues;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.MultiReader;
import org.apache.lucene.index.NumericDocValues;
import org.apache.lucene.index.ReaderUtil;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.search.IndexSearcher;
import org.jspecify.annotations.NullMarked;

/** The documents that one search sees: those of one moment, in the ranges that it was routed for. Not thread-safe. */
@NullMarked
final class SearchView {
    final IndexSearcher searcher;
    final DynamicFields fields;
    final ReadableCollection collection;

    private final Snapshot data;
    private final long keyTag;
    private final boolean hidesDocuments;
    private final Runnable checkAlive;
    private boolean hidesAllOrphans = true;
    private long fetched;

    /**
     * Borrows its arguments.
     *
     * @param data has the documents: the snapshot of {@code past} if that is present, and otherwise that of {@code latest}
     */
    SearchView(
            SearchSnapshot latest,
            Optional<PastRecords> past,
            Snapshot data,
            ReadableCollection collection,
            OrphanFilter filter,
            Runnable checkAlive)
            throws IOException {
        this.data = data;
        this.collection = collection;
        this.checkAlive = checkAlive;
        fields = latest.fields;
        keyTag = IndexFields.keyTag(collection);
        boolean filters = OrphanFilter.isNeeded(collection, latest.data);
        List<LeafReader> segments = new ArrayList<>();
        for (LeafReaderContext leaf : latest.reader.leaves()) {
            VisibleSegment segment = new VisibleSegment(leaf.reader(), fields, checkAlive);
            if (filters) {
                OrphanFilter.Orphans orphans = filter.in(
                        (SegmentReader) leaf.reader(),
                        keyTag,
                        collection.ownership().orElseThrow().owned());
                segment.hide(orphans.documents());
                hidesAllOrphans &= orphans.complete();
            }
            if (past.isPresent()) {
                past.get().hideIn(segment);
            }
            segments.add(segment);
        }
        hidesDocuments = segments.stream().mapToInt(LeafReader::numDocs).sum() < latest.reader.numDocs();
        past.map(PastRecords::segments)
                .orElse(List.of())
                .forEach(leaf -> segments.add(new VisibleSegment(leaf.reader(), fields, checkAlive)));

        searcher = new IndexSearcher(new MultiReader(segments.toArray(LeafReader[]::new)));
        searcher.setQueryCache(null);
        searcher.setTimeout(() -> {
            checkAlive.run();
            return false;
        });
    }

    IndexReader reader() {
        return searcher.getIndexReader();
    }

    Mappings mappings() {
        return fields.mappings();
    }

    void checkAlive() {
        checkAlive.run();
    }

    boolean hidesDocuments() {
        return hidesDocuments;
    }

    /** If not, which is so while the index stores a new shard key, each match needs {@link #isOwned}. */
    boolean hidesAllOrphans() {
        return hidesAllOrphans;
    }

    /** Fetches the document only if the index does not hold its current shard key yet. */
    boolean isOwned(int doc) throws IOException {
        if (hidesAllOrphans) {
            return true;
        }
        LeafReaderContext segment = segmentOf(doc);
        BinaryDocValues keys = DocValues.getBinary(segment.reader(), IndexFields.SHARD_KEY);
        return (keys.advanceExact(doc - segment.docBase)
                        && IndexFields.decodeShardKey(keys.binaryValue(), keyTag) != null)
                || Snapshot.owns(collection, fetch(doc));
    }

    RawDocument fetch(int doc) throws IOException {
        checkAlive.run();
        fetched++;
        LeafReaderContext segment = segmentOf(doc);
        NumericDocValues numbers = DocValues.getNumeric(segment.reader(), IndexFields.NUMBER);
        long number = numbers.advanceExact(doc - segment.docBase) ? numbers.longValue() : 0;
        return (number > 0 ? data.stored(collection).locate(number) : Optional.<RecordId>empty())
                .flatMap(id -> data.document(collection, id))
                .orElseThrow(() -> new CorruptIndexException(
                        "Record " + number + " does not exist",
                        collection.namespace().toString()));
    }

    long fetched() {
        return fetched;
    }

    private LeafReaderContext segmentOf(int doc) {
        List<LeafReaderContext> segments = searcher.getLeafContexts();
        return segments.get(ReaderUtil.subIndex(doc, segments));
    }
}
