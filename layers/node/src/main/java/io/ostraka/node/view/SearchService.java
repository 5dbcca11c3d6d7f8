package io.ostraka.node.view;

import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.search.SearchIndexSpec;
import io.ostraka.query.search.SearchIndexStatus;
import io.ostraka.query.search.SearchQuery;
import org.jspecify.annotations.NullMarked;

/** A member's search indexes; see decision 85. Thread-safe. */
@NullMarked
public interface SearchService {
    /**
     * Returns the matching documents in the ranges that {@code collection} owns, by descending score. They come from one snapshot,
     * which includes every write that was applied before this call. Throws StaleConfig if a range has left the shard since.
     */
    DocumentStream search(ReadableCollection collection, SearchQuery query, RunContext context);

    SearchIndexStatus status(ReadableCollection collection, SearchIndexSpec index);

    /** Waits until a collection's indexes are built and nearly current, so that a clone cannot outrun them. */
    void awaitIndexed(ReadableCollection collection, RunContext.Interruption interruption);
}
