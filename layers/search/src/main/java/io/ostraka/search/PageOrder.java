package io.ostraka.search;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.query.search.SearchQuery;
import io.ostraka.query.search.SearchSort;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.lucene.search.FieldDoc;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.Sort;
import org.apache.lucene.search.SortField;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.NullMarked;

/** Translates the sort and the page tokens of a search to Lucene's sort and its values. */
@NullMarked
final class PageOrder {
    private static final int MAX_HITS = 32_768;
    private static final long BATCH_BYTES = 8 << 20;
    private static final long VALUE_BYTES = 96;

    private final SearchQuery.Page page;
    private final Sort sort;
    private final Optional<ShardKey> shardKey;

    /** The request's token, if the shard key decides whether a document with its sort values comes after it. */
    private final Optional<String> startWithShardKey;

    private long longestValues;

    /** {@code shardKey} breaks the ties between shards. Lucene need not sort by it, because {@code _id} is unique on each. */
    PageOrder(SearchQuery.Page page, IndexedPaths paths, Optional<ShardKey> shardKey) {
        this.page = page;
        this.shardKey = shardKey;
        startWithShardKey =
                shardKey.flatMap(key -> page.token().filter(token -> page.sort().hasSuffixOf(token, key)));
        sort = new Sort(
                page.sort().keys().stream().map(key -> field(key, paths)).toArray(SortField[]::new));
    }

    private SortField field(SearchSort.Key key, IndexedPaths paths) {
        boolean descending = key.descending() != page.backwards();
        if (key.path().isEmpty()) {
            return new SortField(null, SortField.Type.SCORE, !descending);
        }
        String path = key.path().get();
        return path.equals("_id")
                ? new SortField(IndexFields.ID, SortField.Type.STRING, descending)
                : new SortField(paths.sortable(path), new ValueComparators(key), descending);
    }

    Sort sort() {
        return sort;
    }

    /** Estimates the memory of a hit's sort values from those that were returned so far. */
    long bytesPerHit() {
        return VALUE_BYTES * sort.getSort().length + longestValues;
    }

    int maxHits() {
        return Math.clamp(BATCH_BYTES / bytesPerHit(), 1, MAX_HITS);
    }

    /** Returns the position of the request's token. */
    Optional<ScoreDoc> start() {
        return page.token().map(page.sort()::values).map(values -> {
            Object[] fields = new Object[values.size()];
            for (int i = 0; i < fields.length; i++) {
                byte[] value = values.get(i);
                if (page.sort().keys().get(i).path().isEmpty()) {
                    fields[i] = ByteBuffer.wrap(value).getFloat();
                } else if (value.length > 0) {
                    fields[i] = new BytesRef(value);
                }
            }
            // The highest document number excludes a document with these values, and -1 leaves it to isBeyondStart.
            return new FieldDoc(startWithShardKey.isPresent() ? -1 : Integer.MAX_VALUE, Float.NaN, fields);
        });
    }

    /** Whether the token of a hit from {@link #start} on belongs to the page. */
    boolean isBeyondStart(String token) {
        return startWithShardKey
                .map(start -> page.backwards() ? token.compareTo(start) < 0 : token.compareTo(start) > 0)
                .orElse(true);
    }

    /** A score is never negative, so its bits have its order. */
    String token(FieldDoc hit, RawDocument document) {
        List<byte[]> values = Stream.of(hit.fields)
                .map(value -> switch (value) {
                    case Float score ->
                        ByteBuffer.allocate(Float.BYTES).putFloat(score).array();
                    case BytesRef term -> IndexFields.bytesOf(term);
                    case null, default -> new byte[0];
                })
                .toList();
        longestValues = Math.max(
                longestValues, values.stream().mapToLong(value -> value.length).sum());
        return page.sort().token(values)
                + shardKey.map(key -> SearchSort.shardKeySuffix(key, document)).orElse("");
    }
}
