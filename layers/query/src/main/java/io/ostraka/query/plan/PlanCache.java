package io.ostraka.query.plan;

import static io.ostraka.core.error.ErrorCode.EXCEEDED_MEMORY_LIMIT;

import io.ostraka.core.bson.Decoding;
import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.memory.HeapShare;
import io.ostraka.core.memory.MemoryAccount;
import io.ostraka.core.memory.ParsedSize;
import io.ostraka.query.filter.FilterPrinter;
import io.ostraka.query.value.ValueSize;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonString;

/**
 * Which plan won the trial for each shape of query on each collection, and which indexes an operator lets a shape use. Lost
 * when the member stops. Safe for many threads.
 */
public final class PlanCache {
    /** Plans kept in all; those used longest ago go first. */
    private static final int ENTRIES_MAX = 5_000;

    /** The size of the largest plan that is cached. */
    public static final long ENTRY_BYTES_MAX = HeapShare.PLAN_CACHE.bytes() / 8;

    /**
     * A plan that won.
     *
     * @param collection where
     * @param indexes of the collection as they were
     * @param form the plan, with the values of the query that was tried
     * @param works entries and documents it looked at in the trial
     * @param returned rows it gave there
     * @param createdMillis when
     * @param plan as explain shows it
     * @param query the one it was tried with
     * @param expectedSteps the most work after which no other plan was found to be better
     */
    public record Cached(
            int collection,
            List<Long> indexes,
            QueryShape shape,
            PlanNode form,
            long works,
            long returned,
            long createdMillis,
            BsonDocument plan,
            FindQuery query,
            AtomicLong expectedSteps) {
        public Cached {
            indexes = List.copyOf(indexes);
        }
    }

    /**
     * Which indexes the queries of a shape may use.
     *
     * @param query one of them
     * @param indexes by name, as strings, or by key pattern
     */
    public record IndexFilter(FindQuery query, BsonArray indexes) {
        private boolean allows(PlannedIndex index) {
            return isAmong(index, indexes);
        }
    }

    /** Whether an index is named, or its key pattern given. */
    public static boolean isAmong(PlannedIndex index, BsonArray indexes) {
        return indexes.contains(new BsonString(index.definition().name()))
                || indexes.contains(index.definition().keyPattern().toBson());
    }

    private record Key(int collection, QueryShape shape) {}

    private final LinkedHashMap<Key, Cached> entries = new LinkedHashMap<>(64, 0.75f, true);

    private final Map<Key, Long> entryBytes = new HashMap<>();
    private final Map<Key, Long> filterBytes = new HashMap<>();
    private long bytes;

    private final Map<Key, IndexFilter> filters = new LinkedHashMap<>();

    /** The plan for a shape, if the collection has the indexes it had then. */
    public synchronized Optional<Cached> find(int collection, List<Long> indexes, QueryShape shape) {
        return Optional.ofNullable(entries.get(new Key(collection, shape)))
                .filter(entry -> entry.indexes.equals(indexes));
    }

    /** Caches a plan, unless its query is so large that it would evict many others. */
    public void put(Cached entry) {
        long size = heapBytes(entry.query) + Decoding.heapBytes(RawDocument.of(entry.plan), false);
        Key key = new Key(entry.collection, entry.shape);
        synchronized (this) {
            remove(key);
            if (size <= ENTRY_BYTES_MAX) {
                entries.put(key, entry);
                entryBytes.put(key, size);
                bytes += size;
            }
            while (entries.size() > ENTRIES_MAX || bytes > HeapShare.PLAN_CACHE.perMember()) {
                remove(entries.firstEntry().getKey());
            }
        }
    }

    private static long heapBytes(FindQuery query) {
        return ParsedSize.of(RawDocument.of(FilterPrinter.print(query.filter())))
                + ParsedSize.of(query.sort().toDocument())
                + query.projection()
                        .map(projection -> ParsedSize.of(RawDocument.of(projection.source())))
                        .orElse(0L)
                + query.read().orElse(Set.of()).stream()
                        .mapToLong(
                                path -> 64L * path.length() + 3L * path.text().length())
                        .sum()
                + query.hint().map(hint -> hint.array().length).orElse(0)
                + MemoryAccount.current().expandedBytes();
    }

