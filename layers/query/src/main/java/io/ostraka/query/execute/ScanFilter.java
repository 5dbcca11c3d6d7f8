package io.ostraka.query.execute;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.RequestMemory;
import io.ostraka.query.filter.DocumentTest;
import org.jspecify.annotations.NullMarked;

/** Filters documents as they are read, so that a long scan holds no memory for the ones that it has rejected. */
@NullMarked
final class ScanFilter {
    private ScanFilter() {}

    static boolean accepts(DocumentTest filter, RawDocument document) {
        boolean accepted = filter.test(document);
        if (!accepted) {
            RequestMemory.discardDocument(document.size());
        }
        return accepted;
    }
}
