package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.error.ErrorCode;
import io.ostraka.core.operation.Deadline;
import io.ostraka.core.placement.Ownership;
import io.ostraka.core.time.Timeouts;
import io.ostraka.node.catalog.Catalog;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.CollectionTrait;
import io.ostraka.node.catalog.ReadableCollection;
import io.ostraka.node.view.SearchService;
import io.ostraka.node.view.Snapshot;
import io.ostraka.query.run.DocumentStream;
import io.ostraka.query.run.RunContext;
import io.ostraka.query.search.SearchIndexChange;
import io.ostraka.query.search.SearchIndexSpec;
import io.ostraka.query.search.SearchIndexStatus;
import io.ostraka.query.search.SearchQuery;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** The search indexes of one member. Without any, it has no thread or file. Thread-safe. */
@NullMarked
public final class LuceneSearch implements SearchService, AutoCloseable {
    /** How often a waiting search checks whether it was killed. */
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final SearchParts parts;
    private final IndexMaintainer indexes;
    private final Synonyms synonyms;
    private final boolean hadFiles;

    private record Opened(SearchIndex index, SearchSnapshot snapshot) {}

    public LuceneSearch(SearchParts parts) {
        this.parts = parts;
        indexes = new IndexMaintainer(parts);
        synonyms = new Synonyms(parts.collections(), parts.clock());
        hadFiles = Files.exists(parts.directory());
    }

    /** Called once a second. */
    public void startIfNeeded() {
        if (hadFiles
                || !parts.snapshots().catalog().all(CollectionTrait.SEARCHABLE).isEmpty()) {
            indexes.start();
        }
    }

    @Override
    public DocumentStream search(
            ReadableCollection routed, Optional<Snapshot> past, SearchQuery query, RunContext context) {
        Opened opened = open(routed, query.index(), false, context.interruption());
        try {
            SearchResults results = new SearchResults(
                    opened.index(),
                    opened.snapshot(),
                    past,
                    current(routed, opened.snapshot().data.catalog()).withOwnership(routed.ownership()),
                    query,
                    synonyms,
                    context);
            context.interruption().began(results);
            return results;
        } catch (IOException e) {
            opened.snapshot().close();
            throw opened.index().fail(e);
        } catch (RuntimeException e) {
            opened.snapshot().close();
            throw e;
        }
    }

    @Override
    public BooleanSupplier erase() {
        return indexes.erase();
    }

    @Override
    public void checkIndexable(SearchIndexSpec index, RawDocument document) {
        OversizedDocuments.checkWrite(index, document);
    }

    /** Returns the collection in a later catalog, where it must still own the ranges that the request was routed for. */
    private static CollectionEntry current(ReadableCollection routed, Catalog catalog) {
        Optional<CollectionEntry> now =
                catalog.byIdent(routed.ident()).filter(entry -> entry.uuid().equals(routed.uuid()));
        if (now.isEmpty() && routed.ownership().isEmpty()) {
            throw ErrorCode.QUERY_PLAN_KILLED.because(
                    "Collection %s was dropped during the search", routed.namespace());
        }
        return now.filter(entry -> keepsRanges(routed.ownership(), entry.ownership()))
                .orElseThrow(() -> ErrorCode.STALE_CONFIG.because(
                        "Data of %s moved during the search. Retry the operation.", routed.namespace()));
    }

    private static boolean keepsRanges(Optional<Ownership> before, Optional<Ownership> now) {
        return before.equals(now)
                || now.isEmpty()
                || now.get().isPrepared()
                || (before.isPresent()
                        && before.get().key().equals(now.get().key())
                        && before.get().owned().asList().stream()
                                .allMatch(now.get().owned()::covers));
    }

    private Opened open(
            ReadableCollection routed, String name, boolean latestOnly, RunContext.Interruption interruption) {
        try {
            return awaitSnapshot(routed, name, latestOnly, interruption);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw ErrorCode.INTERRUPTED_AT_SHUTDOWN.because("interrupted at shutdown");
        }
    }

    private Opened awaitSnapshot(
            ReadableCollection routed, String name, boolean latestOnly, RunContext.Interruption interruption)
            throws InterruptedException {
        long time = parts.snapshots().time();
        Deadline built = Deadline.in(parts.clock(), Timeouts.SEARCH_BUILD.millis());
        Deadline caughtUp = Deadline.in(parts.clock(), Timeouts.SEARCH_CATCH_UP.millis());
        Runnable checkAlive = () -> {
            interruption.check();
            if (caughtUp.hasPassed()) {
                throw ErrorCode.EXCEEDED_TIME_LIMIT.because(
                        "Search index '%s' of %s has not caught up with the writes. Retry later.",
                        name, routed.namespace());
            }
        };
        while (true) {
            checkAlive.run();
            CompletableFuture<Void> progress = indexes.progress.next();
            SearchIndexSpec spec = current(routed, parts.snapshots().catalog()).parsedOptions().searchIndexes().stream()
                    .filter(each -> each.name().equals(name))
                    .findFirst()
                    .orElseThrow(() -> SearchIndexChange.notFound(name, routed.namespace()));
            Optional<SearchIndex> serving =
                    indexes.serving(routed.ident(), spec).filter(index -> !latestOnly || index.spec.equals(spec));
            Optional<SearchSnapshot> snapshot =
                    serving.isEmpty() ? Optional.empty() : serving.get().trySnapshot(time, checkAlive);
            if (snapshot.isPresent()) {
                return new Opened(serving.orElseThrow(), snapshot.get());
            }
            if (serving.isEmpty() && built.hasPassed()) {
                SearchIndexStatus status = status(routed, spec);
                throw ErrorCode.TEMPORARILY_UNAVAILABLE.because(
                        "Search index '%s' of %s is not queryable yet: %s, %d%%. Follow it with $listSearchIndexes. %s",
                        name, routed.namespace(), status.phase(), status.progressPercent(), status.message());
            }
            if (indexes.find(routed.ident(), spec).isEmpty()) {
                indexes.wake();
            }
            var _ = indexes.progress.await(progress::isDone, parts.clock(), POLL_NANOS);
        }
    }

    @Override
    public SearchIndexStatus status(ReadableCollection collection, SearchIndexSpec spec) {
        boolean queryable = indexes.serving(collection.ident(), spec).isPresent();
        Optional<SearchIndex> index = indexes.find(collection.ident(), spec);
        if (index.filter(SearchIndex::isReady).isEmpty()) {
            indexes.wake();
        }
        return index.map(found -> found.status(collection, queryable))
                .orElseGet(() -> SearchIndexStatus.empty(SearchIndexStatus.Phase.PENDING, queryable, ""));
    }

    @Override
    public void awaitIndexed(ReadableCollection collection, RunContext.Interruption interruption) {
        for (SearchIndexSpec spec : collection.parsedOptions().searchIndexes()) {
            // A shard that had no chunks can have missed an update, and must not answer with the earlier definition.
            boolean needsLatest = collection
                    .ownership()
                    .filter(ranges -> !ranges.owned().isEmpty())
                    .isEmpty();
            if (indexes.serving(collection.ident(), spec)
                    .filter(index -> (!needsLatest || index.spec.equals(spec))
                            && index.pendingChanges() < SearchMergePolicy.FLUSH_DOCUMENTS)
                    .isEmpty()) {
                open(collection, spec.name(), needsLatest, interruption)
                        .snapshot()
                        .close();
            }
        }
    }

    @Override
    public void close() {
        indexes.close();
    }
}