    private void remove(Key key) {
        if (entries.remove(key) != null) {
            bytes -= entryBytes.remove(key);
        }
    }

    public synchronized void remove(int collection, QueryShape shape) {
        remove(new Key(collection, shape));
    }

    public synchronized void clear(int collection) {
        of(collection).forEach(entry -> remove(collection, entry.shape));
    }

    /** Discards the plans and index filters of dropped collections. */
    public synchronized void forget(Set<Integer> collections) {
        entries.keySet().stream()
                .filter(key -> collections.contains(key.collection))
                .toList()
                .forEach(this::remove);
        filters.keySet().removeIf(key -> collections.contains(key.collection));
        filterBytes.keySet().retainAll(filters.keySet());
    }

    /** Forgets the plans of all queries that a client would call by this shape. */
    public synchronized void clear(int collection, QueryShape plain) {
        of(collection).stream()
                .filter(entry -> QueryShape.plain(entry.query).equals(plain))
                .forEach(entry -> remove(collection, entry.shape));
    }

    /** Lets the queries of a shape use these indexes alone, whatever they are hinted. At most as many as plans are kept. */
    public synchronized void filter(int collection, IndexFilter filter) {
        clear(collection, QueryShape.plain(filter.query));
        if (filters.size() >= ENTRIES_MAX) {
            throw EXCEEDED_MEMORY_LIMIT.because("more than %d index filters are set; clear some", ENTRIES_MAX);
        }
        long size = heapBytes(filter.query)
                + new ValueSize("planCacheSetFilter").add(filter.indexes).heapBytes();
        filterBytes.keySet().retainAll(filters.keySet());
        if (size + filterBytes.values().stream().mapToLong(Long::longValue).sum()
                > HeapShare.INDEX_FILTERS.perMember()) {
            throw EXCEEDED_MEMORY_LIMIT.because(
                    "Index filters would use more than %d bytes; clear some", HeapShare.INDEX_FILTERS.perMember());
        }
        Key key = new Key(collection, QueryShape.plain(filter.query));
        filterBytes.put(key, size);
        filters.put(key, filter);
    }

    /** Whether any collection has an index filter. */
    public synchronized boolean hasFilters() {
        return !filters.isEmpty();
    }

    /** Lets the queries of a shape use all indexes again, or of no shape those of all. */
    public synchronized void unfilter(int collection, Optional<QueryShape> plain) {
        filters.keySet()
                .removeIf(key -> key.collection == collection
                        && plain.map(key.shape::equals).orElse(true));
        if (plain.isPresent()) {
            clear(collection, plain.get());
        } else {
            clear(collection);
        }
    }

    /** All filters of a collection. */
    public synchronized List<IndexFilter> filters(int collection) {
        List<IndexFilter> found = new ArrayList<>();
        filters.forEach((key, filter) -> {
            if (key.collection == collection) {
                found.add(filter);
            }
        });
        return found;
    }

    /** The indexes that a query may use, or nothing where it may use all. */
    public Optional<List<PlannedIndex>> allowed(int collection, FindQuery query, List<PlannedIndex> indexes) {
        IndexFilter filter;
        synchronized (this) {
            if (filters.isEmpty()) {
                return Optional.empty();
            }
            filter = filters.get(new Key(collection, QueryShape.plain(query)));
        }
        return Optional.ofNullable(filter)
                .map(each -> indexes.stream().filter(each::allows).toList());
    }

    /** All plans of a collection. */
    public synchronized List<Cached> of(int collection) {
        List<Cached> found = new ArrayList<>();
        entries.values().stream()
                .filter(entry -> entry.collection == collection)
                .forEach(found::add);
        return found;
    }
}
