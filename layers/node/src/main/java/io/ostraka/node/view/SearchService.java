package io.ostraka.node.view;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.search.SearchIndexSpec;
import io.ostraka.query.search.SearchIndexStatus;
import io.ostraka.query.search.SearchQuery;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** A member's search indexes; see decision 85. Thread-safe. */
@NullMarked
public interface SearchService {
    /**
     * Returns the matches in the ranges that {@code collection} owns, or their partial counts. They come from {@code past}, which must
     * outlive the stream, or else from one snapshot with every write that was applied before this call. Throws StaleConfig if a range
     * has left the shard since, or if {@code past} is too old.
     */
    DocumentStream search(
            ReadableCollection collection, Optional<Snapshot> past, SearchQuery query, RunContext context);

    /** Throws BadValue if a document is too large for an index. */
    void checkIndexable(SearchIndexSpec index, RawDocument document);

    SearchIndexStatus status(ReadableCollection collection, SearchIndexSpec index);

    /** Waits until a collection's indexes are built and nearly current, so that a clone cannot outrun them. */
    void awaitIndexed(ReadableCollection collection, RunContext.Interruption interruption);

    /**
     * Starts to remove the documents that have been deleted or replaced so far from the files of all indexes. One thread must poll the
     * result, which continues the work, until it is true.
     */
    BooleanSupplier erase();
}
