package io.ostraka.node.layout;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.key.LazyRecordId;
import io.ostraka.core.key.RecordId;
import io.ostraka.storage.RecordScan;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A scan of a collection's documents that uses the record cache. Not thread-safe. */
@NullMarked
public interface DocumentScan extends AutoCloseable {
    /** Returns the next document, or null at the end. */
    @Nullable
    RawDocument next();

    /** Returns the ID of the last document. It may have to be computed from the document. */
    RecordId id();

    /** Like {@link #id}, for a caller that may not need it. The result stays valid after the scan has moved on. */
    default LazyRecordId lazyId() {
        return id();
    }

    @Override
    void close();

    static DocumentScan of(RecordScan scan) {
        return new DocumentScan() {
            @Override
            public @Nullable RawDocument next() {
                byte[] document = scan.next();
                return document == null ? null : RawDocument.of(document);
            }

            @Override
            public RecordId id() {
                return scan.id();
            }

            @Override
            public void close() {
                scan.close();
            }
        };
    }
}
