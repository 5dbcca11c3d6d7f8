package io.ostraka.sharding.shard;

import io.ostraka.core.bson.RawDocument;
import io.ostraka.core.check.Check;
import io.ostraka.core.key.KeyString;
import io.ostraka.core.key.RecordId;
import io.ostraka.core.placement.KeyRange;
import io.ostraka.core.placement.ShardKey;
import io.ostraka.node.catalog.CollectionEntry;
import io.ostraka.node.catalog.IndexEntry;
import io.ostraka.node.view.FirstKeys;
import io.ostraka.node.view.View;
import io.ostraka.storage.Engine;
import io.ostraka.storage.IndexStore;
import io.ostraka.storage.Rows;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;

/**
 * The documents of a collection in order of their shard key, by an index that begins with it. Bounds of ranges are
 * prefixes of that index's keys, so a range of keys is a range of entries.
 */
public final class KeyIndex {
    private final CollectionEntry collection;
    private final IndexEntry index;

    private KeyIndex(CollectionEntry collection, IndexEntry index) {
        this.collection = collection;
        this.index = index;
    }

    /** The best index there is that has the documents in the key's order: without arrays if possible, with the fewest fields. */
    public static Optional<KeyIndex> of(CollectionEntry collection, ShardKey key) {
        return collection.indexes().stream()
                .filter(index -> orders(index, key))
                .min(Comparator.comparing((IndexEntry index) -> index.multikey() != 0)
                        .thenComparing(index -> !index.isImplicit())
                        .thenComparingInt(index ->
                                index.definition().keyPattern().toBson().size()))
                .map(index -> new KeyIndex(collection, index));
    }

    /** Whether a collection may be sharded by a key on the strength of an index: it has its order, and no document twice. */
    public static boolean supports(IndexEntry index, ShardKey key) {
        return index.multikey() == 0 && orders(index, key);
    }

    /** Whether an index has the documents in a key's order. */
    private static boolean orders(IndexEntry index, ShardKey key) {
        return index.isReady()
                && index.isSingleIn(key.size())
                && index.definition().supports(key);
    }

    /** Takes the entries of a walk one by one. */
    @FunctionalInterface
    public interface Visitor {
        /**
         * @param entry the stored key: a place to go on after
         * @return whether to go on
         */
        boolean visit(byte[] entry, RecordId id);
    }

    /**
     * Walks the documents of a range in order, each by one entry.
     *
     * @param after the stored key of the last entry seen, or empty to begin at the range's lower end
     * @return whether the range's upper end was reached
     */
    public boolean walk(View view, KeyRange range, Optional<byte[]> after, Visitor visitor) {
        IndexStore store = index.store();
        byte[] from = after.orElseGet(() -> store.from(range.min()));
        byte[] to = store.from(range.max());
        FirstKeys firsts = new FirstKeys(collection, index);
        try (Rows rows = index.isImplicit() ? store.sequentialRows(view.store()) : view.entries(index)) {
            boolean on = rows.seek(from);
            if (on && after.isPresent() && Arrays.equals(rows.key(), from)) {
                on = rows.next();
            }
            for (; on; on = rows.next()) {
                byte[] entry = rows.key();
                if (Arrays.compareUnsigned(entry, to) >= 0) {
                    return true;
                }
                if (firsts.isFirst(view, entry) && !visitor.visit(entry, IndexStore.recordId(entry))) {
                    return false;
                }
            }
            return true;
        }
    }

    /** Returns the part of an entry that holds the shard key. */
    static byte[] prefix(byte[] entry, ShardKey key) {
        byte[] keyString = IndexStore.keyString(entry);
        int end = 0;
        for (int field = 0; field < key.size(); field++) {
            end = KeyString.valueEnd(keyString, end, false);
        }
        return Arrays.copyOf(keyString, end);
    }

    /** Returns a position after all entries with this {@link #prefix}. */
    byte[] after(byte[] prefix) {
        return index.store().from(KeyString.after(prefix));
    }

    /** Whether all documents of a range have the same shard key. Reads at most two entries. */
    boolean hasOneKey(View view, KeyRange range, ShardKey key) {
        IndexStore store = index.store();
        try (Rows rows = view.store().rows(store.family(), store.from(range.min()), store.from(range.max()))) {
            return rows.first() && !rows.seek(after(prefix(rows.key(), key)));
        }
    }

    /**
     * Whether {@link #estimatedShare} applies. A time series mixes loose rows with sealed ones, which are many times smaller and are
     * stored under other keys.
     */
    boolean hasEstimates() {
        return !collection.isTimeSeries();
    }

    /** Estimates the fraction of the documents that are in a range, from the sizes of the index's blocks. */
    double estimatedShare(Engine engine, KeyRange range) {
        Check.that(hasEstimates(), "only an index without sealed blocks is estimated");
        IndexStore store = index.store();
        long part = engine.estimatedBytes(store.family(), store.from(range.min()), store.from(range.max()));
        return (double) part / Math.max(1, engine.estimatedBytes(store.family(), store.start(), store.end()));
    }

    public boolean isImplicit() {
        return index.isImplicit();
    }

    int ident() {
        return index.store().ident();
    }

    /** The document an entry points to. */
    public Optional<RawDocument> document(View view, RecordId id) {
        return view.document(collection, id);
    }

    /** The index key of an entry, without what the store puts around it. */
    public static byte[] keyString(byte[] entry) {
        return IndexStore.keyString(entry);
    }
}
