package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.query.search.Mappings;
import java.io.IOException;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.IORunnable;
import org.jspecify.annotations.NullMarked;

/** Puts records into a Lucene index, replacing their earlier versions. */
@NullMarked
record RecordWriter(IndexWriter writer, DynamicFields fields) {
    private static final int BUFFER_MEGABYTES = 16;

    /** The JVM indexes one larger document at a time, since each can take its whole {@link DocumentBudget}. */
    private static final int LARGE_DOCUMENT_BYTES = 256 << 10;

    static final Object LARGE_DOCUMENTS = new Object();

    static IndexWriterConfig config(Mappings mappings) {
        return new IndexWriterConfig(Analyzers.OF_WRITER)
                .setCodec(new SearchCodec(mappings))
                .setCommitOnClose(false)
                .setRAMBufferSizeMB((double) Math.max(1, HeapShare.scaled(BUFFER_MEGABYTES)))
                .setMaxBufferedDocs(SearchMergePolicy.FLUSH_DOCUMENTS)
                .setMaxFullFlushMergeWaitMillis(0);
    }

    void put(long number, BytesRef shardKey, RawDocument document) throws IOException {
        withHeapFor(document, () -> write(number, shardKey, document));
    }

    /** Runs a step that maps a document. */
    static void withHeapFor(RawDocument document, IORunnable step) throws IOException {
        if (document.size() <= LARGE_DOCUMENT_BYTES) {
            step.run();
            return;
        }
        synchronized (LARGE_DOCUMENTS) {
            step.run();
        }
    }

    private void write(long number, BytesRef shardKey, RawDocument document) throws IOException {
        try {
            writer.updateDocument(IndexFields.number(number), DocumentMapper.map(fields, number, shardKey, document));
        } catch (DocumentBudget.ExceededException _) {
            writer.updateDocument(IndexFields.number(number), DocumentMapper.oversized(fields, number, shardKey));
        }
    }
}
