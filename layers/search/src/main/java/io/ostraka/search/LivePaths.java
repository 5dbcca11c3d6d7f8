package io.ostraka.search;

import java.io.IOException;
import java.util.Iterator;
import org.apache.lucene.index.IndexReader;
import org.apache.lucene.index.MultiBits;
import org.apache.lucene.index.MultiTerms;
import org.apache.lucene.index.PostingsEnum;
import org.apache.lucene.index.Terms;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.util.Bits;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds out whether dynamic fields of an index are taken by paths that only deleted documents had. */
@NullMarked
final class LivePaths {
    /** A rebuild must leave room for this many new paths, so that the next one is far away. */
    private static final int MAX_LIVE_PATHS = DynamicFields.MAX_FIELDS / 2;

    private LivePaths() {}

    /** Whether a live document has a path beyond the limit, although a rebuilt index would have room for all. */
    static boolean wouldFitAfterRebuild(IndexReader reader, DynamicFields fields) throws IOException {
        Terms overflowing = MultiTerms.getTerms(reader, IndexFields.OVERFLOW_PATHS);
        if (overflowing == null || fields.size() < DynamicFields.MAX_FIELDS) {
            return false;
        }
        Bits liveDocuments = MultiBits.getLiveDocs(reader);
        int live = 0;
        for (TermsEnum paths = overflowing.iterator(); live <= MAX_LIVE_PATHS && paths.next() != null; ) {
            live += isLive(paths, liveDocuments) ? 1 : 0;
        }
        if (live == 0) {
            return false;
        }
        TermsEnum all = MultiTerms.getTerms(reader, IndexFields.PATHS).iterator();
        for (Iterator<String> claimed = fields.paths().iterator(); live <= MAX_LIVE_PATHS && claimed.hasNext(); ) {
            live += all.seekExact(IndexFields.path(claimed.next())) && isLive(all, liveDocuments) ? 1 : 0;
        }
        return live <= MAX_LIVE_PATHS;
    }

    /** Whether the index has fields that are named after a path that no live document has. */
    static boolean hasDeletedPath(IndexReader reader, DynamicFields fields) throws IOException {
        Terms terms = MultiTerms.getTerms(reader, IndexFields.PATHS);
        TermsEnum all = terms == null ? TermsEnum.EMPTY : terms.iterator();
        Bits liveDocuments = MultiBits.getLiveDocs(reader);
        for (String path : fields.paths()) {
            if (!all.seekExact(IndexFields.path(path)) || !isLive(all, liveDocuments)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isLive(TermsEnum term, @Nullable Bits liveDocuments) throws IOException {
        PostingsEnum documents = term.postings(null, PostingsEnum.NONE);
        while (documents.nextDoc() != DocIdSetIterator.NO_MORE_DOCS) {
            if (liveDocuments == null || liveDocuments.get(documents.docID())) {
                return true;
            }
        }
        return false;
    }
}
